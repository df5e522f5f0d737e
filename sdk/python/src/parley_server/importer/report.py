"""Records everything that was dropped or changed, with the reason."""

import json
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Iterator, Set
from contextlib import contextmanager
from typing import TextIO

from .model import Json
from .text import one_line

_SHOWN = 40
_FIELDS_MAX = 200  # unused ones, per kind of record
_GUEST = "is marked as a guest, so every token of this user counts as having the right parley-guest"


def _has_value(value: object) -> bool:
    if isinstance(value, dict):
        return any(map(_has_value, value.values()))
    return bool(value) and not str(value).startswith("0001-01-01")  # Go writes this for no time


class Report:
    """Writes one JSON line per item, and keeps only totals in memory. Threads can share it."""

    def __init__(self, file: TextIO) -> None:
        self.errors: list[str] = []
        self.totals: Counter[str] = Counter()
        self.gains: dict[str, set[str]] = defaultdict(set)  # the users who gain access, by reason
        self.guests: set[str] = set()
        self._file = file
        self._unused: dict[str, dict[str, str]] = defaultdict(dict)
        self._run = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self._reasons: Counter[str] = Counter()
        self._examples: dict[str, str] = {}
        self._lock = threading.Lock()

    def count(self, what: str, number: int = 1) -> None:
        with self._lock:
            self.totals[what] += number

    def drop(self, what: str, where: str, reason: str) -> None:
        where, reason = one_line(where), one_line(reason)
        with self._lock:
            self._write(what, where, reason)
            line = f"{what}: {reason}"
            if line not in self._reasons and len(self._reasons) >= _SHOWN:
                line = "other reasons"
            self._reasons[line] += 1
            self._examples.setdefault(line, where)

    def access(self, user: str, reason: str, detail: str = "") -> None:
        """Records that a user can do something in parley that the vendor prevented."""
        with self._lock:
            if user not in self.gains[reason]:
                self.gains[reason].add(user)
                self._write("access", one_line(f"{user} ({detail})" if detail else user), reason)

    def guest(self, user: str) -> None:
        """Records a user whom the import marks as a guest."""
        with self._lock:
            if user not in self.guests:
                self.guests.add(user)
                self._write("guest", one_line(user), _GUEST)

    def unused(self, kind: str, record: Json, known: Set[str], where: str) -> None:
        """Notes the fields of a record that have a value, but that the reader does not know."""
        fields = self._unused[kind]
        for key in record.keys() - known:
            if key not in fields and len(fields) < _FIELDS_MAX and _has_value(record[key]):
                fields[key] = where

    def drop_unused(self) -> None:
        """Writes one item for each field that `unused` has noted, with its first position."""
        for kind, fields in self._unused.items():
            for key, where in sorted(fields.items()):
                self._write(f"{kind} field", one_line(where), one_line(f"{key[:100]} is not imported"))
            if fields:
                line = one_line(f"{kind} fields: not imported: {', '.join(sorted(fields))}")[:500]
                self._reasons[line], self._examples[line] = len(fields), one_line(next(iter(fields.values())))

    def error(self, where: str, reason: str) -> None:
        """Records a problem that the operator must repair. The import continues, but exits with status 1."""
        with self._lock:
            self._write("error", one_line(where), one_line(reason))
            if len(self.errors) < _SHOWN:
                self.errors.append(one_line(f"{where}: {reason}"))

    @contextmanager
    def record(self, what: str, where: str) -> Iterator[None]:
        """Drops a record that has missing fields or fields of the wrong type."""
        try:
            yield
        except KeyError as error:
            self.drop(what, where, f"the field {error} is missing")
        except (TypeError, AttributeError, ArithmeticError, RecursionError) as error:
            self.drop(what, where, f"a field has an unexpected type or value ({error})")
        except ValueError as error:
            self.drop(what, where, str(error)[:200])

    def summary(self) -> str:
        lines = [f"{n:9,}  {line} (first: {self._examples[line]})" for line, n in self._reasons.most_common()]
        if lines:
            lines.insert(0, f"Dropped or changed ({self._file.name} lists every item):")
        for reason, users in self.gains.items():
            lines += [f"Access is widened. These users {reason}:", f"    {' '.join(sorted(users))}"]
        if self.guests:
            lines.append("Guests. Every token of these users counts as having the right parley-guest:")
            lines.append(f"    {' '.join(sorted(self.guests))}")
        return "\n".join(lines) or ("" if self.errors else "Nothing was dropped.")

    def _write(self, what: str, where: str, reason: str) -> None:
        item = {"run": self._run, "what": what, "where": where, "reason": reason}
        print(json.dumps(item, ensure_ascii=False), file=self._file)
