# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes docs/images/report.png, the README's picture, of the first report that `make demo` has left."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from run import BUILD, ROOT

PICTURE = ROOT / "docs/images/report.png"
SIZE = "900,1100"
# The header names the user and the machine. The picture ends with the first chart.
ONE_SERVICE = """<style>
header, footer, figcaption, figure ~ * { display: none !important; }
section { margin: 0; padding: 0; border: 0; }
</style></head>"""
WITHOUT_NETWORK = (
    "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
    "--disable-sync",
)  # fmt: skip


def main() -> None:
    browser = shutil.which("chromium")
    reports = sorted((BUILD / "lab/timelock-reports").glob("*.html"))
    if not browser or not reports:
        sys.exit("The picture needs chromium in PATH, and the report of `make demo`.")
    with tempfile.TemporaryDirectory() as folder:
        page = Path(folder, "report.html")
        page.write_text(reports[0].read_text(encoding="utf-8").replace("</head>", ONE_SERVICE), "utf-8")
        options = [f"--user-data-dir={folder}/profile", f"--window-size={SIZE}", f"--screenshot={PICTURE}"]
        if os.geteuid() == 0:
            options.append("--no-sandbox")
        words = [browser, "--headless", "--disable-gpu", "--hide-scrollbars", *WITHOUT_NETWORK, *options, page.as_uri()]
        done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(done.stderr)
    print(PICTURE.relative_to(ROOT))


if __name__ == "__main__":
    main()
