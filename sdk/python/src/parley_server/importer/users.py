"""Maps the vendor's user IDs to parley's, and collects profiles."""

import csv
import json
import re
import string
from pathlib import Path
from urllib.parse import quote

from .json_reader import encoding_of
from .model import Failure
from .report import Report
from .text import digest, one_line, public_url

NAME_MAX = 64
_USER_ID = re.compile(r"[!-~]{1,255}")


def read_mapping(path: Path) -> dict[str, str]:
    """Reads a JSON object, or CSV with two columns. A header row is harmless, because it matches no user."""
    data = path.read_bytes()
    text = data.decode(encoding_of(data), "replace")
    try:
        if text.lstrip().startswith(("{", "[")):
            pairs = dict(json.loads(text)).items()
            rows = [(f"key {old}", [old, str(new) if type(new) in (str, int) else ""]) for old, new in pairs]
        else:
            table = csv.reader(text.splitlines(), delimiter=max(",;\t", key=text.count), skipinitialspace=True)
            rows = [(f"line {table.line_num}", [cell.strip() for cell in row]) for row in table]
    except (ValueError, TypeError, csv.Error) as error:
        raise Failure(f"{path}: expected a JSON object or CSV with two columns: {error}") from None
    mapping: dict[str, str] = {}
    for where, row in rows:
        if not any(row) or (where == "line 1" and len(row) == 2 and " " in row[0]):
            continue
        if len(row) != 2 or not _USER_ID.fullmatch(row[1]):
            rule = "1 to 255 printable ASCII characters without spaces"
            raise Failure(f"{path}, {where}: expected an old ID and a new ID of {rule}, found {row}")
        if mapping.setdefault(row[0], row[1]) != row[1]:
            raise Failure(f"{path}, {where}: {row[0]} is already mapped to {mapping[row[0]]}")
    return mapping


class Users:
    def __init__(self, mapping: dict[str, str], report: Report) -> None:
        self.profiles: dict[str, dict[str, str]] = {}
        self.active: set[str] = set()
        self.deactivated: set[str] = set()
        self.mapped = set(mapping.values())
        self._mapping = mapping
        self._emails = {key.lower(): key for key in mapping if "@" in key}
        self._unused = set(mapping)
        self._ids: dict[str, str] = {}
        self._unmapped: set[str] = set()
        self._report = report

    def id(self, old: object, email: str = "", handle: str = "") -> str:
        """Returns the new ID. The first call for a user decides it."""
        if not isinstance(old, str | int) or old == "":
            raise ValueError("a user ID is missing")
        if (old := str(old)) not in self._ids:
            self._ids[old] = self._choose(old, email, handle)
            self.profiles.setdefault(self._ids[old], {})
        return self._ids[old]

    def describe(self, user: str, name: str, avatar: str = "", zone: str = "") -> None:
        profile = self.profiles[user]
        if "name" in profile:
            return
        if len(name := one_line(name)) > NAME_MAX:
            self._report.drop("name", user, f"shortened to {NAME_MAX} characters")
        if avatar and not public_url(avatar):
            self._report.drop("avatar", user, "it is not a web address of up to 1,024 bytes")
        fields = {"name": name[:NAME_MAX], "avatar": public_url(avatar), "zone": one_line(zone)}
        profile.update((key, value) for key, value in fields.items() if value)

    def name(self, user: str) -> str:
        return self.profiles[user].get("name", user[:NAME_MAX])

    def finish(self) -> None:
        self.deactivated -= self.active  # the mapping can merge an old account with a current one
        for key in sorted(self._unused):
            self._report.drop("mapping", key, "it matches no user in the export")
        owners: dict[str, str] = {}
        for old, new in self._ids.items():
            if (other := owners.setdefault(new, old)) == old:
                continue
            pair = one_line(f"{other} and {old}")
            if self._unmapped & {old, other}:
                raise Failure(f"the users {pair} would share the ID {new} and their chats; list both in --user-map")
            self._report.drop("user ID", f"{pair} are now {new}", "the mapping merges these users")

    def _choose(self, old: str, email: str, handle: str) -> str:
        for key in (old, self._emails.get(email.lower()), handle):
            if key and key in self._mapping:
                self._unused.discard(key)
                return self._mapping[key]
        self._unmapped.add(old)
        if _USER_ID.fullmatch(old):
            return old
        new = quote(old, safe=string.punctuation.replace("%", ""), errors="surrogatepass")
        new = new if _USER_ID.fullmatch(new) else digest(old)
        self._report.drop("user ID", f"{old} is now {new}", "it is not valid in parley")
        return new
