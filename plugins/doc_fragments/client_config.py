# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the options that say whose configuration is meant, and what stands in it for TimeLock."""

from __future__ import annotations


class ModuleDocFragment:
    """Used as C(extends_documentation_fragment: atlasdb.timelock.client_config)."""

    DOCUMENTATION = r"""
author:
  - the atlasdb.timelock authors (!UNKNOWN)
attributes:
  platform:
    description: The supported platforms. The node needs Linux.
    platforms: posix
    support: full
options:
  service:
    description: How the service is started, stopped and monitored. See O(atlasdb.timelock.node_info#module:service).
    type: dict
    required: true
  config_root:
    description:
      - The location of the AtlasDB block in O(path), such as V(/atlasdb) or V(install.atlas).
      - By default the module searches for the block, and refuses if it finds two.
    type: str
  runtime_config_root:
    description:
      - The location of the runtime block. By default the module searches for it. If the block named here does not
        exist, the new configuration gets it.
    type: str
  atlasdb_version:
    description:
      - The version of the service's AtlasDB client. It decides which block gets the TimeLock settings. By default it is
        read from the names of the libraries, whose folder is known without an option only in the SLS layout.
    type: str
  timelock:
    description: The TimeLock settings to write into the configuration. If omitted, no configuration is computed.
    type: dict
    suboptions:
      servers:
        description: The base URLs of all servers.
        type: list
        elements: str
        required: true
      ssl:
        description:
          - The value of C(sslConfiguration) in the configuration. The paths are on the node. An AtlasDB client does not
            start without a trust store, even with C(http).
        type: dict
        required: true
        suboptions:
          trustStorePath:
            description: The trust store on the node. Without it the plan is refused with C(config-tls-missing).
            type: str
          trustStoreType:
            description: The type of the trust store, as the AtlasDB client names it.
            type: str
          keyStorePath:
            description: The key store on the node, for a client certificate.
            type: str
          keyStorePassword:
            description: The password of the key store.
            type: str
          keyStoreType:
            description: The type of the key store, as the AtlasDB client names it.
            type: str
          keyStoreKeyAlias:
            description: The alias of the key to use from the key store.
            type: str
  kvs_overrides:
    description:
      - Options of the store that replace what the files say, such as a value that is encrypted there, or an
        address that differs for the controller. Also C(namespace), if the files have a placeholder for it.
    type: dict
  harmless_keys:
    description: Configuration keys to accept although the plan would refuse their names. They must not change the store
      or the namespace.
    type: list
    elements: str
    default: []
  template:
    description:
      - A Jinja2 template on the controller that renders the whole install configuration for TimeLock. The result is
        used instead of an edited file. It must meet the same rules, or it is refused with C(config-template).
    type: path
  template_changes:
    description: The keys outside AtlasDB's blocks that O(template) may change, such as V(server.maxThreads). If it
      would change another, it is refused with C(config-template).
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  new_login:
    description: The login that replaces the current one in the configuration for TimeLock.
    type: dict
    suboptions:
      username:
        description: The login.
        type: str
        required: true
      password:
        description: The password of the login.
        type: str
        required: true
"""
