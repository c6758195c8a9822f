# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: run_document
  version_added: 0.1.0
  short_description: For the roles only. A plan in the format that other programs read
  description:
    - Converts a plan to the document format that plan, status and report share. The document says who made it, when,
      and with which versions. The collection's C(docs/json.md) describes the format.
  positional: kind
  options:
    kind:
      description: The kind of document, such as V(plan) or V(status).
      type: str
      required: true
      choices: [plan, status]
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.plan]
RETURN:
  _value:
    description: The document. It contains no secret.
    type: dict
