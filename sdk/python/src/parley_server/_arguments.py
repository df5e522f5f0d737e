"""Converts arguments to requests. The server checks types and limits, so this handles only what it cannot see."""

import json
import re
import uuid
from collections.abc import Mapping, Sequence
from typing import Any

import httpx

from ._errors import warn
from ._generated.tables import WITH_CLIENT_MSG_ID

Fields = dict[str, Any]

# The protocol treats 0 and false as absent. Where they have a meaning, a separate flag expresses it.
_FLAGS = {
    "chat.rules": {"slow_s": "no_slow", "disappear_s": "no_disappear"},
    "chats": {"archived": "no_archived"},
}


def api_url_of(url: str) -> str:
    """Returns the URL to which a request type is appended."""
    try:
        parsed = httpx.URL(re.sub(r"(?i)^ws", "http", str(url).strip()))
    except httpx.InvalidURL as error:
        raise ValueError(f"url: {error}") from None
    if parsed.userinfo:
        raise ValueError("url: must not contain a user name or password")
    if parsed.scheme not in ("http", "https") or not parsed.host:
        raise ValueError(f"url: expected a URL like https://chat.example, got {url!r}")
    if parsed.query:
        warn("url: the query is not sent to the server")
    path = parsed.path.rstrip("/")
    folder = path.removesuffix("/ws") if path.endswith(("/v1", "/ws")) else f"{path}/v1"
    return f"{parsed.scheme}://{parsed.netloc.decode()}{folder}/"


def secret_of(given: str | bytes, problem: str) -> str:
    """Returns a secret without the byte order mark and line ending of its file."""
    text = given.decode() if isinstance(given, bytes) else given
    if not isinstance(text, str) or not (text := text.lstrip("\ufeff").strip()):
        raise ValueError(problem)
    return text


def known(owner: str, shape: type, arguments: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns the arguments if the TypedDict `shape` has all of them. Python itself does not check `Unpack`."""
    names = shape.__annotations__
    for name in arguments:
        if name not in names and f"{name}_" not in names:
            raise TypeError(f"{owner}: unexpected keyword argument {name!r}; the fields are {', '.join(names)}")
    return arguments


def fields_of(arguments: Mapping[str, Any]) -> Fields:
    """Omits None, and removes the underscore from a reserved word such as `as_`."""
    return {name.removesuffix("_"): value for name, value in arguments.items() if value is not None}


def request_of(type: str, arguments: Mapping[str, Any]) -> Fields:
    """Returns the fields to send in every attempt."""
    if not re.fullmatch(r"[a-z][a-z0-9_.]*", type):
        raise ValueError(f"type: expected a request type such as chat.create, got {type!r}")
    request = fields_of(arguments)
    if type in WITH_CLIENT_MSG_ID:
        request.setdefault("client_msg_id", uuid.uuid4().hex)
    for field, flag in _FLAGS.get(type, {}).items():
        if request.get(field) == 0:
            request.setdefault(flag, True)
    if type == "chat.rules" and request.get("keep_days") == 0:
        message = "chat.rules.keep_days: 0 changes nothing; 36500 selects the server's retention period"
        warn(message, strict=request.get("strict", False))
    # An older server would ignore these fields, and report a success.
    if (
        any(request.get(name) for name in ("metadata_only", "metadata_patch", "if_metadata", "silent"))
        or (request.get("stream") and request.get("attachments"))
        or (type == "chat.create" and request.get("disappear_s"))
    ):
        request.setdefault("strict", True)
    return request


def _plain(value: object) -> object:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Sequence) and not isinstance(value, bytes | bytearray | memoryview):
        return list(value)
    raise TypeError(f"JSON cannot represent the type {type(value).__name__}")


def _member(type: str, name: str, value: object, strict: bool) -> str:
    try:
        text = json.dumps({name: value}, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_plain)
    except (TypeError, ValueError) as error:
        error.args = (f"{type}.{name}: {error}",)
        raise
    clean = text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")
    if r"\u0000" in clean:
        clean = re.sub(r"(\\\\)|\\u0000", lambda match: match[1] or "\ufffd", clean)
    if clean.count("\ufffd") > text.count("\ufffd"):
        warn(f"{type}.{name}: a NUL or an unpaired surrogate can only be sent as U+FFFD", strict=strict)
    return clean[1:-1]


def encode(type: str, request: Fields, *, strict: bool) -> bytes:
    """Returns a request as JSON. Each field is encoded separately, so that an error can name it."""
    return ("{" + ",".join(_member(type, name, value, strict) for name, value in request.items()) + "}").encode()
