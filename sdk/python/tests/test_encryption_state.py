"""What needs no native library. tests/sdk/python_encryption.test.mjs runs the bot."""

import contextlib

from parley_server.encryption import _state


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
