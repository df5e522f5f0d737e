import json
from types import SimpleNamespace

import pytest
from importer.exports import write_folder

from parley_server import Backend
from parley_server.importer.cli import main


@pytest.fixture
def run(tmp_path_factory, capsys):
    """Runs the command on a path or a dict of files, and returns its output and report."""

    def run(source, export, *options, status=0):
        folder = tmp_path_factory.mktemp("run")
        path = write_folder(folder / "export", export) if isinstance(export, dict) else export
        result = main([source, str(path), "--report", str(folder / "report"), *map(str, options)])
        out, err = capsys.readouterr()
        assert result == status, out + err
        items = map(json.loads, (folder / "report").read_text().splitlines())
        return SimpleNamespace(out=out, err=err, report="\n".join(map("{what}: {where}: {reason}".format_map, items)))

    return run


class Site(Backend):
    def entries(self, chat="slack:C1", **fields):
        return list(self.items("history", chat=chat, from_start=True, limit=200, **fields))

    def texts(self, chat="slack:C1", **fields):
        return [entry for entry in self.entries(chat, **fields) if entry.get("kind") == "text"]

    def bodies(self, chat="slack:C1", **fields):
        return [entry.get("body") for entry in self.texts(chat, **fields)]

    def roles(self, chat="slack:C1"):
        return {member["user"]: member["role"] for member in self.items("members", chat=chat)}

    def direct(self):
        (chat,) = [item["chat"] for item in self.items("chat.list", kind="direct")]
        return chat


@pytest.fixture
def start_site(start_server, monkeypatch, request):
    """Starts a server, which the command then uses, and returns a client for it."""

    def start(**settings):
        server = start_server(**settings)
        monkeypatch.setenv("PARLEY_URL", server.url)
        monkeypatch.setenv("PARLEY_KEY", server.key)
        site = Site(server.url, server.key)
        site.server = server
        request.addfinalizer(site.close)
        return site

    return start


@pytest.fixture
def site(start_site):
    return start_site()
