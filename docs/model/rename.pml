/*
 * Copyright: (c) 2026, the atlasdb.timelock authors
 * GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
 * SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Renames of one service between the namespaces 0 and 1, for spin. README.md says what each guard is for. Locks, stops
 * and their proofs are those of handover.pml, and are taken for granted here.
 *
 * RENAMES                 runs, each after the one before has ended or was killed; a rename back counts as one
 * NO_...                  removes a guard
 */

#define NODES       2
#define DOWN        2           /* in the place of a namespace */
#define TIMESTAMPS  4

byte counter[2] = 0;            /* of each namespace: what it gave out last */
byte issued = 0;                /* the largest timestamp that any client was ever given */

bit config[NODES] = 0;          /* the namespace in a node's file; of a held node, in its kept one */
bool held[NODES] = false;
byte process[NODES] = 0;        /* the namespace that its process uses */

bool unfinished = false;        /* the record */
bit rename_to = 0;
bool renames_back = false;

#define some_has(namespace) (config[0] == namespace || config[1] == namespace)

proctype Node(byte n) {
end:
    do
    :: atomic { process[n] == DOWN && !held[n] ->
            process[n] = config[n];
            assert(process[1 - n] == DOWN || process[1 - n] == process[n]) }                    /* 3 */
    :: atomic { process[n] != DOWN -> process[n] = DOWN }
    :: atomic { process[n] != DOWN && counter[process[n]] < TIMESTAMPS ->
            counter[process[n]]++;
            assert(counter[process[n]] > issued);                                               /* 1 */
            issued = counter[process[n]] }
    /* server_list.yml starts a node with the file that it has, unless a run is unfinished. */
    :: atomic { held[n] && !unfinished -> held[n] = false }
    od
}

/* Before any step its run may be killed, or fail. */
#define step(failed)        if :: true :: goto over :: goto failed fi

#ifdef NO_FORWARD_OF_THE_OLD
#define FORWARDS            (!renames_back)
#else
#define FORWARDS            true
#endif

#ifdef NO_STAY_HELD
#define MAY_PUT_BACK        (!renamed || renames_back)
#else
#define MAY_PUT_BACK        (!renamed)
#endif

#ifdef NO_ALL_SWITCHED
#define ALL_ARE_SWITCHED    (n > 0)
#else
#define ALL_ARE_SWITCHED    (n == NODES)
#endif

proctype Rename(byte me) {
    byte n, ts;
    bool renamed;

    atomic {
        renamed = unfinished && some_has(rename_to);
        if
        :: !unfinished -> rename_to = 1 - config[0]; renames_back = false
        :: unfinished
        :: renamed && !renames_back -> rename_to = 1 - rename_to; renames_back = true
        fi;
        unfinished = true
    }
    do
    :: atomic { n < NODES -> step(put_back); held[n] = true; process[n] = DOWN; n++ }
    :: atomic { n == NODES -> n = 0; break }
    od;
    atomic { step(put_back); ts = counter[1 - rename_to] }
    atomic { step(put_back); counter[rename_to] = (FORWARDS && counter[rename_to] < ts -> ts : counter[rename_to]) }
    do
    :: atomic { n < NODES -> step(leave); config[n] = rename_to; held[n] = false; n++ }
    :: atomic { n == NODES -> step(leave); break }
    od;
leave:                          /* whether or not the nodes serve */
    atomic { unfinished = !ALL_ARE_SWITCHED; goto over }
put_back:
    atomic { unfinished = !MAY_PUT_BACK }
over:
    atomic {
        n = 0; ts = 0; renamed = false;
        if
        :: me < RENAMES -> run Rename(me + 1)
        :: else
        fi
    }
}

init {
    atomic { run Node(0); run Node(1); run Rename(1) }
}
