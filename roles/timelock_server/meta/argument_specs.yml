# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The playbook skips the validation: see the same file of the role atlasdb.
argument_specs:
  look:
    short_description: The servers of a TimeLock cluster
    description:
      - The variables of the servers in the group C(timelock_servers). Set them for the group. Set those that differ,
        such as O(timelock_server_keystore), for each host.
      - A new cluster needs O(timelock_server_version), O(timelock_server_distribution), O(timelock_server_checksum),
        O(timelock_server_keystore), O(timelock_server_keystore_password) and O(timelock_server_truststore).
      - The playbook C(timelock_servers.yml) uses the role. Its entry points are V(look), V(weigh), V(install),
        V(start_first), V(take_over) and V(prove), in this order. V(lock) keeps other runs out meanwhile.
      - This role also reads C(timelock_port), C(timelock_ca_path), C(timelock_client_cert), C(timelock_client_key),
        C(timelock_validate_certs), C(timelock_timeout) and C(timelock_take_over_run) of the role timelock, if they are
        set. It refuses a C(timelock_context_path), because the servers that it sets up answer at their root.
    author: the atlasdb.timelock authors
    options:
      timelock_server_version:
        type: str
        default: ""
        description:
          - The version of TimeLock that every server gets, such as V(0.1175.0). It determines the format of the
            configuration.
          - A version before 0.643.0 can issue a timestamp twice, and needs O(timelock_server_accept_old_version). No
            version before 0.211.2 is installed, since it does not list its namespaces.
      timelock_server_distribution:
        type: str
        default: ""
        description: TimeLock's package, C(sls.tgz) or C(tgz), in the SLS layout. A path on the controller, or a URL
          that the servers fetch. It is needed until every server has the version.
      timelock_server_checksum:
        type: str
        default: ""
        description: The checksum of the package, as V(sha256:HEX).
      timelock_server_root:
        type: path
        default: /opt/timelock
        description: The folder on the servers for versions, configuration, logs and data. The link C(current) points to
          the running version. All versions share C(var).
      timelock_server_user:
        type: str
        default: timelock
        description: The user that the servers run as. The role creates it if it is missing, and leaves an existing one
          as it is. It must have a group of the same name.
      timelock_server_java_home:
        type: str
        default: ""
        description: Java's folder on the servers. By default a server keeps its Java. If it has none, the role tries
          C(JAVA_HOME), C(java) on the path, and C(/usr/lib/jvm).
      timelock_server_jvm_options:
        type: list
        elements: str
        default: []
        description: Options for Java, besides those of the package.
      timelock_server_address:
        type: str
        default: "{{ ansible_host | default(inventory_hostname) }}"
        description:
          - The name or address by which the other servers and the clients reach the server. Its certificate must name
            it.
          - It cannot change later, since it identifies the member together with C(timelock_port).
      timelock_server_admin_address:
        type: str
        default: ""
        version_added: 0.4.0
        description:
          - The address on which the admin port listens; V(0.0.0.0) for all. That port has neither TLS nor a login.
          - If empty, a new server gets V(127.0.0.1). An existing server keeps its address, with a warning unless that
            is loopback.
      timelock_server_admin_port:
        type: int
        default: 8422
        description: The admin port of the server.
      timelock_server_data_directory:
        type: path
        default: "{{ timelock_server_root }}/var/data/paxos"
        description: The folder of Paxos' files. It must not exist before the first start, so it cannot be a mount
          point. The folder above it may be one, if the server's user can write there.
      timelock_server_sqlite_directory:
        type: path
        default: "{{ timelock_server_root }}/var/data/sqlitePaxos"
        description: The folder of the SQLite database. The rules of O(timelock_server_data_directory) apply. Neither
          directory may be inside the other.
      timelock_server_backup_directory:
        type: path
        default: "{{ timelock_server_root }}/backups"
        description: The folder for backups of the Paxos and SQLite directories, which the role makes before an upgrade.
          Only root can read them. The role never removes one.
      timelock_server_keystore:
        type: str
        default: ""
        description: The server's key store, a file on the controller. Each server has its own. A cluster of two or more
          servers needs key stores.
      timelock_server_keystore_password:
        type: str
        default: ""
        no_log: true
        description: The password of the key store. Keep it in a vault.
      timelock_server_keystore_type:
        type: str
        default: PKCS12
        choices: [PKCS12, JKS]
        description: The type of the key store.
      timelock_server_truststore:
        type: str
        default: ""
        description: A file on the controller with the authorities that issued the servers' certificates.
      timelock_server_truststore_type:
        type: str
        default: PEM
        choices: [PEM, PKCS12, JKS]
        description:
          - >-
            The type of the trust store. A V(PKCS12) store must have no password: TimeLock opens it without one, and
            finds no authority otherwise. keytool always sets one.
      timelock_server_lab_ca:
        type: bool
        default: false
        description: Whether to create a private certificate authority and all key and trust stores on the controller,
          with openssl 3.0 or later. Use it only in labs, because only the file mode protects the authority's key.
      timelock_server_lab_ca_directory:
        type: path
        default: >-
          {{ 'timelock-lab-ca' | atlasdb.timelock.beside_inventory(
             inventory_dir | default(playbook_dir, true), ansible_inventory_sources, true) }}
        description: The folder on the controller for the certificate authority of O(timelock_server_lab_ca).
      timelock_server_manager:
        type: str
        default: systemd
        choices: [systemd, sls]
        description: How the server is started and stopped. V(systemd) creates a unit. V(sls) uses
          C(service/bin/init.sh), which starts nothing after a crash or a boot.
      timelock_server_unit:
        type: str
        default: timelock
        description: The name of the unit.
      timelock_server_open_files:
        type: int
        default: 65536
        description: How many files a server may have open.
      timelock_server_start_timeout:
        type: int
        default: 300
        description: Seconds to wait until a server answers, and for each later call of the cluster, with its elections.
          A call gets C(timelock_timeout) if that is longer.
      timelock_server_stop_timeout:
        type: int
        default: 60
        description: Seconds to wait until a server has stopped. Then systemd kills it. Without a unit the server is not
          killed, and the run ends there.
      timelock_server_settings:
        type: dict
        default: {}
        description:
          - >-
            More settings for the configuration file, in its structure, such as C(runtime: {max-number-of-clients:
            1000}). They cannot change what the role writes itself, nor disable a check of TimeLock.
      timelock_server_dangerous_topology:
        type: bool
        default: false
        description:
          - Whether to allow a cluster of one or two servers. Only for labs, since every restart is an outage then.
      timelock_server_accept_old_version:
        type: str
        default: ""
        description: The reason for installing a version that can issue a timestamp twice.
      timelock_server_proof_namespace:
        type: str
        default: timelock-servers
        description: The namespace from which the role takes timestamps, to check that they increase across every
          restart. Do not change it later. A new namespace starts at 1, below all recorded timestamps.
