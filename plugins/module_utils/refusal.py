# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the collection refuses: one code each, what was found, and what to do next."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from . import sentences
from .findings import REFUSAL, REPEATABLE, Finding
from .playbook_command import Variable, format_words
from .printable import printable

_AWAIT_HOLDER = "Check whether ansible-playbook still runs on that run's machine. If it does, wait for it to end."

TAKE_OVER_OPTION = "timelock_take_over_run"

SECOND_SERVICE_IS_LIVE = "A second timestamp service is live"
"""An id like those of sentences.py. It is here for the gate, which imports no other words."""


def _advise_take_over(run_id: str) -> str:
    return (
        f"{_AWAIT_HOLDER} If that run has died, add {format_words([Variable(TAKE_OVER_OPTION, run_id)])} to the"
        " command. To only release the lock, see 'A dead run left its lock' in the manual."
    )


# The usual advice for each code.
CODES = {
    "inventory-empty": (
        "Put the nodes into the group atlasdb_services, and the servers into timelock_servers or timelock_server_urls."
    ),
    "inventory-service-unnamed": (
        "Set atlasdb_service_name for the service's group. Put a name that looks like a number into quotes."
    ),
    "inventory-name-unusable": (
        "Change that name in the inventory: use letters, digits, dots, dashes and underscores only."
    ),
    "inventory-service-split": "Use --limit with whole services: name the service's group.",
    "inventory-node-missing": (
        "Put every node of the service into its group, even a node whose host is dead. Name a dead node in"
        " timelock_confirmed_down. The run cannot check that it is down."
    ),
    "inventory-node-shared": (
        "If these are two nodes, give each its own unit and configuration file on the host. If they are one node under"
        " two names, take one name out of the inventory."
    ),
    "inventory-vars-disagree": (
        "Find out which value is right for the service. Set the variable once, for the service's group, and remove it"
        " from the single hosts."
    ),
    "inventory-vars-invalid": (
        "Correct that variable in the inventory, or after -e. The command ansible-doc -t role atlasdb.timelock.atlasdb"
        " atlasdb.timelock.timelock shows the valid values."
    ),
    "controller-requirements": (
        "Run pip install -r with the collection's requirements.txt, on the machine where its modules run."
    ),
    "internal-error": (
        "Report this message as a bug in the collection, with its version and the run's journal. Until it is fixed,"
        " start no node of this service by hand."
    ),
    "inventory-vars-internal": "Remove or rename that variable: the collection's roles use the name themselves.",
    "delegate-elsewhere": "Set timelock_via to that host, and remove timelock_delegate.",
    "inventory-changed": (
        "Add that node to the service's group again. If it is gone for good, name it in timelock_confirmed_down: see"
        " 'A node is gone for good' in the manual."
    ),
    "inventory-namespace-shared": (
        "If they are one service, give all its nodes one atlasdb_service_name. If not, check atlasdb_config_path,"
        " atlasdb_kvs_overrides and the configuration files of both."
    ),
    "config-missing": (
        "If the path is wrong, correct atlasdb_config_path or atlasdb_runtime_config_path. If it is right, check that"
        " it is a file that Ansible's user may read."
    ),
    "config-invalid": "Correct that in the service's configuration file on the node.",
    "config-nodes-disagree": (
        "Find out which node's value is right, and correct the other nodes' configuration files. Stop all nodes before"
        " you change a leader block or a timestamp source."
    ),
    "config-namespace-illegal": (
        "Before the migration, set another namespace in the service's configuration file: at most 100 letters, digits,"
        " _ and -."
    ),
    "config-mixed-active": (
        "Stop the service on all nodes. Before you change any file, find out whether a node has served on TimeLock: see"
        " 'Nodes use both sources' in the manual."
    ),
    "config-changed": (
        "Find what changed the node's configuration, and pause that tool. If the status shows the node as held, see"
        " 'Nodes stay held' in the manual."
    ),
    "config-not-writable": (
        "Free disk space, or let Ansible write in the file's folder: set ansible_become, or correct the permissions."
    ),
    "config-version-unknown": "Set atlasdb_version to the version of the service's AtlasDB client, such as 0.905.0.",
    "hold-impossible": (
        "If the status shows the node as held, see 'Nodes stay held' in the manual first. Make the configuration a"
        " plain file that nothing else writes, or name the real file in atlasdb_config_path."
    ),
    "service-is-one-instance": (
        "Give their nodes one atlasdb_service_name in the inventory: they share one store, so they are one service."
    ),
    "config-namespace-mismatch": (
        "In the configuration file, set namespace to the value of dbName, keyspace or sid, or AtlasDB does not start."
    ),
    "config-remote-timestamps": (
        "Migrate this service by hand, before the service that gives it timestamps: see 'A service takes its timestamps"
        " from another one' in the manual."
    ),
    "config-has-dependents": (
        "Move the services that take their timestamps from this one first: see 'A service takes its timestamps from"
        " another one' in the manual."
    ),
    "config-other-timelock": (
        "Find out which TimeLock is right: the inventory's servers, or those in the nodes' configuration. Correct the"
        " other list. Never move nodes to another cluster this way: its timestamps may be lower."
    ),
    "config-store-unsupported": "Leave the service as it is. Only PostgreSQL and Cassandra are supported.",
    "config-secret-encrypted": "Set the unencrypted value in atlasdb_kvs_overrides, and keep it in Ansible Vault.",
    "config-tls-missing": (
        "Set timelock_client_ssl, with the trustStorePath of a trust store that exists on every node."
    ),
    "config-template": (
        "Correct the template that atlasdb_config_template names. Or unset that variable: the run then edits the"
        " existing file."
    ),
    "config-client-too-old": (
        "Upgrade the AtlasDB client of the service first. If it is already newer, correct atlasdb_version."
    ),
    "kvs-unreachable": (
        "Check host, port and TLS of the store, and that it runs. To connect with other settings than the service's,"
        " set atlasdb_kvs_overrides."
    ),
    "kvs-rejected": "Have the database's administrator remove the cause, such as a trigger, until the run has ended.",
    "kvs-denied": "Grant the login the missing rights, or correct user and password in atlasdb_kvs_overrides.",
    "kvs-record-at-risk": "Give the keyspace atlasdb_timelock the same replication as the service's keyspace.",
    "kvs-standby-away": (
        "Reconnect the standby. If it is gone for good, put another one in its place in synchronous_standby_names."
        " Without a synchronous standby, a failover may lose what the run writes."
    ),
    "kvs-published": "Run the statements in this message, first on each subscriber and then on the publisher.",
    "kvs-identity": (
        "If the database was restored or failed over, see 'The store was replaced' in the manual. Otherwise name the"
        " primary that the service itself uses, with hosts and port in atlasdb_kvs_overrides."
    ),
    "kvs-lock-held": "If that database session is not needed, end it; otherwise wait for it.",
    "store-copied": "Stop the service's nodes, and see 'The store is a copy' in the manual.",
    "store-reactivated": (
        "Start no node with an embedded configuration. Find out why the store is not invalidated, and follow"
        " 'Somebody restored a backup' in the manual."
    ),
    "timestamps-went-back": (
        "Stop every node of the service now, and start none: each new timestamp may have been issued before. See"
        " 'Timestamps went back' in the manual."
    ),
    "new-but-not-empty": "Remove atlasdb_service_is_new: this service has data.",
    "bound-absent": (
        "Check database, login, search path and table prefix, in the service's configuration and in"
        " atlasdb_kvs_overrides. If the service has never run, set atlasdb_service_is_new to true. If its table is"
        " lost, see 'Repair the bound by hand' in the manual."
    ),
    "bound-ambiguous": "Change nothing, and restart no node. See 'Repair the bound by hand' in the manual.",
    "bound-unreadable": (
        "Start nothing. Find the number in a backup of the database, and see 'Repair the bound by hand' in the manual."
    ),
    "bound-manual-backup": (
        "Start nothing. The backup of the bound is in the wrong column. The playbook repair moves it, and tells you"
        " what to confirm."
    ),
    "bound-renamed": (
        "Start nothing. Find out who renamed the column, and see 'Repair the bound by hand' in the manual."
    ),
    "bound-length": "AtlasDB 0.32.0 wrote the bound in an old format. See 'Repair the bound by hand' in the manual.",
    "bound-out-of-range": (
        "AtlasDB does not issue such a number. Find out who wrote or set it, before you start or change anything."
    ),
    "jump-too-large": (
        "Set timelock_highest_issued no higher than you need: see 'A safe number' in the manual. If the timestamps"
        " may really have got that far, give the reason in timelock_accept_jump."
    ),
    "bound-below-record": (
        "The store was reset to an older state. Start nothing, and see 'Somebody restored a backup' in the manual."
    ),
    "bound-contradicted": (
        "Start and change nothing yet. Find out which client issued timestamps above the bound, or whether the database"
        " was restored: see 'Status says wrong' in the manual."
    ),
    "bound-moved": (
        "Find what changed the store (usually an AtlasDB client that still runs), and stop it. Start no node by hand."
    ),
    "timelock-unreachable": (
        "Check addresses, ports and http or https in the server list, and that a majority of the servers run."
    ),
    "timelock-no-leader": (
        "If the TimeLock servers have just started, raise timelock_timeout. Otherwise look in their logs for why they"
        " elect no leader: each must reach the others."
    ),
    "timelock-many-leaders": (
        "Check that the list of TimeLock servers names one cluster. If it does, read the servers' logs."
    ),
    "timelock-not-timelock": (
        "Check address and port of that TimeLock server in the inventory, and timelock_context_path."
    ),
    "timelock-clusters-differ": (
        "In timelock_server_urls or the group timelock_servers, list each server of one TimeLock cluster exactly once,"
        " by the address that the servers use for each other."
    ),
    "timelock-tls": (
        "Check timelock_ca_path, timelock_client_cert and timelock_client_key, and the names in the servers'"
        " certificates. If the servers have no TLS, list them with http."
    ),
    "timelock-namespace-used": (
        "If you are sure that no other service uses this namespace, set timelock_adopt_namespace to true for this"
        " service. The run cannot check that."
    ),
    "timelock-behind-backup": (
        "Start nothing. If the inventory names another cluster than the service's, correct it. If the store was filled"
        " from another installation, see 'The store is a copy' in the manual. If TimeLock's counter was once high"
        " enough, restore TimeLock's data first. If no client ever used TimeLock, see step 4 of 'Timestamps went back'"
        " in the manual."
    ),
    "timelock-too-old": "Upgrade TimeLock to 0.643.0 or later first.",
    "timelock-client-limit": "Raise max-number-of-clients, or allow new clients, on every TimeLock server.",
    "timelock-stuck": (
        "Find this namespace's error in the TimeLock servers' logs, and fix its cause. Only a namespace that somebody"
        " fast-forwarded to nearly 2^63 cannot be repaired: then contact the AtlasDB team."
    ),
    "timelock-behind": (
        "Start nothing: timestamps could repeat. Check that the server list names the right cluster, and look in the"
        " TimeLock servers' logs for lost data or a failed fast-forward."
    ),
    "timelock-not-quiet": "Find the client that still takes timestamps from this namespace, and stop it.",
    "timelock-went-backwards": (
        "Start nothing. This TimeLock issues timestamps out of order. Check that the server list names one cluster. If"
        " it does, stop every service that uses it, and see 'Timestamps went back' in the manual."
    ),
    "node-unreachable": (
        "Fix the cause, so that Ansible can check the node. Leave the node in its group: it may be running."
    ),
    "node-unhealthy-before": "Bring the node into service first: start it, and check that it serves.",
    "node-would-not-start": "Fix the cause now, and do not restart the node before that: it would stay down.",
    "node-lost": "Make the node reachable for Ansible again.",
    "node-still-running": (
        "Check the node's log for why the process does not end. If it is only slow, raise atlasdb_stop_timeout."
        " Otherwise end it with kill."
    ),
    "port-still-open": "As root on the node, find the process that listens on that port with ss -tlnp, and stop it.",
    "kvs-client-waiting": (
        "Find the process that logs 'Failed to initialize TimeLockMigrator', also on hosts and in pods that are not in"
        " the inventory. Stop it. Changing its configuration file does not end its wait."
    ),
    "kvs-session-open": (
        "As root on the machine with that address, find the process with ss -tnp. If it is a client of this service,"
        " stop it. If not, list it in timelock_ignore_sessions (PostgreSQL), or its address in"
        " timelock_kvs_known_clients (Cassandra). The run then cannot detect a forgotten node that matches what"
        " you have listed."
    ),
    "fence-login": (
        "Correct atlasdb_kvs_new_login: it must name a second login that exists and has the old one's rights."
    ),
    "fence-denied": (
        "Set an administrator's login in atlasdb_kvs_overrides. It needs the right to disable the service's login."
    ),
    "fence-shared": "Give the service a database login of its own in its configuration, and restart its nodes.",
    "fence-changed": (
        "Set atlasdb_kvs_new_login to the username and password of the new login that the earlier run gave the service."
    ),
    "fence-unsupported": (
        "Unset atlasdb_kvs_new_login. The run then makes the same checks, but a client that they miss can still use"
        " the old login."
    ),
    "fence-open": "Find what enables the old login again or keeps its sessions open, and stop it.",
    "probe-blind": (
        "Correct atlasdb_service_manager, and atlasdb_service_unit or atlasdb_pid_file, to match the running service."
    ),
    "proof-missing": (
        "The next run repeats the check. If it fails again, check on every host that no process of the service is left,"
        " and set timelock_accept_unproven to a sentence that says what you checked. The run then skips the check, and"
        " would not notice such a process."
    ),
    "reason-missing": "Set the variable to a few words that say why the risk is acceptable, or leave it out.",
    "operator-locked": _advise_take_over("RUN"),
    "operator-lock-lost": "Another run has taken over the service, so this run has stopped. Let the other run finish.",
    "window-too-long": "Find the slow step in the output and fix the cause, or raise timelock_window_limit.",
    "hook-missing": "Set those variables to the task files in this message, or to '' with -e to skip the hooks.",
    "plan-stale": "Make a new plan, and review it before you apply it.",
    "node-unhealthy": "Read the node's log, and fix the cause on the node or in the inventory.",
    "node-not-on-timelock": "Read the node's log and configuration, and fix the cause on the node or in the inventory.",
    "config-rewritten": (
        "Find what writes the file at each start, such as an ExecStartPre or the start script. Remove that step, or"
        " have it write the new configuration."
    ),
    "migration-by-hand": (
        "Start no node yet. If one may have served on TimeLock, see 'Files for TimeLock, and an active store' in the"
        " manual. Otherwise give each node the configuration file that it had before. Start a node only when the"
        " status says so."
    ),
    "migration-unsuitable": "Set timelock_migration to manual, the default: the run then migrates the store itself.",
    "migration-not-done": (
        "Start nothing. Set timelock_migration to manual: the next run then stops the nodes, and migrates the store"
        " itself."
    ),
    "hook-failed": "Fix the task that failed. The next run repeats the task file on every node.",
    "config-exposes-secret": "Let only the service read the file, or give the password as a placeholder.",
    "config-drifted": (
        "Find what changed the node's configuration after the migration, and keep it from doing so again. Do not"
        " restart the node by hand: the next migration gives it its file for TimeLock, and restarts it."
    ),
    "invalidated-after-rollback": (
        "Find in the nodes' logs whether one served with embedded timestamps after the first start on TimeLock. See"
        " 'The store was invalidated after a rollback' in the manual."
    ),
    "node-on-old-service": (
        "Stop that node now: it may still issue embedded timestamps from memory. Do not start it by hand: the next"
        " migration switches it to TimeLock."
    ),
    "second-timestamp-service": (
        "Stop that client now, and start no node until it has stopped: together they would issue timestamps out of"
        " order, which corrupts the service's data."
    ),
    "reverse-unfinished": "Finish the service's unfinished rollback first.",
    "server-cluster-split": "Run without --limit: the run must check all servers of the cluster before it changes one.",
    "server-config-invalid": "Correct that value in the inventory's variables for the role timelock_server.",
    "server-tls-missing": (
        "Set timelock_server_keystore and timelock_server_truststore. For a lab, set timelock_server_lab_ca to true."
    ),
    "server-java-missing": "Install Java on that server, or set timelock_server_java_home to its folder.",
    "server-package": "Correct timelock_server_distribution, timelock_server_checksum or timelock_server_version.",
    "server-downgrade": (
        "Keep the newer version in timelock_server_version. To use the older version, roll the services back, and"
        " migrate them to another cluster."
    ),
    "server-data-lost": (
        "Do not let that server start as new: timestamps could be issued twice. Mount its disk, or restore both of its"
        " data directories exactly as they were when it last ran."
    ),
    "server-data-unknown": (
        "Find out which installation owns the data or the port, and delete nothing. The role does not take over a"
        " cluster that it did not install, so use other hosts, or other directories and ports."
    ),
    "server-data-precreated": (
        "Remove the empty directory: TimeLock treats any existing directory as data, and would not start as new. If"
        " the directory is a mount point, mount the volume on its parent folder instead."
    ),
    "server-members-changed": (
        "Give the group timelock_servers its original members, addresses and ports again: TimeLock cannot change them."
        " If you need other members, roll the services back, and migrate them to another cluster."
    ),
    "server-clusters-differ": "Put the servers of one cluster into timelock_servers, and only those.",
    "server-quorum": "Repair and start the other TimeLock servers first: the cluster needs a majority to serve.",
    "server-not-serving": "Read that server's log, and fix the cause. The next run resumes at that server.",
    "server-bootstrap-unfinished": (
        "Remove nothing from the servers, and migrate no service yet. Fix the failure above: the next run finishes the"
        " bootstrap."
    ),
    "workload-denied": "Log in to the cluster, and give that login the Role under 'Kubernetes' in the manual.",
    "workload-managed": "Pause that operator or tool during the run, and name it in atlasdb_kubernetes_paused.",
    "workload-rollout": "Wait until the rollout has ended, or undo it.",
    "workload-unsupported": "Leave the workload as it is, and see 'Limits' in the manual for an alternative.",
    "config-shared": (
        "Delete the other pod or workload that mounts the file, and create it again only after the run. If it never"
        " reads the file, have its volume list only the items that it needs."
    ),
    "rehearsal-needs-outage": (
        "Rehearse without timelock_rehearse_rolling, at a time when an outage of this service is acceptable."
    ),
    "repair-unsuitable": "Check that --limit names the right service. Then do what its status says.",
    "reverse-not-migrated": "There is nothing to roll back, so no action is needed.",
    "reverse-timelock-lost": "Restore TimeLock first. If it is gone for good, see 'TimeLock is lost' in the manual.",
    "rename-unclear": "Name one service with --limit, and its new namespace with timelock_rename_to.",
    "rename-not-migrated": "Migrate the service first: only a service on TimeLock can be renamed.",
    "rename-unfinished": "Finish the service's unfinished rename first, or abort it.",
    "reverse-multi-node": (
        "Stay on TimeLock, or keep one node or one replica. Shut the others down for good, take them out of the"
        " service's group, and name them in timelock_confirmed_down."
    ),
}


def advise_on_lock(holder: Mapping[str, Any] | None) -> str:
    """Return the advice of ``operator-locked``. Pass no ``holder`` if the command to take its lock over is printed."""
    return _advise_take_over(str(holder.get("run_id"))) if holder else _AWAIT_HOLDER


class Refusal(Finding, Exception):
    """Something that the collection will not do: a Finding of the kind REFUSAL, which can be raised.

    ``code`` is a key of CODES, ``found`` a sentence that says what was found with its values and without any secret,
    ``do`` a sentence that says what to do next (default: the code's own). Unprintable characters are escaped.
    """

    do: str

    def __init__(self, code: str, found: str, do: str | None = None, concerns: str = "", predicts_start: bool = False):
        advice = CODES[code] if do is None else do
        Finding.__init__(self, code, printable(found), printable(advice), REFUSAL, concerns, "", predicts_start)
        Exception.__init__(self, f"{code}: {self.found} {self.do}")

    @classmethod
    def from_data(cls, data: Mapping[str, Any], before: str = "") -> Refusal:
        """Read a finding, or the result of a refused module, as a refusal. ``before`` precedes what was found."""
        finding = Finding.from_data(data)
        return Refusal(finding.code, before + finding.found, finding.do, finding.concerns)

    @property
    def summary(self) -> str:
        """What was found, without the evidence."""
        return self.found

    def result(self) -> dict:
        """The refusal as the result of a failed module."""
        said = {"code": self.code, "found": self.found, "do": self.do, "msg": str(self)}
        return {"failed": True, "changed": False, **said, **({"concerns": self.concerns} if self.concerns else {})}


class Unproved(Refusal):
    """A check has proved nothing, or is outdated, and only has to be repeated. It has found no fault and no client."""

    def __init__(self, found: str, code: str = "proof-missing", do: str = sentences.REPEAT_CHECK):
        super().__init__(code, found, do, REPEATABLE)


class FailedStart(Refusal):
    """A node does not serve after its start. ``cause`` says why in a line, with which ``found`` begins.

    ``cause_kind`` is one of node/failed_start/kinds.py.
    """

    def __init__(self, code: str, found: str, do: str, cause_kind: str, cause: str):
        super().__init__(code, found, do)
        self.cause_kind, self.cause = cause_kind, printable(cause)

    @property
    def summary(self) -> str:
        return self.cause

    def result(self) -> dict:
        return {**super().result(), "cause": self.cause, "cause_kind": self.cause_kind}
