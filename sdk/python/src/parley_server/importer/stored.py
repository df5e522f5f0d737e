"""An index of the imported messages and reactions that one chat has on the server."""

import json
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from .database import Database, Row
from .model import ORPHAN, Json
from .text import digest

ROLE_KEY = "import-role:"  # starts the client_msg_id with which the importer assigns a role

_DETAILS = ("sender_name", "system", "mentions", "mention_all", "attachments", "metadata")
_SCHEMA = """
CREATE TABLE messages (
    id, part, seq INTEGER PRIMARY KEY, ts_ms, author, edited_ms, digest, deleted,
    thread, parent, is_orphan, details, thread_only
);
CREATE INDEX by_id ON messages (id, part);
CREATE TABLE reactions (seq, user, reaction, PRIMARY KEY (seq, user, reaction)) WITHOUT ROWID;
CREATE TABLE counts (seq, reaction, count);
CREATE INDEX by_seq ON counts (seq);
"""


class StoredMessage(NamedTuple):
    id: str
    part: int  # above 0 for the continuation of a message that was split
    seq: int
    ts_ms: int
    author: str | None
    edited_ms: int = 0
    digest: str = ""
    deleted: bool = False
    thread: int = 0  # the seq of its root
    parent: int = 0
    is_orphan: bool = False  # a reply that was imported without its root
    details: str = "{}"  # JSON with the entry's _DETAILS
    thread_only: bool = False


def client_msg_id(source: str, id: str, part: int) -> str:
    return f"{source}{part or ''}:{id}"


class Stored:
    def __init__(self, source: str, pages: Iterable[Json]) -> None:
        self.first_seq = self.last_seq = 0
        self.promoted: set[str] = set()  # the users whom an import has made admins
        self.had_messages = False
        self._key = re.compile(rf"{source}(\d*):(.+)")
        self._db = Database(_SCHEMA, cache_mib=2)
        for page in pages:
            self._load(page.get("messages", []))

    def add(self, messages: list[StoredMessage]) -> None:
        self._db.insert("messages", messages)

    def parts(self, id: str) -> list[StoredMessage]:
        return [StoredMessage(*row) for row in self._db.run("SELECT * FROM messages WHERE id = ? ORDER BY part", id)]

    def find(self, id: str) -> StoredMessage | None:
        """Returns a message that can be the target of a reply, reaction or pin."""
        return next((message for message in self.parts(id) if not message.deleted), None)

    def at(self, seq: int) -> StoredMessage | None:
        rows = self._db.run("SELECT * FROM messages WHERE seq = ? AND NOT deleted", seq)
        return StoredMessage(*rows[0]) if rows else None

    def id_at(self, seq: int) -> str:
        """Also finds a deleted message. Returns "" if there is none."""
        rows = self._db.run("SELECT id FROM messages WHERE seq = ?", seq)
        return str(rows[0][0]) if rows else ""

    def messages(self) -> Iterator[StoredMessage]:
        return (StoredMessage(*row) for row in self._db.rows("SELECT * FROM messages WHERE NOT deleted ORDER BY seq"))

    def has_message_after(self, ts_ms: int) -> bool:
        return bool(self._db.run("SELECT 1 FROM messages WHERE ts_ms > ? AND NOT deleted LIMIT 1", ts_ms))

    def mark_deleted(self, seq: int) -> None:
        self._db.run("UPDATE messages SET deleted = 1 WHERE seq = ?", seq)

    def reactions_to(self, seq: int) -> list[Row]:
        """Returns users and reactions. A channel's history has only counts."""
        return self._db.run("SELECT user, reaction FROM reactions WHERE seq = ?", seq) if self.had_messages else []

    def reaction_counts(self) -> Iterator[Row]:
        return self._db.rows("SELECT seq, reaction, count FROM counts")

    def counts_at(self, seq: int) -> list[Row]:
        return self._db.run("SELECT reaction, count FROM counts WHERE seq = ?", seq)

    def first_of_last_with_reactions(self, count: int) -> int:
        """Returns the lowest seq of the last `count` messages that have reactions, or 0 if there are none."""
        rows = self._db.run("SELECT DISTINCT seq FROM counts ORDER BY seq DESC LIMIT ?", count)
        return int(rows[-1][0]) if rows else 0

    def close(self) -> None:
        self._db.close()

    def _load(self, page: list[Json]) -> None:
        messages, counts = [], []
        for entry in page:
            self.last_seq = seq = entry["seq"]
            self.first_seq = self.first_seq or seq
            if entry.get("kind") == "text" and (key := self._key.fullmatch(entry.get("client_msg_id", ""))):
                self.had_messages = True
                message = StoredMessage(
                    id=key[2],
                    part=int(key[1] or 0),
                    seq=seq,
                    ts_ms=entry["ts_ms"],
                    author=entry.get("sender"),
                    edited_ms=entry.get("edited_ms", 0),
                    digest=digest(entry.get("body", "")),
                    deleted=entry.get("deleted", False),
                    thread=entry.get("thread", 0),
                    parent=entry.get("quote", {}).get("seq", 0),
                    is_orphan=entry.get("metadata", {}).pop(ORPHAN, None) is not None,
                    details=json.dumps({key: entry[key] for key in _DETAILS if key in entry}),
                    thread_only=entry.get("thread_only", False),
                )
                messages.append(message)
                counts += [(seq, one["reaction"], one["count"]) for one in entry.get("reactions", ())]
            elif entry.get("kind") == "reacted" and "reaction" in entry:
                add = "REPLACE INTO reactions VALUES (?, ?, ?)"
                remove = "DELETE FROM reactions WHERE (seq, user, reaction) = (?, ?, ?)"
                self._db.run(remove if entry.get("off") else add, entry["ref_seq"], entry["sender"], entry["reaction"])
            elif entry.get("kind") == "role":
                is_own = entry.get("role") == "admin" and entry.get("client_msg_id", "").startswith(ROLE_KEY)
                (self.promoted.update if is_own else self.promoted.difference_update)(entry.get("users", ()))
        self.add(messages)
        self._db.insert("counts", counts)
