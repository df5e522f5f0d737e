"""What a bot stores beside the key file: its inbox position, its encrypted chats and its unhandled messages.

Messages are stored as ciphertext. A message with a `reason` waits for its key.
"""

import json
import sqlite3
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .._arguments import Fields

WAITING_MAX = 1000

_SCHEMA = """
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT);
    CREATE TABLE IF NOT EXISTS encrypted_chats (chat TEXT PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS messages (
        id INTEGER PRIMARY KEY AUTOINCREMENT, chat TEXT, seq INTEGER, entry TEXT, reason TEXT
    );
"""


class State:
    """Call `set`, `mark_encrypted`, `add` and `discard` inside `transaction`. The other methods commit themselves."""

    def __init__(self, path: Path) -> None:
        path.touch(0o600)
        self._db = sqlite3.connect(path)
        self._db.executescript(_SCHEMA)

    def close(self) -> None:
        self._db.close()

    def transaction(self) -> sqlite3.Connection:
        return self._db

    def get(self, name: str) -> Any:
        row = self._db.execute("SELECT value FROM settings WHERE name = ?", (name,)).fetchone()
        return row and json.loads(row[0])

    def set(self, name: str, value: Any) -> None:
        self._db.execute("REPLACE INTO settings VALUES (?, ?)", (name, json.dumps(value)))

    def constant(self, name: str, create: Callable[[], str]) -> str:
        """Returns the value that the first start has created."""
        with self._db:
            self._db.execute("INSERT OR IGNORE INTO settings VALUES (?, ?)", (name, json.dumps(create())))
        return str(self.get(name))

    def is_encrypted(self, chat: str) -> bool:
        return bool(self._db.execute("SELECT 1 FROM encrypted_chats WHERE chat = ?", (chat,)).fetchone())

    def mark_encrypted(self, chat: str) -> None:
        self._db.execute("INSERT OR IGNORE INTO encrypted_chats VALUES (?)", (chat,))

    def add(self, entry: Fields) -> None:
        values = (entry["chat"], entry["seq"], json.dumps(entry))
        self._db.execute("INSERT INTO messages (chat, seq, entry) VALUES (?, ?, ?)", values)

    def discard(self, chat: str, seq: int) -> None:
        self._db.execute("DELETE FROM messages WHERE chat = ? AND seq = ?", (chat, seq))

    def count_ready(self) -> int:
        return int(self._db.execute("SELECT count(*) FROM messages WHERE reason IS NULL").fetchone()[0])

    def first_ready(self) -> tuple[int, Fields] | None:
        row = self._db.execute("SELECT id, entry FROM messages WHERE reason IS NULL ORDER BY id LIMIT 1").fetchone()
        return (row[0], json.loads(row[1])) if row else None

    def finish(self, id: int) -> None:
        with self._db:
            self._db.execute("DELETE FROM messages WHERE id = ?", (id,))

    def postpone(self, id: int, reason: str) -> list[Fields]:
        """Returns the messages that were dropped to make room."""
        with self._db:
            self._db.execute("UPDATE messages SET reason = ? WHERE id = ?", (reason, id))
            dropped = self.placeholders()[:-WAITING_MAX]
            # By row, because a later message can have the same seq after a restore.
            oldest = "SELECT id FROM messages WHERE reason IS NOT NULL ORDER BY id LIMIT ?"
            self._db.execute(f"DELETE FROM messages WHERE id IN ({oldest})", (len(dropped),))
        return dropped

    def placeholders(self) -> list[Fields]:
        rows = self._db.execute("SELECT chat, seq, reason FROM messages WHERE reason IS NOT NULL ORDER BY id")
        return [{"chat": chat, "seq": seq, "undecryptable": reason} for chat, seq, reason in rows]

    def retry(self, chat: str, seqs: range) -> None:
        with self._db:
            values = (chat, seqs.start, seqs.stop)
            self._db.execute("UPDATE messages SET reason = NULL WHERE chat = ? AND seq >= ? AND seq < ?", values)
