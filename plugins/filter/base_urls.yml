# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: base_urls
  version_added: 0.2.0
  short_description: For the roles only. The normalized base URLs of TimeLock's servers
  description:
    - Removes a trailing slash, and adds the protocol to a server that is named by host and port alone.
  options:
    _input:
      description: The servers, as a list or as text with commas.
      type: raw
      required: true
    protocol:
      description: The protocol of a server that is named without one.
      type: str
      choices: [https, http]
      required: true
  positional: protocol
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The URL of each server.
    type: list
    elements: str
    sample: ["https://tl-1:8421", "https://tl-2:8421"]
