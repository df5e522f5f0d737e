"""Sends a chat's new messages with chat.import."""

import re

from .. import ParleyError
from .attachments import Copier
from .model import ORPHAN, Chat, Json, Message
from .stored import Stored, StoredMessage, client_msg_id
from .target import Target

NO_MENTION_ALL = "a reply in a thread cannot mention everyone, so only its text does"

_MESSAGES_MAX = 200
_BYTES_MAX = 800_000
_UPLOADS_MAX = 20  # the work that a kill can waste
_INDEX = re.compile(r"messages\[(\d+)\]\W*")


def actor(chat: Chat, user: str) -> str | None:
    """Returns the value for `as`. In a direct chat, the key's own user stands in for a third party such as a bot."""
    return user if user and (not chat.direct or user in chat.members) else None


class Batch:
    def __init__(self, target: Target, copier: Copier, chat: Chat, summary: Json, stored: Stored) -> None:
        self._copier = copier
        self._target = target
        self._chat = chat
        self._id = summary["chat"]
        self._is_channel = summary.get("channel")  # it does not know the names of its subscribers
        self._stored = stored
        self._items: list[tuple[Message, int, Json]] = []
        self._bytes = self._uploads = 0

    def add(self, message: Message, part: int) -> None:
        fields = self._fields(message, part)
        size = len(ascii(fields)) + 500  # the server adds the chat and the tenant
        if len(self._items) == _MESSAGES_MAX or self._bytes + size > _BYTES_MAX or self._uploads > _UPLOADS_MAX:
            self.flush()
        self._items.append((message, part, fields))
        self._bytes += size
        self._uploads += sum(map(self._target.stage.copies, message.files))

    def flush(self) -> None:
        items, self._items, self._bytes, self._uploads = self._items, [], 0, 0
        if items:
            self._send(items)

    def _send(self, items: list[tuple[Message, int, Json]]) -> None:
        first = self._stored.last_seq + 1
        expected: dict[str, int] = {}
        messages = []
        for seq, (message, _, fields) in enumerate(items, first):
            messages.append(fields | self._placement(message, expected))
            expected.setdefault(message.id, seq)
        try:
            acks = self._target.request("chat.import", chat=self._id, messages=messages)["messages"]
        except ParleyError as error:
            self._isolate(items, error)
            return
        rows = []
        for (message, part, _), fields, ack in zip(items, messages, acks, strict=True):
            rows.append(StoredMessage(message.id, part, ack["seq"], fields["ts_ms"], fields.get("as")))
            reply_to = fields.get("reply_to", 0)
            if message.parent and not reply_to:
                self._drop("thread", message, "the message that it answers is missing, so it stands alone")
            elif reply_to >= first and acks[reply_to - first]["seq"] != reply_to:
                reason = "the chat changed during the import, so this reply is in the wrong thread; use --delete"
                self._target.stage.report.error(f"{self._chat.label} {message.id}", reason)
            if message.mention_all and "thread_only" in fields:
                self._drop("mention", message, NO_MENTION_ALL)
            if "warning" in ack:
                self._drop("order", message, "it follows newer messages, which were imported earlier")
        self._stored.add(rows)
        self._stored.last_seq = max(self._stored.last_seq, *(row.seq for row in rows))
        self._target.stage.report.count("messages", len(rows))
        self._target.stage.report.count("thread replies", sum("thread_only" in fields for fields in messages))

    def _placement(self, message: Message, expected: dict[str, int]) -> Json:
        """Returns the fields that depend on whether the parent exists. `expected` has the seqs of this batch."""
        reply_to = expected.get(message.parent)
        if message.parent and not reply_to and (parent := self._stored.find(message.parent)):
            reply_to = parent.seq
        if reply_to and self._chat.has_threads and message.is_thread_only:
            return {"reply_to": reply_to, "thread_only": True}
        placement = {"reply_to": reply_to, "mention_all": message.mention_all}
        return {key: value for key, value in placement.items() if value}

    def _isolate(self, items: list[tuple[Message, int, Json]], error: ParleyError) -> None:
        """Finds rejected messages by bisection. Those that the server has stored are acknowledged as duplicates."""
        if len(items) > 1:
            self._send(items[: len(items) // 2])
            self._send(items[len(items) // 2 :])
            return
        message, _, fields = items[0]
        reason = _INDEX.sub("", error.message)
        if optional := next((key for key in ("metadata", "edited_ms") if key in fields and key in reason), None):
            self._drop(optional, message, reason)
            del fields[optional]
            self._send(items)
        else:
            self._target.stage.report.error(f"{self._chat.label} {message.id}", f"the message was rejected: {reason}")

    def _fields(self, message: Message, part: int) -> Json:
        stage, author = self._target.stage, actor(self._chat, message.author)
        if not author:
            self._drop("author", message, "not one of the direct chat's users, so the key's user sends under that name")
        where = f"{self._chat.label} {message.id}"
        files = [self._copier.attachment(self._target, self._id, file, where) for file in message.files]
        notes = [f"[{file['name']}]" for file in files if not file["ref"]]
        fields = {
            "as": author,
            "as_name": message.alias or (None if author and not self._is_channel else stage.users.name(message.author)),
            "client_msg_id": client_msg_id(stage.source, message.id, part),
            "ts_ms": message.ts_us // 1000,
            "body": "\n".join(filter(None, (message.body, *notes))),
            "attachments": [file for file in files if file["ref"]],
            "mentions": message.mentions,
            "edited_ms": message.edited_ms,
            "system": message.system,
            "metadata": message.metadata | ({ORPHAN: message.parent} if self._is_orphan(message) else {}),
        }
        return {key: value for key, value in fields.items() if value}

    def _is_orphan(self, message: Message) -> bool:
        """Such a reply is marked, so that a later export that lacks its thread does not delete it."""
        if not message.parent or self._chat.legacy:
            return False
        return not self._target.stage.has_message(self._chat, message.parent) and not self._stored.find(message.parent)

    def _drop(self, what: str, message: Message, reason: str) -> None:
        self._target.stage.report.drop(what, f"{self._chat.label} {message.id}", reason)
