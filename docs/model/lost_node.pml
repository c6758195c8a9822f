/*
 * Copyright: (c) 2026, the atlasdb.timelock authors
 * GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
 * SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs that go on without a node that has failed for good, for spin. README.md says what each guard is for. A run takes
 * the service from one side to the other, whether it is a migration, a rollback or a rename. That the new side is above
 * the old one once all nodes are gone is shown by handover.pml and rename.pml, and is taken for granted here.
 *
 * LOSSES                  runs, each after the one before has ended or was killed
 * NO_...                  removes a guard
 */

#define NODES       3
#define HELD        2           /* in the place of the sides 0 and 1 */
#define UNKNOWN     3
#define NONE        3           /* no process, and no order */

bit file[NODES] = 0;            /* the side of a node's file; of a held node, of its kept one */
bool held[NODES] = false;
byte process[NODES] = 0;
byte order[NODES] = NONE;       /* a start that was sent, and may arrive until the node obeys a later run */
byte lost = NODES;              /* the node that no run can reach, or write to. It goes on by itself */

bool unfinished = false;        /* the record */
bit goal = 0;
byte noted[NODES] = UNKNOWN;    /* where each node may live */
bool is_current = false;        /* they were written under the epoch that the record has */

#define each(n)             for (n : 0 .. NODES - 1)
#define beside(n, m)        (process[m] == NONE || process[m] == process[n])

proctype Node(byte n) {
end:
    do
    :: atomic { process[n] == NONE && !held[n] ->
            process[n] = file[n];
            assert(beside(n, 0) && beside(n, 1) && beside(n, 2)) }                              /* 3 */
    :: atomic { order[n] != NONE -> file[n] = (held[n] -> order[n] : file[n]); held[n] = false; order[n] = NONE }
    :: atomic { lost == NODES -> lost = n }
    :: atomic { lost == n -> lost = NODES }
    od
}

/* Before any step its run may be killed, or fail. */
#define step(failed)        if :: true :: goto over :: goto failed fi

#ifdef NO_EPOCH_OF_THE_SIDES
#define ON_RECORD(n)        (unfinished -> noted[n] : UNKNOWN)
#else
#define ON_RECORD(n)        (unfinished && is_current -> noted[n] : UNKNOWN)
#endif

/* decide_nodes_to_start: no node may live on another side. */
#define ALLOWS(to)          (absent == NODES || side[absent] == HELD || side[absent] == (to))

#ifdef NO_ABSENT_AT_GOAL
#define MAY_GO_ON           true
#else
#define MAY_GO_ON           ALLOWS(goal)
#endif

#ifdef NO_ABSENT_AT_PUT_BACK
#define MAY_GO_BACK         true
#else
#define MAY_GO_BACK         ALLOWS(1 - goal)
#endif

/* build_node_sources_update: a node that was read with its own file for the goal keeps that side, though it is gone. */
#define SO_FAR(n)           (side[n] == HELD && n != unread && file[n] == goal -> goal : side[n])

/* An earlier release knows nothing of the sides on record. */
inline note(to) {
    each(n) { noted[n] = (is_earlier -> noted[n] : (n == absent || (to) == UNKNOWN -> SO_FAR(n) : (to))) };
    is_current = !is_earlier;
    n = 0
}

proctype Run(byte me) {
    byte n, absent, unread, side[NODES];
    bool is_earlier, is_untouched;

    /* The plan, the lock and the intent. Every node that is there obeys this run from now on. */
    atomic {
        if
        :: lost == NODES -> is_earlier = true
        :: lost == NODES || unfinished
        :: else -> goto over                                            /* node-unreachable */
        fi;
        absent = lost;
        unread = lost;
        if
        :: !unfinished -> goal = 1 - file[0]
        :: unfinished
        :: unfinished -> goal = 1 - goal                                /* a rollback, or a rename back */
        fi;
        is_untouched = true;
        each(n) {
            side[n] = (n == absent || held[n] -> ON_RECORD(n) : file[n]);
            order[n] = (n == absent -> order[n] : NONE);
            is_untouched = is_untouched && (n == absent || file[n] != goal)
        }
        unfinished = true;
        note(UNKNOWN)
    }
    /* A node that is at the goal already is left alone. One that fails here needs no proof if the record has one. */
    do
    :: atomic { n < NODES ->
            step(put_back);
            if
            :: n == absent || (!held[n] && file[n] == goal)
            :: n != absent && n != lost -> held[n] = true; process[n] = NONE; side[n] = HELD
            :: n == lost && absent == NODES && !is_earlier -> absent = n
            :: goto put_back
            fi;
            n++ }
    :: atomic { n == NODES -> break }
    od;
    atomic { if :: MAY_GO_ON :: else -> goto put_back fi; step(put_back); note(UNKNOWN) }
    atomic {
        step(put_back);
#ifndef NO_LEAVE_ON_RECORD
        note(goal);
#endif
        skip
    }
    /* One node after the other, whether or not the one before has answered. */
    do
    :: atomic { n < NODES ->
            step(leave);
            if
            :: n != absent ->
                order[n] = goal;
#ifdef NO_TOLD_MAY_LIVE
                side[n] = (n == lost -> side[n] : goal)
#else
                side[n] = goal
#endif
            :: else
            fi;
            n++ }
    :: atomic { n == NODES -> break }
    od;
leave:                          /* the nodes that were not told to start are held and gone still */
    atomic {
        note(UNKNOWN);
        unfinished = false;
        each(n) { unfinished = unfinished || held[n] || file[n] != goal || order[n] != NONE }
        goto over
    }
put_back:
    atomic {
        if :: is_untouched && MAY_GO_BACK :: else -> goto over fi;
#ifndef NO_BACK_ON_RECORD
        note(1 - goal);
#endif
        n = 0
    }
    do
    :: atomic { n < NODES -> step(over); order[n] = (n == absent -> order[n] : file[n]); n++ }
    :: atomic { n == NODES -> break }
    od;
over:
    atomic {
        each(n) { side[n] = 0 }
        n = 0; absent = 0; unread = 0; is_earlier = false; is_untouched = false;
        if
        :: me < LOSSES -> run Run(me + 1)
        :: else
        fi
    }
}

init {
    atomic { run Node(0); run Node(1); run Node(2); run Run(1) }
}
