"""Follows the README outside the checkout: both installations, the first program and the bot.

Also runs the Python samples of the guides.
"""

import base64
import os
import re
import shlex
import shutil
import socket
import subprocess
import sys

import httpx
import pytest
from live_server import ROOT, until

from parley_server import Backend

README = (ROOT / "sdk/python/README.md").read_text(encoding="utf-8")
PROGRAM, _, BOT, CONFIG, ENCRYPTED_BOT = re.findall(r"(?ms)^```\w+\n(.*?)^```", README)
WHEEL, GIT_URL, _ = (shlex.split(line)[0] for line in re.findall(r"pip install (.*)", README))
GUIDES = "".join(page.read_text(encoding="utf-8") for page in sorted(ROOT.glob("docs/guides/*.md")))
SAMPLES = "from parley_server import Backend\n" + "".join(re.findall(r"(?s)\*Python\*\*\n\n```python(.*?)```", GUIDES))


def run(folder, *command, status=0, **variables):
    env = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"} | variables
    result = subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True)
    assert result.returncode == status, result.stdout + result.stderr
    return result.stdout


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    """A Git repository with the SDK as it is in the working tree, and the wheel that release.sh builds from it."""
    folder = tmp_path_factory.mktemp("repository")
    shutil.copytree(ROOT / "sdk/python", folder / "sdk/python", ignore=shutil.ignore_patterns(".*"))
    run(ROOT, "cp", "--parents", ".gitignore", "scripts/release.sh", "scripts/toolchains.sh", "mesh/version.h", folder)
    for command in ("init", "add .", "-c user.name=Test -c user.email=test@localhost commit --no-gpg-sign -m SDK"):
        run(folder, "git", *command.split())
    run(folder, "scripts/release.sh", "python")
    return folder


@pytest.mark.parametrize("source", [WHEEL, GIT_URL], ids=["wheel", "git"])
def test_the_package_works_in_a_fresh_environment(server, repository, tmp_path, source):
    python = tmp_path / "venv/bin/python"
    run(tmp_path, sys.executable, "-m", "venv", "--without-pip", "venv")
    install = [sys.executable, "-m", "pip", "--python", python, "install", "--no-compile"]
    run(repository / "build/artifacts", *install, source.replace("/path/to/parley", str(repository)))
    output = run(server.data.parent, python, "-c", PROGRAM, PARLEY_URL=server.url, PARLEY_KEY=server.key)
    assert output.startswith("Thanks!\nOrder 17 is paid.\ncreated\neyJ")
    assert list(tmp_path.glob("venv/lib/*/site-packages/parley_server/py.typed"))
    assert "slack" in run(tmp_path, python.with_name("parley-import"), "--help")


def test_the_token_of_the_first_program_is_valid_after_a_revocation(start_server):
    server = start_server()
    server.revoke("ann")
    variables = {"PARLEY_URL": server.url, "PARLEY_KEY": server.key, "PYTHONPATH": os.environ["PYTHONPATH"]}
    output = run(server.data.parent, sys.executable, "-c", PROGRAM, **variables)
    with Backend(server.url, output.split()[-1]) as ann:
        assert ann.chats()["chats"]


def test_the_types_accept_the_readme_and_find_mistakes(tmp_path):
    mistakes = ["send(bdoy='a')", "history()", "send(body=1)", "send(to='a')['sqe']", "chats(kind='room')"]
    keys = "import uuid; from backend import parley; parley.chat_create(as_=uuid.uuid4(), members={1, 2})"
    wrong = keys + "".join(f"\nparley.{call}" for call in mistakes)
    programs = {"backend": PROGRAM, "bot": BOT, "encrypted": ENCRYPTED_BOT, "samples": SAMPLES, "wrong": wrong}
    for name, text in programs.items():
        (tmp_path / f"{name}.py").write_text(text)
    output = run(tmp_path, sys.executable, "-m", "mypy", "--strict", ".", status=1, PYTHONPATH=os.environ["PYTHONPATH"])
    assert re.findall(r"(?m)^(\S+): error", output) == [f"wrong.py:{line + 2}" for line in range(len(mistakes))], output


def test_the_samples_of_the_guides_work(start_server, capsys):
    server, samples = start_server(), {}
    exec(SAMPLES, samples)
    with Backend(server.url, server.key, strict=True) as parley:
        samples["suggest_lunch"](parley)
        chat = parley.send(as_="bob", to="ann", body="Fine.")["chat"]
        assert samples["print_page"](parley, chat) is None
        assert capsys.readouterr().out == "ann: Lunch at noon?\nann: Or at one.\nbob: Fine.\n"

        samples["send_document"](parley, chat, b"%PDF")
        message = parley.history(as_="bob", chat=chat)["messages"][-1]
        assert samples["load_document"](parley, chat, message["seq"], message["attachments"][0]["ref"]) == b"%PDF"

        members = parley.members(as_="dan", chat=samples["set_up_group"](parley))["members"]
        assert [member["role"] for member in members] == ["owner", "admin", "member", "member"]
        assert parley.chat_join(as_="sue", invite=samples["start_channel"](parley))["name"] == "news"


@pytest.fixture
def bot(start_server):
    """Yields a client of the bot's server, and the bot's URL."""
    server = start_server()
    with socket.create_server(("127.0.0.1", 0)) as listener, Backend(server.url, server.key) as backend:
        port, fd = listener.getsockname()[1], listener.fileno()
        server.kill()
        (server.data / "hook.key").touch(0o600)
        (server.data / "hook.key").write_bytes(base64.encodebytes(os.urandom(32)))
        with (server.data / "cluster.conf").open("a") as config:
            config.write(CONFIG.replace("8000", str(port)))
        server.start()
        (server.data.parent / "bot.py").write_text(BOT)
        env = os.environ | {"PARLEY_URL": server.url, "PARLEY_KEY": server.make_key("bot", "read,send,manage,as")}
        command = [sys.executable, "-m", "uvicorn", "bot:app", "--fd", str(fd)]
        with subprocess.Popen(command, cwd=server.data.parent, env=env, pass_fds=[fd]) as process:
            yield backend, f"http://127.0.0.1:{port}/parley"
            process.kill()


def test_the_bot_streams_one_reply_to_each_message(bot):
    backend, url = bot
    assert httpx.post(url, json={}, timeout=60).status_code == 401
    chat = backend.send(as_="ann", to="app", body="word " * 1000)["chat"]

    def replies():
        return [
            one for one in backend.iter_history(chat=chat, after=0) if (one["sender"], one["kind"]) == ("app", "text")
        ]

    [first] = until(lambda: [one for one in replies() if one.get("body", "").startswith("You said: word")])
    backend.stream_stop(as_="ann", chat=chat, seq=first["seq"])
    backend.send(as_="ann", chat=chat, body="héllo there")
    until(lambda: replies()[-1].get("body") == "You said: héllo there" and replies()[-1]["stream"] != "open")
    assert [one["stream"] for one in replies()] == ["stopped", "finished"]
