"""Converts arguments to requests. The server checks types and limits, so this handles only what it cannot see."""

import json
import re
import secrets
import time
import uuid
from collections.abc import Mapping, Sequence, Set
from datetime import date
from numbers import Integral
from typing import Any

import httpx

from ._errors import ParleyError, warn
from ._generated.tables import ITEMS, USER_FIELDS, WITH_CLIENT_MSG_ID

Fields = dict[str, Any]

_BASE32 = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

# The protocol treats 0 and false as absent. Where they have a meaning, a separate flag expresses it.
_FLAGS = {
    "chat.rules": {"slow_s": "no_slow", "disappear_s": "no_disappear"},
    "chats": {"archived": "no_archived"},
}
# The fields whose absence widens a request, besides `as` and `tenant` (edge/codec/json_scope.h). One without a value is
# harmless if the request sets the field that it maps to.
_SCOPES = {
    "user.revoke": {"device": "jti", "jti": "device"},
    "account.logout": {"device": "all"},
    "search": {"chat": ""},
    "threads": {"chat": ""},
}
# The requests that set only the fields in their list `changed`.
_CHANGEABLE = {
    "settings": (
        *("hide_read", "requests"),
        *("push.zone", "push.locale", "push.previews", "push.preview_choice", "push.quiet"),
    ),
    "audience": ("online", "last_seen"),
    "status": ("show", "text", "until_ms"),
    "card.set": ("avatar", "large_avatar", "locale", "zone"),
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


def check_scope(type: str, arguments: Mapping[str, Any]) -> None:
    """Raises `invalid` if a field that confines the request has no value.

    None is the ID of Django's anonymous user, who must not get the rights of the key.
    """
    names = {"as", "tenant", *(name for name, instead in _SCOPES.get(type, {}).items() if not arguments.get(instead))}
    messages = arguments.get("messages") if type == "chat.import" else None
    for fields in (arguments, *(messages if isinstance(messages, Sequence) else ())):
        for name, value in fields.items() if isinstance(fields, Mapping) else ():
            if str(name).removesuffix("_") in names and (value is None or value == ""):
                message = f"{type}.{name}: must not be None or empty; pass an ID, or omit the argument"
                raise ParleyError("invalid", message)


def text_of(value: Any) -> Any:
    """Converts a UUID, or a lazy string such as a result of Django's gettext_lazy. Returns other values unchanged."""
    is_lazy = not issubclass(type(value), str) and hasattr(value, "casefold")
    return str(value) if is_lazy or isinstance(value, uuid.UUID) else value


def user_id_of(value: Any) -> Any:
    """Converts a primary key. Returns other values unchanged."""
    return str(int(value)) if isinstance(value, Integral) and not isinstance(value, bool) else text_of(value)


def _with_user_ids(name: str, value: Any) -> Any:
    """Converts the user IDs in a field, at any depth. Any iterable of them, such as a QuerySet, becomes a list."""
    if "metadata" in name or isinstance(value, str | bytes | bytearray | memoryview):
        return value
    if isinstance(value, Mapping):  # a nested `to` is an audience or a time of day
        return {key: inner if key == "to" else _with_user_ids(str(key), inner) for key, inner in value.items()}
    value = user_id_of(value) if name in USER_FIELDS else text_of(value)
    is_collection = isinstance(value, Sequence | Set) or (name in USER_FIELDS and hasattr(value.__class__, "__iter__"))
    if isinstance(value, str) or not is_collection:
        return value
    items = [_with_user_ids(name, item) for item in value]
    return sorted(items, key=str) if isinstance(value, Set) else items


def fields_of(arguments: Mapping[str, Any]) -> Fields:
    """Omits None, removes the underscore from a reserved word such as `as_`, and converts user IDs to strings."""
    fields = {name.removesuffix("_"): value for name, value in arguments.items() if value is not None}
    return {name: _with_user_ids(name, value) for name, value in fields.items()}


def wall_ms() -> int:
    return time.time_ns() // 1_000_000


def _new_message_id(time_ms: int) -> str:
    """Returns a ULID. The server needs no deduplication hash for a cold message whose ID has its time."""
    bits = time_ms << 80 | secrets.randbits(80)
    return "".join(_BASE32[bits >> shift & 31] for shift in range(125, -1, -5))


def request_of(type: str, arguments: Mapping[str, Any], skew_ms: int = 0) -> Fields:
    """Returns the fields to send in every attempt. `skew_ms` is the server's time minus this host's, if it is known."""
    if not re.fullmatch(r"[a-z][a-z0-9_.]*", type):
        raise ValueError(f"type: expected a request type such as chat.create, got {type!r}")
    check_scope(type, arguments)
    request = fields_of(arguments)
    if type in WITH_CLIENT_MSG_ID:
        request.setdefault("client_msg_id", _new_message_id(wall_ms() + skew_ms))
    if "after" in request and ITEMS.get(type) in ("bans", "contacts", "members", "users"):
        request["after"] = user_id_of(request["after"])
    for field, flag in _FLAGS.get(type, {}).items():
        if request.get(field) == 0:
            request.setdefault(flag, True)
    if type == "chat.rules" and request.get("keep_days") == 0:
        message = "chat.rules.keep_days: 0 changes nothing; 36500 selects the server's retention period"
        warn(message, strict=request.get("strict", False))
    return request


def _has(request: Fields, name: str) -> bool:
    value: Any = request
    for key in name.split("."):
        value = value.get(key) if isinstance(value, Mapping) else None
    return value is not None


def changed_of(type: str, request: Fields) -> list[str]:
    """Returns the list `changed` that a request still needs. An empty status needs none, and so clears the status."""
    if type not in _CHANGEABLE or "changed" in request:
        return []
    names = [name for name in _CHANGEABLE[type] if _has(request, name)]
    return names if names or type == "status" else ["none"]


def plain(value: object) -> object:
    """Converts a value that the json module does not know."""
    if isinstance(text := text_of(value), str):
        return text
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Set):  # its order varies between processes, and a repeated request must be identical
        return sorted(value, key=str)
    if isinstance(value, Sequence) and not isinstance(value, bytes | bytearray | memoryview):
        return list(value)
    advice = "; pass isoformat(), or Unix milliseconds in a field that ends in _ms" if isinstance(value, date) else ""
    raise TypeError(f"JSON cannot represent the type {value.__class__.__name__}{advice}")


def _member(type: str, name: str, value: object, strict: bool) -> str:
    try:
        text = json.dumps({name: value}, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=plain)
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
