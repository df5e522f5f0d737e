"""Writes a small export to the path in its argument, and is killed while it imports that export.

tests/data/sdk/create.mjs runs this with the importer of a release. One chat then lacks its last messages, and the other
lacks most of its reactions. The server has executed the last request in each, but the importer has seen no response.
"""

import itertools
import os
import signal
import sys
import threading

from exports import generated, write_zip

from parley_server.importer.cli import main
from parley_server.importer.target import Target

REMAINING = {("chat.import", "slack:C0"): itertools.count(0, -1), ("message.react", "slack:C1"): itertools.count(4, -1)}
both_stopped = threading.Barrier(len(REMAINING), lambda: os.kill(os.getpid(), signal.SIGKILL))
send = Target.request


def request(self, type, **fields):
    response = send(self, type, **fields)
    remaining = REMAINING.get((type, fields.get("chat")))
    if remaining and next(remaining) == 0:
        both_stopped.wait()
    return response


Target.request = request
export = write_zip(sys.argv[1], generated(360, chats=2, users=8))
main(["slack", export, "--report", os.devnull])
