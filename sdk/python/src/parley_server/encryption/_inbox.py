"""Stores the encrypted messages of a user's inbox, and decrypts each when the application asks for it."""

import asyncio
import random
import time
from collections.abc import AsyncIterator, Callable

from .._arguments import Fields, wall_ms
from .._errors import ParleyError
from ._library import Library, closed, error_from, failure_of
from ._session import Poller
from ._state import State

READY_MAX = 1000
_ENCRYPTED_TYPE = "application/vnd.parley.encrypted"
_RETRY_S = 2.0


class Inbox:
    def __init__(
        self, user: str, poller: Poller, state: State, library: Library, emit: Callable[[str, Fields], None]
    ) -> None:
        self.skew_ms = 0  # the server's time minus this host's
        self._user = user
        self._poller = poller
        self._state = state
        self._library = library
        self._emit = emit
        self._changed = asyncio.Event()
        self._has_room = asyncio.Event()
        self._failure: Exception | None = None
        self._locked: ParleyError | None = None

    def set_status(self, status: Fields) -> None:
        cause = status.get("error") or {"name": "locked", "message": "the recovery key has not unlocked this device"}
        self._locked = error_from(cause) if status["state"] == "locked" else None
        self._changed.set()

    def answer(self, ask: str, fields: Fields) -> Fields:
        """Answers the library's questions about stored messages. Their ciphertext is here, so nothing is fetched."""
        if ask == "placeholders":
            return {"messages": self._state.placeholders()}
        if ask == "refetch":
            seqs = range(fields["before"] - fields["limit"], fields["before"])
            self._state.retry(fields["chat"], seqs)
            self._changed.set()
            return {"seqs": list(seqs)}
        return {}

    async def messages(self) -> AsyncIterator[Fields]:
        while True:
            self._changed.clear()
            if error := self._failure or self._locked:
                raise error
            if not (first := self._state.first_ready()):
                await self._changed.wait()
                continue
            id, entry = first
            [message] = (await self._library.call("decrypt", entries=[entry]))["entries"]
            reason = message.get("undecryptable")
            is_expired = 0 < message.get("expires_ms", 0) <= time.time() * 1000
            if reason and reason != "invalid" and not is_expired:
                self._postpone(id, message)
            else:
                if reason:
                    self._report(message, reason)
                elif message.get("end_to_end") and not is_expired:
                    yield message
                if self._failure:
                    raise self._failure
                self._state.finish(id)
            self._has_room.set()

    def _postpone(self, id: int, message: Fields) -> None:
        if message["undecryptable"] == "no_key":
            self._report(message, "no_key")
        for dropped in self._state.postpone(id, message["undecryptable"]):
            self._report(dropped, "dropped")

    def _report(self, message: Fields, reason: str) -> None:
        self._emit("undecryptable", {"chat": message["chat"], "seq": message["seq"], "reason": reason})

    async def keep_polling(self) -> None:
        """Ends with a permanent error, which `messages` then raises."""
        try:
            is_online = True
            while True:
                while self._state.count_ready() >= READY_MAX:
                    self._has_room.clear()
                    await self._has_room.wait()
                is_online = await self._try_poll(is_online)
        except Exception as error:
            self._failure = error
            self._library.notify("disconnected", error=failure_of(error))  # ends a wait for the device to load
        finally:
            self._failure = self._failure or closed()
            self._changed.set()

    async def _try_poll(self, was_online: bool) -> bool:
        try:
            await self.poll()
        except ParleyError as error:
            if error.details.get("retry") not in ("same", "later"):
                raise
            if was_online:
                self._emit("offline", {"name": error.name, "message": error.message})
            await asyncio.sleep(error.after_ms / 1000 + random.uniform(0, _RETRY_S))
            return False
        return True

    async def poll(self) -> None:
        before = cursor = self._state.get("cursor")
        frames = await self._poller.poll(cursor)
        with self._state.transaction():
            for frame in frames:
                cursor = self._receive(frame, cursor)
            if cursor != before:
                self._state.set("cursor", cursor)
        self._changed.set()

    def _receive(self, frame: Fields, cursor: Fields | None) -> Fields | None:
        """Returns the new cursor."""
        type, position = frame["type"], {"era": frame.get("era"), "inbox_seq": frame.get("inbox_seq", 0)}
        if type == "welcome":
            if frame["user"] != self._user:
                raise ParleyError("wrong_user", f"the token belongs to {frame['user']}, not to {self._user}")
            if server_time_ms := frame.get("server_time_ms"):
                self.skew_ms = server_time_ms - wall_ms()
            self._library.notify("connected", server_time_ms=frame.get("server_time_ms"))
        elif type == "state" and frame.get("keys"):
            self._library.notify("received", type=type, keys=True)
        elif type == "resync":
            self._library.notify("received", type=type)
            if cursor:
                self._emit("resync", {})
            return position
        elif type == "message" and cursor and position["inbox_seq"] > cursor["inbox_seq"]:
            if position["inbox_seq"] == cursor["inbox_seq"] + 1:
                self._store(frame)
                return position
            self._poller.restart()
        return cursor

    def _store(self, entry: Fields) -> None:
        chat, kind, state = entry["chat"], entry.get("kind"), self._state
        if entry.get("chat_encrypted"):
            state.mark_encrypted(chat)
        elif kind in ("created", "added") and state.is_encrypted(chat):
            self._library.notify("convert_again", chat=chat)
        if kind in ("added", "removed", "left") and state.is_encrypted(chat):
            self._library.notify("received", type="message", chat=chat, kind=kind)
        elif kind == "deleted":
            state.discard(chat, entry.get("ref_seq", 0))
        elif kind == "text" and entry.get("content_type") == _ENCRYPTED_TYPE and entry.get("sender") != self._user:
            state.add(entry)
