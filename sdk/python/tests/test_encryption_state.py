"""What needs no native library. tests/sdk/python_encryption.test.mjs runs the bot."""

import asyncio
import contextlib
from unittest import mock

import pytest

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
