"""Reads large JSON files piece by piece. Unlike ijson, it gives an error's position and can continue after it."""

import codecs
import json
import lzma
import re
import zipfile
import zlib
from collections.abc import Iterator
from typing import IO, Any

from .model import Failure

_CHUNK = 256 * 1024
_VALUE_MAX = 16 * 1024 * 1024
_NOT_SPACE = re.compile(r"[^ \t\r\n\ufeff]")
_DECODER = json.JSONDecoder()

# zipfile raises RuntimeError for a password or an unknown compression method.
READ_ERRORS = (OSError, EOFError, UnicodeError, RuntimeError, zipfile.BadZipFile, zlib.error, lzma.LZMAError)


class Damaged(Failure):
    def __init__(self, where: str, reason: str) -> None:
        super().__init__(f"{where}: {reason}")
        self.where = where
        self.reason = reason


def encoding_of(start: bytes) -> str:
    return "utf-16" if start.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"


class JsonReader:
    def __init__(self, name: str, file: IO[bytes]) -> None:
        self._name = name
        self._file = file
        self._decoder: codecs.IncrementalDecoder | None = None
        self._ended = False
        self._text = ""
        self._at = 0
        self._line = self._column = 1

    @property
    def where(self) -> str:
        return f"{self._name}, line {self._line}, column {self._column}"

    def peek(self) -> str:
        """Skips whitespace, and returns the next character, or "" at the end."""
        while not (match := _NOT_SPACE.search(self._text, self._at)):
            self._advance(len(self._text))
            if not self._fill():
                return ""
        self._advance(match.start())
        return match[0]

    def looks_like(self, start: re.Pattern[str]) -> bool:
        if len(self._text) - self._at < 1024:
            self._fill()
        return bool(start.match(self._text, self._at))

    def value(self) -> Any:
        """Reads a whole value. After an error, the position is still at the start of that value."""
        self.peek()
        while True:
            try:
                value, end = _DECODER.raw_decode(self._text, self._at)
                if end < len(self._text) or not self._fill():
                    self._advance(end)
                    return value
            except json.JSONDecodeError as error:
                may_continue = error.pos > len(self._text) - 16 or error.msg.startswith("Unterminated")
                if len(self._text) - self._at >= _VALUE_MAX and may_continue:
                    raise Damaged(self.where, f"the record exceeds {_VALUE_MAX:,} characters") from None
                if not may_continue or not self._fill():
                    line, column = self._position(error.pos)
                    reason = f"invalid JSON ({error.msg.removesuffix(' at')}) in the record from line {self._line}"
                    raise Damaged(f"{self._name}, line {line}, column {column}", reason) from None
            except (ValueError, RecursionError) as error:
                raise Damaged(self.where, f"invalid JSON ({error})") from None

    def items(self, brackets: str = "[]") -> Iterator[str]:
        """Yields the position of each item of an array or object. The caller must read the item."""
        self.expect(brackets[0])
        while self.peek() != brackets[1]:
            yield self.where
            if self.peek() != brackets[1]:
                self.expect(",")
        self.expect(brackets[1])

    def expect(self, character: str) -> None:
        """Reads one character. "" is the end of the file."""
        if (found := self.peek()) != character:
            names = [repr(one) if one else "the end of the file" for one in (character, found)]
            raise Damaged(self.where, f"invalid JSON (expected {names[0]}, found {names[1]})")
        self._advance(self._at + len(character))

    def skip_record(self) -> None:
        """Continues at the next line that starts with an object."""
        while (found := self._text.find("\n{", self._at)) < 0:
            self._advance(max(self._at, len(self._text) - 1))
            if not self._fill():
                found = len(self._text)
                break
        self._advance(found)

    def _position(self, at: int) -> tuple[int, int]:
        if lines := self._text.count("\n", self._at, at):
            return self._line + lines, at - self._text.rfind("\n", self._at, at)
        return self._line, self._column + at - self._at

    def _advance(self, at: int) -> None:
        if at != self._at:
            self._line, self._column = self._position(at)
            self._at = at

    def _fill(self) -> bool:
        """At least doubles the unread text, so that a long value is parsed only a few times."""
        try:
            data = b"" if self._ended else self._file.read(max(_CHUNK, len(self._text) - self._at))
            if data:
                self._decoder = self._decoder or codecs.getincrementaldecoder(encoding_of(data))("surrogateescape")
                self._text, self._at = self._text[self._at :] + self._decoder.decode(data), 0
        except READ_ERRORS as error:
            self._ended = True
            raise Damaged(self.where, f"cannot read the rest of the file ({error})") from None
        return bool(data)
