# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  author: the atlasdb.timelock authors
  description: The servers of a TimeLock cluster - install, found, configure, restart and upgrade them
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies: []
