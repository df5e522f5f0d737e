"""Sends HTTP requests with retries. It has no code for individual request types."""

import contextlib
import copy
import math
import random
import re
import time
from collections.abc import Awaitable, Callable, Container, Mapping
from typing import Any

import httpx

from ._arguments import Fields, api_url_of, changed_of, encode, request_of, secret_of, text_of
from ._errors import ParleyError, warn
from ._io import AsyncIO, BlockingIO

RETRY_FOR_S = 30.0
TIMEOUT_S = 15.0
_POST_S = 5.0  # a post that its channel's limit rejects is retried for at most this long
_BAD_KEY = "key: must be an API key from `parley key make`"
_NOT_FINALIZED = "the server does not support the field changed; upgrade it, and run `parley cluster finalize`"
_BACKOFF_BASE_S = 0.2
_BACKOFF_CAP_S = 5.0
_RETRYABLE = {408, 429, 502, 503, 504}  # HTTP statuses of a proxy


def _frame_of(response: httpx.Response) -> Fields:
    with contextlib.suppress(ValueError):
        if isinstance(frame := response.json(), dict):
            return frame
    return {}


def _target_of(method: str, url: httpx.URL) -> str:
    """Names a request in an error. The signed URL of a file is a credential, so it is omitted."""
    return str(url) if method == "POST" else f"file transfer with {url.netloc.decode()}"


def error_of(response: httpx.Response, retryable: Container[int] = _RETRYABLE) -> ParleyError:
    """Describes a failure, whether the response is from parley, a proxy or a bucket."""
    frame = _frame_of(response)
    if frame.get("type") == "error" and "name" in frame:
        return ParleyError(frame.pop("name"), frame.pop("message", ""), frame)
    after = response.headers.get("retry-after", "")
    details = {"retry": "same", "after_ms": int(after) * 1000 if after.isdecimal() else 0}
    target = _target_of(response.request.method, response.url)
    return ParleyError(
        "unavailable",
        f"{target}: the server responded with HTTP {response.status_code} and no parley frame",
        details if response.status_code in retryable else None,
    )


class Transport:
    tenant = ""  # set by for_tenant

    def __init__(
        self, io: BlockingIO | AsyncIO, url: str, key: str, strict: bool, retry_for: float, timeout: float
    ) -> None:
        key = secret_of(key, _BAD_KEY)
        if not re.fullmatch(r"[!-~]+", key):
            raise ValueError(_BAD_KEY)
        if not retry_for >= 0:
            raise ValueError(f"retry_for: must be 0 or a positive number of seconds, got {retry_for}")
        if not 0 < timeout < math.inf:
            raise ValueError(f"timeout: must be a positive number of seconds, got {timeout}")
        self.io = io
        self.url = api_url_of(url)
        self.headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        self._strict = strict is not False
        self._retry_for = retry_for
        self._timeout = timeout
        self._known = {"is_finalized": False}  # all tenants share it

    def for_tenant(self, name: str) -> Transport:
        if not isinstance(tenant := text_of(name), str) or not re.fullmatch(r"[a-z0-9-]{1,32}", tenant):
            raise ValueError(f"tenant: must be 1 to 32 characters of a-z 0-9 -, got {name!r}")
        transport = copy.copy(self)
        transport.tenant = tenant
        return transport

    def address(self, type: str, request: Fields) -> Fields:
        """Adds the tenant to a request, if one was chosen."""
        if self.tenant and request.setdefault("tenant", self.tenant) != self.tenant:
            message = f"{type}.tenant: is {request['tenant']}, but this backend is for {self.tenant}"
            raise ParleyError("invalid", message)
        return request

    async def request(self, type: str, arguments: Mapping[str, Any], failures: list[str] | None = None) -> Fields:
        """`failures` receives the error name of each failed attempt."""
        request = self.address(type, request_of(type, arguments))
        request.setdefault("strict", self._strict)
        if changed := changed_of(type, request):
            request["changed"] = changed
        body = encode(type, request, strict=bool(arguments.get("strict")))

        async def attempt() -> Fields:
            if request.get("changed") and not self._known["is_finalized"]:
                return await self._post_if_finalized(type, body, request.get("tenant"))
            return await self._post(type, body)

        try:
            frame = await self.retry(attempt, failures=failures)
        except ParleyError as error:
            error.client_msg_id = request.get("client_msg_id")
            raise
        if ignored := frame.get("ignored_fields"):
            warn(f"{type}: the server ignored the unknown fields {', '.join(ignored)}")
        return frame

    async def _post_if_finalized(self, type: str, body: bytes, tenant: str | None) -> Fields:
        """Until its upgrade is finalized, a server of 2.0 silently ignores `changed`, and lacks `erase_chats`.

        A starting edge lists every feature, so only a success ends the checks.
        """
        pong = await self._post("ping", encode("ping", {"tenant": tenant} if tenant else {}, strict=False))
        if "key_features" in pong and "erase_chats" not in pong["key_features"]:  # absent for a user's token
            raise ParleyError("unsupported", _NOT_FINALIZED)
        frame = await self._post(type, body)
        self._known["is_finalized"] = True
        return frame

    async def _post(self, type: str, body: bytes) -> Fields:
        response = await self.send("POST", self.url + type, headers=self.headers, content=body)
        frame = _frame_of(response)
        if not response.is_success or frame.get("type", "error") == "error":
            raise error_of(response)
        return frame

    async def send(self, method: str, url: str, **options: Any) -> httpx.Response:
        """Makes one attempt. It does not add the API key, which must not reach a bucket."""
        try:
            return await self.io.send(method, url, timeout=self._timeout, **options)
        except httpx.RequestError as error:
            target = _target_of(method, httpx.URL(url))
            raise ParleyError("offline", f"{target}: {error!r}", {"retry": "same"}) from error

    async def retry[T](
        self, attempt: Callable[[], Awaitable[T]], *, is_long: bool = False, failures: list[str] | None = None
    ) -> T:
        """Repeats an attempt after temporary errors, with exponential backoff and full jitter.

        With `is_long`, one attempt can outlast the time for retries, so that time starts at the first error.
        """
        start = None if is_long else time.monotonic()
        backoff = _BACKOFF_BASE_S
        while True:
            try:
                return await attempt()
            except ParleyError as error:
                if failures is not None:
                    failures.append(error.name)
                if start is None:
                    start = time.monotonic()
                is_post = error.details.get("chat_limit") == "channel_posts"
                end = start + (min(self._retry_for, _POST_S) if is_post else self._retry_for)
                delay = error.after_ms / 1000 + random.uniform(0, backoff)
                if error.details.get("retry") != "same" or time.monotonic() + delay >= end:
                    raise
            await self.io.sleep(delay)
            backoff = min(2 * backoff, _BACKOFF_CAP_S)
