"""Records everything that was dropped or changed, with the reason."""

import json
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TextIO

from .text import one_line

_SHOWN = 40


class Report:
    """Writes one JSON line per item, and keeps only totals in memory. Threads can share it."""

    def __init__(self, file: TextIO) -> None:
        self.errors: list[str] = []
        self.totals: Counter[str] = Counter()
        self._file = file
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
        if not self._reasons:
            return "" if self.errors else "Nothing was dropped."
        lines = [f"{n:9,}  {line} (first: {self._examples[line]})" for line, n in self._reasons.most_common()]
        return "\n".join([f"Dropped or changed ({self._file.name} lists every item):", *lines])

    def _write(self, what: str, where: str, reason: str) -> None:
        item = {"run": self._run, "what": what, "where": where, "reason": reason}
        print(json.dumps(item, ensure_ascii=False), file=self._file)
