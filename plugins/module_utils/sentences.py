# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sentences by which an operator decides what to do, where no code, command or variable tells it.

Each name is an id. The simulator's operator finds the sentence on a screen, and acts by its id. So a sentence may be
reworded freely, but one that asks for something else needs another id. The usual advice of a code is in refusal.py.
"""

# Stopping and starting a node.
STOP_NOW = "Stop it now"
STOP_IF_RUNNING = "Stop the node if it runs"
DO_NOT_START = "Do not start it."
DO_NOT_START_YET = "Do not start it yet."
DO_NOT_START_BESIDE_OTHERS = (
    "Do not start it beside another node: they share no election, so each would issue timestamps. Keep only the nodes"
    " of one election in the service's group until the service is on TimeLock."
)
KEEP_STOPPED = f"{STOP_IF_RUNNING}, and do not start it: its configuration is embedded, but the store is invalidated."
RESTART = "Then restart it."
RESTART_IDLE_NODES = "Then restart each node that does not serve."
START_STOPPED_NODES = "Then start those that are down."
BRING_INTO_SERVICE = "Bring the node into service first."
START_UNLESS_BROKEN = (
    f"{BRING_INTO_SERVICE} If it is in fact running, correct atlasdb_service_unit or atlasdb_pid_file. If it is broken"
    " for good, name it in timelock_confirmed_down."
)
RULE_OUT_CLIENT = "First make sure that none of them is an AtlasDB client, and stop any that is."

# Nodes that are lost, or must leave.
_LEAVE = "take it out of the service's group, and name it in timelock_confirmed_down"
_UNLESS_GONE = (
    "If they are gone for good, destroy their machines, take them out of the service's group, and name them in"
    " timelock_confirmed_down."
)
SEE_LEADER_BLOCKS = "see 'Change the leader blocks' in the manual"
SEE_ELECTIONS = "see 'Several elections' in the manual."
SEE_LOST_NODE = "See 'A node is gone for good' in the manual."
CONFIRM_DEAD_HOST = "If that node's host is dead, check the status again with its name in timelock_confirmed_down."
BRING_BACK = f"Bring them back. {_UNLESS_GONE}"
BRING_OTHERS_BACK = f"Bring the other nodes back. {_UNLESS_GONE}"
REPAIR_OTHERS = "Repair the other nodes, so that they can start."
REPAIR_AND_MIGRATE = (
    "Once the others are migrated, repair the node and migrate again, or remove the node from the inventory."
)
SHRINK_ELECTION = (
    "Bring the other nodes back, and put them into the service's group. If they are gone for good, give the rest an"
    f" election of their own: for the steps, {SEE_LEADER_BLOCKS}."
)
ROLL_BACK_ONE_NODE = (
    "Without that copy, only a single node can be rolled back to embedded timestamps. Keep any one node, and add the"
    " others afterwards: for the steps, see 'Roll back one node first' in the manual."
)
KEEP_ONE_NODE = (
    "Keep one node. Stop the others for good, take them out of the service's group, and name them in"
    f" timelock_confirmed_down: {SEE_ELECTIONS}"
)
KEEP_OUT_UNTIL_MIGRATED = (
    "Stop {nodes} now, and keep it down and out of the service's group until the service is on TimeLock: "
    + SEE_ELECTIONS
)
RETIRE = (
    "Shut {nodes} down for good, take {them} out of the service's group, and name {them} in timelock_confirmed_down."
)
RETIRE_HELD_NODE = (
    "Do not start a node that stays held, or release its hold. Stop it if it runs, take it out of the service's group,"
    f" and name it in timelock_confirmed_down: {SEE_ELECTIONS}"
)
RETIRE_IF = f"If {{lacks_place}}, shut it down for good, {_LEAVE}. Otherwise"
RETIRE_OR_CHANGE_BLOCKS = (
    f"Shut {{node}} down for good, {_LEAVE}. To keep it instead, {SEE_LEADER_BLOCKS} once the others serve with"
    " embedded timestamps."
)
DELETE_WORKLOAD = f"Delete the workload {{node}}, also from its chart, {_LEAVE}."
RUNS_ALONE = "The service's embedded node runs alone, with no election for a second node."
NO_FREE_PLACE = "The others' leader block has no free place for it."

# Holds.
STAYS_HELD = "It stays held."
MUST_STAY_HELD = "So {node} must stay held."
STILL_HELD = "{node} is still held from run {run}"
DISTRUST_HELD_FILE = "Do not follow the steps in the held file: the node's kept file may be outdated."
DELETE_MARKER = "Then delete the .timelock-held file beside its configuration."
ABORT_BEFORE_EDIT = "Abort the unfinished run first: {node} is held, so its file cannot be edited."
RESTORE_KEPT_FILE = (
    "Pause whatever wrote the file, usually configuration management. Then copy the kept file over it, but do not"
    " start the node: see 'Nodes stay held' in the manual."
)

# The conditions of a held file for a release by hand.
NO_RUN_IS_ALIVE = (
    "No run is alive: no controller runs ansible-playbook for it, and ps shows no AnsiballZ process on any node."
)
ALL_NODES_ARE_KNOWN = "You can log in to every node of the service, and the inventory lists them all."
NO_CLIENT_RUNS = "Every node is stopped, and no other AtlasDB client or run is connected to the service's database."
NO_FILE_IS_FOR_TIMELOCK = (
    "No node has a block timelock or timelockRuntime in its configuration files, or in the kept file that it names."
)
ONE_ELECTION_COVERS_ALL = (
    "The service has one node, or the leader block of every node lists all nodes, and that node as localServer."
)
STORE_IS_THE_SAME = "The database was not restored, replaced or failed over since the run began."
STORE_IS_ACTIVE = "The store is active. Check that last, with the service's schema, table prefix or keyspace:"

# A node's files.
COPY_FILES = "Give {node} the configuration files of {model}, with its own addresses."
COPY_EMBEDDED_FILES = "give it the configuration files of {model}, with its own addresses, also as localServer."
COPY_FILES_ONCE_SERVING = (
    "wait until {model} serves, and give {node} its configuration files, with its own addresses, also as localServer."
)
COPY_FILES_OF_ANY = (
    "Give the node the configuration files that the others have. If those are embedded, their leaders must list its"
    " address, and only its own file may have that as localServer."
)
ADD_KEPT_LEADER_BLOCK = (
    "stop it, remove timelock and timelockRuntime from its files, and add the leader block that {model} has kept, with"
    " its own addresses, also as localServer."
)
MIGRATE_TO_KEEP_FILE = "Run the playbook migrate, which starts it and keeps that file for the rollback."
MIGRATE_AGAIN = "Then migrate the service again: that run gives the node its file for TimeLock, and starts it."
CLOSED_TO_NODE = "A run has closed the store, so {node} cannot serve with this file."
GIVE_EMBEDDED_FILES = "Give these nodes their embedded file again, also in whatever deploys it."
GIVE_PREVIOUS_FILES = "Give each node its previous file. Leave running nodes alone."
GIVE_PREVIOUS_FILES_IF_UNUSED = (
    "Check in the nodes' logs whether one has served on TimeLock with this file. If none has, and none runs, give each"
    " its previous file."
)
GIVE_TIMELOCK_FILE = "By hand, give the node the file with the settings for TimeLock again."

# Namespaces.
KEEP_NAMESPACE = "Leave the nodes with the namespace {namespace} as they are: the last run has given it to the service."
GIVE_NAMESPACE = "Give {nodes} the file for TimeLock again, with the namespace {namespace}, and do not start it."
LEAVE_OLD_NAMESPACE = (
    f"{STOP_NOW}: the namespace {{old}} issues old timestamps. Find what restored its old file, and give the node the"
    " file with the namespace {namespace}."
)
LEAVE_OTHER_NAMESPACE = (
    f"{STOP_NOW}: that namespace may issue old timestamps. Find what changed its file, and give the node the file with"
    " the namespace {namespace}."
)
JOIN_RENAME = "Stop that node. If it belongs to this service, give it the others' file with the namespace {namespace}."

# Logins, and the store.
COPY_LOGIN = "Give the node the login that the others have."
COPY_LOGIN_TO = "Give {node} the login that the others have: the fence has disabled its own."
TAKE_KEPT_LOGIN = "Take the database login from that kept file too."
WRITE_OLD_LOGIN = "Write the old login and its password into the node's configuration file. Do not restart any node."
ENABLE_LOGIN = "Find out who disabled it and why. Enable it again before the run."
GIVE_UP_FENCE = "unset atlasdb_kvs_new_login. The old login then stays enabled, also for a client that the run misses"
OPEN_STORE_BY_HAND = "To migrate it, first open the store: see 'Repair the bound by hand' in the manual."
POOLER_CLIENTS_UNCHECKED = "The clients behind the pooler were not checked."
POOLER_MAY_FAIL_RUN = (
    "if the pooler keeps sessions open after the stop, the run takes them for clients and fails, in spite of"
    " timelock_accept_unproven."
)

# What a run has done, and whether to repeat it.
REPEAT_CHECK = "Nothing needs fixing: type the printed command, which repeats the check."
REPEAT_WITHOUT_RELEASE = "Make sure that nobody releases the node by hand during a run, and type the printed command."
HAS_REPEATED_STEPS = "The run has taken its steps again."
FAILED_ALIKE = "Two nodes have failed in the same way, so this one was not started."

# The words before a printed command: whether it needs a fix first, and what it costs.
WHEN_FIXED = "When that is fixed"
ONCE_FIXED = "once that is fixed"
TAKE_OVER_WHEN_FIXED = "Only if run {run} has died, and {code} is fixed"
FINISH_WHEN_FIXED = "Or, when that is fixed, to finish instead of aborting"
STOPS_NODES = "(this first stops {nodes})"
STOPS_EVERY_NODE = "(this stops every node)"
