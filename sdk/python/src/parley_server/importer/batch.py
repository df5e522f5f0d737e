"""Sends a chat's new messages with chat.import."""

import re
import tempfile

from .. import ParleyError
from .model import Chat, Failure, File, Json, Message
from .stored import Stored, StoredMessage, client_msg_id
from .target import Target, raise_if_fatal
from .text import public_url

_MESSAGES_MAX = 200
_BYTES_MAX = 800_000
_UPLOADS_MAX = 20  # the work that a kill can waste
_INDEX = re.compile(r"messages\[(\d+)\]\W*")


def actor(chat: Chat, user: str) -> str | None:
    """Returns the value for `as`. In a direct chat, the key's own user stands in for a third party such as a bot."""
    return user if user and (not chat.direct or user in chat.members) else None


class Batch:
    def __init__(self, target: Target, chat: Chat, summary: Json, stored: Stored) -> None:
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

    def flush(self) -> None:
        items, self._items, self._bytes, self._uploads = self._items, [], 0, 0
        if items:
            self._send(items)

    def _send(self, items: list[tuple[Message, int, Json]]) -> None:
        first = self._stored.last_seq + 1
        expected: dict[str, int] = {}
        for seq, (message, _, fields) in enumerate(items, first):
            fields.pop("reply_to", None)
            if message.parent in expected:
                fields["reply_to"] = expected[message.parent]
            elif message.parent and (parent := self._stored.find(message.parent)):
                fields["reply_to"] = parent.seq
            expected.setdefault(message.id, seq)
        try:
            acks = self._target.request("chat.import", chat=self._id, messages=[item[2] for item in items])["messages"]
        except ParleyError as error:
            self._isolate(items, error)
            return
        rows = []
        for (message, part, fields), ack in zip(items, acks, strict=True):
            rows.append(StoredMessage(message.id, part, ack["seq"], fields["ts_ms"], fields.get("as")))
            reply_to = fields.get("reply_to", 0)
            if message.parent and not reply_to:
                self._drop("thread", message, "the message that it answers is missing, so it stands alone")
            elif reply_to >= first and acks[reply_to - first]["seq"] != reply_to:
                reason = "the chat changed during the import, so this reply is in the wrong thread; use --delete"
                self._target.stage.report.error(f"{self._chat.label} {message.id}", reason)
            if "warning" in ack:
                self._drop("order", message, "it follows newer messages, which were imported earlier")
        self._stored.add(rows)
        self._stored.last_seq = max(self._stored.last_seq, *(row.seq for row in rows))
        self._target.stage.report.count("messages", len(rows))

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
        fields = {
            "as": author,
            "as_name": message.alias or (None if author and not self._is_channel else stage.users.name(message.author)),
            "client_msg_id": client_msg_id(stage.source, message.id, part),
            "ts_ms": message.ts_us // 1000,
            "body": message.body,
            "attachments": [self._attachment(message, file) for file in message.files],
            "mentions": message.mentions,
            "mention_all": message.mention_all,
            "edited_ms": message.edited_ms,
            "system": message.system,
            "metadata": message.metadata,
        }
        return {key: value for key, value in fields.items() if value}

    def _attachment(self, message: Message, file: File) -> Json:
        numbers = {"size": file.size, "width": file.width, "height": file.height}
        content_type = file.content_type or "application/octet-stream"
        link: Json = {"ref": public_url(file.url), "name": file.name, "content_type": content_type}
        link |= {key: value for key, value in numbers.items() if 0 < value < 2**32}
        if not self._target.downloader or file.external:
            return link
        self._target.check_running()
        try:
            with tempfile.TemporaryFile() as content:
                self._target.downloader.download(file, content)
                link |= self._target.backend.upload_file(
                    content, name=file.name, content_type=content_type, chat=self._id
                )
            self._uploads += 1
            self._target.stage.report.count("files")
        except (Failure, ParleyError) as error:
            if isinstance(error, ParleyError):
                raise_if_fatal(error)
            where = f"{self._chat.label} {message.id}: {file.name}"
            self._target.stage.report.drop("file", where, f"imported as a link: {error}")
        return link

    def _drop(self, what: str, message: Message, reason: str) -> None:
        self._target.stage.report.drop(what, f"{self._chat.label} {message.id}", reason)
