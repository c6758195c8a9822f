# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the collection refuses: one code each, what was found, and what to do next."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Mapping

from .findings import REFUSAL, Finding
from .printable import printable


@dataclass(frozen=True)
class Code:
    """The phase in which a mistake shows (plan, prepare, window, after, status, any), and the advice for the user."""

    when: str
    do: str


CODES = {
    "inventory-empty": Code(
        "plan",
        "Put the nodes into the group atlasdb_services, and the servers into timelock_servers or timelock_server_urls.",
    ),
    "inventory-service-unnamed": Code(
        "plan", "Set atlasdb_service_name for the service's group. Put a name that looks like a number into quotes."
    ),
    "inventory-name-unusable": Code(
        "plan", "Change that name in the inventory: use letters, digits, dots, dashes and underscores only."
    ),
    "inventory-service-split": Code("plan", "Use --limit with whole services: name the service's group."),
    "inventory-node-missing": Code(
        "plan",
        "Put every node of the service into its group, even a node whose host is dead. Name that node in"
        " timelock_confirmed_down: nothing then proves that it is down.",
    ),
    "inventory-node-shared": Code(
        "plan",
        "If these are two nodes, give each its own unit and configuration file on the host. If they are one node"
        " under two names, take one name out of the inventory.",
    ),
    "inventory-vars-disagree": Code(
        "plan",
        "Find out which value is right for the service. Set the variable once, for the service's group, and remove"
        " it from the single hosts.",
    ),
    "inventory-vars-invalid": Code(
        "plan",
        "Correct that variable in the inventory, or after -e. The command ansible-doc -t role"
        " atlasdb.timelock.atlasdb atlasdb.timelock.timelock shows the valid values.",
    ),
    "controller-requirements": Code("plan", "Install the collection's requirements.txt where its modules run."),
    "internal-error": Code(
        "plan",
        "Report this message as an error of the collection, with its version and the run's journal. Until it is"
        " fixed, start no node of this service by hand.",
    ),
    "inventory-vars-internal": Code(
        "plan", "Remove or rename that variable: the roles use the name themselves, and it is not an option."
    ),
    "delegate-elsewhere": Code(
        "plan",
        "Name that host in timelock_via, and leave timelock_delegate out.",
    ),
    "inventory-changed": Code(
        "any",
        "Put that node into the service's group again. If it is gone for good, name it in timelock_confirmed_down: see"
        " 'A node is gone for good' in the runbook.",
    ),
    "inventory-namespace-shared": Code(
        "plan",
        "If they are one service, give all its nodes one atlasdb_service_name. If not, check atlasdb_config_path, "
        "atlasdb_kvs_overrides and the configuration files of both.",
    ),
    "config-missing": Code(
        "plan",
        "If the path is wrong, correct atlasdb_config_path or atlasdb_runtime_config_path. If it is right, check that"
        " it is a file that Ansible's user may read.",
    ),
    "config-invalid": Code("plan", "Correct that in the service's configuration file on the node."),
    "config-nodes-disagree": Code(
        "plan",
        "Make the nodes' configuration files agree. Stop all nodes before you change a leader block or a timestamp"
        " source.",
    ),
    "config-namespace-illegal": Code(
        "plan", "Choose another namespace: at most 100 letters, digits, _ and -, and no name that TimeLock reserves."
    ),
    "config-mixed-active": Code(
        "plan",
        "Stop the service. Whether those nodes may be put back depends on whether they have served on TimeLock: see "
        "'Nodes use both sources' in the runbook.",
    ),
    "config-changed": Code(
        "window",
        "Find who changed the file, and stop that. If the status shows the node as held (kept from starting), see"
        " 'Nodes stay held' in the runbook.",
    ),
    "config-not-writable": Code(
        "plan",
        "Free disk space, or let Ansible write in the file's folder: set ansible_become, or correct the permissions.",
    ),
    "config-version-unknown": Code(
        "plan", "Set atlasdb_version to the version of the service's AtlasDB client, such as 0.905.0."
    ),
    "hold-impossible": Code(
        "plan",
        "If the status shows the node as held (kept from starting), see 'Nodes stay held' in the runbook first."
        " Make the configuration a plain file that nothing else writes, or name the real file in"
        " atlasdb_config_path.",
    ),
    "service-is-one-instance": Code(
        "plan",
        "Give their nodes one atlasdb_service_name in the inventory: they share one store, so they are one service.",
    ),
    "config-namespace-mismatch": Code(
        "plan", "Make the namespace equal to dbName, keyspace or sid: AtlasDB does not start otherwise."
    ),
    "config-remote-timestamps": Code(
        "plan",
        "Move this service by hand, before the one that issues its timestamps: see 'A service takes its timestamps "
        "from another one' in the runbook.",
    ),
    "config-has-dependents": Code(
        "plan",
        "Move the services that take their timestamps from this one first: see 'A service takes its timestamps from "
        "another one' in the runbook.",
    ),
    "config-other-timelock": Code(
        "plan",
        "Find out which TimeLock is right: the inventory's servers, or those in the nodes' configuration. Correct"
        " the other list. Never give nodes another cluster than they have served on: its timestamps may be lower.",
    ),
    "config-store-unsupported": Code(
        "plan", "Leave the service as it is. Only PostgreSQL and Cassandra are supported."
    ),
    "config-secret-encrypted": Code("plan", "Give the credential with atlasdb_kvs_overrides, kept in a vault."),
    "config-tls-missing": Code(
        "plan", "Set timelock_client_ssl, with the trustStorePath of a trust store that exists on every node."
    ),
    "config-template": Code(
        "plan",
        "Correct the template that atlasdb_config_template names. Or unset that variable: the run then edits the"
        " existing file.",
    ),
    "config-client-too-old": Code(
        "plan",
        "Upgrade the AtlasDB client of the service first. If the client is newer than that, correct atlasdb_version.",
    ),
    "kvs-unreachable": Code(
        "plan",
        "Check host, port and TLS of the store, and that it runs. To connect with other settings than the service's,"
        " set atlasdb_kvs_overrides.",
    ),
    "kvs-rejected": Code(
        "prepare", "Have the database's administrator remove the cause, such as a trigger, for the time of the run."
    ),
    "kvs-denied": Code(
        "plan", "Give the login the rights that are named, or correct user and password in atlasdb_kvs_overrides."
    ),
    "kvs-record-at-risk": Code("plan", "Give the keyspace of the records as many copies as the service's own has."),
    "kvs-standby-away": Code(
        "plan",
        "Bring the standby back. If it is gone for good, put another one in its place in synchronous_standby_names."
        " Without a standby there, a failover may lose what the run writes.",
    ),
    "kvs-published": Code("plan", "Run the statements that are named, on each subscriber and then on the publisher."),
    "kvs-identity": Code(
        "plan",
        "If the database was restored or failed over, see 'The store was replaced' in the runbook. Otherwise name"
        " the primary that the service itself uses, with hosts and port in atlasdb_kvs_overrides.",
    ),
    "kvs-lock-held": Code("window", "If that database session is not needed, end it; otherwise wait for it."),
    "store-copied": Code("plan", "Stop the service's nodes, and see 'The store is a copy' in the runbook."),
    "store-reactivated": Code(
        "plan",
        "Start no node with an old configuration. Find out how the store became active, and see 'Somebody restored a "
        "backup' in the runbook.",
    ),
    "timestamps-went-back": Code(
        "status",
        "Stop every node of the service now, and start none: each new timestamp may have been issued before. See 'TS "
        "was too small' in the runbook.",
    ),
    "new-but-not-empty": Code("plan", "Remove atlasdb_service_is_new: this service has data."),
    "bound-absent": Code(
        "plan",
        "Check database, login, search path and table prefix, in the service's configuration and in"
        " atlasdb_kvs_overrides. If the service has never run, set atlasdb_service_is_new. If its table is lost,"
        " see 'Repair the bound by hand' in the runbook.",
    ),
    "bound-ambiguous": Code(
        "plan", "Change nothing, and restart no node. See 'Repair the bound by hand' in the runbook."
    ),
    "bound-unreadable": Code(
        "plan",
        "Start nothing. Find the number in a backup of the database, and see 'Repair the bound by hand' in "
        "the runbook.",
    ),
    "bound-manual-backup": Code(
        "plan",
        "Start nothing. The backup must be where AtlasDB looks for it: see 'A service was migrated by hand' in the"
        " runbook.",
    ),
    "bound-renamed": Code(
        "plan",
        "Start nothing. Find out who renamed the column, and see 'Repair the bound by hand' in the runbook.",
    ),
    "bound-length": Code(
        "plan", "AtlasDB 0.32.0 wrote it in another form. See 'Repair the bound by hand' in the runbook."
    ),
    "bound-out-of-range": Code(
        "plan", "AtlasDB does not issue such a number. Find out where it comes from before you do anything else."
    ),
    "bound-below-record": Code(
        "plan",
        "The store was put back to an older state. Start nothing, and see 'Somebody restored a backup' in the runbook.",
    ),
    "bound-contradicted": Code(
        "plan",
        "Something issued timestamps above the store's bound, which no timestamp may exceed. Find out what before"
        " you do anything else.",
    ),
    "bound-moved": Code(
        "window",
        "Somebody changed the bound meanwhile, usually a client that still runs. Find out who, and stop that.",
    ),
    "timelock-unreachable": Code(
        "plan", "Check addresses, ports and http or https in the server list, and that a majority of the servers run."
    ),
    "timelock-no-leader": Code(
        "plan",
        "If the TimeLock servers have just started, raise timelock_timeout. Otherwise look"
        " in their logs for why they elect no leader: each must reach the others.",
    ),
    "timelock-many-leaders": Code(
        "plan",
        "Check that the list of TimeLock servers names one cluster. If it does, look at the servers' logs.",
    ),
    "timelock-not-timelock": Code(
        "plan", "Check address and port of that TimeLock server in the inventory, and timelock_context_path."
    ),
    "timelock-clusters-differ": Code(
        "plan", "List every server of one cluster once, by the address that the servers use for each other."
    ),
    "timelock-tls": Code(
        "plan",
        "Check timelock_ca_path, timelock_client_cert and timelock_client_key, and the names in the servers' "
        "certificates. If the servers have no TLS, list them with http.",
    ),
    "timelock-namespace-used": Code(
        "plan",
        "If the namespace really is this service's own, set timelock_adopt_namespace for the service. The run cannot"
        " check who owns it, so be sure.",
    ),
    "timelock-behind-backup": Code(
        "plan",
        "Start nothing. If the inventory names another cluster than the service's, correct it. If the store was"
        " filled from another installation, see 'The store is a copy' in the runbook. If TimeLock once had these"
        " timestamps, restore it first. If no client ever ran on it, see step 4 of 'TS was too small' in the runbook.",
    ),
    "timelock-too-old": Code("plan", "Upgrade TimeLock to 0.643.0 or later first."),
    "timelock-client-limit": Code(
        "prepare",
        "Raise max-number-of-clients, or allow new clients, on every TimeLock server.",
    ),
    "timelock-stuck": Code(
        "plan", "Look at the TimeLock servers' logs. A namespace that was fast-forwarded too far never answers again."
    ),
    "timelock-behind": Code(
        "window",
        "Start nothing. Find out first, from the TimeLock servers' logs, why TimeLock is behind.",
    ),
    "timelock-not-quiet": Code("window", "Find who still takes timestamps of the namespace, and stop that."),
    "timelock-went-backwards": Code(
        "window",
        "Start nothing. This TimeLock issues timestamps out of order. Check that the server list names one cluster."
        " If it does, stop every service that uses it, and see 'TS was too small' in the runbook.",
    ),
    "node-unreachable": Code(
        "plan", "Fix what keeps Ansible from probing the node. Leave the node in its group: it may be running."
    ),
    "node-unhealthy-before": Code("plan", "Bring the node into service first."),
    "node-would-not-start": Code("plan", "Fix that while the node still serves."),
    "node-lost": Code("window", "Make the node reachable."),
    "node-still-running": Code(
        "window",
        "Check the node's log for why the process does not end. If it is only slow, raise atlasdb_stop_timeout."
        " Otherwise end it with kill.",
    ),
    "port-still-open": Code(
        "window",
        "As root on the node, ss -tlnp shows which process listens there. Stop it.",
    ),
    "kvs-client-waiting": Code(
        "after",
        "Find the process that logs 'Failed to initialize TimeLockMigrator', also on hosts and in pods that are not in"
        " the inventory. Stop it, or restart it with its embedded file: it keeps waiting if only its file changes.",
    ),
    "kvs-session-open": Code(
        "plan",
        "As root on the machine with that address, ss -tnp shows which process has that port. If it is a client of"
        " this service, stop it. If not, name it: on PostgreSQL in timelock_ignore_sessions, on Cassandra its"
        " address in timelock_kvs_known_clients. A forgotten node under such a name or address then goes unnoticed.",
    ),
    "fence-login": Code(
        "plan", "Correct atlasdb_kvs_new_login: it must name a second login that exists and has the old one's rights."
    ),
    "fence-denied": Code(
        "plan", "Name an administrator's login in atlasdb_kvs_overrides: one that may disable the service's login."
    ),
    "fence-shared": Code(
        "plan",
        "Give the service a database login of its own in its configuration, and restart it.",
    ),
    "fence-changed": Code(
        "plan",
        "Set atlasdb_kvs_new_login to the username and password of the new login that the earlier run gave the"
        " service.",
    ),
    "fence-unsupported": Code(
        "plan",
        "Unset atlasdb_kvs_new_login. The run then makes the same checks, but a client that they miss can still use"
        " the old login.",
    ),
    "fence-open": Code("window", "Find out who keeps those sessions or changes the login, and stop that."),
    "probe-blind": Code(
        "plan",
        "Correct atlasdb_service_manager, atlasdb_service_unit, atlasdb_service_ports or the store's address: a check"
        " that does not detect the running node cannot prove that it has stopped.",
    ),
    "proof-missing": Code(
        "plan",
        "The next run repeats the check. If that is refused too, check on every host that the service has no process"
        " left that is unknown to the run, and confirm this in timelock_accept_unproven. The run then continues"
        " without the proof, and would not notice such a process.",
    ),
    "reason-missing": Code(
        "any", "Set the variable to a few words that say why the risk is acceptable, or leave it out."
    ),
    "operator-locked": Code(
        "plan",
        "If that run is alive, wait for it to end. If it has died, add -e timelock_take_over_run=RUN to the command,"
        " where RUN is that run's name. To only release the lock, see 'A dead run left its lock'"
        " in the runbook.",
    ),
    "operator-lock-lost": Code("any", "Another run has taken over the lock. Let it finish."),
    "window-too-long": Code(
        "window",
        "The output says which step took the time: fix the cause, or raise timelock_window_limit.",
    ),
    "hook-missing": Code(
        "plan",
        "Give the run the task files that the message names, or set each of those options to an empty value with -e.",
    ),
    "plan-stale": Code("plan", "Make a new plan, and read it."),
    "node-unhealthy": Code(
        "after",
        "Fix what the node's log says, on the node or in the inventory.",
    ),
    "node-not-on-timelock": Code(
        "after",
        "Fix what the node's log and configuration show, on the node or in the inventory.",
    ),
    "config-rewritten": Code(
        "after",
        "Find what writes the file at each start, such as an ExecStartPre or the start script. Take that out, or have "
        "it write the new configuration.",
    ),
    "migration-by-hand": Code(
        "plan",
        "Start no node yet. If one may have served on TimeLock, see 'Files for TimeLock, and an active store' in"
        " the runbook. Otherwise give each node the configuration file that it had before, and start them.",
    ),
    "migration-unsuitable": Code(
        "plan",
        "Set timelock_migration to manual, the default: the run then does the migration, and not the service's client.",
    ),
    "migration-not-done": Code(
        "after",
        "Start nothing. Set timelock_migration to manual: the next run then stops the"
        " nodes, and does the migration in place of the service's client.",
    ),
    "hook-failed": Code("after", "Fix the task that failed. The next run repeats the task file on every node."),
    "config-drifted": Code(
        "status",
        "Find who changed the node's configuration after the migration, and stop that.",
    ),
    "invalidated-after-rollback": Code(
        "status",
        "Find in the nodes' logs whether one served with embedded timestamps after the first start on TimeLock. See "
        "'The store was invalidated after a rollback' in the runbook.",
    ),
    "node-on-old-service": Code(
        "status",
        "Stop that node now: it issues timestamps from memory.",
    ),
    "second-timestamp-service": Code(
        "any",
        "Stop that client now, and start no node until it has stopped: together they would issue timestamps out of"
        " order, which corrupts the service's data.",
    ),
    "reverse-unfinished": Code("plan", "Finish that rollback first."),
    "server-cluster-split": Code("plan", "Run without --limit: what one server may do depends on all the others."),
    "server-config-invalid": Code("plan", "Correct the variables of the role timelock_server."),
    "server-tls-missing": Code(
        "plan", "Give timelock_server_keystore and timelock_server_truststore. For a lab, set timelock_server_lab_ca."
    ),
    "server-java-missing": Code("plan", "Install Java there, or name its folder with timelock_server_java_home."),
    "server-package": Code(
        "plan", "Correct timelock_server_distribution, timelock_server_checksum or timelock_server_version."
    ),
    "server-downgrade": Code(
        "plan",
        "Keep the newer version in timelock_server_version. To have the older one, roll the services back, and"
        " migrate them to another cluster.",
    ),
    "server-data-lost": Code(
        "plan",
        "Do not let that server start as new: timestamps could be issued twice. Mount its disk, or restore both of"
        " its data directories exactly as they were when it last ran.",
    ),
    "server-data-unknown": Code(
        "plan", "Find out whose data that is. A cluster that something else has installed is not adopted."
    ),
    "server-data-precreated": Code(
        "plan",
        "Remove the empty directory: TimeLock treats any existing directory as data, and would not start as new."
        " Mount a volume on the folder above it.",
    ),
    "server-members-changed": Code(
        "plan",
        "Give the group timelock_servers its original members, addresses and ports again: TimeLock cannot change them."
        " If you need other members, roll the services back, and migrate them to another cluster.",
    ),
    "server-clusters-differ": Code("plan", "Put the servers of one cluster into timelock_servers, and only those."),
    "server-quorum": Code("window", "Bring the other servers into service first."),
    "server-not-serving": Code("after", "Look at that server's log and fix it. The next run resumes at that server."),
    "server-bootstrap-unfinished": Code(
        "after",
        "Remove nothing from the servers, and migrate no service yet. Fix the failure above: the next run finishes the"
        " bootstrap.",
    ),
    "workload-denied": Code(
        "plan", "Log in to the cluster, and give that login the Role under 'Kubernetes' in docs/privileges.md."
    ),
    "workload-managed": Code(
        "plan", "Pause that operator or tool during the run, and name it in atlasdb_kubernetes_paused."
    ),
    "workload-rollout": Code("plan", "Wait until the rollout has ended, or undo it."),
    "workload-unsupported": Code("plan", "See the limits in docs/kubernetes.md for an alternative."),
    "config-shared": Code(
        "plan",
        "Delete the other pod or workload that mounts the file until the run has ended. If it never reads the file,"
        " have its volume list only the items that it needs.",
    ),
    "rehearsal-needs-outage": Code(
        "plan",
        "Choose a time at which an outage of this service is acceptable, and rehearse it then without"
        " timelock_rehearse_rolling.",
    ),
    "reverse-not-migrated": Code("plan", "There is nothing to roll back."),
    "reverse-timelock-lost": Code(
        "plan", "Restore TimeLock first. If it is gone for good, see 'TimeLock is lost' in the runbook."
    ),
    "rename-unclear": Code("plan", "Name one service with --limit, and its new namespace with timelock_rename_to."),
    "rename-not-migrated": Code("plan", "Only a service on TimeLock has a namespace there: migrate it first."),
    "rename-unfinished": Code("plan", "Finish that rename first, or abort it."),
    "reverse-multi-node": Code(
        "plan", "Stay on TimeLock: this AtlasDB version has no embedded service of several nodes."
    ),
}


class Refusal(Finding, Exception):
    """Something that the collection will not do: a Finding of the kind REFUSAL, which can be raised.

    ``code`` is a key of CODES, ``found`` a sentence that says what was found with its values and without any secret,
    ``do`` a sentence that says what to do next (default: the code's own). Unprintable characters are escaped.
    """

    do: str

    def __init__(self, code: str, found: str, do: str | None = None, concerns: str = ""):
        advice = CODES[code].do if do is None else do
        Finding.__init__(self, code, printable(found), printable(advice), REFUSAL, concerns)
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
