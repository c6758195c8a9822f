# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who is let through by a route that forwards connections."""

from __future__ import annotations

import socket
import subprocess
import sys
from contextlib import closing

from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.forwarding import LoopbackListeners

READ = "import socket, sys; print(socket.create_connection(('127.0.0.1', int(sys.argv[1]))).recv(9))"


def test_a_port_of_this_machine_leads_there_for_the_process_that_has_opened_it_and_for_nobody_else():
    with closing(LoopbackListeners()) as listeners:
        end = listeners.ensure_listener("db", lambda connection: connection.sendall(b"!"))
        with socket.create_connection(end) as ours:
            assert ours.recv(9) == b"!"
        other = subprocess.run([sys.executable, "-c", READ, str(end[1])], capture_output=True, text=True, check=True)
        assert other.stdout == "b''\n"
