"""What needs no native library. tests/sdk/python_encryption.test.mjs runs the bot."""

import asyncio
import base64
import contextlib
import json
from unittest import mock

import httpx
import pytest

from parley_server import ParleyError
from parley_server.encryption import EncryptedBot, _bot, _state


def test_only_the_oldest_message_that_waits_for_its_key_is_dropped(tmp_path, monkeypatch):
    monkeypatch.setattr(_state, "WAITING_MAX", 2)
    with contextlib.closing(_state.State(tmp_path / "state.db")) as state:
        with state.transaction():
            for seq in (1, 2, 3, 4):
                state.add({"chat": "g:1", "seq": seq})
        dropped = [[one["seq"] for one in state.postpone(state.first_ready()[0], "no_key")] for _ in range(3)]
        assert dropped == [[], [], [1]]
        state.retry("g:1", range(3, 4))
        assert (state.first_ready()[1]["seq"], state.count_ready()) == (3, 2)
        assert state.placeholders() == [{"chat": "g:1", "seq": 2, "undecryptable": "no_key"}]


def test_dropping_a_lost_message_keeps_the_one_that_reuses_its_seq(tmp_path, monkeypatch):
    monkeypatch.setattr(_state, "WAITING_MAX", 1)
    with contextlib.closing(_state.State(tmp_path / "state.db")) as state:
        with state.transaction():
            for seq, era in ((7, "old"), (6, "new"), (7, "new")):
                state.add({"chat": "g:1", "seq": seq, "era": era})
        for _ in range(2):
            state.postpone(state.first_ready()[0], "no_key")
        assert [one["seq"] for one in state.placeholders()] == [6]
        assert state.first_ready()[1] == {"chat": "g:1", "seq": 7, "era": "new"}


@pytest.mark.parametrize(("options", "expected"), [({}, False), ({"keep_sessions": True}, True)])
def test_sessions_are_kept_only_with_the_option(tmp_path, monkeypatch, options, expected):
    library = mock.AsyncMock()
    library.call.side_effect = InterruptedError  # ends the start before its first request
    monkeypatch.setattr(_bot, "load", mock.Mock())
    monkeypatch.setattr(_bot, "Library", mock.Mock(return_value=library))
    bot = EncryptedBot("https://chat.test", "bot", "token", folder=tmp_path, recovery_key="A" * 43, **options)
    with pytest.raises(InterruptedError):
        asyncio.run(bot.__aenter__())
    assert library.call.call_args.args == ("open",)
    assert library.call.call_args.kwargs["keep_sessions"] is expected


WELCOME = {"type": "welcome", "user": "bot", "features": ["remove_reactions"]}
ONE, TWO = {"tenant": "org-1"}, {"tenant": "org-2"}
PROVIDER, OTHER_PROVIDER = {"iss": "https://one.test"}, {"iss": "https://two.test"}


async def log_in(folder, claims, welcome, requests):
    """Opens and closes a bot whose token has the claims, against a mock server with these fields in `welcome`."""

    async def respond(request):
        requests.append(request)
        frames = [WELCOME | welcome, {"session": "1", "answer": 1}]
        return httpx.Response(200, text="\n".join(map(json.dumps, frames)))

    token = f"e30.{base64.urlsafe_b64encode(json.dumps({'sub': 'bot', **claims}).encode()).decode().rstrip('=')}.x"
    async with (
        httpx.AsyncClient(transport=httpx.MockTransport(respond)) as http,
        EncryptedBot("https://chat.test", "bot", token, folder=folder, recovery_key="A" * 43, http_client=http),
    ):
        pass


@pytest.fixture
def no_library(monkeypatch):
    monkeypatch.setattr(_bot, "load", mock.Mock())
    monkeypatch.setattr(_bot, "Library", mock.Mock(return_value=mock.AsyncMock(notify=mock.Mock())))


@pytest.mark.usefixtures("no_library")
@pytest.mark.parametrize(("first", "sent"), [("valid", ["valid"]), ("revoked", ["revoked", "fresh"])])
def test_only_a_rejected_token_is_replaced_by_a_fresh_one(tmp_path, first, sent):
    tokens = []

    def respond(request):
        tokens.append(request.headers["Authorization"].removeprefix("Bearer "))
        if tokens[-1] == "revoked":
            return httpx.Response(401, json={"type": "error", "name": "unauthorized", "retry": "reauth"})
        return httpx.Response(200, text="\n".join(map(json.dumps, [WELCOME, {"session": "1", "answer": 1}])))

    async def start():
        options = {"folder": tmp_path, "recovery_key": "A" * 43, "fresh_token": lambda: "fresh"}
        async with (
            httpx.AsyncClient(transport=httpx.MockTransport(respond)) as http,
            EncryptedBot("https://chat.test", "bot", lambda: first, http_client=http, **options),
        ):
            pass

    asyncio.run(start())
    assert tokens == sent


@pytest.mark.usefixtures("no_library")
@pytest.mark.parametrize(
    ("first", "second", "polls"),
    [
        ((ONE, ONE), (TWO, TWO), 0),
        ((ONE, {}), (TWO, {}), 0),
        (({}, {}), (TWO, TWO), 0),
        ((ONE, ONE), ({}, {}), 1),
        ((PROVIDER, ONE), (OTHER_PROVIDER, TWO), 1),
    ],
)
def test_a_folder_refuses_another_tenant_and_stays_unchanged(tmp_path, first, second, polls):
    asyncio.run(log_in(tmp_path, *first, []))
    before, requests = (tmp_path / "state.db").read_bytes(), []
    with pytest.raises(ParleyError, match="belongs to the tenant") as refusal:
        asyncio.run(log_in(tmp_path, *second, requests))
    assert (refusal.value.name, len(requests)) == ("wrong_user", polls)
    assert (tmp_path / "state.db").read_bytes() == before
    asyncio.run(log_in(tmp_path, *first, []))


@pytest.mark.usefixtures("no_library")
def test_a_server_that_is_too_old_is_refused_after_one_poll(tmp_path):
    requests = []
    with pytest.raises(ParleyError, match="unsupported: the server is too old"):
        asyncio.run(log_in(tmp_path, {}, {"features": ["clear"]}, requests))
    assert len(requests) == 1


@pytest.mark.usefixtures("no_library")
def test_a_folder_accepts_its_tenant_from_any_issuer(tmp_path):
    for claims, welcome in [(PROVIDER, ONE), (OTHER_PROVIDER, ONE), (ONE, ONE)]:
        asyncio.run(log_in(tmp_path, claims, welcome, []))
