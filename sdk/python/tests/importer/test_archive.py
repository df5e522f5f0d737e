import io
import json
import unicodedata

import pytest
from importer.exports import say, workspace, write_folder, write_zip

from parley_server.importer import json_reader

EXPORT = workspace([say(1, "UA", "olá"), say(2, "UB", "hi")], name="são")


def undeclared(path, files, folder):
    """Writes a zip in which the chat's folder has the given bytes, without the UTF-8 flag."""
    stand_in = "#" * len(folder)
    write_zip(path, [(name.replace("são", stand_in), content) for name, content in files.items()])
    path.write_bytes(path.read_bytes().replace(stand_in.encode(), folder))
    return path


def test_every_packaging_gives_the_same_history(site, run, tmp_path):
    mac = {f"My export/{name}": content for name, content in EXPORT.items()}
    mac |= {"__MACOSX/My export/são/._2020-09-13.json": b"\0\5", "My export/.DS_Store": b"\0"}
    windows = {f"export/{name}".replace("/", "\\"): content for name, content in EXPORT.items()}
    plain = write_zip(tmp_path / "plain.zip", EXPORT.items())
    for export in (
        plain,
        EXPORT,
        {unicodedata.normalize("NFD", name): json.dumps(value).encode("utf-16") for name, value in EXPORT.items()},
        undeclared(tmp_path / "mac.zip", mac, unicodedata.normalize("NFD", "são").encode()),
        undeclared(tmp_path / "windows.zip", windows, "são".encode("cp850")),
        write_zip(tmp_path / "twice.zip", [("plain.zip", plain.read_bytes())]),
    ):
        assert "Nothing was dropped" in run("slack", export).out
        assert site.bodies() == ["olá", "hi"]
        run("slack", export, "--delete")


def test_damage_is_named_with_its_position(run, tmp_path):
    result = run("slack", EXPORT | {"são/2020-09-01.json": b'[\n{"ts": oops}]'}, "--dry-run", status=1)
    assert "são/2020-09-01.json, line 2, column 8: invalid JSON" in result.err
    assert "2 messages" in result.out
    result = run("slack", EXPORT | {"users.json": b'[{"id": "UA"}'}, "--dry-run", status=1)
    assert "users.json, line 1, column 14" in result.err
    assert not result.out
    path = write_zip(tmp_path / "bad.zip", EXPORT.items())
    data = path.read_bytes()
    for content, error in ((data[:200], "bad.zip: the zip is damaged"), (data[:60] + b"??" + data[62:], "users.json")):
        path.write_bytes(content)
        assert error in run("slack", path, "--dry-run", status=1).err


def test_an_export_cannot_read_other_files(run, tmp_path):
    outside = write_folder(tmp_path / "outside", {"2020-09-13.json": [say(1, "UA", "secret")]})
    channels = [{"id": f"C{n}", "name": name} for n, name in enumerate(["../outside", str(outside), "link"])]
    folder = write_folder(tmp_path / "export", {"channels.json": channels})
    (folder / "link").symlink_to(outside)
    result = run("slack", folder, "--dry-run", status=1)
    assert "The export has 3 chats." in result.out
    assert "link: symbolic links are not followed" in result.err


@pytest.mark.parametrize("chunk", [2, 3, 7, 64])
def test_values_and_positions_do_not_depend_on_chunks(monkeypatch, chunk):
    monkeypatch.setattr(json_reader, "_CHUNK", chunk)
    values = [{"a": "é😀\0" * 20, "b": [True, None, -1.5e30]}, 123456, "x"]
    text = "[\n " + ",\n ".join(json.dumps(value, ensure_ascii=False) for value in values) + "]"
    reader = json_reader.JsonReader("f", io.BytesIO(text.encode()))
    expected = [(f"f, line {line}, column 2", value) for line, value in enumerate(values, 2)]
    assert [(where, reader.value()) for where in reader.items()] == expected
