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
          - The service that the node belongs to. All hosts that have the same value in this variable form one service,
            and migrate together.
      atlasdb_config_path:
        type: path
        required: true
        description: The service's configuration file on the node, the one with C(keyValueService). AtlasDB calls it the
          install configuration. It must be a plain file, not a symbolic link.
      atlasdb_runtime_config_path:
        type: str
        default: ""
        description: The path of the service's runtime configuration file on the node. Some services have this second
          file of AtlasDB settings, which AtlasDB reloads while it runs.
      atlasdb_config_template_changes:
        type: list
        elements: str
        default: []
        version_added: 2.0.0
        description:
          - The keys outside AtlasDB's blocks that O(atlasdb_config_template) is meant to change, such as
            V(server.maxThreads). A key includes those below it. The plan refuses any other change, and names its key.
      atlasdb_validate_command:
        type: str
        default: ""
        description:
          - The service's own command that validates its configuration, such as V(java -jar orders.jar check %s). The
            run stops no node unless this command accepts the new configuration. In the command, C(%s) stands for the
            new version of O(atlasdb_config_path), and C(%r) for the new version of O(atlasdb_runtime_config_path).
          - The validation command runs without a shell. It runs as the service's user, with the service's working
            directory and environment.
      atlasdb_config_template:
        type: str
        default: ""
        description:
          - A Jinja2 template on the controller. It must render the whole file O(atlasdb_config_path), configured for
            TimeLock. Without a template, the collection edits the file on the node.
          - Do not deploy this template yourself before the migration. A node that starts with a file from this template
            uses TimeLock while the other nodes are still embedded, which corrupts the data.
          - The plan renders your template, and refuses with C(config-template) if the result is not a correct
            configuration for TimeLock. The template does not cover O(atlasdb_runtime_config_path), which the collection
            still edits on the node.
      atlasdb_config_root:
        type: str
        default: ""
        description: The key under which the service's configuration file has AtlasDB's settings, such as V(/atlasdb) or
          V(install.atlas). By default the collection finds the key itself.
      atlasdb_runtime_config_root:
        type: str
        default: ""
        description: The key under which the service keeps AtlasDB's runtime configuration, which is the settings that
          AtlasDB reloads while it runs. By default the collection finds the key itself.
      atlasdb_version:
        type: str
        default: ""
        description:
          - The version of the service's AtlasDB client library, such as V(0.905.0). The collection needs it because
            versions of AtlasDB expect TimeLock's servers in different places of the configuration.
          - By default the collection reads the version from the names of the jar files in O(atlasdb_library_paths). If
            the service is packaged in Palantir's layout, with C(service/bin/init.sh), the collection also looks in
            C(service/lib). If it finds no version, the plan refuses with C(config-version-unknown).
      atlasdb_library_paths:
        type: list
        elements: path
        default: []
        description: The folders on the node that contain the service's jar files. If O(atlasdb_version) is not set, the
          collection reads AtlasDB's version from the names of these files.
      atlasdb_kvs_overrides:
        type: dict
        default: {}
        description:
          - Settings with which the controller connects to the service's database. By default the controller uses the
            address and the login in the service's configuration file. Set a key here if the controller needs another
            value, or if the value in the file is encrypted. Keep passwords in a vault.
          - The keys for both PostgreSQL and Cassandra are C(hosts), C(port), C(user), C(password), C(ca_path),
            C(client_cert), C(client_key) and C(validate_certs).
          - For PostgreSQL only, this dictionary also takes the keys C(database), C(table_prefix), C(search_path),
            C(sslmode) and C(service_user). If you set C(user) to a login other than the service's own, put the
            service's login into C(service_user).
          - For Cassandra only, this dictionary also takes the keys C(keyspace), C(thrift_port), C(tls), C(verify_names)
            and C(service_login). Set C(service_login) only if you use O(atlasdb_kvs_new_login) and the service's
            present login is encrypted in its configuration file. C(service_login) takes the C(username) and C(password)
            of the present login.
          - The key C(namespace) is the service's namespace on TimeLock. It is used only if the configuration file has a
            placeholder in place of the namespace.
      atlasdb_config_harmless_keys:
        type: list
        elements: str
        default: []
        description:
          - Keys of the service's AtlasDB configuration that the plan shall accept although it does not know them. The
            plan refuses an unknown key, because the key might select another database or namespace.
          - List a key here only if it changes neither the database nor the namespace. Spell the key as the plan does
            when it refuses the key, such as V(keyValueService.connection.testQuery). The plan and the report name the
            keys that you have listed.
          - If the plan refuses one of the service's Java options as unknown, you can list the option's name in this
            variable. Even a listed option is refused if it would undo the run's edit of the configuration file.
      atlasdb_kvs_new_login:
        type: dict
        default: {}
        description:
          - A new database login for the service. If you set this variable, the migration disables the old login. That
            locks out any client that you have forgotten, such as a nightly job with a copy of the old configuration.
          - The migration writes the database login from this variable into the nodes' configuration. When all nodes
            have stopped, the migration disables the service's old login, and only then reads the bound.
          - Before the migration, create the new database login with the same rights as the service's old login. The
            collection also needs a separate login for itself, with the right to disable the old login. Name the
            collection's login in O(atlasdb_kvs_overrides).
          - Set this variable for the group of a service, and keep the password in a vault.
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
        description: Set this to V(true) for a service that has never run. The plan then accepts that its database is
          empty, and a migration leaves the service alone. The playbook C(plan) with C(--diff) shows the configuration
          to give it before its first start.
      atlasdb_service_manager:
        type: str
        default: systemd
        choices: [systemd, sysvinit, sls, command, supervisord, podman, docker, kubernetes]
        description:
          - How the service is started and stopped. Name the unit, script or container in O(atlasdb_service_unit).
          - Use V(systemd) for a unit, V(sysvinit) for a script in C(/etc/init.d), and V(supervisord) for a program of
            supervisord. Use V(sls) for a service in Palantir's layout, with C(service/bin/init.sh).
          - Use V(podman) or V(docker) for a container. With V(kubernetes), the inventory's host stands for a Deployment
            or a StatefulSet.
          - If no other value fits your service, use V(command), and set O(atlasdb_start_command),
            O(atlasdb_stop_command) and O(atlasdb_pid_file).
      atlasdb_service_unit:
        type: str
        default: "{{ atlasdb_service_name | default('') }}"
        description:
          - The name by which O(atlasdb_service_manager) knows the service. By default it is O(atlasdb_service_name).
          - Give the name of the unit for V(systemd), of the script for V(sysvinit), of the program for V(supervisord),
            and of the container for V(podman) or V(docker).
          - If the service manager is V(sls), give the service's root folder. For V(kubernetes), write
            V(deployment/NAME) or V(statefulset/NAME). For V(command), any label will do.
      atlasdb_kubernetes_context:
        type: str
        default: ""
        version_added: 0.4.0
        description: The C(kubectl) context with which the run reaches the service's Deployment or StatefulSet. By
          default the run uses the current context.
      atlasdb_kubernetes_namespace:
        type: str
        default: ""
        version_added: 0.4.0
        description: The Kubernetes namespace of the service's Deployment or StatefulSet. By default it is the default
          namespace of the C(kubectl) context.
      atlasdb_kubernetes_container:
        type: str
        default: ""
        version_added: 0.4.0
        description: The container in which the service runs, among the containers of its pod. By default the run
          chooses the container that mounts O(atlasdb_config_path), provided that only one container does.
      atlasdb_kubernetes_templates:
        type: dict
        default: {}
        version_added: 0.6.0
        description:
          - Tells the collection from which template an init container generates the service's configuration file. Set
            this variable only if the collection cannot identify the template by its file name.
          - Each key of this dictionary is the path of a configuration file that an init container generates. The value
            is the path of that file's template inside the init container.
      atlasdb_kubernetes_paused:
        type: list
        elements: str
        default: []
        version_added: 0.4.0
        description:
          - The tools that you have paused for the run. The plan refuses a Deployment or StatefulSet that another tool
            manages, because that tool could undo the run's changes. Pause the tool first, and then name it here.
          - To name a tool that you have paused, write V(argocd), V(flux), V(keda), V(external-secrets) or
            V(config-sync). The service's Deployment or StatefulSet might have an owner that is none of these tools.
            List such an owner as C(KIND/NAME), or by its C(KIND) alone.
      atlasdb_kubernetes_watch_seconds:
        type: int
        default: 5
        version_added: 0.5.0
        description: How many seconds a run waits between holding a service on Kubernetes and stopping its pods. To hold
          the service, the run replaces its configuration with one that AtlasDB rejects. During the wait, the run checks
          that no other tool overwrites this replacement. The pods keep serving.
      atlasdb_start_command:
        type: str
        default: ""
        description: The command that starts the service. It runs without a shell. It is required with
          O(atlasdb_service_manager=command).
      atlasdb_stop_command:
        type: str
        default: ""
        description: The command that stops the service. It runs without a shell. It is required with
          O(atlasdb_service_manager=command).
      atlasdb_pid_file:
        type: str
        default: ""
        description:
          - The file with the service's process ID. It is required with O(atlasdb_service_manager=command).
          - If O(atlasdb_service_manager) is V(sls), the run reads every C(var/run/*.pid) by default. If the service
            manager is V(sysvinit), the default is C(/var/run/UNIT.pid). Only the service managers V(sls), V(sysvinit)
            and V(command) use a pid file.
      atlasdb_manager_user:
        type: str
        default: ""
        description: The user under whose account the service manager runs. Set it for a systemd user unit, for a
          rootless container, or for a supervisord that only one user may control. Leave it empty for the system's own
          manager.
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
          - The TCP ports on which the service listens. For a container, give either its own ports or the published
            ones.
          - The plan checks that the node's process listens on these ports. After the node has been stopped, the run
            checks that nothing listens on them.
          - If you set neither this variable nor O(atlasdb_health_url), the run waits after a start until the node
            listens on the ports that it had before its stop.
      atlasdb_health_url:
        type: str
        default: ""
        description:
          - An optional URL that returns 200 when the service is healthy. The node itself sends the request, and follows
            a redirect on the same host. If you set no URL, a node counts as serving once its process answers at its
            ports.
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
          - A PEM file on the node, with the certificate authority that issued the certificate of O(atlasdb_health_url).
            Without this file, the run does not verify that certificate.
          - If you give this file, the run also verifies the host name in the health URL's certificate, unless the URL
            has a loopback address.
      atlasdb_health_timeout:
        type: float
        default: 5
        version_added: 0.6.0
        description: Seconds to wait for each answer of O(atlasdb_health_url); more than 0, and at most 600.
      atlasdb_log_path:
        type: str
        default: ""
        description:
          - The service's log on the node, as a file, a folder, or a pattern with C(*). If a node fails to start, the
            error message shows the last lines that the node has logged, with secrets masked.
          - If you give no path, the run reads the log from the journal of the service's systemd unit. For a service
            that is packaged in Palantir's layout (O(atlasdb_service_manager=sls)), the run reads the folder C(var/log).
      atlasdb_stop_timeout:
        type: int
        default: 120
        description: How many seconds the run waits for a node to stop. After half of this time, the node's remaining
          processes get a SIGTERM.
      atlasdb_stop_kill:
        type: bool
        default: false
        description: Whether to kill the processes that still run after O(atlasdb_stop_timeout). By default the run does
          not kill them. Instead, it fails with C(node-still-running), names the processes, and starts the nodes again
          with their old configuration.
      atlasdb_start_timeout:
        type: int
        default: 300
        description: How many seconds to wait for a started node to serve. The run then waits up to the same number of
          seconds for the service to issue a timestamp.
      atlasdb_restart_seconds:
        type: float
        default: 0
        description: How many seconds a node takes to stop, start and serve again. Set this variable if you have
          measured that time. The plan of a migration uses the value to estimate the outage and the length of the run.
      atlasdb_before_stop_tasks:
        type: str
        default: ""
        description:
          - A task file on the controller. Its tasks run for each node before the node stops. Use them to take the node
            out of a load balancer, for example.
          - The time that the tasks in this file take counts towards the outage. If a task fails, the run undoes its
            changes to the service.
      atlasdb_after_start_tasks:
        type: str
        default: ""
        description:
          - A task file on the controller. Its tasks run for each node after the node has started. Use them to return
            the node to a load balancer, for example. The tasks also run when a failed run starts a node again with its
            old configuration.
          - If a task in this file fails, the run fails with C(hook-failed). The next run executes the file again.
