"""Keeps each connection in the process and the event loop that opened it.

Two processes that share a socket read each other's responses. Nothing here takes a lock, because a child process
inherits a lock that another thread holds, but not the thread that would release it.
"""

import asyncio
import contextlib
import os
import socket
import ssl
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable
from dataclasses import dataclass
from typing import Any, Protocol, cast
from weakref import WeakKeyDictionary, WeakSet

import httpx

from ._pool import CLOSED, AsyncPool, Pool

_ADVICE = "pass a function that creates the client instead"

# ---- processes ----

_sockets: WeakKeyDictionary[socket.socket, int] = WeakKeyDictionary()  # with the ID of the process that opened each


def _remember(stream: Any) -> None:
    if stream and isinstance(opened := stream.get_extra_info("socket"), socket.socket):
        _sockets[opened] = os.getpid()


def _trace(event: str, info: dict[str, Any]) -> None:
    if event.endswith((".connect_tcp.complete", ".connect_unix_socket.complete", ".start_tls.complete")):
        _remember(info["return_value"])


def _release_inherited_sockets() -> None:
    """Closes the child's copies of the descriptors. That sends nothing, and the parent's connections stay open."""
    for reference in _sockets.keyrefs():
        if (opened := reference()) and _sockets.get(opened) != os.getpid():
            with contextlib.suppress(OSError):
                opened.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_release_inherited_sockets)


class _PerProcess[T]:
    """Creates a value once in each process. It compares IDs, because uWSGI forks without calling Python's hooks."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[int, T] = {}

    def peek(self) -> T | None:
        return self._values.get(os.getpid())

    def get(self) -> T:
        if (value := self.peek()) is not None:
            return value
        _release_inherited_sockets()
        for parent in set(self._values) - {os.getpid()}:
            self._values.pop(parent, None)
        return self._values.setdefault(os.getpid(), self._create())


def _picklable[T](given: T) -> T:
    if given is not None and not callable(given):
        raise TypeError(f"http_client: an httpx client cannot be pickled; {_ADVICE}")
    return given


class Connections:
    """One pool or client for each process. The application's own client is shared, but not its inherited sockets."""

    def __init__(self, given: httpx.Client | Callable[[], httpx.Client] | None) -> None:
        self._given = given
        self._owns_client = given is None or callable(given)
        self._clients: _PerProcess[Pool | httpx.Client] = _PerProcess(
            Pool if given is None else given if callable(given) else lambda: given
        )
        self._clients.get()
        self._is_closed = False

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (_picklable(self._given),)

    def request(self, method: str, url: str, **options: Any) -> httpx.Response:
        if self._is_closed:
            raise RuntimeError(CLOSED)
        client = self._clients.get()
        if isinstance(client, Pool):
            return client.request(method, url, extensions={"trace": _trace}, **options)
        request = client.build_request(method, url, extensions={"trace": _trace}, **options)
        response = client.send(request, follow_redirects=False)
        _remember(response.extensions.get("network_stream"))  # the application may have opened this connection
        return response

    def close(self) -> None:
        self._is_closed = self._owns_client
        if self._owns_client and (client := self._clients.peek()):
            client.close()


# ---- event loops ----


class _Closable(Protocol):
    def aclose(self) -> Awaitable[None]: ...


@dataclass
class _Lease:
    resource: _Closable
    pid: int | None  # None after the resource was closed


async def _hold(lease: _Lease) -> AsyncGenerator[None]:
    """An event loop has no shutdown hook, except that asyncio.run and asgiref close its asynchronous generators."""
    try:
        yield
    finally:
        if lease.pid == os.getpid():
            lease.pid = None
            await lease.resource.aclose()


_Leases = WeakKeyDictionary[object, tuple[_Lease, AsyncGenerator[None]]]


def _leases() -> _Leases:
    """The loop itself has the table. Connections refer to their loop, so any other table would keep it alive."""
    try:
        home: object = asyncio.get_running_loop()
    except RuntimeError:  # Trio, which has one loop in a thread
        home = threading.current_thread()
    return cast(_Leases, vars(home).setdefault("_parley_leases", WeakKeyDictionary()))


async def _per_loop[C: _Closable](owner: object, create: Callable[[], C]) -> C:
    """Returns the owner's resource in the running loop. It is closed when the loop ends or the owner is deleted."""
    leases = _leases()
    lease, _ = leases.get(owner, (None, None))
    if lease is None or lease.pid != os.getpid():
        lease = _Lease(create(), os.getpid())
        holder = _hold(lease)
        leases[owner] = lease, holder
        await anext(holder)
    return cast(C, lease.resource)


class _Streams:
    """The connections that one event loop has used in the application's own client."""

    def __init__(self) -> None:
        self.all: WeakSet[Any] = WeakSet()

    def has_idle(self) -> bool:
        return any(not stream.get_extra_info("is_readable") for stream in list(self.all))

    async def aclose(self) -> None:
        while self.all:
            await self.all.pop().aclose()  # httpx replaces a closed connection


_last_streams: WeakKeyDictionary[httpx.AsyncClient, _Streams] = WeakKeyDictionary()


async def _send_shared(client: httpx.AsyncClient, request: httpx.Request) -> httpx.Response:
    """The application's own client has one pool, so it can serve only one event loop at a time."""
    streams = await _per_loop(client, _Streams)
    last = _last_streams.get(client, streams)
    if last is not streams and last.has_idle():
        raise RuntimeError(f"http_client: has connections of another event loop or process; {_ADVICE}")
    _last_streams[client] = streams
    response = await client.send(request, follow_redirects=False)
    if stream := response.extensions.get("network_stream"):
        streams.all.add(stream)
    return response


class AsyncConnections:
    """One pool or httpx client for each event loop of each process."""

    def __init__(self, given: httpx.AsyncClient | Callable[[], httpx.AsyncClient] | None) -> None:
        self._given = given
        # Under WSGI, each request has a new loop, and loading the certificates takes longer than the request.
        self._tls: _PerProcess[ssl.SSLContext] = _PerProcess(httpx.create_ssl_context)
        if given is None:
            self._tls.get()
        self._is_closed = False

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (_picklable(self._given),)

    def _create(self) -> AsyncPool | httpx.AsyncClient:
        return self._given() if callable(self._given) else AsyncPool(self._tls.get())

    async def request(self, method: str, url: str, **options: Any) -> httpx.Response:
        if self._given is not None and not callable(self._given):
            return await _send_shared(self._given, self._given.build_request(method, url, **options))
        if self._is_closed:
            raise RuntimeError(CLOSED)
        client = await _per_loop(self, self._create)
        if isinstance(client, AsyncPool):
            return await client.request(method, url, **options)
        return await client.send(client.build_request(method, url, **options), follow_redirects=False)

    async def aclose(self) -> None:
        """The clients of other loops are closed when those loops end."""
        self._is_closed = True
        if held := _leases().pop(self, None):
            await held[1].aclose()
