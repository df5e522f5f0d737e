"""A temporary SQLite database, which keeps memory use independent of the number of messages."""

import sqlite3
import threading
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Any

Row = tuple[Any, ...]


class Database:
    """Threads can share it. SQLite unlinks the file at once, so even a killed import leaves no messages on disk."""

    def __init__(self, schema: str, cache_mib: int) -> None:
        self._lock = threading.Lock()
        self._db = sqlite3.connect("", check_same_thread=False)
        self._db.executescript(f"PRAGMA journal_mode = OFF; PRAGMA cache_size = -{cache_mib * 1024}; {schema}")

    def run(self, sql: str, *values: object) -> list[Row]:
        with self._lock:
            return self._db.execute(sql, values).fetchall()

    def changes(self, sql: str, *values: object) -> int:
        with self._lock:
            return self._db.execute(sql, values).rowcount

    def insert(self, table: str, rows: Sequence[Row]) -> None:
        """Uses one statement, because executemany would hand the interpreter to another thread after every row."""
        if rows:
            marks = f"({','.join('?' * len(rows[0]))})"
            self.run(f"REPLACE INTO {table} VALUES {','.join([marks] * len(rows))}", *chain.from_iterable(rows))

    def rows(self, sql: str, *values: object) -> Iterator[Row]:
        with self._lock:
            cursor = self._db.execute(sql, values)
        while True:
            with self._lock:
                page = cursor.fetchmany(50)
            if not page:
                return
            yield from page

    def close(self) -> None:
        self._db.close()
