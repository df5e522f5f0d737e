"""Runs `parley serve` for a test. PARLEY selects the binary."""

import os
import re
import signal
import socket
import subprocess
import time
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
BINARY = ROOT / os.environ.get("PARLEY", "build/release/parley")
ALL_RIGHTS = "read,send,manage,import,as,users,export,erase,admin"


def until(check, seconds=60):
    """Returns the first truthy result of `check`."""
    end = time.monotonic() + seconds
    while not (result := check()):
        assert time.monotonic() < end, f"the condition is still false after {seconds} s"
        time.sleep(0.02)
    return result


def reserve_port():
    """Returns a socket whose port a server can use. While it is open, the kernel gives that port to no other test."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder


class Server:
    """A server at `url`, whose `key` has every permission. Settings have names such as EDGE_RATE.

    `archive` is a tar file with the data directory to start from.
    """

    def __init__(self, folder, archive=None, **settings):
        self.data = folder / "data"
        if archive:
            self.data.mkdir(mode=0o700)
            subprocess.run(["tar", "--no-same-owner", "-xmf", archive, "-C", self.data], check=True)
        self.log = folder / "server.log"
        self._reservation = reserve_port()
        self.port = self._reservation.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        settings = {"MEDIA_FREE_MIN_MIB": 1} | settings
        self.env = os.environ | {f"PARLEY_{name}": str(value) for name, value in settings.items()}

    def __enter__(self):
        assert BINARY.exists(), f"{BINARY} is missing: run make, or set PARLEY"
        try:
            self.start()
            self.key = self.make_key("tests", ALL_RIGHTS)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._reservation.close()
        self.process.terminate()  # a killed server does not check for leaks
        try:
            status = self.process.wait(60)
        finally:
            self.kill()
        log = self.log.read_text(errors="replace")
        assert status in (0, -signal.SIGKILL), f"parley serve exited with {status}\n{log}"
        assert not re.search("Sanitizer|runtime error", log), log

    def start(self):
        """Starts the process, with the same port and data as before."""
        with self.log.open("a") as log:
            command = [BINARY, "serve", "--data", self.data, "--port", str(self.port)]
            self.process = subprocess.Popen(command, env=self.env, stdout=log, stderr=log)
        until(lambda: self._status("/healthz") == 200)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def command(self, *args):
        """Returns the output of `parley ARGS --data DATA`."""
        return subprocess.check_output([BINARY, *args, "--data", self.data], env=self.env, text=True).strip()

    def revoke(self, user):
        """Revokes the user's tokens. Returns in the next second, when a token from sign_token is valid again."""
        self.command("revoke", "--user", user)
        second = int(time.time())
        until(lambda: time.time() >= second + 1)

    def make_key(self, name, rights):
        """Returns a new API key once the server accepts it."""
        key = self.command("key", "make", name, "--rights", rights)
        self.process.send_signal(signal.SIGHUP)
        until(lambda: self._status("/v1/chats", Authorization=f"Bearer {key}") in (200, 403))
        return key

    def _status(self, path, **headers):
        assert self.process.poll() is None, f"parley serve has exited\n{self.log.read_text()}"
        try:
            with urllib.request.urlopen(urllib.request.Request(self.url + path, headers=headers), timeout=10) as reply:
                return reply.status
        except OSError as error:
            return getattr(error, "code", None)
