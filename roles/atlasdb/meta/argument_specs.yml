# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ansible validates arguments only for a tasks_from without extension, so the collection's playbooks skip that: it would
# cost a task for each host, also within the outage. The plan refuses a wrong variable, for all services at once.
argument_specs:
  look:
    short_description: A node of an AtlasDB service
    description:
      - The collection's playbooks use this role. All of its entry points read the variables below. Set those of a whole
        service for the service's group.
      - Each node needs O(atlasdb_service_name) and O(atlasdb_config_path). Unless a systemd unit has the service's
        name, also set O(atlasdb_service_manager) and O(atlasdb_service_unit).
      - Set O(atlasdb_health_url), so that a run can verify that a node is well. O(atlasdb_kvs_new_login) adds a fence.
        O(atlasdb_before_stop_tasks) and O(atlasdb_after_start_tasks) are the hooks.
    author: the atlasdb.timelock authors
    options:
      atlasdb_service_name:
        type: str
        required: true
        description:
          - The service that the node belongs to. All hosts with the same name are one service, and migrate together.
      atlasdb_config_path:
        type: path
        required: true
        description: The service's configuration file on the node, the one with C(keyValueService). AtlasDB calls it the
          install configuration. It must be a plain file, not a symbolic link.
      atlasdb_runtime_config_path:
        type: str
        default: ""
        description: The service's runtime configuration file, if it has a second file with a block for AtlasDB.
      atlasdb_validate_command:
        type: str
        default: ""
        description:
          - The service's own command that validates its configuration, such as V(java -jar orders.jar check %s). It
            must accept the new configuration before any node stops. C(%s) stands for the new file, and C(%r) for the
            new runtime file.
          - It runs without a shell, as the service's user, with its working directory and its environment.
      atlasdb_config_template:
        type: str
        default: ""
        description:
          - A Jinja2 template on the controller, by its absolute path. It must render the whole file
            O(atlasdb_config_path), configured for TimeLock. By default the collection edits the file on the node.
          - Do not deploy it yourself before the migration. A node that starts with it migrates the store beside the
            embedded nodes, which corrupts the data.
          - The result must meet the same rules as an edited file. Otherwise the plan refuses it (C(config-template)).
          - A separate runtime configuration file is still edited on the node.
      atlasdb_config_root:
        type: str
        default: ""
        description: Where the AtlasDB block is in the configuration file, such as V(/atlasdb) or V(install.atlas). By
          default the collection finds it.
      atlasdb_runtime_config_root:
        type: str
        default: ""
        description: Where the AtlasDB block is in the runtime configuration. By default the collection finds it.
      atlasdb_version:
        type: str
        default: ""
        description:
          - The version of the service's AtlasDB client library, such as V(0.905.0). It determines which configuration
            block gets TimeLock's servers.
          - By default the collection reads it from the names of the libraries in O(atlasdb_library_paths), or in
            C(service/lib) of a service in the SLS layout. If it finds none, the plan refuses
            (C(config-version-unknown)).
      atlasdb_library_paths:
        type: list
        elements: path
        default: []
        description: Folders on the node with the service's libraries, whose names show the version.
      atlasdb_kvs_overrides:
        type: dict
        default: {}
        description:
          - How the controller connects to the store, if that differs from the service's configuration or is encrypted
            there. Keep passwords in a vault.
          - For both stores, any of C(hosts), C(port), C(user), C(password), C(ca_path), C(client_cert), C(client_key)
            and C(validate_certs).
          - For PostgreSQL also C(database), C(table_prefix), C(search_path), C(sslmode) and C(service_user). The last
            is the service's own login, if C(user) is another one.
          - For Cassandra also C(keyspace), C(thrift_port), C(tls) and C(verify_names), and for a fence C(service_login)
            with C(username) and C(password), if the service's own login is encrypted.
          - C(namespace) is the service's namespace on TimeLock. It is used only if the configuration has a placeholder
            for it.
      atlasdb_config_harmless_keys:
        type: list
        elements: str
        default: []
        description: Keys of the service's AtlasDB configuration that the plan refuses because it does not know them.
          Name a key here if it changes neither the store nor the namespace. Spell it as the refusal does, such as
          V(keyValueService.connection.testQuery). Plan and report list these keys. The name of a Java option counts
          too, but the plan still refuses one that would undo the run's edit of the file.
      atlasdb_kvs_new_login:
        type: dict
        default: {}
        description:
          - A new database login, which turns on the fence. The service gets this login, with C(username) and
            C(password), in its configuration for TimeLock. The run disables the old login after all nodes have stopped,
            and before it reads the final bound. That locks out every client with the old configuration.
          - Create the login beforehand, with the rights of the old one. The collection needs a third login, in
            O(atlasdb_kvs_overrides), with the right to disable the old one. Set this variable for the group of a
            service, and keep the password in a vault.
        options:
          username:
            type: str
            description: The login.
          password:
            type: str
            description: The password of the login. It is written into the configuration.
      atlasdb_service_is_new:
        type: bool
        default: false
        description: Whether the service has never run. Then its store may be empty, and the run does nothing with it.
          C(plan.yml --diff) shows the configuration to give it before its first start.
      atlasdb_service_manager:
        type: str
        default: systemd
        choices: [systemd, sysvinit, sls, command, supervisord, podman, docker, kubernetes]
        description:
          - How the service is started and stopped. V(systemd) is a unit, V(sysvinit) a script in C(/etc/init.d), V(sls)
            a folder with C(service/bin/init.sh), V(command) any two commands with a pid file, V(supervisord) a program
            of supervisord, and V(podman) or V(docker) a container. With V(kubernetes) the host stands for a workload.
      atlasdb_service_unit:
        type: str
        default: "{{ atlasdb_service_name | default('') }}"
        description: The name of the unit for V(systemd), of the script for V(sysvinit). For V(sls) it is the service's
          root folder, for V(command) any label. For V(supervisord) it is the program's name, for V(podman) and
          V(docker) the container's. For V(kubernetes) it is V(deployment/NAME) or V(statefulset/NAME).
      atlasdb_kubernetes_context:
        type: str
        default: ""
        version_added: 0.4.0
        description: The context of C(kubectl) that has the workload. By default it is the current one.
      atlasdb_kubernetes_namespace:
        type: str
        default: ""
        version_added: 0.4.0
        description: The workload's namespace. By default it is that of the context.
      atlasdb_kubernetes_container:
        type: str
        default: ""
        version_added: 0.4.0
        description: The container with the service. By default it is the only one that mounts O(atlasdb_config_path).
      atlasdb_kubernetes_templates:
        type: dict
        default: {}
        version_added: 0.6.0
        description: For a file that an init container writes, the path of its template in that container, by the path
          of the file. It is needed only if the template cannot be identified by its file name.
      atlasdb_kubernetes_paused:
        type: list
        elements: str
        default: []
        version_added: 0.4.0
        description:
          - The tools that manage the workload or its configuration, and that you have paused for the run.
          - A tool is V(argocd), V(flux), V(keda), V(external-secrets) or V(config-sync). Any other owner is named as
            C(KIND/NAME), or by its C(KIND) alone.
      atlasdb_kubernetes_watch_seconds:
        type: int
        default: 5
        version_added: 0.5.0
        description: Seconds for which a run checks that nothing overwrites its hold, before it stops any pod. The pods
          serve meanwhile.
      atlasdb_start_command:
        type: str
        default: ""
        description: The command that starts the service. It runs without a shell. Needed for V(command).
      atlasdb_stop_command:
        type: str
        default: ""
        description: The command that stops the service. It runs without a shell. Needed for V(command).
      atlasdb_pid_file:
        type: str
        default: ""
        description: The file with the service's process ID. Needed for V(command). By default it is every
          C(var/run/*.pid) for V(sls), and C(/var/run/UNIT.pid) for V(sysvinit). The other managers do not use it.
      atlasdb_manager_user:
        type: str
        default: ""
        description: The user who owns the systemd user unit or the rootless container, or who may control supervisord.
          Empty for the system's manager.
      atlasdb_manager_command:
        type: str
        default: ""
        description: The command to use in place of C(systemctl), C(supervisorctl), C(podman) or C(docker), with its
          options, such as C(supervisorctl -c /opt/supervisord.conf). It runs without a shell.
      atlasdb_service_ports:
        type: list
        elements: int
        default: []
        description:
          - The TCP ports that the service listens on. The plan must see the node's process listen on them, and no
            process may listen on them when the node is stopped. For a container, its own ports or the published ones.
          - Without ports and health URL, a start waits for the ports that the node had before its stop.
      atlasdb_health_url:
        type: str
        default: ""
        description:
          - An optional URL that returns 200 when the service is healthy. The node itself sends the request, and follows
            a redirect on the same host. Without it, a node counts as serving once its process answers at its ports.
      atlasdb_health_login:
        type: dict
        default: {}
        version_added: 0.5.0
        description: The login for O(atlasdb_health_url), sent by basic authentication. Keep the password in a vault.
        options:
          username:
            type: str
            description: The login.
          password:
            type: str
            description: Its password.
      atlasdb_health_headers:
        type: dict
        default: {}
        version_added: 0.5.0
        description: Headers for O(atlasdb_health_url), such as a token from a vault. All are treated as secrets.
      atlasdb_health_ca_path:
        type: str
        default: ""
        version_added: 0.5.0
        description: A PEM file on the node, with the authority of the certificate of O(atlasdb_health_url). Without it
          the certificate is not verified. With it the host name is verified too, except for a loopback address.
      atlasdb_health_timeout:
        type: float
        default: 5
        version_added: 0.6.0
        description: Seconds to wait for each answer of O(atlasdb_health_url); more than 0, and at most 600.
      atlasdb_log_path:
        type: str
        default: ""
        description:
          - The service's log on the node, as a file, a folder, or a pattern with C(*). If a start fails, the message
            has the last lines that were logged since, with secrets masked.
          - The journal of a unit and C(var/log) of an SLS service are read by default.
      atlasdb_stop_timeout:
        type: int
        default: 120
        description: Seconds to wait until the service has ended. After half of this time, its processes get a SIGTERM.
      atlasdb_stop_kill:
        type: bool
        default: false
        description: Whether to kill the processes that are left after O(atlasdb_stop_timeout). By default the run
          restores the service, and names the processes (C(node-still-running)).
      atlasdb_start_timeout:
        type: int
        default: 300
        description: Seconds to wait until the node serves, and then until the service takes its first timestamp.
      atlasdb_restart_seconds:
        type: float
        default: 0
        description: Seconds that a restart of a node takes, from the stop until it serves again, if you have measured
          it. The plan of a migration uses it to estimate the outage and the length of the run.
      atlasdb_before_stop_tasks:
        type: str
        default: ""
        description: A task file on the controller that runs for each node before it stops, such as for leaving a load
          balancer. It runs inside the outage. If it fails, the service is restored.
      atlasdb_after_start_tasks:
        type: str
        default: ""
        description: A task file on the controller that runs for each node after it has started, such as for joining a
          load balancer. It also runs for a restored node. If it fails, the run fails (C(hook-failed)), and the next run
          repeats it.
