# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render a fleet's own configuration template with a node's variables."""

from __future__ import annotations

import os

from ansible.errors import AnsibleError
from ansible.plugins.loader import lookup_loader

from ...module_utils import sizes
from ...module_utils.client_config.redaction import redact
from ...module_utils.refusal import Refusal
from ...module_utils.snapshot import NodeSnapshot, RenderedTemplate


class Rendering:
    """List this mixin before the action's base class."""

    def rendering(self, params: dict, task_vars: dict) -> RenderedTemplate:
        """The ``text`` of the option template, and what it was made ``of``. Raises Refusal ``config-template``.

        The one in the option looked is used again, since a template may give another text each time.
        """
        template = params["template"]
        if template is None:
            return {}
        template = os.path.abspath(template)
        # The template gets the complete URLs that the run uses, even if the inventory abbreviates them.
        servers = {"timelock_server_urls": params["timelock"]["servers"]} if params["timelock"] else {}
        made_of = {"template": template, **servers}
        looked: NodeSnapshot = params["looked"] or {}
        earlier = looked.get("content", {}).get("rendering") or {}
        if earlier.get("of") == made_of:
            return earlier
        lookup = lookup_loader.get("ansible.builtin.template", loader=self._loader, templar=self._templar)
        try:
            _require_within_limit(lookup.find_file_in_search_path(task_vars, "templates", template, True))
            (text,) = lookup.run([template], variables={**task_vars, **servers})
        except AnsibleError as error:
            said = redact(str(error)).splitlines()[0].rstrip(".")
            raise Refusal("config-template", f"{template} cannot be rendered: {said}.") from None
        return {"of": made_of, "text": str(text)}


def _require_within_limit(path: str | None) -> None:
    """The lookup reads and compiles whatever it is given, and says itself if there is no such file."""
    try:
        if path is not None:
            sizes.open_regular_file(path, sizes.CONFIG_LIMIT).close()
    except OSError as error:
        found = f"{path} cannot be rendered: {error.strerror}."
        raise Refusal("config-template", found, "Correct atlasdb_config_template.") from None
