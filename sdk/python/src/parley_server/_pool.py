"""The SDK's own connection pools, which give each request in flight a whole httpx client.

The pool inside an httpx client examines every connection several times for each request. With 32 requests in flight,
that takes most of their CPU time. Everything else, such as proxies, TLS and timeouts, is still done by httpx.
"""

import contextlib
import functools
import queue
import ssl
import time
from collections import deque
from collections.abc import Iterator
from http.cookiejar import CookieJar
from typing import Any

import anyio
import httpx

CLOSED = "Cannot send a request, as the client has been closed."
MAX_IN_FLIGHT = 100  # as in httpx; further requests wait for up to their timeout
IDLE_S = 5.0  # as in httpx; the next request closes a connection that was unused for longer
_LIMITS = httpx.Limits(max_connections=2, keepalive_expiry=IDLE_S)  # of a client: to parley, and to a bucket
_FULL = f"all {MAX_IN_FLIGHT} connections are in use"
_API_URLS = 256  # more than there are request types


@functools.lru_cache(maxsize=_API_URLS)
def _parse(url: str) -> httpx.URL:
    return httpx.URL(url)


def _url_of(url: str) -> httpx.URL | str:
    """Parses the URL of each request type once. A file's signed link has a query, and is not kept."""
    return url if "?" in url else _parse(url)


class _Clients[C: (httpx.Client, httpx.AsyncClient)]:
    """The open clients of a pool. The caller limits their number. Threads share it through atomic operations."""

    def __init__(self, kind: type[C], tls: ssl.SSLContext) -> None:
        self._kind: type[C] = kind
        self._tls = tls
        self._cookies = CookieJar()  # a load balancer may set one
        self._open: set[C] = set()
        self._idle: deque[tuple[float, C]] = deque()  # with the time of the last use, oldest first
        self._stale: deque[C] = deque()
        self._is_closed = False
        self._idle.append((time.monotonic(), self._create()))  # reports an invalid proxy setting at once

    def _create(self) -> C:
        client = self._kind(verify=self._tls, cookies=self._cookies, limits=_LIMITS)
        self._open.add(client)
        return client

    @contextlib.contextmanager
    def borrow(self) -> Iterator[C]:
        try:
            _, client = self._idle.pop()
        except IndexError:
            client = self._create()
        if self._is_closed:
            raise RuntimeError(CLOSED)
        try:
            yield client
        except BaseException:
            self._stale.append(client)  # after a cancellation, httpx may count its connection as busy forever
            raise
        self._idle.append((time.monotonic(), client))

    def take_stale(self) -> C | None:
        """Removes a client that has failed or been unused for too long. The caller closes it."""
        with contextlib.suppress(IndexError):
            if time.monotonic() - self._idle[0][0] >= IDLE_S:
                self._stale.append(self._idle.popleft()[1])
        try:
            client = self._stale.popleft()
        except IndexError:
            return None
        self._open.discard(client)
        return client

    def take_all(self) -> list[C]:
        """Ends the pool. The caller closes the clients, including those in use."""
        self._is_closed = True
        return list(self._open)


class Pool:
    def __init__(self) -> None:
        self._clients = _Clients(httpx.Client, httpx.create_ssl_context())
        # Unlike threading.Semaphore, this queue serves the waiting threads in order.
        self._turns: queue.SimpleQueue[None] = queue.SimpleQueue()
        for _ in range(MAX_IN_FLIGHT):
            self._turns.put(None)

    def request(self, method: str, url: str, *, timeout: float, **options: Any) -> httpx.Response:
        try:
            self._turns.get(timeout=timeout)
        except queue.Empty:
            raise httpx.PoolTimeout(_FULL) from None
        try:
            with self._clients.borrow() as client:
                while stale := self._clients.take_stale():
                    stale.close()
                return client.request(method, _url_of(url), timeout=timeout, **options)
        finally:
            self._turns.put(None)

    def close(self) -> None:
        for client in self._clients.take_all():
            client.close()


class AsyncPool:
    def __init__(self, tls: ssl.SSLContext) -> None:
        self._clients = _Clients(httpx.AsyncClient, tls)
        self._turns = anyio.Semaphore(MAX_IN_FLIGHT)

    async def _wait_for_turn(self, seconds: float) -> None:
        try:
            self._turns.acquire_nowait()
        except anyio.WouldBlock:
            try:
                with anyio.fail_after(seconds):
                    await self._turns.acquire()
            except TimeoutError:
                raise httpx.PoolTimeout(_FULL) from None

    async def request(self, method: str, url: str, **options: Any) -> httpx.Response:
        await self._wait_for_turn(options["timeout"])
        try:
            with self._clients.borrow() as client:
                while stale := self._clients.take_stale():
                    await stale.aclose()
                return await client.request(method, _url_of(url), **options)
        finally:
            self._turns.release()

    async def aclose(self) -> None:
        for client in self._clients.take_all():
            await client.aclose()
