# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: beside_inventory
  version_added: 0.2.0
  short_description: For the roles only. A folder beside the inventory that Ansible does not read as an inventory
  description:
    - Returns the path of a folder for the files that runs write.
    - The name begins with a dot if the inventory is a folder, or if only a folder with the dot is there already.
  options:
    _input:
      description: The name of the folder.
      type: str
      required: true
    folder:
      description: The folder of the inventory, as C(inventory_dir).
      type: path
      required: true
    sources:
      description: The inventories of the run, as C(ansible_inventory_sources).
      type: list
      elements: str
      required: true
    read_again:
      description: Whether later runs need the folder's content. If so, an existing folder without the dot is used.
      type: bool
      default: false
  positional: folder, sources, read_again
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: The path.
    type: path
    sample: /etc/ansible/inventories/production/.timelock-reports
