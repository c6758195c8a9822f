# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: server_configuration
  version_added: 0.1.0
  short_description: For the roles only. The configuration file of a TimeLock server
  description:
    - Returns the text of the configuration file, in the format that this version of TimeLock reads. The filter first
      checks the text by parsing it.
    - The text contains the password of the key store. Use C(no_log) on the task.
  positional: _input, member, is_new, keystore_password
  options:
    _input:
      description: The cluster, as O(atlasdb.timelock.timelock_server_plan#module:cluster). Its key
        C(admin_address), if any, is where the admin port listens. With C(limits_logs), each log that the settings
        do not direct elsewhere goes to rotated files.
      type: dict
      required: true
    member:
      description: The server's own C(HOST:PORT).
      type: str
      required: true
    is_new:
      description: Whether the server is about to start for the first time.
      type: bool
      required: true
    keystore_password:
      description: The password of the key store.
      type: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The text, YAML.
    type: str
