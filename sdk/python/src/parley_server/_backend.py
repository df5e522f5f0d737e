"""The two clients of the backend API. Their methods only delegate; see _io.py."""

import copy
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any, Self, Unpack

import httpx

from . import _files
from ._connections import AsyncConnections, Connections
from ._erasure import EraseTenantProgress, OnProgress, erase_tenant
from ._generated.requests import AsyncRequests, Requests
from ._io import AsyncIO, BlockingIO, run
from ._pagination import Pager
from ._reports import resolve_reports
from ._stream_source import AsyncSource, Source, stream_async, stream_blocking
from ._stream_writer import Writer
from ._transport import RETRY_FOR_S, TIMEOUT_S, Transport
from ._usage import Usage, usage_of
from .types import Attachment, DownloadArguments, StreamArguments, Streamed


class Backend(Requests):
    """Calls the backend API. Each request type is a method, such as `chat_create`.

    Threads can share one instance. It can also be inherited by a fork or pickled: each process has its own connections.

    Args:
        url: The server, such as https://chat.example, or https://example.com/chat behind a proxy.
        key: An API key from `parley key make`.
        strict: If False, the server ignores unknown fields. By default, it rejects them with the error `invalid`.
        retry_for: How long to retry a request after temporary errors, in seconds. 0 disables retries.
        timeout: How long an attempt waits for a connection, or to send or receive data, in seconds.
        http_client: A client with your own proxy, TLS or pool settings. You must close it yourself. With several
            processes or event loops, pass a function that creates one. The SDK closes those clients.
    """

    _owns_connections = True

    def __init__(
        self,
        url: str,
        key: str,
        *,
        strict: bool = True,
        retry_for: float = RETRY_FOR_S,
        timeout: float = TIMEOUT_S,
        http_client: httpx.Client | Callable[[], httpx.Client] | None = None,
    ) -> None:
        self._connections = Connections(http_client)
        self._transport = Transport(BlockingIO(self._connections), url, key, strict, retry_for, timeout)

    def tenant(self, name: str) -> Self:
        """Returns a backend whose calls act on this tenant.

        Those that need a key raise `denied` unless the key is for the tenant or its family.

        The result shares this backend's connections, so it is cheap. Closing it has no effect.
        """
        backend = copy.copy(self)
        backend._transport = self._transport.for_tenant(name)
        backend._owns_connections = False
        return backend

    def erase_tenant(self, name: str, *, confirm: bool, on_progress: OnProgress | None = None) -> EraseTenantProgress:
        """Erases all chats, users and files of a tenant. Stop issuing its tokens first. Repeat it after a failure.

        The tenant is suspended until a call finishes, and its name then stays closed.

        Args:
            name: The tenant. The key needs the permissions `read`, `manage`, `erase` and `admin` in it.
            confirm: Must be True, because the erasure cannot be undone.
            on_progress: Receives the totals so far, after each batch.
        """
        return run(erase_tenant(self._transport.for_tenant(name), confirm, on_progress))

    def usage(self) -> Usage:
        """Counts the users and chats of this backend's tenant. The key needs the permission `admin`."""
        return run(usage_of(self._transport))

    def resolve_reports(self, user: str) -> int:
        """Closes all open reports about a user's messages, and returns their number.

        The key needs the permissions `manage` and `admin`.
        """
        return run(resolve_reports(self._transport, user))

    def request(self, type: str, /, **fields: Any) -> dict[str, Any]:
        """Sends any request, and returns the response. Raises ParleyError if it fails.

        Write `as_` for the field `as`. None omits a field, but is `invalid` for one that confines the request, such as
        `as_` or `tenant`. If the type takes a `client_msg_id` and you omit it, all attempts use the same generated one.
        A request of another type can be executed twice.
        """
        return run(self._transport.request(type, fields))

    def pages(self, type: str, /, **fields: Any) -> Iterator[dict[str, Any]]:
        """Yields the responses of a paginated request, and fetches each one when it is needed."""
        pager = Pager(self._transport, type, fields)
        while pager.has_more:
            yield run(pager.next_page())

    def items(self, type: str, /, **fields: Any) -> Iterator[Any]:
        """Yields the items of all pages. `history` yields the newest first, unless you set `after` or `from_start`."""
        pager = Pager(self._transport, type, fields)
        while pager.has_more:
            yield from run(pager.next_items())

    def upload_file(self, file: _files.File, **options: Unpack[_files.UploadOptions]) -> Attachment:
        """Uploads bytes, a path or the rest of a binary file for `chat` or `to`. Returns an item for `attachments`."""
        return run(_files.upload(self._transport, file, options))

    def file_url(self, **fields: Unpack[DownloadArguments]) -> str:
        """Returns the signed URL of an attachment, which is valid for at least 15 minutes."""
        return run(_files.url_of(self._transport, fields))

    def download_file(self, **fields: Unpack[DownloadArguments]) -> bytes:
        """Returns the content of an attachment."""
        return run(_files.download(self._transport, fields))

    def stream(self, pieces: Source, *, restart: bool = False, **message: Unpack[StreamArguments]) -> Streamed:
        """Sends the pieces of an iterator as one streamed message, and closes the iterator.

        Args:
            pieces: It runs on the calling thread, so after a reader's stop, the call returns at the next piece. To
                return sooner, pass a generator function. It gets a threading.Event that is set when the stream ends.
                An exception marks the message as interrupted, and is raised again.
            restart: Replaces an open or interrupted message with the same `client_msg_id`. If the key has `read`, it
                also replaces a finished one that has no text, metadata or files. Otherwise the call returns without
                reading `pieces`.
            message: The fields of `send`, except for the content.
        """
        return stream_blocking(Writer(self._transport, message, restart), pieces)

    def close(self) -> None:
        """Closes the connections."""
        if self._owns_connections:
            self._connections.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncBackend(AsyncRequests):
    """Backend for asyncio, with the same arguments and methods. Each event loop has its own connections."""

    _owns_connections = True

    def __init__(
        self,
        url: str,
        key: str,
        *,
        strict: bool = True,
        retry_for: float = RETRY_FOR_S,
        timeout: float = TIMEOUT_S,
        http_client: httpx.AsyncClient | Callable[[], httpx.AsyncClient] | None = None,
    ) -> None:
        self._connections = AsyncConnections(http_client)
        self._transport = Transport(AsyncIO(self._connections), url, key, strict, retry_for, timeout)

    def tenant(self, name: str) -> Self:
        """See Backend.tenant."""
        backend = copy.copy(self)
        backend._transport = self._transport.for_tenant(name)
        backend._owns_connections = False
        return backend

    async def erase_tenant(
        self, name: str, *, confirm: bool, on_progress: OnProgress | None = None
    ) -> EraseTenantProgress:
        """See Backend.erase_tenant."""
        return await erase_tenant(self._transport.for_tenant(name), confirm, on_progress)

    async def usage(self) -> Usage:
        """See Backend.usage."""
        return await usage_of(self._transport)

    async def resolve_reports(self, user: str) -> int:
        """See Backend.resolve_reports."""
        return await resolve_reports(self._transport, user)

    async def request(self, type: str, /, **fields: Any) -> dict[str, Any]:
        """See Backend.request."""
        return await self._transport.request(type, fields)

    async def pages(self, type: str, /, **fields: Any) -> AsyncIterator[dict[str, Any]]:
        """See Backend.pages."""
        pager = Pager(self._transport, type, fields)
        while pager.has_more:
            yield await pager.next_page()

    async def items(self, type: str, /, **fields: Any) -> AsyncIterator[Any]:
        """See Backend.items."""
        pager = Pager(self._transport, type, fields)
        while pager.has_more:
            for item in await pager.next_items():
                yield item

    async def upload_file(self, file: _files.File, **options: Unpack[_files.UploadOptions]) -> Attachment:
        """See Backend.upload_file."""
        return await _files.upload(self._transport, file, options)

    async def file_url(self, **fields: Unpack[DownloadArguments]) -> str:
        """See Backend.file_url."""
        return await _files.url_of(self._transport, fields)

    async def download_file(self, **fields: Unpack[DownloadArguments]) -> bytes:
        """See Backend.download_file."""
        return await _files.download(self._transport, fields)

    async def stream(
        self, pieces: AsyncSource, *, restart: bool = False, **message: Unpack[StreamArguments]
    ) -> Streamed:
        """See Backend.stream. If the stream ends early, an asynchronous iterator is cancelled at its current `await`.

        Cancelling the call does that too, and marks the message as interrupted. An ordinary iterator runs in a thread.
        """
        return await stream_async(Writer(self._transport, message, restart), pieces)

    async def aclose(self) -> None:
        """Closes the connections."""
        if self._owns_connections:
            await self._connections.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
