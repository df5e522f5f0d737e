import contextlib
import os

import pytest
from live_server import ROOT, Server

from parley_server import Backend

os.environ["no_proxy"] = "127.0.0.1"
os.environ["PYTHONPATH"] = str(ROOT / "sdk/python/src")  # for child processes


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    """The server that tests share."""
    with Server(tmp_path_factory.mktemp("server")) as running:
        yield running


@pytest.fixture
def start_server(tmp_path_factory):
    """Starts a server for this test only: start_server(EDGE_RATE=10)."""
    with contextlib.ExitStack() as stack:
        yield lambda **settings: stack.enter_context(Server(tmp_path_factory.mktemp("server"), **settings))


@pytest.fixture(scope="session")
def backend(server):
    with Backend(server.url, server.key) as client:
        yield client
