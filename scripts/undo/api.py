"""A client of the backend API. It uses only the standard library, so that operators need not install anything."""

import json
import time
from collections.abc import Iterator
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urljoin
from urllib.request import Request, urlopen

Json = dict[str, Any]

TIMEOUT_S = 60
RETRY_S = 120  # for a request that the cluster asks to repeat


class Failure(Exception):
    """An error that ends the run. Its message is meant for the operator."""


class Rejected(Exception):
    """The error response to one request."""

    def __init__(self, type: str, frame: Json) -> None:
        super().__init__(f"{type}: {frame['name']}: {frame.get('message', '')}")
        self.name: str = frame["name"]


def has_ended(until_ms: int) -> bool:
    """Returns true if the API would reject this end of a ban or a status as past. 0 never ends."""
    return 0 < until_ms < (time.time() + 1) * 1000


class Api:
    def __init__(self, url: str, key: str, tenant: str) -> None:
        """Checks for admin access, without which a chat would seem not to exist. Only a family's key sends `tenant`."""
        if not url.startswith(("http://", "https://")):
            raise Failure(f"{url} is not a URL such as http://127.0.0.1:8080")
        self.url = url.rstrip("/")
        self._key = key
        self.tenant: str | None = None
        self._names_app_users = False  # set once the server asks for it, because a server of 2.0 rejects the field
        frame = self._post("chat.list", {"limit": 1})
        if frame.get("name") == "invalid" and frame.get("message", "").startswith("tenant:"):
            self.tenant = tenant
            frame = self._post("chat.list", {"limit": 1})
        if frame.get("name") in ("unauthorized", "denied"):
            raise Failure(f"{self.url} rejects the key: {frame.get('message')}")

    def check_tenant(self, tenant: str) -> None:
        """Fails if the key is for another single tenant, and would act there."""
        own = "" if self.tenant else self.call("ping", {}).get("key_tenant", "")
        if own and own != tenant:
            raise Failure(f"the key for {self.url} belongs to the tenant {own}, not to {tenant}")

    def call(self, type: str, fields: Json) -> Json:
        """Sends a request without the fields that are None, and retries it after a temporary error."""
        fields = {name: value for name, value in fields.items() if value is not None}
        deadline = time.monotonic() + RETRY_S
        while (frame := self._post(type, fields))["type"] == "error":
            if frame["name"] == "denied" and "Set app_user" in frame.get("message", "") and not self._names_app_users:
                self._names_app_users = True  # the IDs come from the cluster's own data
                continue
            if frame["name"] not in ("busy", "unavailable", "rate_limited") or time.monotonic() > deadline:
                raise Rejected(type, frame)
            time.sleep(min(frame.get("after_ms", 200) / 1000, 10))
        return frame

    def history(self, chat: str, user: str | None = None) -> Iterator[Json]:
        """Yields all entries of a chat, or those that a user can read, oldest first."""
        position: Json = {"from_start": True}
        while entries := self.call("history", {"chat": chat, "as": user, "limit": 200, **position}).get("messages"):
            yield from entries
            position = {"after": entries[-1]["seq"]}

    def pages(self, type: str, fields: Json) -> Iterator[Json]:
        """Yields the pages of a list that is paginated by `next`."""
        yield (page := self.call(type, fields))
        while page.get("next"):
            yield (page := self.call(type, fields | {"after": page["next"]}))

    def items(self, type: str, field: str) -> Iterator[Json]:
        """Yields the items of one of the tenant's lists."""
        for page in self.pages(type, {"limit": 100}):
            yield from page.get(field, ())

    def users(self, type: str, chat: str, field: str) -> Iterator[Json]:
        """Yields the items of a list that is paginated by user ID."""
        after = None
        while items := (page := self.call(type, {"chat": chat, "after": after, "limit": 200})).get(field):
            yield from items
            if not page.get("has_more"):
                break
            after = items[-1]["user"]

    def transfer(self, link: Json, content: bytes | None = None, content_type: str = "") -> bytes:
        """Downloads a signed URL, or uploads the content to it. Raises FileNotFoundError for a missing file."""
        request = Request(urljoin(self.url, link["url"]), content, method="GET" if content is None else "PUT")
        if content is not None:
            request.add_header("Content-Type", content_type)
        if link.get("write_once"):
            request.add_header("If-None-Match", "*")
        status, body = self._exchange(request)
        if status == 404 and content is None:
            raise FileNotFoundError("it is no longer in the file storage")
        if status >= 300:
            raise Rejected("file transfer", {"name": f"status {status}", "message": "repeat the command"})
        return body

    def _post(self, type: str, fields: Json) -> Json:
        if self.tenant:
            fields = fields | {"tenant": self.tenant}
        if self._names_app_users:
            fields = fields | {"app_user": True}
        request = Request(f"{self.url}/v1/{type}", json.dumps(fields, ensure_ascii=False).encode())
        request.add_header("Content-Type", "application/json")
        request.add_unredirected_header("Authorization", f"Bearer {self._key}")
        status, body = self._exchange(request)
        try:
            frame: Json = json.loads(body)
            if "type" in frame:
                return frame
        except (ValueError, TypeError):
            pass
        raise Failure(f"{self.url} sent status {status} and no response of parley; check the URL")

    def _exchange(self, request: Request) -> tuple[int, bytes]:
        try:
            with urlopen(request, timeout=TIMEOUT_S) as response:
                return response.status, response.read()
        except HTTPError as error:
            return error.code, error.read()
        except (OSError, HTTPException) as error:
            raise Failure(f"cannot reach {request.host}: {error}; repeat the command to continue") from error
