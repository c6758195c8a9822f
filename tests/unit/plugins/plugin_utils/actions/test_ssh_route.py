# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who is let through by way of another host."""

from __future__ import annotations

import socket
import subprocess
import sys

from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions import ssh_route as ssh_way

CONNECT = "import socket, sys; wire = socket.create_connection(('127.0.0.1', int(sys.argv[1]))); wire.recv(1)"


def test_a_port_of_this_machine_leads_there_for_the_process_that_has_opened_it_and_for_nobody_else():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        with socket.create_connection(("127.0.0.1", port)):
            end, peer = listener.accept()
            with end:
                assert ssh_way._is_ours(peer)
        with subprocess.Popen([sys.executable, "-c", CONNECT, str(port)]) as other:
            end, peer = listener.accept()
            with end:
                assert not ssh_way._is_ours(peer)
            other.wait(30)
