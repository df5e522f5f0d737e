"""Holds a converted export and fits it into parley's limits. It needs no server, so it is also the dry run."""

import pickle
import re
import time
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import groupby

from .database import Database, Row
from .model import Chat, File, Message
from .text import clean, clean_json, is_valid, one_line, public_url, safe_id
from .users import NAME_MAX, Users

# From docs/reference/limits.md.
_TEXT_MAX = 100_000
_FILES_MAX = 10
_MENTIONS_MAX = 50
_PINS_MAX = 50
_REACTIONS_OWN = 3
_REACTIONS_MAX = 20
_CHAT_NAME_MAX = 128
_MESSAGE_METADATA_MAX = 8192
_CHAT_METADATA_MAX = 1900  # leaves room for the importer's own keys

_SCHEMA = """
CREATE TABLE messages (chat, id, ts_us, parent, record, UNIQUE (chat, id));
CREATE TABLE deletions (chat, id, PRIMARY KEY (chat, id)) WITHOUT ROWID;
CREATE TABLE reactions (chat, id, user, reaction, ts_ms, UNIQUE (chat, id, user, reaction));
CREATE TABLE pins (chat, id, user, ts_ms, UNIQUE (chat, id));
"""


def _pack(message: Message) -> bytes:
    return pickle.dumps(tuple(vars(message).values()))  # smaller and faster without the field names


def _unpack(record: bytes) -> Message:
    return Message(*pickle.loads(record))


def parts_of(message: Message) -> Iterator[Message]:
    """Splits a message that has too much text or too many files."""
    count = max(-(-len(message.body) // _TEXT_MAX), -(-len(message.files) // _FILES_MAX))
    if count <= 1:
        yield message
        return
    for n in range(count):
        body = message.body[n * _TEXT_MAX : (n + 1) * _TEXT_MAX]
        files = message.files[n * _FILES_MAX : (n + 1) * _FILES_MAX]
        yield replace(message, body=body, files=files)


class Stage:
    def __init__(
        self, source: str, users: Users, legacy: set[str], progress: Callable[[], object], copy_files: bool
    ) -> None:
        """`legacy` has the markers of the chats that release 1.1.0 has created on the server."""
        self.source = source
        self.users = users
        self.report = users.report
        self.chats: dict[str, Chat] = {}
        self.deleted_chats: list[Chat] = []
        self.end_ms = 0  # the time of the export's last message
        self._legacy = legacy
        self._progress = progress
        self._copy_files = copy_files
        self._db = Database(_SCHEMA, cache_mib=32)

    def is_legacy(self, chat_id: str) -> bool:
        return f"{self.source}:{chat_id}" in self._legacy

    def copies(self, file: File) -> bool:
        """Without --files, only a file in the export that has no web address is copied, because it has no link."""
        if file.path and (self._copy_files or not public_url(file.url)):
            return True
        return self._copy_files and not file.external

    def add_message(self, chat: Chat, message: Message, where: str) -> None:
        """Raises ValueError if the message cannot be imported. A later record replaces one with the same ID."""
        self._progress()
        if not 10**14 < message.ts_us < time.time() * 1e6:
            raise ValueError("its time is in the future or before 1973")
        self._fit_message(message, where)
        self.end_ms = max(self.end_ms, message.ts_us // 1000)
        row = (chat.id, message.id, message.ts_us, message.parent, _pack(message))
        if self._db.changes("INSERT OR IGNORE INTO messages VALUES (?, ?, ?, ?, ?)", *row):
            return
        if (earlier := self.message(chat, message.id)) and earlier != message:
            self.report.drop("message version", where, "the export has this ID twice; the newer version is imported")
        if not earlier or earlier.edited_ms <= message.edited_ms:
            self._db.run("REPLACE INTO messages VALUES (?, ?, ?, ?, ?)", *row)

    def add_deletion(self, chat: Chat, id: str) -> None:
        self._db.run("REPLACE INTO deletions VALUES (?, ?)", chat.id, safe_id(id))

    def add_reaction(self, chat: Chat | None, id: str, user: str, reaction: str, ts_ms: int = 0) -> None:
        """Without `chat`, the message's ID must be unique. The default time is that of the message."""
        row = (chat and chat.id, safe_id(id), user, one_line(reaction), ts_ms)
        self._db.run("INSERT OR IGNORE INTO reactions VALUES (?, ?, ?, ?, ?)", *row)

    def add_pin(self, chat: Chat, id: str, user: str, ts_ms: int) -> None:
        self._db.run("INSERT OR IGNORE INTO pins VALUES (?, ?, ?, ?)", chat.id, safe_id(id), user, ts_ms)

    def finish(self) -> None:
        """Applies the rules that need the whole export."""
        self.users.finish()
        self._db.run("CREATE INDEX by_time ON messages (chat, ts_us)")
        self._db.run("CREATE INDEX by_parent ON messages (chat, parent) WHERE parent != ''")
        self._place_reactions()
        pairs: set[frozenset[str]] = set()
        for _, chat in sorted(self.chats.items()):
            self._reconcile_members(chat)
            self._fit_chat(chat, pairs)
            self._fit_reactions(chat)
            for id, *_ in self.pins(chat)[:-_PINS_MAX]:
                self.report.drop("pin", f"{chat.label} {id}", f"a chat keeps its newest {_PINS_MAX} pins")
                self._db.run("DELETE FROM pins WHERE chat = ? AND id = ?", chat.id, id)
            for id in self.deletions(chat):
                self._empty(chat, id)
        self.report.drop_unused()

    def make_group(self, chat: Chat) -> None:
        drop = self.report.drop
        chat.direct = False
        chat.excluded |= chat.members & self.users.deactivated
        for user in sorted(chat.members & chat.excluded):
            drop("member", f"{chat.label} {user}", "the user is deactivated, banned or only invited")
        chat.members -= chat.excluded
        if chat.described and not chat.members:
            drop("members", chat.label, "the export lists none; add users who should read this chat")
        for user in sorted(chat.banned):
            drop("ban", f"{chat.label} {user}", "the user is no member, but can be added; use chat.ban")

    def size(self, chat: Chat) -> Counter[str]:
        sql = "SELECT count(*) FROM {} WHERE chat = ?"
        return Counter({t: self._db.run(sql.format(t), chat.id)[0][0] for t in ("messages", "reactions", "pins")})

    def message(self, chat: Chat, id: str) -> Message | None:
        rows = self._db.run("SELECT record FROM messages WHERE chat = ? AND id = ?", chat.id, id)
        return _unpack(rows[0][0]) if rows else None

    def has_message(self, chat: Chat, id: str) -> bool:
        return bool(self._db.run("SELECT 1 FROM messages WHERE chat = ? AND id = ?", chat.id, id))

    def all_replies(self, chat: Chat) -> Iterator[Message]:
        sql = "SELECT record FROM messages WHERE chat = ? AND parent != ''"
        return (_unpack(record) for (record,) in self._db.rows(sql, chat.id))

    def replies(self, chat: Chat, id: str) -> Iterator[Message]:
        sql = "SELECT record FROM messages WHERE chat = ? AND parent = ? AND parent != ''"
        return (_unpack(record) for (record,) in self._db.rows(sql, chat.id, id))

    def downloads(self) -> Iterator[File]:
        """Yields the files that are not in the export. The last come first, because they most likely still exist."""
        for (record,) in self._db.rows("SELECT record FROM messages ORDER BY rowid DESC"):
            yield from (file for file in _unpack(record).files if not file.external and not file.path)

    def messages(self, chat: Chat) -> Iterator[Message]:
        for (record,) in self._db.rows("SELECT record FROM messages WHERE chat = ? ORDER BY ts_us, rowid", chat.id):
            yield _unpack(record)

    def period_start(self, chat: Chat) -> tuple[int, int]:
        """Returns the times from which the export has all messages, and all replies in the threads that it has.

        An older message can be included for its edits, or as a part of a thread that has later replies.
        """
        times: list[int] = []
        for message in self.messages(chat):
            if not (message.edited_ms or self._has_replies(chat, message.id) or self.is_deleted(chat, message.id)):
                times = [*times[:1], message.ts_us // 1000]
                if not (message.parent and self.has_message(chat, message.parent)):
                    return times[-1], times[0]
        return self.end_ms, times[0] if times else self.end_ms

    def deletions(self, chat: Chat) -> Iterator[str]:
        return (id for (id,) in self._db.rows("SELECT id FROM deletions WHERE chat = ?", chat.id))

    def is_deleted(self, chat: Chat, id: str) -> bool:
        return bool(self._db.run("SELECT 1 FROM deletions WHERE chat = ? AND id = ?", chat.id, id))

    def reactions(self, chat: Chat) -> Iterator[tuple[str, list[Row]]]:
        """Yields a message's ID with the user, reaction and time of each of its reactions."""
        sql = "SELECT id, user, reaction, ts_ms FROM reactions WHERE chat = ? ORDER BY id, ts_ms, rowid"
        for id, rows in groupby(self._db.rows(sql, chat.id), lambda row: row[0]):
            yield id, [row[1:] for row in rows]

    def reactions_to(self, chat: Chat, id: str) -> list[Row]:
        return self._db.run("SELECT user, reaction FROM reactions WHERE chat = ? AND id = ?", chat.id, id)

    def pins(self, chat: Chat) -> list[Row]:
        return self._db.run("SELECT id, user, ts_ms FROM pins WHERE chat = ? ORDER BY ts_ms, id", chat.id)

    def close(self) -> None:
        self._db.close()

    def _fit_message(self, message: Message, where: str) -> None:
        drop = self.report.drop
        message.id, message.parent = safe_id(message.id), message.parent and safe_id(message.parent)
        message.alias = message.alias and one_line(message.alias)[:NAME_MAX]
        if message.edited_ms:
            message.edited_ms = max(message.edited_ms, message.ts_us // 1000 + 1)
        if not is_valid(message.body):
            drop("characters", where, "NUL and invalid Unicode are replaced with U+FFFD")
        files, message.files = message.files, [file for file in message.files if self._fit_file(file, where)]
        message.body = clean(message.body)
        if not message.body and not message.files:
            if not files:
                raise ValueError("it has neither text nor files")
            message.body = " ".join(f"[{file.name}]" for file in files)
        if len(message.body) > _TEXT_MAX or len(message.files) > _FILES_MAX:
            drop("message", where, f"split, because it exceeds {_TEXT_MAX:,} characters or {_FILES_MAX} files")
        message.mentions = list(dict.fromkeys(message.mentions))
        if len(message.mentions) > _MENTIONS_MAX:
            drop("mentions", where, f"a message keeps its first {_MENTIONS_MAX} mentions")
            del message.mentions[_MENTIONS_MAX:]
        if message.metadata:
            message.metadata = clean_json(message.metadata, _MESSAGE_METADATA_MAX) or {}
            if not message.metadata:
                drop("custom fields", where, f"they exceed {_MESSAGE_METADATA_MAX:,} bytes")

    def _fit_file(self, file: File, where: str) -> bool:
        file.name = one_line(file.name)[-255:] or "file"
        if not re.fullmatch(r"[\w.+-]{1,100}/[\w.+-]{1,100}", file.content_type, re.ASCII):
            file.content_type = ""
        if not (is_usable := bool(file.path or public_url(file.url))):
            self.report.drop("file", f"{where}: {file.name}", "the export has no usable web address for it")
        elif not self.copies(file):
            reason = "another service stores it" if file.external else "--files is not set"
            self.report.drop("file", f"{where}: {file.name}", f"imported as a link: {reason}")
        return is_usable

    def _reconcile_members(self, chat: Chat) -> None:
        """Exports have no date, so a user who is missing from one of several lists may have left."""
        lists = [members for members in (chat.members, *chat.other_lists) if members] or [set()]
        chat.members = set.intersection(*lists)
        for user in sorted(set.union(*lists) - chat.members):
            chat.direct = False
            reason = "the input has several member lists, and one lacks this user; import the newest export on its own"
            self.report.error(f"{chat.label} {user}", reason)

    def _fit_chat(self, chat: Chat, pairs: set[frozenset[str]]) -> None:
        drop = self.report.drop
        if len(name := one_line(chat.name)) > _CHAT_NAME_MAX:
            drop("name", chat.id, f"shortened to {_CHAT_NAME_MAX} characters")
        chat.name = name[:_CHAT_NAME_MAX]
        if (metadata := clean_json(chat.metadata, _CHAT_METADATA_MAX)) is None:
            drop("custom fields", chat.label, f"they exceed {_CHAT_METADATA_MAX:,} bytes")
        chat.metadata = metadata or {}
        chat.direct = chat.direct and len(chat.members) in (1, 2)
        if chat.direct and (chat.read_only or chat.members & chat.excluded):
            drop("direct chat", chat.label, "imported as a group, because it is frozen or a user has no access")
            chat.direct = False
        if chat.direct and frozenset(chat.members) in pairs:
            drop("direct chat", chat.label, "imported as a group, because its users have another direct chat")
            chat.direct = False
        if chat.direct:
            pairs.add(frozenset(chat.members))
            if chat.name:
                drop("name", f"{chat.id} {chat.name}", "a direct chat has no name")
        else:
            self.make_group(chat)

    def _place_reactions(self) -> None:
        if not self._db.run("SELECT 1 FROM reactions WHERE chat IS NULL LIMIT 1"):
            return
        self._db.run("CREATE INDEX by_id ON messages (id)")
        chat = "SELECT chat FROM messages WHERE id = reactions.id"
        self._db.run(f"UPDATE OR REPLACE reactions SET chat = ({chat}) WHERE chat IS NULL")
        for row in self._db.rows("SELECT id, user, reaction FROM reactions WHERE chat IS NULL"):
            self.report.drop("reaction", " ".join(row), "its message is not in the export")

    def _fit_reactions(self, chat: Chat) -> None:
        for id, rows in self.reactions(chat):
            kinds: set[str] = set()
            own: Counter[str] = Counter()
            for user, reaction, _ in rows:
                if own[user] < _REACTIONS_OWN and len(kinds | {reaction}) <= _REACTIONS_MAX:
                    own[user] += 1
                    kinds.add(reaction)
                    continue
                reason = f"a message keeps {_REACTIONS_OWN} reactions per user and {_REACTIONS_MAX} different ones"
                self.report.drop("reaction", f"{chat.label} {id} {user} {reaction}", reason)
                sql = "DELETE FROM reactions WHERE (chat, id, user, reaction) = (?, ?, ?, ?)"
                self._db.run(sql, chat.id, id, user, reaction)

    def _has_replies(self, chat: Chat, id: str) -> bool:
        sql = "SELECT 1 FROM messages WHERE chat = ? AND parent = ? AND parent != '' LIMIT 1"
        return bool(self._db.run(sql, chat.id, id))

    def _empty(self, chat: Chat, id: str) -> None:
        """Removes a deleted message. If it has replies, a placeholder is imported and deleted to keep the thread."""
        self.report.drop("message", f"{chat.label} {id}", "it was deleted before the export")
        message = self.message(chat, id)
        for table in ("messages", "reactions", "pins"):
            self._db.run(f"DELETE FROM {table} WHERE chat = ? AND id = ?", chat.id, id)
        if message and self._has_replies(chat, id):
            self.add_message(chat, Message(id, message.ts_us, message.author, "[deleted]"), id)
