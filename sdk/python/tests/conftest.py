import asyncio
import contextlib
import os

import httpx
import pytest
from clients import Awaited
from live_server import ROOT, Server

from parley_server import AsyncBackend, Backend

os.environ["no_proxy"] = "127.0.0.1"
os.environ["PYTHONPATH"] = str(ROOT / "sdk/python/src")  # for child processes


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    """The server that tests share."""
    with Server(tmp_path_factory.mktemp("server")) as running:
        yield running


@pytest.fixture
def start_server(tmp_path_factory):
    """Starts a server for this test only: start_server(EDGE_RATE=10). See Server for the options."""
    with contextlib.ExitStack() as stack:
        yield lambda **options: stack.enter_context(Server(tmp_path_factory.mktemp("server"), **options))


@pytest.fixture(scope="session")
def backend(server):
    with Backend(server.url, server.key) as client:
        yield client


@pytest.fixture(params=["sync", "async"])
def connect(request, server):
    """Runs the test with each client. connect(proxy, **options) returns a Backend, or an AsyncBackend like one."""

    def create(proxy=None, url=server.url, key=server.key, **options):
        if request.param == "sync":
            client = Backend(url, key, http_client=proxy and httpx.Client(transport=proxy), **options)
        else:
            http_client = proxy and httpx.AsyncClient(transport=proxy)
            client = Awaited(AsyncBackend(url, key, http_client=http_client, **options), loop)
        return stack.enter_context(contextlib.closing(client))

    with contextlib.closing(asyncio.new_event_loop()) as loop, contextlib.ExitStack() as stack:
        yield create
        loop.run_until_complete(loop.shutdown_asyncgens())


@pytest.fixture
def chat(backend):
    """A new group of app, ann and bob. Its first message gets seq 2."""
    return backend.chat_create(members=["ann", "bob"])["chat"]
