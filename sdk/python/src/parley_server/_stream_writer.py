"""Sends the content of a buffer as one streamed message (docs/reference/streams.md).

Several workers can answer with one client_msg_id, and the server cannot tell them apart. The stream belongs to the
first call that stores content, which is text or a patch. Until then, only the call that created the message keeps it
open or ends it. If that leaves no reply, another call continues under the next ID.
"""

import contextlib
import math
import time
from collections.abc import Mapping
from typing import Any, cast

from ._arguments import Fields, check_scope, fields_of, known
from ._errors import ParleyError
from ._stream_buffer import Buffer
from ._transport import Transport
from .types import StreamArguments, Streamed

_PAUSE_S = 0.04  # minimum interval between pieces; the default rate limit allows one request every 10 ms
_NEVER_NEXT = 2**32 - 1  # a piece with this index changes nothing, and needs no permission to read


def _conflict() -> ParleyError:
    return ParleyError("conflict", "another call with this client_msg_id writes the stream")


def _is_lost(error: Exception) -> bool:
    """After a conflict, the stream belongs to the other call. An unreachable server ends the stream itself."""
    return isinstance(error, ParleyError) and error.name in ("conflict", "offline")


class Writer:
    """A method that returns a stream's final state returns None if the call continues under the next ID."""

    def __init__(self, transport: Transport, message: Mapping[str, Any], restart: bool) -> None:
        check_scope("stream", message)
        self._transport = transport
        self._message = fields_of(known("stream", StreamArguments, message))
        self._restart = restart
        self._sent: Fields = {}  # stays empty if the server requires an ordinary message
        self._key = self._message.get("client_msg_id")  # without one, no other call can write the stream
        self._attempt = 0
        self._has_joined = False  # another call has created the message
        self._has_written = False  # this call has stored content
        self._piece: Fields = {}  # the piece that this call has sent last
        if restart and not self._key:
            raise ValueError("stream: restart requires client_msg_id")

    async def start(self) -> Streamed | None:
        """Creates the message. Returns the result of an earlier call if there is nothing to write."""
        while True:
            await self._open()
            if not (self._has_joined or (self._restart and self._sent.get("dup"))):
                return None
            status = await self._status()
            if self._has_joined and status["state"] == "open":
                return None
            if state := await (self._keep_or_remove(status) if self._restart else self._state_of(status)):
                return self._result(state)

    async def write(self, buffer: Buffer, idle_s: float) -> Streamed:
        """Makes a request at least every `idle_s`, which keeps the stream open and detects a stop."""
        while self._sent:
            if state := await (self._join if self._has_joined else self._write)(buffer, idle_s):
                return self._result(state)
            if earlier := await self.start():
                return earlier
        return await self._send_whole(buffer)

    def _result(self, state: str) -> Streamed:
        return cast(Streamed, self._sent | {"state": state})

    async def _ask(self, type: str, **fields: Any) -> Fields:
        actor = {name: self._message.get(name) for name in ("as", "tenant", "app_user", "moderated")}
        place = fields_of({"chat": self._sent["chat"], "seq": self._sent["seq"], **actor})
        identity = {"message_id": self._sent.get("message_id")}
        return await self._transport.request(type, place | identity | fields)

    async def _open(self) -> None:
        self._attempt += 1
        if self._attempt > 1:
            self._message["client_msg_id"] = f"{self._key}.{self._attempt}"
        failures: list[str] = []
        try:
            self._sent = await self._transport.request("send", self._message | {"stream": True}, failures)
        except ParleyError as error:
            if error.name != "unsupported":
                raise
            self._sent = {}
        may_be_own = "offline" in failures or "unavailable" in failures  # a response may have been lost
        self._has_joined = bool(self._key and self._sent.get("dup") and not may_be_own)
        self._piece = {"index": 1, "text": ""}

    async def _status(self) -> Fields:
        try:
            return await self._ask("stream.append", index=_NEVER_NEXT)
        except ParleyError as error:
            if error.name == "conflict":
                return {"state": "open"}
            if error.name == "not_found" and self._restart:
                return {"state": "deleted"}
            raise

    async def _read(self) -> Fields:
        """Returns the message, or nothing if it may not be read."""
        seq = self._sent["seq"]
        reader = {name: self._message.get(name) for name in ("as", "tenant", "app_user")}
        fields = fields_of({"chat": self._sent["chat"], "around": seq, "limit": 1, **reader})
        try:
            page = await self._transport.request("history", fields)
        except ParleyError as error:
            if error.name in ("denied", "not_found"):
                return {}
            raise
        return next((entry for entry in page.get("messages", []) if entry["seq"] == seq), {})

    async def _join(self, buffer: Buffer, idle_s: float) -> str | None:
        """Leaves another call's open stream alone until this call has content."""
        status, has_piece = {"state": "open"}, False
        while status["state"] == "open" and not has_piece:
            if (ready := await self._has_piece(buffer, idle_s)) is None:
                raise _conflict()
            status, has_piece = await self._status(), ready
        if self._restart:
            return await self._keep_or_remove(status)
        state = await (self._write(buffer, idle_s) if status["state"] == "open" else self._state_of(status))
        # The other call had nothing to say. Its message is not deleted, so that a later repetition still returns.
        if state == "finished" and not self._has_written and await self._is_empty():
            return None if await self._has_piece(buffer, math.inf) else state
        return state

    async def _has_piece(self, buffer: Buffer, wait_s: float) -> bool | None:
        """Returns whether content is ready within `wait_s`, or None at the end. Raises the iterator's error."""
        end = time.monotonic() + wait_s
        while (ready := buffer.has_piece()) is False and time.monotonic() < end:
            await self._transport.io.sleep(_PAUSE_S)
        if ready is None and buffer.error is not None:
            raise buffer.error
        return ready

    async def _keep_or_remove(self, status: Fields) -> str | None:
        """Keeps an earlier reply that needs no repetition, and deletes any other."""
        state: str = status["state"]
        if state == "deleted":
            return None
        if state == "stopped" or (state == "finished" and not await self._is_empty()):
            return state
        try:
            await self._ask("message.delete")
        except ParleyError as error:
            if error.name != "denied":  # a lock or a time limit can forbid the deletion
                raise
            await self._ask("stream.finish", interrupted=True)
        return None

    async def _is_empty(self) -> bool:
        reply = await self._read()
        signs_of_content = ("body", "metadata", "attachments", "deleted")  # a reply may be deleted only for its sender
        return bool(reply) and not any(reply.get(field) for field in signs_of_content)

    async def _state_of(self, status: Fields) -> str | None:
        """For a stream that ended before this call wrote: an empty one is deleted, and is no reply."""
        state: str = status["state"]
        if state != "interrupted" or not self._key:
            return state
        reply = await self._read()
        is_deleted = reply.get("deleted") if reply else not status.get("pieces")
        return None if is_deleted else state

    async def _write(self, buffer: Buffer, idle_s: float) -> str | None:
        try:
            if (state := await self._append_all(buffer, idle_s)) != "open":
                return state
        except Exception as error:
            if not _is_lost(error) and (self._has_written or not self._has_joined):
                await self._interrupt()
            raise
        if buffer.error is not None:
            if await self._is_in_lead():
                await self._interrupt()
            raise buffer.error
        if self._key and not self._has_written:
            await self._append()  # another call may have written
        return cast(str, (await self._ask("stream.finish"))["state"])

    async def _is_in_lead(self) -> bool:
        try:
            if self._key:
                await self._append()
        except ParleyError as error:
            return not _is_lost(error)
        return True

    async def _interrupt(self) -> None:
        with contextlib.suppress(ParleyError):
            await self._ask("stream.finish", interrupted=True)

    async def _append_all(self, buffer: Buffer, idle_s: float) -> str | None:
        """Returns "open" if the buffer has ended before the stream."""
        index, last = 1, time.monotonic()
        while piece := buffer.take():
            text, patch = piece
            now = time.monotonic()
            if text or patch or now - last >= idle_s:
                self._piece = {"index": index, "text": text, "metadata_patch": patch or None}
                is_first_content = bool(text or patch) and not self._has_written
                status = await (self._claim() if is_first_content else self._append())
                if status["state"] != "open":
                    buffer.put_back(text, patch)
                    return cast(str, status["state"]) if self._has_written else await self._state_of(status)
                self._has_written |= is_first_content
                index, last = self._piece["index"] + 1, now
            await self._transport.io.sleep(max(0, now + _PAUSE_S - time.monotonic()))
        return "open"

    async def _append(self) -> Fields:
        """Sends the current piece, which may be a repetition. Raises `conflict` if another call is ahead."""
        status, index = await self._ask("stream.append", **self._piece), self._piece["index"]
        was_cut_short = status["state"] == "finished" and not (self._sent.get("dup") and index == 1)
        if was_cut_short or (status["state"] == "open" and status.get("pieces") != index):
            raise _conflict()
        return status

    async def _claim(self) -> Fields:
        """Sends this call's first content. It reads first, because the server takes an equal piece for a retry."""
        if self._key:
            await self._skip_empty_pieces()
        while True:
            try:
                return await self._append()
            except ParleyError as error:
                if error.name != "conflict" or not await self._skip_empty_pieces():
                    raise

    async def _skip_empty_pieces(self) -> bool:
        """Returns whether another call has sent pieces to keep the stream open. Raises if they have content."""
        reply = await self._read()
        if reply.get("stream") != "open" or reply.get("pieces", 0) < self._piece["index"]:
            return False
        own_keys = self._message.get("metadata_patch") or {}
        if reply.get("body") or any(key not in own_keys for key in reply.get("patched_keys", [])):
            raise _conflict()
        self._piece["index"] = reply["pieces"] + 1
        return True

    async def _send_whole(self, buffer: Buffer) -> Streamed:
        while not buffer.ended.is_set():
            await self._transport.io.sleep(_PAUSE_S)
        if buffer.error is not None:
            raise buffer.error
        body, patch = buffer.take(whole=True) or ("", {})
        merged = {**self._message.get("metadata", {}), **patch}
        metadata = {key: value for key, value in merged.items() if value is not None or key not in patch}
        self._sent = await self._transport.request("send", self._message | {"body": body, "metadata": metadata or None})
        return self._result("finished")
