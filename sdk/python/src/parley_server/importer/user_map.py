"""Reads the file of --user-map, and writes a template for it."""

import csv
import io
import itertools
import json
import os
import re
from collections.abc import Iterable
from pathlib import Path

from .json_reader import encoding_of
from .model import Failure
from .text import one_line
from .users import USER_ID

_SEPARATOR = re.compile(r'"?sep=(.)"?[,;\t]*\r?\n', re.IGNORECASE)  # Excel's first line
_FORMULA_ERROR = re.compile(r"#[A-Z][A-Z/0_]*[!?]?|#{3,}|Err:\d{3}|NaN|<NA>")  # such as #N/A, in any language
_FORMATTED_NUMBER = re.compile(r"\d([.,]\d+)?[Ee]\+\d+|\d+[.,]0+|\d{1,3}([.,]\d{3})+")  # 1.2E+17, 1001.0 or 1,001


def read_mapping(path: Path) -> dict[str, str]:
    """Reads a JSON object, or the first two columns of CSV. A header row is harmless, because it matches no user."""
    data = path.read_bytes()
    text = data.decode(encoding_of(data), "replace")
    is_json = text.lstrip().startswith(("{", "["))
    try:
        if is_json:
            pairs = dict(json.loads(text)).items()
            rows = [(f"key {old}", [old, str(new) if type(new) in (str, int) else " "]) for old, new in pairs]
        else:
            rows = _csv_rows(text)
    except (ValueError, TypeError, csv.Error) as error:
        raise Failure(f"{path}: expected a JSON object, or CSV with an old and a new ID: {error}") from None
    mapping: dict[str, str] = {}
    for where, row in rows:
        if len(row) > 1 and not row[1]:  # a row of the template that was not filled in
            continue
        if len(row) < 2 or not USER_ID.fullmatch(row[1]):
            rule = "1 to 255 printable ASCII characters without spaces"
            raise Failure(f"{path}, {where}: expected an old ID and a new ID of {rule}, found {row[:2]}")
        for cell in row[:2]:
            if _FORMULA_ERROR.fullmatch(cell):
                raise Failure(f"{path}, {where}: {cell} is a spreadsheet's error, not an ID; correct or empty the cell")
            if _FORMATTED_NUMBER.fullmatch(cell) and not is_json:
                remedy = "format the column as text and enter the IDs again, or use a JSON file if this is the ID"
                raise Failure(f"{path}, {where}: {cell} is a number that a spreadsheet has formatted; {remedy}")
        if mapping.setdefault(row[0], row[1]) != row[1]:
            raise Failure(f"{path}, {where}: {row[0]} is already mapped to {mapping[row[0]]}")
    return mapping


def _csv_rows(text: str) -> list[tuple[str, list[str]]]:
    if declared := _SEPARATOR.match(text):
        delimiter, text = declared[1], "\n" + text[declared.end() :]
    else:  # a further column can contain the other characters, but every line has the delimiter, and has it first
        lines = text.splitlines()
        delimiter = max(",;\t", key=lambda one: (sum(one in line for line in lines), -(text + one).index(one)))
    table = csv.reader(io.StringIO(text, newline=""), delimiter=delimiter, skipinitialspace=True)
    rows = [(f"line {table.line_num}", [cell.strip() for cell in row]) for row in table if "".join(row).strip()]
    return rows[1:] if rows and _is_header(rows[0][1]) else rows


def _is_header(row: list[str]) -> bool:
    """Recognizes a header that is no valid pair of IDs, such as `Old ID,New ID` or `email,User ID`."""
    return len(row) > 1 and (" " in row[0] or row[1].lower().endswith(" id"))


def write_template(report: Path, rows: Iterable[tuple[str, str, str, str]]) -> Path:
    """Writes a file next to the report. It never replaces one, which the operator may have filled in."""
    table = csv.writer(text := io.StringIO())
    table.writerow(("Old ID", "New ID", "Name", "Email"))
    for old, new, *hints in rows:  # a spreadsheet would run a name that starts like a formula
        table.writerow((old, new, *(re.sub("^(?=[=+@-])", "'", one_line(hint)) for hint in hints)))
    content = text.getvalue().encode("utf-8-sig", "replace")
    paths = (report.with_name(f"{report.stem}-users{f'-{n}' if n > 1 else ''}.csv") for n in itertools.count(1))
    path = next(path for path in paths if not path.exists() or path.read_bytes() == content)
    with open(path, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
        file.write(content)
    return path
