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
          - TimeLock before 0.643.0 can issue a timestamp twice, so the role installs it only if you set
            O(timelock_server_accept_old_version). The role never installs TimeLock before 0.211.2, because those
            versions cannot list their namespaces.
      timelock_server_distribution:
        type: str
        default: ""
        description: TimeLock's package, an C(sls.tgz) or C(tgz) file in Palantir's layout for services, with the script
          C(service/bin/init.sh). Give a path on the controller, or a URL that the servers can fetch. You can omit the
          package once every server has O(timelock_server_version) installed.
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
        description: The user that the servers run as. The role creates the user if it is missing, and does not change
          an existing user. The user must have a group of the same name.
      timelock_server_java_home:
        type: str
        default: ""
        description: The folder in which Java is installed on the servers. By default, each server goes on using the
          Java installation that it already uses. For a server that uses none yet, the role tries C(JAVA_HOME), C(java)
          on the path, and C(/usr/lib/jvm).
      timelock_server_jvm_options:
        type: list
        elements: str
        default: []
        description: Options for Java, besides those of the package.
      timelock_server_address:
        type: str
        default: "{{ ansible_host | default(inventory_hostname) }}"
        description:
          - The name or address by which the other servers and the clients reach this server. The server's certificate
            must contain it. By default it is the host's C(ansible_host), or else its name in the inventory.
          - You cannot change a server's address later, because TimeLock identifies a member of the cluster by its
            address and port.
      timelock_server_admin_address:
        type: str
        default: ""
        version_added: 0.4.0
        description:
          - The address on which TimeLock's admin port listens, or V(0.0.0.0) for all addresses. That port has neither
            TLS nor a login.
          - If you leave this variable empty, a new server's admin port listens on V(127.0.0.1), and an existing server
            keeps its address. The run warns if that address is not a loopback address.
      timelock_server_admin_port:
        type: int
        default: 8422
        description: The admin port of the server.
      timelock_server_data_directory:
        type: path
        default: "{{ timelock_server_root }}/var/data/paxos"
        description:
          - The folder for the files of Paxos, TimeLock's consensus protocol. By default it is C(var/data/paxos) in
            O(timelock_server_root).
          - The data directory must not exist before the server's first start, so it cannot be a mount point. Its parent
            folder may be a mount point, if the server's user can write there.
      timelock_server_sqlite_directory:
        type: path
        default: "{{ timelock_server_root }}/var/data/sqlitePaxos"
        description:
          - The folder for TimeLock's SQLite database. By default it is C(var/data/sqlitePaxos) in
            O(timelock_server_root).
          - The SQLite folder must not exist before the server's first start. It must not be inside
            O(timelock_server_data_directory), and must not contain that directory.
      timelock_server_backup_directory:
        type: path
        default: "{{ timelock_server_root }}/backups"
        description:
          - The folder for backups of the server's two data directories. By default it is C(backups) in
            O(timelock_server_root).
          - The role makes a backup before each upgrade, and never removes one. Only root can read the backups.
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
        description: The type of the trust store. A V(PKCS12) trust store must have no password, because TimeLock opens
          it without one. Do not create it with C(keytool), which always sets a password.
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
        description: The folder on the controller for the certificate authority of O(timelock_server_lab_ca). By default
          it is C(timelock-lab-ca) beside the inventory, or C(.timelock-lab-ca) inside an inventory that is a folder.
      timelock_server_manager:
        type: str
        default: systemd
        choices: [systemd, sls]
        description: How the server is started and stopped. V(systemd) creates a unit. V(sls) uses
          C(service/bin/init.sh), which starts nothing after a crash or a boot.
      timelock_server_unit:
        type: str
        default: timelock
        description: The name of the server's systemd unit.
      timelock_server_open_files:
        type: int
        default: 65536
        description: How many files a server may have open.
      timelock_server_start_timeout:
        type: int
        default: 300
        description: How many seconds to wait for a started server to answer. The same limit applies to each later
          request to the cluster, because a request may have to wait while the servers elect their leader. If
          C(timelock_timeout) is longer than this variable, C(timelock_timeout) limits those requests instead.
      timelock_server_stop_timeout:
        type: int
        default: 60
        description: How many seconds to wait for a server to stop. After that, systemd kills the server. With
          O(timelock_server_manager=sls), the server is not killed, and the run fails.
      timelock_server_settings:
        type: dict
        default: {}
        description:
          - >-
            More settings for TimeLock's configuration file. Nest the keys as they are nested in that file, such as
            C(runtime: {max-number-of-clients: 1000}). These settings cannot override a setting that the role writes
            itself, and cannot disable any of TimeLock's own checks.
      timelock_server_dangerous_topology:
        type: bool
        default: false
        description:
          - Whether to allow a cluster of one or two servers. Only for labs, since every restart is an outage then.
      timelock_server_accept_old_version:
        type: str
        default: ""
        description: Lets the role install a version of TimeLock that is older than 0.643.0. Those old versions can
          issue a timestamp twice. Set this variable to your reason for installing one.
      timelock_server_proof_namespace:
        type: str
        default: timelock-servers
        description: The namespace that the role uses to test TimeLock. The role takes timestamps from this namespace,
          and checks that the timestamps increase across every restart of a server. Do not change this variable later.
          The timestamps of a new namespace start at 1, so the check would fail.
