# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: endpoints
  version_added: 0.1.0
  short_description: For the roles only. The host and port of each URL
  description:
    - Returns the host and port of each URL. The port is 443 or 80 if the URL names none.
  options:
    _input:
      description: The URLs.
      type: list
      elements: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The C(HOST:PORT) of each URL.
    type: list
    elements: str
    sample: ["tl-1.example.com:8421"]
