"""The server that receives an import, and what the threads of one run share."""

import re
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import CancelledError, ThreadPoolExecutor, as_completed
from dataclasses import dataclass, field
from typing import Any

from .. import Backend, ParleyError
from .model import MARKER, VERSION, Chat, Failure, Json
from .stage import Stage

RIGHTS = "read,send,manage,import,as,users,admin"

_OUTAGES = ("offline", "unavailable", "busy", "rate_limited", "disk_full", "unauthorized")
_APP_USER = re.compile(r"\S+: (\S+) is the user of an API key\. Set app_user")


class Skip(Exception):
    """The chat must not be changed."""


def imported_chats(backend: Backend) -> Iterator[tuple[str, str, bool]]:
    """Yields the marker and the ID of each chat that an import has created, and whether it is a legacy chat."""
    for page in backend.pages("chat.list", limit=100):
        for item in page.get("chats", ()):
            metadata = item.get("metadata", {})
            if (marker := metadata.get(MARKER)) and (item["chat"] == marker or item.get("kind") == "direct"):
                yield str(marker), item["chat"], VERSION not in metadata


def raise_if_fatal(error: ParleyError) -> None:
    """Ends the run if an error is not about one record. Continuing would drop good records, or change their order."""
    if error.name in _OUTAGES:
        raise Failure(f"{error}. Repair this and repeat the command; it continues where it stopped.") from None
    if error.name == "denied" and "permission" in error.message:
        raise Failure(f"{error.message} The key needs --rights {RIGHTS}.") from None


@dataclass
class Target:
    backend: Backend
    stage: Stage
    earlier: dict[str, str]  # the IDs of imported chats, by marker
    open_public: bool
    keep_missing: bool
    jobs: int
    list_public: bool
    progress: Callable[[int], object] = lambda _: None
    _stopped: threading.Event = field(default_factory=threading.Event)

    def id_of(self, chat: Chat) -> str:
        """Returns the value of MARKER, which is also the ID of a group."""
        return f"{self.stage.source}:{chat.id}"

    def check_running(self) -> None:
        if self._stopped.is_set():
            raise CancelledError

    def request(self, type: str, **fields: Any) -> Json:
        """Raises ParleyError if the server rejects this request, and Failure if the run must end."""
        self.check_running()
        try:
            return self.backend.request(type, **fields)
        except ParleyError as error:
            if self._means_app_user(error):
                return self.request(type, **fields, app_user=True)
            raise_if_fatal(error)
            raise

    def _means_app_user(self, error: ParleyError) -> bool:
        """Returns true if the request needs `app_user`. Only the mapping can make a user the app user."""
        named = _APP_USER.match(error.message) if error.name == "denied" else None
        if named and named[1] not in self.stage.users.mapped:
            raise Failure(
                f"the user {named[1]} of the export has the ID of an API key's user; give that user another ID in "
                "--user-map, or the same one if it is your bot"
            ) from None
        return bool(named)

    def attempt(self, what: str, where: str, type: str, **fields: Any) -> Json | None:
        """Sends a request, and reports a rejection."""
        try:
            return self.request(type, **fields)
        except ParleyError as error:
            self.stage.report.drop(what, where, error.message)
            return None

    def pages(self, type: str, **fields: Any) -> Iterator[Json]:
        try:
            for page in self.backend.pages(type, **fields):
                self.check_running()
                yield page
        except ParleyError as error:
            if self._means_app_user(error):
                yield from self.pages(type, **fields, app_user=True)
                return
            raise_if_fatal(error)
            raise

    def owns(self, chat: Chat, summary: Json) -> bool:
        return bool(summary.get("metadata", {}).get(MARKER) == self.id_of(chat))

    def is_open(self, chat: Chat) -> bool:
        """Tells whether all users can join a public chat after this run."""
        if self.open_public or not (id := self.earlier.get(self.id_of(chat))):
            return self.open_public
        return bool(self.request("chat.get", chat=id).get("rules", {}).get("join") == "anyone")

    def is_live(self, chat: str) -> bool:
        """Only live messages raise `count`. A chat that was created again starts with its old count."""
        first = self.request("history", chat=chat, limit=1, from_start=True).get("messages") or [{}]
        last = self.request("chat.get", chat=chat).get("last", {})
        return bool(last.get("count", 0) > (first[0].get("count", 0) if first[0].get("kind") == "created" else 0))

    def each[T](self, work: Callable[[T], None], items: Iterable[T]) -> None:
        """Works on items in parallel. An exception or Ctrl-C stops all threads at their next request."""
        queue = list(items)[::-1]

        def drain() -> None:
            while True:
                try:
                    item = queue.pop()
                except IndexError:
                    return
                work(item)

        with ThreadPoolExecutor(self.jobs) as pool:
            try:
                for future in as_completed([pool.submit(drain) for _ in range(self.jobs)]):
                    future.result()
            except BaseException:
                self._stopped.set()
                raise
