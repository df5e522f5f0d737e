"""Transfers files through signed URLs (docs/guides/files.md)."""

import contextlib
import io
import mimetypes
import os
from collections.abc import Awaitable, Callable, Mapping
from typing import IO, Any, TypedDict
from urllib.parse import urljoin

import httpx

from ._arguments import Fields, known, text_of
from ._transport import Transport, error_of
from .types import Attachment, DownloadArguments, UserId

File = bytes | str | os.PathLike[str] | IO[bytes]

_CHUNK_BYTES = 256 * 1024
_RETRYABLE = {400, 408, 409, 423, 425, 429, *range(500, 600)}  # S3 reports a stalled upload with 400


class UploadOptions(TypedDict, total=False):
    chat: str | None
    to: UserId | None
    as_: UserId | None
    """The user who will send the message."""
    app_user: bool | None
    """Allows `as_` to be the user of an API key."""
    moderated: bool | None
    """Rejects the upload if that user is banned."""
    name: str | None
    """By default, the last part of the file's path."""
    content_type: str | None
    """By default, it is guessed from the name."""


def _resolve(transport: Transport, link: Fields) -> str:
    url: str = link["url"]
    return urljoin(transport.url, url.removeprefix("/v1/"))  # keeps the path prefix of a proxy


def _may_have_expired(response: httpx.Response) -> bool:
    return response.status_code == 403 or (response.status_code == 400 and "ExpiredToken" in response.text)


async def _transfer(
    transport: Transport, type: str, fields: Mapping[str, Any], send: Callable[[Fields], Awaitable[httpx.Response]]
) -> tuple[Fields, httpx.Response]:
    """Requests a link, and uses it with retries. Replaces an expired link once. Returns the link that has worked."""
    link = await transport.request(type, fields)
    is_renewed = False

    async def attempt() -> tuple[Fields, httpx.Response]:
        nonlocal link, is_renewed
        response = await send(link)
        if _may_have_expired(response) and not is_renewed:
            link = await transport.request(type, fields)
            is_renewed = True
            response = await send(link)
        is_stored = link.get("write_once") and response.status_code == 412
        if not response.is_success and not is_stored:
            raise error_of(response, _RETRYABLE)
        return link, response

    return await transport.retry(attempt, is_long=True)


def open_file(file: File) -> contextlib.AbstractContextManager[IO[bytes]]:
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


def name_of(source: IO[bytes]) -> str:
    path = getattr(source, "name", None)
    return os.path.basename(path) if isinstance(path, str) else ""


def type_of(name: str) -> str:
    guess, compression = mimetypes.guess_type(name)
    return guess if guess and not compression else "application/octet-stream"


async def upload(transport: Transport, file: File, options: UploadOptions) -> Attachment:
    fields = dict(known("upload_file", UploadOptions, options))
    with await transport.io.call_blocking(lambda: open_file(file)) as source:
        name = text_of(fields.pop("name", None)) or name_of(source)
        content_type = fields.get("content_type") or type_of(name)
        start = source.tell()
        size = source.seek(0, os.SEEK_END) - start

        def read() -> bytes:
            left = start + size - source.tell()  # a log file can grow meanwhile
            chunk = source.read(min(_CHUNK_BYTES, left))
            if left and not chunk:
                raise ValueError(f"file: became shorter than {size} bytes during the upload")
            return chunk

        async def put(link: Fields) -> httpx.Response:
            headers = {"Content-Type": content_type, "Content-Length": str(size)}
            if link.get("write_once"):
                headers["If-None-Match"] = "*"
            source.seek(start)
            content = transport.io.chunks(read)
            return await transport.send("PUT", _resolve(transport, link), headers=headers, content=content)

        link, _ = await _transfer(transport, "upload", {**fields, "content_type": content_type, "size": size}, put)
    attachment = Attachment(ref=link["ref"], content_type=content_type, size=size)
    if name:
        attachment["name"] = name
    return attachment


async def url_of(transport: Transport, fields: Mapping[str, Any]) -> str:
    return _resolve(transport, await transport.request("download", known("download", DownloadArguments, fields)))


async def download(transport: Transport, fields: Mapping[str, Any]) -> bytes:
    async def get(link: Fields) -> httpx.Response:
        return await transport.send("GET", _resolve(transport, link))

    _, response = await _transfer(transport, "download", known("download", DownloadArguments, fields), get)
    return response.content
