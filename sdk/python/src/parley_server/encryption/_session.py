"""A user's HTTP requests and long polls (docs/reference/long-polling.md)."""

import asyncio
import json
import time
from collections.abc import Callable
from typing import Any

import httpx

from .._arguments import Fields, secret_of
from .._connections import AsyncConnections
from .._errors import ParleyError
from .._io import AsyncIO
from .._transport import Transport, error_of
from ._tenant import Tenant

POLL_S = 25
_REQUIRED_FEATURE = "remove_reactions"  # the newest feature that every supported server has
_TOO_OLD = "the server is too old for this SDK; upgrade it to 2.0.0 or later, and finalize the upgrade"
_NEW_SESSION_PAUSE_S = 0.25


class UserIO(AsyncIO):
    """Authenticates with a user's token, and fetches a new one when the server rejects it."""

    tenant: Tenant  # set when the bot opens its folder

    def __init__(
        self, connections: AsyncConnections, token: str | Callable[[], str], fresh_token: Callable[[], str] | None
    ) -> None:
        super().__init__(connections)
        self._fetch = token if callable(token) else lambda: token
        self._fetch_fresh = fresh_token or self._fetch
        self._token = ""
        self._poll_token = ""

    def check_welcome(self, welcome: Fields) -> None:
        if _REQUIRED_FEATURE not in welcome.get("features", ()):
            raise ParleyError("unsupported", _TOO_OLD)
        self.tenant.check_welcome(welcome, self._poll_token)

    async def send(self, method: str, url: str, **options: Any) -> httpx.Response:
        if method != "POST":  # a file transfer, which may go to a bucket
            return await super().send(method, url, **options)
        response = await self._post(url, options)
        if response.status_code != 401:
            return response
        self._token = ""
        self._fetch = self._fetch_fresh  # only a rejection causes another fetch
        return await self._post(url, options)

    async def _post(self, url: str, options: Fields) -> httpx.Response:
        if not self._token:
            self._token = secret_of(await asyncio.to_thread(self._fetch), "token: must be the token of the bot's user")
        is_poll = url.endswith("/poll")
        if not self.tenant.check_token(self._token):
            if not is_poll:
                raise ParleyError("offline", "a poll must first confirm the tenant of the new token", {"retry": "same"})
            options["json"].pop("last", None)  # only a new session has a `welcome`
        if is_poll:
            self._poll_token = self._token
        headers = options["headers"] | {"Authorization": f"Bearer {self._token}"}
        return await super().send("POST", url, **options | {"headers": headers})


class Poller:
    def __init__(self, transport: Transport, device: str, check_welcome: Callable[[Fields], None]) -> None:
        self._check_welcome = check_welcome
        self._transport = transport
        self._hello: Fields = {"type": "hello", "device": device, "features": ["state", "edits"], "attempt": 0}

    def restart(self) -> None:
        """Makes the next poll start a new session at its cursor."""
        self._hello.pop("last", None)

    async def poll(self, cursor: Fields | None) -> list[Fields]:
        transport, hello = self._transport, self._hello
        if hello.get("patient"):
            await asyncio.sleep(_NEW_SESSION_PAUSE_S)
        hello.update(cursor=cursor, attempt=max(hello["attempt"] + 1, time.time_ns() // 1_000_000))
        response = await transport.send("POST", transport.url + "poll", headers=transport.headers, json=hello)
        if not response.is_success:
            raise error_of(response)
        try:
            *frames, end = (json.loads(line) for line in response.content.splitlines() if line)
            hello["last"] = {"session": end["session"], "answer": end["answer"]}
        except ValueError, KeyError, TypeError:
            raise ParleyError("unavailable", "poll: the response is incomplete", {"retry": "same"}) from None
        welcome = next((frame for frame in frames if frame["type"] == "welcome"), None)
        if welcome:
            self._check_welcome(welcome)
        hello["patient"] = bool(welcome)
        return frames
