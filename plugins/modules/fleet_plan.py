#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: fleet_plan
short_description: Plan the migration of all services, and list the refusals
version_added: 0.1.0
description:
  - Decides what would be done with each service. Uses the result of M(atlasdb.timelock.client_config_info) for every
    node, and queries TimeLock and each service's store.
  - Returns every refusal, for all services at once, and not only the first one.
  - Creates no namespace on TimeLock, and consumes timestamps only with O(fresh_timestamps).
  - Writes nothing, unless it refuses a TimeLock that is less than 20 timestamps behind. It then counts its own
    timestamps in the service's record, so that repeating it does not close the gap.
  - Does not fail if a service is refused. See RV(refused).
extends_documentation_fragment:
  - atlasdb.timelock.timelock
  - atlasdb.timelock.kvs.stores
  - atlasdb.timelock.attributes
  - atlasdb.timelock.attributes.read_only
options:
  nodes:
    description: All nodes, in inventory order, from P(atlasdb.timelock.fleet_nodes#filter).
    type: list
    elements: dict
    required: true
  playing:
    description: The hosts in this run. A service is refused if only some of its nodes are among them.
    type: list
    elements: str
    required: true
  host_looks:
    description: As O(atlasdb.timelock.kvs_sessions_info#module:host_looks), for the stores of all services.
    type: list
    elements: dict
    default: []
  known_clients:
    description: The addresses or networks of clients that use any of O(stores) but do not belong to that store's
      service. If a store cannot distinguish its sessions, a session from an unknown client is refused with
      C(kvs-session-open).
    type: list
    elements: str
    default: []
  take_over:
    description: The run whose lock this run takes over. Without it a service that another run has locked is refused.
    type: str
  kept:
    description:
      - An earlier result of this module. A service is refused with C(plan-stale) if its plan has changed since. A
        higher bound does not count as a change, nor does the work of an unfinished run of that plan.
    type: dict
  skip_refused:
    description: Whether the other services may go on if some are refused. See RV(left_out).
    type: bool
    default: false
  server_version:
    description: The version of the TimeLock servers, needed for those before 0.677.0. An unsafe version is refused.
    type: str
  repair:
    description: Whether to plan only the repair of manual migrations. See RV(services).
    type: bool
    default: false
  repair_action:
    description: With O(repair), plans this repair instead. It takes fresh timestamps, also in check mode, and goes
      above O(highest_issued).
    type: str
    choices: [invalidate, raise, fast-forward, open, accept]
    version_added: 1.1.0
  closes_store:
    description: Whether the O(rehearsal) is to leave the store closed.
    type: bool
    default: false
    version_added: 1.1.0
  fresh_timestamps:
    description:
      - Whether to take a fresh timestamp from each namespace that already exists on TimeLock and belongs to a service.
        The service's record, its configuration, its invalidated store or C(timelock_adopt_namespace) shows that it owns
        the namespace.
      - This consumes the timestamp, because the counter cannot be read in any other way.
      - No timestamp is taken in check mode, or for a service that another run has locked.
    type: bool
    default: false
  direction:
    description:
      - The operation to plan.
      - V(migrate) moves the services to TimeLock.
      - V(reverse) rolls the services back to their embedded timestamps.
      - V(rename) moves a single service to another namespace on TimeLock.
      - V(new list) keeps the nodes on TimeLock, and gives them a new list of its servers.
    type: str
    choices: [migrate, reverse, rename, new list]
    default: migrate
  rename_to:
    description: The new namespace, for O(direction=rename).
    type: str
  rehearsal:
    description: Plans the rehearsal of a migration, with all nodes together (V(whole)) or one at a time (V(rolling)).
    type: str
    choices: [whole, rolling]
    version_added: 0.3.0
  highest_issued:
    description:
      - A number that no issued timestamp exceeds, in decimal digits. Use it with O(direction=reverse) if TimeLock is
        lost.
      - The service is refused if TimeLock still issues a timestamp for O(fresh_timestamps).
      - An empty string gives no number. It is accepted only if no node was ever on TimeLock.
    type: str
  automatic:
    description: Whether a failed run is rolling back by itself. The rollback then continues while TimeLock is
      unavailable, if no node can have used it.
    type: bool
    default: false
    version_added: 0.4.0
  way_out:
    description:
      - Lets each service's record choose its procedure, in the place of O(direction), O(repair), O(rehearsal) and
        O(rename_to). V(resume) finishes what a run began, and V(abort) undoes it.
      - A service is refused unless O(choices) has what its record chooses, because its nodes must be inspected for that
        procedure.
    type: str
    choices: [resume, abort]
    version_added: 0.5.0
  choices:
    description: With O(way_out), the RV(services.choice) of each service in an earlier plan.
    type: dict
    default: {}
    version_added: 0.5.0
  store_timeout:
    description: Seconds to wait for the store of a service in O(playing), if it does not answer.
    type: float
    default: 0
    version_added: 0.4.0
  own_run:
    description: The run that calls the module at its end. Its own lock is ignored when the next command is chosen.
    type: str
    version_added: 0.4.0
  history_hours:
    description: The number of past hours in which to check that the services' timestamps only increased. The check
      reads the timestamps that clients have recorded in the table C(_punch), and reports in RV(services). With V(0), it
      checks only for an ongoing problem.
    type: int
    default: 0
attributes:
  diff_mode:
    description: Nothing is changed. What would change on the nodes is in RV(services).
    support: none
requirements:
  - psycopg 3.3.11 or later (for PostgreSQL), where the module runs
  - cassandra-driver 3.30.1 or later (for Cassandra), where the module runs
seealso:
  - module: atlasdb.timelock.client_config_info
  - module: atlasdb.timelock.handover_check
"""

EXAMPLES = r"""
- name: Plan the whole fleet
  atlasdb.timelock.fleet_plan:
    nodes: "{{ groups['atlasdb_services'] | atlasdb.timelock.fleet_nodes(hostvars) }}"
    stores: "{{ groups['atlasdb_services'] | atlasdb.timelock.fleet_stores(hostvars) }}"
    playing: "{{ ansible_play_hosts_all }}"
    servers: "{{ timelock_server_urls }}"
  delegate_to: localhost
  run_once: true
  register: plan

- name: Show it
  ansible.builtin.debug:
    msg: "{{ plan.table }}"
  run_once: true
"""

RETURN = r"""
boot_id:
  description: The boot ID of the machine that made the plan. Empty if the system reports none.
  returned: success
  type: str
in_waves:
  description: True if the services cannot move independently, because this ansible-core lacks an internal API.
  returned: in the collection's playbooks, if that is so
  type: bool
  version_added: 0.6.0
services:
  description: The plan of each service that has a node in this run, by service name. Contains no secrets.
  returned: success
  type: dict
  contains:
    todo:
      description: The planned action. One of V(migrate), V(reverse), V(rename), V(new list), V(rehearse), V(nothing)
        (already done), V(new) (the service has never run, so there is nothing to hand over), V(refused), or with
        O(repair) or O(rehearsal) V(left alone). With O(way_out) also V(put back) (restore), V(start) and V(left alone).
      type: str
    choice:
      description: With O(way_out), the procedure that the service's record chooses; null if there is nothing to do.
      type: dict
      version_added: 0.5.0
    limit:
      description: A pattern for C(--limit) that selects the service's nodes. It is a group's name, if that group has
        exactly these nodes.
      type: str
      version_added: 0.5.0
    turns:
      description: The nodes of each turn, if the run restarts one at a time. Those that do not serve share the first.
      type: list
      elements: list
    corrected:
      description: The switched nodes that do not serve, and for which the inventory now gives other files.
      type: list
      elements: str
    has_served:
      description: Whether a node is known to have served on TimeLock since the bound was last used.
      type: bool
    node_states:
      description: By node, its C(state) as it was read, whether it is C(held), and the C(cause) if it does not serve.
      type: dict
    next:
      description: The playbook to C(do) next, the C(refusals) to fix before that, and what to run C(otherwise).
      type: dict
    rollback_needs:
      description: What an administrator must do so that the store's replication survives a rollback.
      type: list
      elements: str
    down:
      description: Whether every node was inspected, and none serves.
      type: bool
    rehearsed:
      description: The last rehearsal, with C(at), C(run_id), C(restart_seconds) and C(outage_seconds); else null.
      type: dict
    refusals:
      description: The reasons why the service is refused, each with C(code), C(found), C(do) and C(msg).
      type: list
      elements: dict
    drifted:
      description: The nodes that were switched to TimeLock but no longer use it, or that still run on the old timestamp
        service. The entries have the format of refusals, but do not block a run.
      type: list
      elements: dict
    notes:
      description: Notes on findings that the plan accepted, in sentences.
      type: list
      elements: str
    note_kinds:
      description: For each note, its C(kind), which is V(accepted), V(unchecked) or V(note), and what it C(concerns).
      type: list
      elements: dict
      version_added: 0.6.0
    version:
      description: The version of the service's AtlasDB client.
      type: str
    migration:
      description: Who invalidates the store, V(manual) (a run) or V(automated) (the client's own migration).
      type: str
    own_begun:
      description: Whether an unfinished migration has started a node that may invalidate the store at any time.
      type: bool
    fence:
      description: The login that is disabled, C(old), and its replacement, C(new); null without a fence.
      type: dict
    repair:
      description:
        - The repair that a migration done by hand still needs. V(backup) means that the backup is stored where AtlasDB
          does not look for it. V(rest) means that the store was invalidated, but no client was moved to TimeLock. Null
          if no repair is needed.
      type: str
    repairing:
      description: The value of RV(services.repair) if O(repair) is set. Otherwise null.
      type: str
    resuming:
      description: Whether the record shows an unfinished run.
      type: bool
    nodes:
      description: The nodes, in the group's order.
      type: list
      elements: str
    coordinator:
      description: The node that acts for the whole service in a play.
      type: str
    in_the_way:
      description: The C(sessions) and C(locks) of other PostgreSQL clients that must end before the nodes are stopped.
      type: dict
    sides:
      description: Each node's timestamp source. That is V(embedded), V(timelock:NAMESPACE), V(unknown), or V(held) for
        a node that is held and proved stopped.
      type: dict
      version_added: 0.5.0
    absent:
      description: The nodes that cannot be reached or written to, and that an unfinished run goes on without.
      type: list
      elements: str
      version_added: 0.5.0
    nodes_left_out:
      description: For each node that the run will not start, the C(code), what was C(found), and what to C(do).
      type: dict
      version_added: 0.5.0
    nodes_staying_down:
      description: The nodes that are known not to serve after the run. It is empty if there would be no run.
      type: list
      elements: str
      version_added: 1.2.0
    nodes_to_stop:
      description: The nodes that are not on TimeLock yet.
      type: list
      elements: str
    modes:
      description: Each node's timestamp source, according to its configuration.
      type: dict
    namespace:
      description: The namespace. For a rename, this is the new namespace.
      type: str
    store:
      description: The state of the store's bound, as RV(atlasdb.timelock.timestamp_info#module:state).
      type: str
    bound:
      description: The live bound, or null.
      type: int
    backup:
      description: The bound that was kept when it was invalidated, or null.
      type: int
    corroboration:
      description: Other timestamps in the store. See
        RV(atlasdb.timelock.timestamp_info#module:corroboration).
      type: list
      elements: dict
    identity:
      description: The unique identity of the store.
      type: dict
    trust:
      description:
        - How the certificate of the store is verified. Null if no configuration gives the store's address.
        - V(verified) - the certificate and the host name are verified.
        - V(unnamed) - the certificate is verified, but the host name is not.
        - V(off) - O(stores[].kvs.validate_certs) is false.
        - V(none) - no certificate is required.
      type: str
    use_unseen:
      description: Why the plan could not confirm that the running service writes to this store; else null.
      type: str
    timelock:
      description:
        - The state of the namespace on TimeLock. V(free) means that it does not exist, and V(listed) that it does.
          V(unusable) means that TimeLock is unusable, no server is named, or TimeLock issued no timestamp for the
          namespace.
      type: str
    fresh_timestamp:
      description: The timestamp taken from the namespace with O(fresh_timestamps), or null.
      type: int
    up:
      description: Whether each node's process is running and healthy. Null for a node that could not be inspected.
      type: dict
    proofs:
      description: Whether each node is visible now to the C(process) probe, and in the store's list of C(sessions).
      type: dict
    sessions_seen:
      description: The nodes that the store's list of sessions shows, or showed before an unfinished run stopped them.
      type: list
      elements: str
    view:
      description:
        - How the sessions are observed. Null if the store cannot be queried.
        - C(kind) is V(store) (by the store itself), V(hosts) (on the store's hosts, listed in C(hosts)) or V(nodes) (on
          the nodes' own hosts).
        - C(addresses) and C(ports) are where clients connect. C(unseen) lists what was not inspected, in sentences.
        - On PostgreSQL, C(names) has the login and the application name of the nodes' sessions. C(pooler) is there if
          the nodes connect through one, with its C(ports) by host, the C(idle) sessions that it may keep, and perhaps
          the C(consoles) that list its clients.
      type: dict
    addresses:
      description: The C(addresses) of the service's nodes in RV(clients).
      type: list
      elements: str
    known_clients:
      description:
        - O(known_clients), O(stores[].known_clients), and the addresses of other services' nodes that may have sessions
          at this store. A service that may be this one under another name is left out, unless
          C(timelock_accept_unproven) is set.
      type: list
      elements: str
    record:
      description: The record of earlier runs, with the C(epoch) and C(holder) of the lock. Null if there is no record.
      type: dict
    digests:
      description: A digest of each node's configuration files, by node.
      type: dict
    diffs:
      description: The planned changes to each node's configuration files, by node, without secrets.
      type: dict
servers:
  description: The TimeLock servers that the plan is for.
  returned: success
  type: list
  elements: str
left_out:
  description: The services that are refused and skipped, with O(skip_refused).
  returned: success
  type: list
  elements: str
refused:
  description: Whether anything is refused, apart from the services in RV(left_out).
  returned: success
  type: bool
reasons:
  description: All refusals, in words.
  returned: success
  type: list
  elements: str
refusals:
  description: The refusals that belong to no single service, each with C(code), C(found), C(do) and C(msg).
  returned: success
  type: list
  elements: dict
clients:
  description: An entry for each service that may share its store with others. It has the C(addresses) of the service's
    nodes, the addresses of its C(store) (null if unknown), and its configured C(keyspace).
  returned: success
  type: dict
depends:
  description: The services that take timestamps from another service. Each entry has the C(dependent), the C(server)
    that its configuration names, and the C(provider). The provider is null if no service of the inventory runs at that
    server.
  returned: success
  type: list
  elements: dict
table:
  description: The plan as lines of text, one for each service.
  returned: success
  type: list
  elements: str
unchecked:
  description: What the plan cannot check. RV(table) has the same as lines of text.
  returned: success
  type: list
  elements: dict
  version_added: 1.2.0
  contains:
    text:
      description: What is not checked, and what would settle it.
      type: str
    services:
      description: The services of which that is true.
      type: list
      elements: str
rehearsal_lines:
  description: Whether and when each service that is to be migrated was rehearsed, as lines of text.
  returned: success
  type: list
  elements: str
diff_lines:
  description: The planned changes to the configuration files, as lines of text. Nodes with the same changes share one
    diff, and are listed above it.
  returned: success
  type: list
  elements: str
"""

from ..module_utils.operations.fleet_plan import ARGUMENT_SPEC, fleet_plan
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, fleet_plan)


if __name__ == "__main__":
    main()
