# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: server_urls
  author: the atlasdb.timelock authors (!UNKNOWN)
  version_added: 0.1.0
  short_description: The base URL of each TimeLock server
  description:
    - Builds each host's URL from its C(timelock_server_address), or else its C(ansible_host). Uses the host's own
      C(timelock_protocol), C(timelock_port) and C(timelock_context_path) if they are set.
    - A play's or a role's value overrides the inventory's, unless the inventory gives the servers different ones.
  positional: hostvars, protocol, port, context_path
  options:
    _input:
      description: The names of the servers' hosts.
      type: list
      elements: str
      required: true
    protocol:
      description: The protocol of hosts that have none of their own.
      type: str
      required: true
    port:
      description: The port of hosts that have none of their own.
      type: int
      required: true
    context_path:
      description: The context path of hosts that have none of their own. May be empty.
      type: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only.hostvars
EXAMPLES: |
  servers: "{{ groups['timelock_servers'] | atlasdb.timelock.server_urls(hostvars, 'https', 8421, '') }}"
RETURN:
  _value:
    description: The URLs, in the order of the hosts.
    type: list
    elements: str
    sample: ["https://tl-1:8421"]
