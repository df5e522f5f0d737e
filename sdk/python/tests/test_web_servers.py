"""Runs the README's Django views in real web servers, for several users at once."""

import os
import re
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import httpx
import jwt
import pytest
from live_server import ROOT

from parley_server import Backend

VIEWS = re.search(r"(?ms)^## Django.*?^```python\n(.*?)^```", (ROOT / "sdk/python/README.md").read_text("utf-8"))[1]
GUNICORN = "gunicorn django_site:wsgi --preload --no-control-socket --bind fd://{fd}"
COMMANDS = {
    "gunicorn-sync": f"{GUNICORN} --workers 4",
    "gunicorn-threads": f"{GUNICORN} --workers 2 --threads 2",
    "uvicorn": "uvicorn django_site:asgi --no-access-log --workers 2 --fd {fd}",
}


@pytest.fixture(params=COMMANDS)
def site(request, server):
    (server.data.parent / "views.py").write_text(VIEWS)
    path = f"{os.environ['PYTHONPATH']}:{ROOT / 'sdk/python/tests'}"
    env = os.environ | {"PARLEY_URL": server.url, "PARLEY_KEY": server.key, "PYTHONPATH": path}
    with socket.create_server(("127.0.0.1", 0)) as listener:
        fd, url = listener.fileno(), f"http://127.0.0.1:{listener.getsockname()[1]}"
        command = [sys.executable, "-m", *COMMANDS[request.param].format(fd=fd).split()]
        with (
            subprocess.Popen(command, cwd=server.data.parent, env=env, pass_fds=[fd]) as process,
            httpx.Client(base_url=url, timeout=60, headers={"Connection": "close"}) as client,
        ):
            yield client
            process.terminate()


def test_each_user_sees_only_their_own_chat(site, server, backend):
    def visit(user):
        chat, headers = backend.chat_create(members=[user])["chat"], {"X-User": str(user)}
        descriptors = []
        for turn in range(25):
            body = f"{turn} of {user}"
            sent = site.post(f"/send/{chat}", data={"body": body}, headers=headers).raise_for_status()
            assert (sent.json()["chat"], sent.json()["seq"]) == (chat, turn + 2)
            last = site.get(f"/history/{chat}", headers=headers).raise_for_status().json()["messages"][-1]
            assert (last["sender"], last["body"]) == (str(user), body)
            descriptors.append(int(sent.headers["X-Descriptors"]))
        assert max(descriptors) < descriptors[0] + 20
        token = site.get("/token", headers=headers).json()["token"]
        assert jwt.decode(token, options={"verify_signature": False})["sub"] == str(user)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(visit, range(1, 5)))

    server.revoke("1")
    with Backend(server.url, site.get("/token", headers={"X-User": "1"}).json()["token"]) as user:
        assert user.chats()["chats"]
