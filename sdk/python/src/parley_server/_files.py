"""Transfers files through signed URLs (docs/guides/files.md)."""

import contextlib
import io
import mimetypes
import os
from typing import IO
from urllib.parse import urljoin

from ._arguments import Fields
from ._transport import Transport, error_of

File = bytes | str | os.PathLike[str] | IO[bytes]

_CHUNK_BYTES = 256 * 1024


def _url_of(transport: Transport, link: Fields) -> str:
    url: str = link["url"]
    return urljoin(transport.url, url.removeprefix("/v1/"))  # keeps the path prefix of a proxy


def _open(file: File) -> contextlib.AbstractContextManager[IO[bytes]]:
    """Returns a file that a retry can read again. The caller's own file stays open."""
    if isinstance(file, bytes | bytearray | memoryview):
        return io.BytesIO(file)
    if isinstance(file, str | os.PathLike):
        return open(file, "rb")
    if not hasattr(file, "tell") or not isinstance(file.read(0), bytes):
        raise TypeError(f"file: must be bytes, a path or a file opened in binary mode, got {type(file).__name__}")
    if hasattr(file, "seekable") and not file.seekable():
        return io.BytesIO(file.read())
    return contextlib.nullcontext(file)


def _type_of(name: str) -> str:
    guess, compression = mimetypes.guess_type(name)
    return guess if guess and not compression else "application/octet-stream"


async def upload(transport: Transport, file: File, name: str | None, content_type: str | None, place: Fields) -> Fields:
    with await transport.io.call_blocking(lambda: _open(file)) as source:
        path = getattr(source, "name", None)
        name = name or (os.path.basename(path) if isinstance(path, str) else "")
        content_type = content_type or _type_of(name)
        start = source.tell()
        size = source.seek(0, os.SEEK_END) - start
        link = await transport.request("upload", {**place, "content_type": content_type, "size": size})
        headers = {"Content-Type": content_type, "Content-Length": str(size)}
        if link.get("write_once"):
            headers["If-None-Match"] = "*"

        def read() -> bytes:
            return source.read(min(_CHUNK_BYTES, start + size - source.tell()))  # a log file can grow meanwhile

        async def put() -> None:
            source.seek(start)
            content = transport.io.chunks(read)
            response = await transport.send("PUT", _url_of(transport, link), headers=headers, content=content)
            is_stored = link.get("write_once") and response.status_code == 412
            if not response.is_success and not is_stored:
                raise error_of(response)

        await transport.retry(put)
    return {"ref": link["ref"], "content_type": content_type, "size": size} | ({"name": name} if name else {})
