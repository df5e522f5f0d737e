"""Each reaction is one request, and httpx needs over three times as much CPU time for it as http.client."""

import json
from contextlib import suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass

import httpx

from .. import Backend
from .._arguments import request_of
from .._transport import TIMEOUT_S
from .model import Json


class FastBackend(Backend):
    """Tries a reaction once with http.client. After any failure, Backend repeats it with the same client_msg_id."""

    def __init__(self, url: str, key: str, *, retry_for: float, tenant: str | None = None) -> None:
        super().__init__(url, key, retry_for=retry_for)
        if tenant is not None:
            self._transport = self._transport.for_tenant(tenant)
        self._url = urlsplit(self._transport.url)
        self._has_proxy = bool(getproxies().keys() & {self._url.scheme, "all"}) and not proxy_bypass(self._url.netloc)
        self._idle: list[HTTPConnection] = []

    def request(self, type: str, /, **fields: Any) -> Json:
        if type == "message.react" and not self._has_proxy:
            fields = self._transport.address(type, request_of(type, fields))
            connection = self._connection()
            with suppress(OSError, HTTPException, ValueError):
                connection.request("POST", self._url.path + type, json.dumps(fields), self._transport.headers)
                frame = json.load(connection.getresponse())
                if isinstance(frame, dict) and frame.get("type") == "ack" and "ignored_fields" not in frame:
                    self._idle.append(connection)
                    return frame
            connection.close()
        return super().request(type, **fields)

    def close(self) -> None:
        for connection in self._idle:
            connection.close()
        super().close()

    def _connection(self) -> HTTPConnection:
        with suppress(IndexError):
            return self._idle.pop()
        if self._url.scheme == "https":
            return HTTPSConnection(self._url.netloc, timeout=TIMEOUT_S, context=httpx.create_ssl_context())
        return HTTPConnection(self._url.netloc, timeout=TIMEOUT_S)
