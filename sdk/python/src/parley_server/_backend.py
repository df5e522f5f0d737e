"""The client of the backend API."""

from typing import Any

import httpx
from typing_extensions import Self

from . import _files
from ._io import BlockingIO, run
from ._transport import RETRY_FOR_S, TIMEOUT_S, Transport


class Backend:
    """Calls the backend API with an API key. Threads can share one instance."""

    def __init__(self, url: str, key: str, *, retry_for: float = RETRY_FOR_S, timeout: float = TIMEOUT_S) -> None:
        self._client = httpx.Client()
        self._transport = Transport(BlockingIO(self._client), url, key, retry_for, timeout)

    def request(self, type: str, /, **fields: Any) -> dict[str, Any]:
        """Sends any request, and returns the response. Raises ParleyError if it fails."""
        return run(self._transport.request(type, fields))

    def upload_file(
        self, file: _files.File, *, name: str | None = None, content_type: str | None = None, **place: Any
    ) -> dict[str, Any]:
        """Uploads a file for `chat` or `to`, and returns an item for `attachments`."""
        return run(_files.upload(self._transport, file, name, content_type, place))

    def close(self) -> None:
        self._client.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
