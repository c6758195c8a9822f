# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What many modules have in common: where they run, and that they change nothing."""

from __future__ import annotations


class ModuleDocFragment:
    """Used as C(extends_documentation_fragment: atlasdb.timelock.attributes), or with the name of a part."""

    DOCUMENTATION = r"""
author:
  - the atlasdb.timelock authors (!UNKNOWN)
attributes:
  action:
    description: Runs in Ansible's own process on the controller. On another host or with C(become), runs as a module.
    support: full
  platform:
    description: The supported platforms.
    platforms: posix
    support: full
"""

    READ_ONLY = r"""
attributes:
  check_mode:
    description: Nothing is written in any mode.
    support: full
  diff_mode:
    description: Nothing is changed, so there is no difference to show.
    support: none
"""

    NO_DIFF = r"""
attributes:
  diff_mode:
    description: Shows no diff.
    support: none
"""
