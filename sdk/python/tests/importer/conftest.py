import json
from types import SimpleNamespace

import pytest
from importer.exports import write_folder

from parley_server import Backend
from parley_server.importer.cli import main


@pytest.fixture(autouse=True)
def no_certificates(monkeypatch, tmp_path):
    """No test uses TLS, and loading the trusted certificates takes most of the time of a small import."""
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path))


@pytest.fixture
def run(tmp_path_factory, capsys):
    """Runs the command on a path or a dict of files, and returns its output and report. A status of None is any."""

    def run(source, export, *options, status=0):
        folder = tmp_path_factory.mktemp("run")
        path = write_folder(folder / "export", export) if isinstance(export, dict) else export
        result = main([source, str(path), "--report", str(folder / "report"), *map(str, options)])
        out, err = capsys.readouterr()
        assert status in (None, result), out + err
        log = options[options.index("--report") + 1] if "--report" in options else folder / "report"
        items = map(json.loads, log.read_text().splitlines())
        report = "\n".join(map("{what}: {where}: {reason}".format_map, items))
        return SimpleNamespace(out=out, err=err, report=report, folder=folder)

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

    def snapshot(self):
        """Returns each chat's members and its entries after `created`, without what comes from the server's clock."""

        def stable(entry):
            entry.pop("last_reply_ms", None)  # the data of release 1.1.0 lacks it
            return entry | {"message_id": 0} | ({"ts_ms": 0} if entry.get("kind") in ("rules", "role") else {})

        chats = [item["chat"] for item in self.items("chat.list")]
        return {chat: (self.roles(chat), list(map(stable, self.entries(chat)[1:]))) for chat in chats}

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
