# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# No playbook is held up by this: they name their files with the extension, and Ansible checks arguments only for
# tasks_from without one. A check would cost a task for each host, also within the outage. What is wrong with a
# variable is refused by the plan, with a code, for all services at once.
argument_specs:
  look:
    short_description: A node of an AtlasDB service
    description:
      - The variables of a node. Variables of a whole service, such as O(atlasdb_service_name), are best set for the
        service's group.
      - The playbooks of this collection use the role. All of its entry points read these variables.
    author: the atlasdb.timelock authors
    options:
      atlasdb_service_name:
        type: str
        required: true
        description:
          - The service that the node belongs to. All hosts with the same name are one service, and move together.
      atlasdb_config_path:
        type: path
        required: true
        description:
          - The service's configuration file on the node, the one with C(keyValueService). AtlasDB calls it the install
            configuration. It must be a plain file, not a symbolic link.
      atlasdb_runtime_config_path:
        type: str
        default: ""
        description:
          - The service's runtime configuration file, if it has a second file with a block for AtlasDB.
      atlasdb_validate_command:
        type: str
        default: ""
        description:
          - The service's own checker, such as V(java -jar orders.jar check %s). It must accept the new configuration
            before any node stops. C(%s) stands for the new file, and C(%r) for the runtime file as it will be.
          - It runs without a shell, as the service's user, with its working directory and its environment.
      atlasdb_config_template:
        type: str
        default: ""
        description:
          - A Jinja2 template on the controller, by its absolute path. It gives the whole of O(atlasdb_config_path),
            with TimeLock in it. By default the collection edits the file on the node.
          - Nothing else may deploy it before the migration. A node that starts with it migrates the store beside the
            embedded nodes, which corrupts the data.
          - The result must meet the same rules as an edited file. Otherwise the plan refuses it (C(config-template)).
          - A separate runtime configuration file is edited all the same.
      atlasdb_config_root:
        type: str
        default: ""
        description:
          - Where the AtlasDB block is in the configuration file, such as V(/atlasdb) or V(install.atlas). By default
            the collection finds it.
      atlasdb_runtime_config_root:
        type: str
        default: ""
        description:
          - Where the AtlasDB block is in the runtime configuration. By default the collection finds it.
      atlasdb_version:
        type: str
        default: ""
        description:
          - The version of the service's AtlasDB client library, such as V(0.905.0). It decides which configuration
            block gets TimeLock's servers.
          - By default the collection reads it from the names of the libraries in O(atlasdb_library_paths), or in
            C(service/lib) of a service in the SLS layout. If it finds none, the plan refuses
            (C(config-version-unknown)).
      atlasdb_library_paths:
        type: list
        elements: path
        default: []
        description:
          - Folders on the node with the service's libraries, whose names show the version.
      atlasdb_kvs_overrides:
        type: dict
        default: {}
        description:
          - How the controller connects to the store, if that differs from the service's configuration or is
            encrypted there. Keep passwords in a vault.
          - For both stores, any of C(hosts), C(port), C(user), C(password), C(ca_path), C(client_cert), C(client_key)
            and C(validate_certs).
          - For PostgreSQL also C(database), C(table_prefix), C(search_path), C(sslmode) and C(service_user). The last
            is the service's own login, if C(user) is another one.
          - For Cassandra also C(keyspace), C(thrift_port), C(tls) and C(verify_names), and for a fence C(service_login)
            with C(username) and C(password), if the service's own login is encrypted.
          - C(namespace) is the service's namespace on TimeLock. It counts only if the configuration has a placeholder
            for it.
      atlasdb_config_harmless_keys:
        type: list
        elements: str
        default: []
        description:
          - Keys of the service's AtlasDB configuration that the plan refuses because it does not know them. Name a key
            here if it changes neither the store nor the namespace. Spell it as the refusal does, such as
            V(keyValueService.connection.testQuery). Plan and report list these keys.
      atlasdb_kvs_new_login:
        type: dict
        default: {}
        description:
          - A new database login, which turns on the fence. The service gets this login, with C(username) and
            C(password), in its configuration for TimeLock. The run shuts the old login out when all nodes are gone,
            before it reads the bound. So no client with the old configuration reaches the data any more.
          - Make the login beforehand, with the rights of the old one. The collection needs a third login, in
            O(atlasdb_kvs_overrides), that may shut the old one out. Set this variable for the group of a service, and
            keep the password in a vault.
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
        description:
          - Whether the service has never run. Then its store may be empty, and the run does nothing with it. C(plan.yml
            --diff) shows the configuration to give it before its first start.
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
        description:
          - The name of the unit for V(systemd), of the script for V(sysvinit). For V(sls) it is the service's root
            folder, for V(command) any label. For V(supervisord) it is the program's name, for V(podman) and V(docker)
            the container's. For V(kubernetes) it is V(deployment/NAME) or V(statefulset/NAME).
      atlasdb_kubernetes_context:
        type: str
        default: ""
        version_added: 0.4.0
        description:
          - The context of C(kubectl) that has the workload. By default it is the current one.
      atlasdb_kubernetes_namespace:
        type: str
        default: ""
        version_added: 0.4.0
        description:
          - The workload's namespace. By default it is that of the context.
      atlasdb_kubernetes_container:
        type: str
        default: ""
        version_added: 0.4.0
        description:
          - The container with the service. By default it is the only one that mounts O(atlasdb_config_path).
      atlasdb_kubernetes_templates:
        type: dict
        default: {}
        version_added: 0.6.0
        description:
          - For a file that an init container writes, the path of its template in that container, by the path of the
            file. It is needed only if the names of the files do not tell.
      atlasdb_kubernetes_paused:
        type: list
        elements: str
        default: []
        version_added: 0.4.0
        description:
          - What manages the workload or its configuration, and is paused for the time of the run.
          - A tool is V(argocd), V(flux), V(keda), V(external-secrets) or V(config-sync). Any other owner is named as
            C(KIND/NAME), or by its C(KIND) alone.
      atlasdb_kubernetes_watch_seconds:
        type: int
        default: 5
        version_added: 0.5.0
        description:
          - How long a run watches its hold for other writers before it ends any pod. The pods serve meanwhile.
      atlasdb_start_command:
        type: str
        default: ""
        description:
          - The command that starts the service. It runs without a shell. Needed for V(command).
      atlasdb_stop_command:
        type: str
        default: ""
        description:
          - The command that stops the service. It runs without a shell. Needed for V(command).
      atlasdb_pid_file:
        type: str
        default: ""
        description:
          - The file with the service's process ID. Needed for V(command). By default it is every C(var/run/*.pid) for
            V(sls), and C(/var/run/UNIT.pid) for V(sysvinit). The other managers do not use it.
      atlasdb_manager_user:
        type: str
        default: ""
        description:
          - The user whose systemd has the unit, whose rootless engine has the container, or who may ask supervisord.
            Empty for the system's manager.
      atlasdb_manager_command:
        type: str
        default: ""
        description:
          - What stands for C(systemctl), C(supervisorctl), C(podman) or C(docker), with its options, such as
            C(supervisorctl -c /opt/supervisord.conf). It runs without a shell.
      atlasdb_service_ports:
        type: list
        elements: int
        default: []
        description:
          - The TCP ports that the service listens on. The plan must see the node's process listen on them, and nobody
            may listen there when the node is stopped. For a container, its own ports or the published ones.
          - Without ports and health URL, a start waits for the ports that the node had before its stop.
      atlasdb_health_url:
        type: str
        default: ""
        description:
          - An optional URL that returns 200 when the service is healthy. The node itself sends the request, and follows
            a redirect on the same host. Without it, the output says that it is unverified whether the node serves.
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
        description:
          - A PEM file on the node, with the authority of the certificate of O(atlasdb_health_url). Without it the
            certificate is not verified. The name in it is compared too, unless the URL is one of loopback.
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
          - The journal of a unit and C(var/log) of an SLS service are read without it.
      atlasdb_stop_timeout:
        type: int
        default: 120
        description:
          - Seconds to wait until the service has ended. After half of this time, its processes get a SIGTERM.
      atlasdb_stop_kill:
        type: bool
        default: false
        description:
          - Whether to kill what is left after O(atlasdb_stop_timeout). By default the run puts the service back, and
            names the processes (C(node-still-running)).
      atlasdb_start_timeout:
        type: int
        default: 300
        description:
          - Seconds to wait until the node serves, and then until the service takes its first timestamp.
      atlasdb_restart_seconds:
        type: float
        default: 0
        description:
          - Seconds that a restart of a node takes, from the stop until it serves again, if you have measured it. The
            plan of a migration uses it to estimate the outage and the length of the run.
      atlasdb_before_stop_tasks:
        type: str
        default: ""
        description:
          - A task file on the controller that runs for each node before it stops, such as for leaving a load balancer.
            It runs inside the outage. If it fails, the service is put back.
      atlasdb_after_start_tasks:
        type: str
        default: ""
        description:
          - A task file on the controller that runs for each node after it has started, such as for joining a load
            balancer. It also runs for a node that is put back. If it fails, the run fails (C(hook-failed)), and the
            next run does it again.
