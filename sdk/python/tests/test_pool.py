"""The SDK's own pool behaves like a plain httpx client. Most tests run with both."""

import asyncio
import contextlib
import gzip
import json
import socket
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest
from live_server import until

from parley_server import AsyncBackend, Backend, ParleyError, _pool

PONG = b'{"type": "pong"}'


def respond(status=200, body=PONG, **headers):
    def step(handler):
        handler.send_response_only(status)
        for name, value in ({"content_length": len(body)} | headers).items():
            handler.send_header(name.replace("_", "-"), value)
        handler.end_headers()
        handler.wfile.write(body)

    return step


def hold(handler):
    handler.server.released.wait(60)
    respond()(handler)


def disconnect(handler):
    handler.close_connection = True


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.server.sockets.add(self.connection)
        with contextlib.suppress(OSError):
            super().handle()
        self.server.sockets.remove(self.connection)

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        requests, steps = self.server.requests, self.server.steps
        requests.append({"path": self.path, "headers": self.headers, "body": body, "port": self.client_address[1]})
        steps[min(len(requests), len(steps)) - 1](self)


class Peer(ThreadingHTTPServer):
    """Each step handles one request, and the last step handles all further ones."""

    request_queue_size = 128

    def __init__(self, steps):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.steps, self.requests, self.sockets, self.released = steps, [], set(), threading.Event()

    @property
    def ports(self):
        return {request["port"] for request in self.requests}


@pytest.fixture
def start():
    def create(*steps, tls=None):
        peer = stack.enter_context(Peer(steps))
        if tls:
            peer.socket = tls.wrap_socket(peer.socket, server_side=True)
        threading.Thread(target=peer.serve_forever, args=[0.01]).start()
        stack.callback(peer.shutdown)
        stack.callback(peer.released.set)
        return peer

    with contextlib.ExitStack() as stack:
        yield create


@pytest.fixture
def loop():
    """An event loop in another thread."""
    running = asyncio.new_event_loop()
    thread = threading.Thread(target=running.run_forever)
    thread.start()
    yield running
    running.call_soon_threadsafe(running.stop)
    thread.join()
    running.close()


@pytest.fixture(params=["sync", "async"])
def open_client(request, loop, monkeypatch):
    """Returns a function call(method, **fields), which starts a method of a new client and returns its future."""
    monkeypatch.setattr(_pool, "IDLE_S", 600)  # a pause of the test closes no connection
    lasting = httpx.Limits(keepalive_expiry=None)

    def create(url, *, is_plain=False, **options):
        options = {"retry_for": 0, "timeout": 60} | options
        kind, plain = (Backend, httpx.Client) if request.param == "sync" else (AsyncBackend, httpx.AsyncClient)
        client = kind(url, "key", http_client=(lambda: plain(limits=lasting)) if is_plain else None, **options)

        def call(method, **fields):
            if kind is Backend:
                return threads.submit(getattr(client, method), **fields)
            coroutine = getattr(client, "aclose" if method == "close" else method)(**fields)
            return asyncio.run_coroutine_threadsafe(coroutine, loop)

        call.backend = client
        stack.callback(lambda: call("close").result())
        return call

    with ThreadPoolExecutor(128) as threads, contextlib.ExitStack() as stack:
        yield create


@pytest.fixture(params=["pool", "httpx"])
def open_either(request, open_client):
    return lambda url, **options: open_client(url, is_plain=request.param == "httpx", **options)


def fill(call, peer, count):
    """Starts requests, and waits until the peer holds them."""
    total = len(peer.requests) + count
    calls = [call("ping") for _ in range(count)]
    until(lambda: len(peer.requests) == total, 60)
    return calls


def finish(peer, calls):
    peer.released.set()
    assert [call.result()["type"] for call in calls] == ["pong"] * len(calls)


def test_errors_are_reported_and_a_redirect_is_not_followed(start, open_either):
    peer = start(respond(403, b'{"type": "error", "name": "denied"}'), respond(307, location="/elsewhere"), disconnect)
    call = open_either(peer.url)
    assert [call("ping").exception().name for _ in range(3)] == ["denied", "unavailable", "offline"]
    assert [request["path"] for request in peer.requests] == ["/v1/ping"] * 3


def test_a_truncated_response_is_retried_with_the_same_key(start, open_either):
    peer = start(respond(content_length=99, connection="close"), respond())
    open_either(peer.url, retry_for=60)("send", to="ann", body="Hi").result()
    first, second = peer.requests
    assert first["body"] == second["body"]


def test_a_request_without_a_response_times_out(start, open_either):
    with pytest.raises(ParleyError, match="Timeout"):
        open_either(start(hold).url, timeout=0.05)("ping").result()


def test_a_compressed_response_is_decoded(start, open_either):
    peer = start(respond(body=gzip.compress(PONG), content_encoding="gzip"))
    assert open_either(peer.url)("ping").result() == {"type": "pong"}
    assert "gzip" in peer.requests[0]["headers"]["Accept-Encoding"]


def test_a_connection_is_reused_until_the_server_closes_it(start, open_either):
    peer = start(respond())
    call = open_either(peer.url)
    until(lambda: call("ping").result() and len(peer.ports) < len(peer.requests), 60)
    for opened in list(peer.sockets):
        opened.shutdown(socket.SHUT_RDWR)
    until(lambda: not peer.sockets, 60)
    call("ping").result()


def test_the_certificate_is_verified(start, open_either, tmp_path, monkeypatch):
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
    files = ["-keyout", key, "-out", certificate]
    subprocess.run(
        [*command.split(), "-addext", "subjectAltName=IP:127.0.0.1", *files], check=True, capture_output=True
    )
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    url = start(respond(), tls=tls).url.replace("http", "https")
    with pytest.raises(ParleyError, match="CERTIFICATE_VERIFY_FAILED"):
        open_either(url)("ping").result()
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    open_either(url)("ping").result()


def test_every_connection_follows_the_proxy_settings_of_the_environment(start, open_either, monkeypatch):
    peer, proxy = start(respond()), start(hold)
    monkeypatch.setenv("http_proxy", proxy.url)
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    open_either(peer.url)("ping").result()
    monkeypatch.setenv("no_proxy", "")
    finish(proxy, fill(open_either(peer.url), proxy, 3))
    assert [request["path"] for request in proxy.requests] == [f"{peer.url}/v1/ping"] * 3
    assert len(peer.requests) == 1


def test_all_connections_share_the_cookie_of_a_load_balancer(start, open_either):
    peer = start(respond(set_cookie="edge=2"), hold)
    call = open_either(peer.url)
    call("ping").result()
    finish(peer, fill(call, peer, 3))
    assert [request["headers"]["Cookie"] for request in peer.requests] == [None, "edge=2", "edge=2", "edge=2"]


def test_closing_ends_all_connections(start, open_either):
    peer = start(hold)
    call = open_either(peer.url)
    finish(peer, fill(call, peer, 3))
    call("close").result()
    until(lambda: not peer.sockets, 60)
    with pytest.raises(RuntimeError, match="closed"):
        call("ping").result()


def test_at_most_100_requests_are_in_flight_and_all_their_connections_are_kept(start, open_client):
    peer = start(hold)
    call = open_client(peer.url)
    calls = fill(call, peer, 100)
    call.backend._transport._timeout = 0.05
    with pytest.raises(ParleyError, match="PoolTimeout"):
        call("about").result()
    assert len(peer.requests) == 100
    finish(peer, calls)
    assert len(peer.ports) == len(peer.sockets) == 100


def test_a_waiting_request_gets_the_turn_of_one_that_fails(start, open_client, monkeypatch):
    monkeypatch.setattr(_pool, "MAX_IN_FLIGHT", 1)
    peer = start(lambda handler: handler.server.released.wait(60) and disconnect(handler), respond())
    call = open_client(peer.url)
    [failing] = fill(call, peer, 1)
    finish(peer, [call("ping") for _ in range(3)])
    assert failing.exception().name == "offline"


def test_a_request_closes_the_connections_that_a_burst_has_left_idle(start, open_client, monkeypatch):
    peer = start(hold)
    call = open_client(peer.url)
    finish(peer, fill(call, peer, 5))
    monkeypatch.setattr(_pool, "IDLE_S", 0)
    call("ping").result()
    until(lambda: len(peer.sockets) == 1, 60)


def test_a_cancelled_request_frees_its_turn(start, monkeypatch):
    monkeypatch.setattr(_pool, "MAX_IN_FLIGHT", 1)
    peer = start(hold, respond())

    async def main():
        async with AsyncBackend(peer.url, "key", retry_for=0) as client:
            sent, waiting, last = (asyncio.create_task(client.ping()) for _ in range(3))
            await asyncio.to_thread(until, lambda: peer.requests, 60)
            waiting.cancel()
            sent.cancel()
            await last

    asyncio.run(main())
    assert len(peer.requests) == 2


def test_a_cancellation_at_any_step_leaves_the_pool_usable(start):
    peer = start(respond())

    async def main():
        async with AsyncBackend(peer.url, "key", retry_for=0) as client:
            for steps in list(range(20)) * 3:
                await client.ping()
                request = asyncio.create_task(client.ping())
                for _ in range(steps):
                    await asyncio.sleep(0)
                while request.cancel():  # noqa: ASYNC110 (it also interrupts the cleanup)
                    await asyncio.sleep(0)

    asyncio.run(main())
