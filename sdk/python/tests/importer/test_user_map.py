import csv
import re

import pytest
from importer.exports import workspace

from parley_server.importer.model import Failure
from parley_server.importer.user_map import read_mapping


@pytest.mark.parametrize(
    "text",
    [
        "UA,ann,Ann Lee\nUB,bob,Bob;the;very;first;of;his;name",
        "sep=;\r\nOld ID;New ID;Name\r\nUA;ann;Lee, Ann, Dr\r\nUB;bob;\r\nUC;;Cat\r\n",
        '\ufeff"sep=|"\nUA|ann|"two\nlines"\nUB|bob',
        "email,User ID,Name\nUA,ann,Ann\nUB,bob,Bob",
        "UA\tann\ta,b\nUB\tbob\tc,d",
    ],
)
def test_a_spreadsheet_can_have_further_columns(tmp_path, text):
    (path := tmp_path / "map.csv").write_bytes(text.encode())
    assert read_mapping(path) == {"UA": "ann", "UB": "bob"}


@pytest.mark.parametrize(
    "cell", ["#N/A", "#NV", "#DIV/0!", "#NAME?", "#####", "Err:502", "1.23457E+17", "1,2E+17", "1001.0", "1,001"]
)
@pytest.mark.parametrize("row", ["UB;{}", "{};bob"])
def test_a_cell_that_a_spreadsheet_has_damaged_is_an_error(tmp_path, row, cell):
    (path := tmp_path / "map.csv").write_text(f"UA;ann\n{row.format(cell)}\n")
    with pytest.raises(Failure, match=f"line 2: {re.escape(cell)} is a .*spreadsheet"):
        read_mapping(path)


def test_ids_that_only_resemble_damaged_cells_are_kept(tmp_path):
    ids = ["1001", "0012", "1234e17", "#1234", "nan", "1.5", "123457000000000000"]
    (path := tmp_path / "map.csv").write_text("".join(f"U{i},{id}\n" for i, id in enumerate(ids)))
    assert list(read_mapping(path).values()) == ids
    path.write_text('{"UA": "1001.0"}')
    assert read_mapping(path) == {"UA": "1001.0"}


def test_missing_users_are_reported_and_the_template_completes_the_mapping(run, tmp_path):
    export = workspace([])
    export["users.json"][2]["profile"]["real_name"] = "=Cat"
    (path := tmp_path / "map.csv").write_text("UA,ann\nBob@x.example,bob")
    result = run("slack", export, "--dry-run", "--user-map", path)
    assert result.report == "unmapped user: UC: --user-map lacks this user, who keeps the old ID"
    template = result.folder / "report-users.csv"
    assert str(template) in result.out
    rows = list(csv.reader(template.read_text("utf-8-sig").splitlines()))
    assert rows[1:3] == [["UC", "", "'=Cat", "Cat@x.example"], ["UA", "ann", "Ann", "Ann@x.example"]]
    template.write_text(filled := template.read_text().replace("UC,,", "UC,cat,"))
    assert "Nothing was dropped" in run("slack", export, "--dry-run", "--user-map", template).out
    assert "report-users-2.csv" in run("slack", export, "--dry-run", "--report", result.folder / "report").out
    assert template.read_text() == filled
