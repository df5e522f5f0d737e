"""Signs the JWTs with which users connect (docs/guides/authentication.md), and those of their agents (agents.md)."""

import json
import math
import re
import time
import uuid
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from types import EllipsisType
from typing import Any

import jwt

from ._arguments import plain, secret_of, text_of, user_id_of
from ._errors import warn
from .types import UserId

_EXPIRES_IN_S = 3600
_NAME_BYTES = 256
_AGENT_CHATS = 50
_BAD_SECRET = "secret: must be the content of token.key"


def _is_time(value: Any) -> bool:
    """A number from 1e11 on is almost certainly in milliseconds."""
    return isinstance(value, int | float) and 0 <= value < 1e11


def _is_rights(value: Any) -> bool:
    words = value.split() if isinstance(value, str) else value
    is_list = isinstance(words, list | tuple) and all(isinstance(word, str) for word in words)
    if not is_list:
        return False
    spellings = {"read_only": r"(?i)read.?only", "parley-guest": r"(?i)(parley.?)?guest"}
    intended = {right for right, spelling in spellings.items() if any(re.fullmatch(spelling, word) for word in words)}
    return intended <= set(words) and bool(intended or not words)


def _matches(pattern: str) -> Callable[[Any], object]:
    return lambda value: isinstance(value, str) and re.fullmatch(pattern, value)


# The server rejects or ignores a claim that breaks its rule. An ignored one would leave the token unrestricted.
_RULES: dict[str, tuple[str, Callable[[Any], object]]] = {
    **dict.fromkeys(("exp", "iat", "nbf"), ("a datetime with a time zone, or Unix seconds", _is_time)),
    "name": ("a string", lambda value: isinstance(value, str)),
    "device": ("1 to 64 characters from A-Za-z0-9_.:-", _matches(r"[A-Za-z0-9_.:-]{1,64}")),
    "jti": ("a string of at most 255 bytes", lambda value: isinstance(value, str) and len(value.encode()) <= 255),
    "rights": ("['read_only'], ['parley-guest'], both or empty", _is_rights),
    "app": ("True or False", lambda value: isinstance(value, bool)),
}
# Arguments of other libraries and likely guesses, with the argument to use instead.
_MISTAKES = {
    **dict.fromkeys(("expires", "expires_delta", "expires_in_s", "expiresIn", "expiresInS", "ttl"), "expires_in"),
    "expires_at": "exp",
    "not_before": "nbf",
    "read_only": "rights",
    "sub": "user",
}


def _claim(name: str, value: Any) -> Any:
    if name in _MISTAKES:
        raise TypeError(f"{name}: would have no effect; use {_MISTAKES[name]}")
    if isinstance(value, datetime) and value.tzinfo:
        value = value.timestamp() if name == "iat" else int(value.timestamp())
    if name in _RULES and not _RULES[name][1](value):
        raise ValueError(f"{name}: must be {_RULES[name][0]}, got {value!r}")
    if name in _RULES:
        return value
    try:
        return json.loads(json.dumps(value, default=plain))
    except TypeError as error:
        raise TypeError(f"{name}: {error}") from None


def _subject_of(user: UserId) -> str:
    user = user_id_of(user)
    if not isinstance(user, str) or not re.fullmatch(r"[!-~]{1,255}", str(user)):
        raise ValueError(f"user: must be 1 to 255 printable ASCII characters without spaces, got {user!r}")
    return str(user)


def _tenant_of(tenant: str | EllipsisType) -> str | None:
    """None is a failed lookup, which must not select the default tenant."""
    if tenant is ...:
        return None
    if not isinstance(name := text_of(tenant), str) or not name:
        raise ValueError(f"tenant: must be the name of a tenant, or be omitted, got {tenant!r}")
    return name


def _lifetime_of(expires_in: float | timedelta | None) -> int:
    if expires_in is None:
        return _EXPIRES_IN_S
    seconds = expires_in.total_seconds() if isinstance(expires_in, timedelta) else expires_in
    if not _is_time(seconds) or seconds == 0:
        raise ValueError(f"expires_in: must be a positive number of seconds or a timedelta, got {expires_in!r}")
    return math.ceil(seconds)


def _is_invalid_name(name: str) -> bool:
    return len(name.encode(errors="replace")) > _NAME_BYTES or bool(re.search(r"[\0-\x1f\x7f-\x9f]|[ -~]{65}", name))


def sign_token(
    secret: str | bytes,
    user: UserId,
    *,
    expires_in: float | timedelta | None = None,
    name: str | None = None,
    tenant: str | EllipsisType = ...,
    device: str | None = None,
    rights: Sequence[str] | None = None,
    app: bool | None = None,
    **claims: Any,
) -> str:
    """Returns a JWT for a user. Its `iat` has a fraction, so an earlier revocation does not affect it.

    Args:
        secret: The content of token.key.
        expires_in: The lifetime in seconds. The default is one hour.
        name: The display name, up to 64 characters.
        tenant: The user's tenant, if the cluster has several. Omit it for `default`; None is an error.
        device: Restricts the token to this device ID.
        rights: `["read_only"]` for a user who may not write, and `["parley-guest"]` for a guest, who reaches only the
            chats that they were added to.
        app: Allows the token to act as the user of an API key.
        claims: Other claims, such as `jti`, `nbf`, or `exp` instead of `expires_in`.
    """
    key, subject, name = secret_of(secret, _BAD_SECRET), _subject_of(user), text_of(name)
    given = {"name": name, "tenant": _tenant_of(tenant), "device": device, "rights": rights, "app": app, **claims}
    payload = {claim: _claim(claim, text_of(value)) for claim, value in given.items() if value is not None}
    if expires_in is not None and "exp" in payload:
        raise TypeError("exp: cannot be combined with expires_in")
    lifetime = _lifetime_of(expires_in)
    # Users choose their names, and an exception would prevent them from logging in.
    if name and _is_invalid_name(name):
        warn(f"name: the server ignores a name with control characters, or over 64 characters or {_NAME_BYTES} bytes")
    now = time.time()
    payload["sub"] = subject
    payload.setdefault("iat", now)
    if payload.setdefault("exp", int(now) + lifetime) < int(now):
        warn("exp: the token has already expired")
    return jwt.encode(payload, key, algorithm="HS256")


@dataclass(frozen=True)
class AgentToken:
    token: str = field(repr=False)
    """The JWT. A `Backend` accepts it as its `key`."""
    jti: str
    """The token's unique ID, with which `user_revoke` ends only this token."""


def _chat_list_of(chats: Iterable[str]) -> list[str]:
    """None is a lost list, which must not allow all chats."""
    ids = [text_of(chat) for chat in chats] if isinstance(chats, Iterable) and not isinstance(chats, str) else []
    if not 0 < len(ids) <= _AGENT_CHATS or not all(isinstance(chat, str) and chat for chat in ids):
        raise ValueError(f"chats: must be 1 to {_AGENT_CHATS} chat IDs, or be omitted for all chats, got {chats!r}")
    return ids


def sign_agent_token(
    secret: str | bytes,
    user: UserId,
    *,
    agent: str,
    send: bool = False,
    chats: Iterable[str] | EllipsisType = ...,
    guest: bool = False,
    tenant: str | EllipsisType = ...,
    expires_in: float | timedelta | None = None,
) -> AgentToken:
    """Returns a delegated token, with which an agent acts as `user` over HTTP.

    Args:
        secret: The content of token.key.
        agent: The agent's name, in 1 to 64 characters. Its messages have it in `via`.
        send: Allows the agent to send messages. By default, it can only read.
        chats: Limits the agent to 1 to 50 chats. Omit it to allow all chats; an empty list and None are errors.
        guest: Set it if the user is a guest, so that the agent is one too.
        tenant: The user's tenant, if the cluster has several. Omit it for `default`; None is an error.
        expires_in: The lifetime in seconds. The default is one hour.
    """
    key, agent = secret_of(secret, _BAD_SECRET), text_of(agent)
    if not isinstance(agent, str) or not agent or _is_invalid_name(agent):
        raise ValueError(f"agent: must be a name of 1 to 64 characters, got {agent!r}")
    for name, value in {"send": send, "guest": guest}.items():
        if not isinstance(value, bool):
            raise TypeError(f"{name}: must be True or False, got {value!r}")
    rights = {"read": True, "send": send, "parley-guest": guest}
    now = time.time()
    exp = int(now) + _lifetime_of(expires_in)
    jti = f"parley-exp-{exp}-{uuid.uuid4()}"  # the server forgets the revocation of such an ID after that time
    claims = {
        "sub": _subject_of(user),
        "tenant": _tenant_of(tenant),
        "act": {"sub": agent},
        "rights": " ".join(right for right, is_granted in rights.items() if is_granted),
        "chats": None if chats is ... else _chat_list_of(chats),
        "jti": jti,
        "iat": now,  # with the fraction, a revocation earlier in this second does not affect the token
        "exp": exp,
    }
    payload = {name: value for name, value in claims.items() if value is not None}
    return AgentToken(jwt.encode(payload, key, algorithm="HS256", headers={"typ": "parley-agent+jwt"}), jti)
