"""Imports generated Slack exports into new servers. In sdk/python, on Linux:

    PYTHONPATH=src:tests python -m importer.benchmark 100000 1000000

It fails unless the last size reaches 2,000 messages a second in under 300 MB, and a message takes at most 1.2 times as
long as with the first size.
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from importer.exports import COMMAND, generated, write_zip
from live_server import Server

from parley_server import Backend


def stored_messages(server):
    with Backend(server.url, server.key) as backend:
        chats = [item["chat"] for item in backend.items("chat.list")]
        return sum(e["kind"] == "text" for chat in chats for e in backend.items("history", chat=chat, limit=200))


def measure(count):
    with tempfile.TemporaryDirectory() as folder, Server(Path(folder)) as server:
        export = write_zip(Path(folder, "export.zip"), generated(count))
        env = os.environ | {"PARLEY_URL": server.url, "PARLEY_KEY": server.key, "no_proxy": "127.0.0.1"}
        start = time.monotonic()
        process = subprocess.Popen([*COMMAND, "slack", export, "--report", Path(folder, "report")], env=env)
        _, status, usage = os.wait4(process.pid, 0)
        seconds, megabytes = time.monotonic() - start, usage.ru_maxrss * 1024 / 1e6
        ticks = Path(f"/proc/{server.process.pid}/stat").read_text().split()[13:15]
        print(
            f"{count:,} messages: {seconds:.1f} s, {count / seconds:,.0f}/s, {megabytes:.0f} MB; "
            f"CPU: importer {usage.ru_utime + usage.ru_stime:.1f} s, "
            f"server {sum(map(int, ticks)) / os.sysconf('SC_CLK_TCK'):.1f} s",
            flush=True,
        )
        assert status == 0
        assert stored_messages(server) == count
    return count / seconds, megabytes


if __name__ == "__main__":
    results = [measure(int(count)) for count in sys.argv[1:] or (100_000, 1_000_000)]
    rate, megabytes = results[-1]
    if rate < 2000 or megabytes >= 300 or results[0][0] > 1.2 * rate:
        sys.exit("A target was missed.")
