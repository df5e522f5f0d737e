"""Verifies webhook requests, which are signed according to Standard Webhooks (docs/guides/webhooks.md)."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from typing import Protocol, cast

from ._arguments import secret_of
from ._errors import ParleyError
from .types import Webhook

_TOLERANCE_S = 300
_BAD_SECRET = "secret: must be the content of the webhook's secret_file"


class Headers(Protocol):
    """A dictionary, or the headers of a web framework."""

    def items(self) -> Iterable[tuple[str, str]]: ...


def _rejection(reason: str) -> ParleyError:
    return ParleyError("unauthorized", f"webhook: {reason}")


def _key_of(line: str) -> bytes:
    text = line.removeprefix("whsec_").rstrip("=")
    if not re.fullmatch(r"[A-Za-z0-9+/_-]+", text) or len(text) % 4 == 1:
        raise ValueError(f"{_BAD_SECRET}, which is Base64")
    return base64.b64decode(text.replace("-", "+").replace("_", "/") + "=" * (-len(text) % 4))


def _header_of(headers: Headers, name: str) -> bytes:
    for key, value in headers.items():
        if key.lower() == name and value:
            return str(value).encode(errors="replace")
    raise _rejection(f"the header {name} is missing")


def verify_webhook(secret: str | bytes, body: str | bytes, headers: Headers) -> Webhook:
    """Returns the payload of a webhook request. The same event can arrive more than once.

    Args:
        secret: The content of the webhook's secret_file. During a rotation, it has one secret per line.
        body: The raw body of the request.

    Raises:
        ParleyError: The signature does not match, or the timestamp is more than 5 minutes from the current time.
    """
    keys = [_key_of(line) for line in secret_of(secret, _BAD_SECRET).split()]
    if not isinstance(body, str | bytes | bytearray):
        raise TypeError(f"body: must be the raw request body as bytes or a string, got {type(body).__name__}")
    id, timestamp, signatures = (_header_of(headers, f"webhook-{name}") for name in ("id", "timestamp", "signature"))
    signed = b".".join((id, timestamp, body.encode(errors="surrogatepass") if isinstance(body, str) else body))
    expected = [b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256")) for key in keys]
    if not any(hmac.compare_digest(given, one) for given in signatures.split() for one in expected):
        raise _rejection("the signature does not match; check the secret, and pass the body unchanged")
    if not timestamp.isdigit():
        raise _rejection("the timestamp is not a number")
    if (offset := abs(time.time() - float(timestamp))) > _TOLERANCE_S:
        raise _rejection(f"the timestamp is {offset:.0f} s from the current time; the limit is {_TOLERANCE_S} s")
    return cast(Webhook, json.loads(body))
