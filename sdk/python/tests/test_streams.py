import asyncio
import inspect
import threading
import time

import pytest
from clients import Proxy, forward, lose_response
from live_server import until

from parley_server import AsyncBackend, ParleyError


@pytest.fixture
def stored(backend, chat):
    """Returns a message from the history."""
    return lambda seq=2: next(backend.iter_history(chat=chat, after=seq - 1), {})


def summary(message):
    return message.get("body"), message.get("stream")


def test_readers_see_text_and_patches_while_the_iterator_waits(connect, chat, stored):
    def pieces():
        yield from ["Hi ", None, b"\xc3", b"\xa9", {"metadata_patch": {"tool": "search"}}, "\ud83d"]
        until(lambda: summary(stored()) == ("Hi é", "open") and stored().get("metadata") == {"tool": "search"})
        yield from ["\ude00", {"metadata_patch": {"tool": None}}, {"metadata_patch": {"cite": [1]}}]

    assert connect().stream(pieces(), chat=chat, as_="ann")["state"] == "finished"
    assert (*summary(stored()), stored()["metadata"], stored()["sender"]) == (
        "Hi é😀",
        "finished",
        {"cite": [1]},
        "ann",
    )


def test_pieces_are_joined_limited_and_retried(connect, chat, stored):
    proxy = Proxy(lose_response, forward, lose_response, forward)
    start = time.monotonic()
    connect(proxy).stream(["😀" * 5000, *"x" * 2000], chat=chat)
    pieces = {body["index"]: body["text"] for body in proxy.bodies if "index" in body}
    assert len(pieces) <= 25 * (time.monotonic() - start)
    assert max(len(text.encode()) for text in pieces.values()) == 8192
    assert summary(stored()) == ("😀" * 5000 + "x" * 2000, "finished")


def test_an_error_of_the_iterator_interrupts_after_its_text(connect, chat, stored):
    def pieces(text):
        yield text
        raise ParleyError("offline", "a tool failed")

    for text in ("half", None):
        with pytest.raises(ParleyError, match="a tool failed"):
            connect().stream(pieces(text), chat=chat)
    assert summary(stored()) == ("half", "interrupted")
    assert stored(4)["deleted"]


def test_an_invalid_piece_interrupts(connect, chat, stored):
    with pytest.raises(TypeError, match="got dict; yield the chunk's text"):
        connect().stream(["a", {"text": "b"}], chat=chat)
    assert summary(stored()) == ("a", "interrupted")
    with pytest.raises(ParleyError, match="text_too_long"):
        connect().stream(["x" * 200_001], chat=chat)


def test_a_rejected_piece_interrupts(connect, chat, stored):
    with pytest.raises(ParleyError, match="refused"):
        connect(Proxy(forward, forward, {"type": "error", "name": "refused"}, forward)).stream(["x" * 3000], chat=chat)
    assert stored()["stream"] == "interrupted"


def test_invalid_arguments_create_no_message(connect):
    client = connect(proxy := Proxy({}))
    for pieces, fields, cause in [
        ([], {"body": "a"}, "body"),
        ([], {"restart": True}, "client_msg_id"),
        (7, {}, "int"),
    ]:
        with pytest.raises((TypeError, ValueError), match=cause):
            client.stream(pieces, chat="c", **fields)
    assert not proxy.requests


def endless(action):
    action()
    while True:
        yield "x"
        time.sleep(0.01)


def test_a_stop_closes_the_iterator(connect, backend, chat):
    pieces = endless(lambda: backend.stream_stop(chat=chat, seq=2, as_="ann"))
    assert connect().stream(pieces, chat=chat)["state"] == "stopped"
    until(lambda: inspect.getgeneratorstate(pieces) == "GEN_CLOSED")


def test_a_deletion_ends_the_call(connect, backend, chat):
    with pytest.raises(ParleyError, match="not_found"):
        connect().stream(endless(lambda: backend.message_delete(chat=chat, seq=2)), chat=chat)


def test_a_second_writer_conflicts_unless_it_restarts(connect, backend, chat, stored):
    client, message = connect(), {"chat": chat, "client_msg_id": "re"}
    backend.send(stream=True, **message)
    for index in (1, 2):
        backend.stream_append(chat=chat, seq=2, index=index, text="old")
    with pytest.raises(ParleyError, match="conflict"):
        client.stream(["old"], **message)
    assert summary(stored()) == ("oldold", "open")

    sent = client.stream(["new"], restart=True, **message)
    assert (sent["client_msg_id"], stored()["deleted"]) == ("re.2", True)
    unread = endless(lambda: pytest.fail("a finished reply was generated again"))
    assert client.stream(unread, restart=True, **message)["seq"] == sent["seq"]
    assert inspect.getgeneratorstate(unread) == "GEN_CLOSED"
    assert client.stream(["other"], chat=chat, client_msg_id="re.2")["state"] == "finished"
    assert summary(stored(sent["seq"])) == ("new", "finished")


def test_every_request_of_a_stream_keeps_app_user(connect, chat, stored):
    client, message = connect(), {"chat": chat, "client_msg_id": "re", "as_": "app", "app_user": True}
    client.stream([], **message)
    sent = client.stream(["new"], restart=True, **message)
    assert summary(stored(sent["seq"])) == ("new", "finished")


def test_a_restart_replaces_a_finished_reply_that_is_empty(connect, chat, stored):
    client, message = connect(), {"chat": chat, "client_msg_id": "re", "as_": "ann", "moderated": True}
    client.stream([], **message)
    assert client.stream(["new"], **message)["seq"] == 2
    sent = client.stream(["new"], restart=True, **message)
    assert (sent["client_msg_id"], stored()["deleted"]) == ("re.2", True)
    assert summary(stored(sent["seq"])) == ("new", "finished")


def test_a_restart_keeps_a_reply_that_only_its_sender_has_deleted(connect, chat):
    client, message = connect(), {"chat": chat, "client_msg_id": "re", "as_": "ann"}
    client.stream(["old"], **message)
    client.message_delete(chat=chat, seq=2, for_me=True, as_="ann")
    assert client.stream(["new"], restart=True, **message)["seq"] == 2


@pytest.mark.parametrize("kind", ["metadata", "file", "edited", "stopped", "unreadable"])
def test_a_restart_keeps_other_replies_without_pieces(connect, server, backend, chat, stored, kind):
    message = {"chat": chat, "client_msg_id": "re"}
    if kind == "file":
        message["attachments"] = [{"ref": "app:1", "content_type": "image/png", "size": 1}]
    backend.send(stream=True, **message)
    if kind == "stopped":
        backend.stream_stop(chat=chat, seq=2)
    backend.stream_finish(chat=chat, seq=2, metadata_patch={"tool": "search"} if kind == "metadata" else None)
    if kind == "edited":
        backend.message_edit(chat=chat, seq=2, body="later")
    client = connect(key=server.make_key(f"send-{chat[-8:]}", "send")) if kind == "unreadable" else connect()
    assert client.stream(["new"], restart=True, **message)["seq"] == 2
    assert "deleted" not in stored()


def test_a_restart_interrupts_a_message_that_it_may_not_delete(connect, backend, chat, stored):
    backend.send(chat=chat, client_msg_id="re", stream=True)
    backend.stream_append(chat=chat, seq=2, index=1, text="old")
    client = connect(Proxy(forward, forward, forward, {"type": "error", "name": "denied"}, forward))
    assert client.stream(["new"], chat=chat, client_msg_id="re", restart=True)["client_msg_id"] == "re.2"
    assert summary(stored()) == ("old", "interrupted")


def test_one_message_is_sent_if_streams_are_unsupported(connect, chat, stored):
    client = connect(Proxy({"type": "error", "name": "unsupported"}, forward))
    pieces = ["a" * 3000, {"metadata_patch": {"tool": None, "cite": 1}}, "b"]
    assert client.stream(pieces, chat=chat, metadata={"tool": "x", "model": "m"})["state"] == "finished"
    assert (*summary(stored()), stored()["metadata"]) == ("a" * 3000 + "b", None, {"cite": 1, "model": "m"})


def test_a_blocking_source_stays_on_the_callers_thread_and_learns_of_a_stop(backend, chat):
    seen = []

    def pieces(ended):
        backend.stream_stop(chat=chat, seq=2, as_="ann")
        seen.append((threading.current_thread(), ended.wait(60)))
        yield "late"

    assert backend.stream(pieces, chat=chat)["state"] == "stopped"
    assert seen == [(threading.current_thread(), True)]


def test_ctrl_c_interrupts(backend, chat, stored):
    def pieces():
        yield "half"
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        backend.stream(pieces(), chat=chat)
    until(lambda: summary(stored()) == ("half", "interrupted"), 20)  # the server's own timeout is 30 s


@pytest.mark.parametrize("state", ["stopped", "interrupted"])
def test_a_waiting_asynchronous_generator_is_cancelled(server, chat, stored, state):
    cleaned = []

    async def pieces():
        try:
            yield "half"
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0.01)
            cleaned.append(True)

    async def main():
        async with AsyncBackend(server.url, server.key) as client:
            call = asyncio.create_task(client.stream(pieces(), chat=chat))
            await asyncio.to_thread(until, lambda: stored().get("body"))
            if state == "stopped":
                await client.stream_stop(chat=chat, seq=2, as_="ann")
            else:
                call.cancel()
            await asyncio.wait([call], timeout=60)
            assert ("interrupted" if call.cancelled() else call.result()["state"]) == state
        assert cleaned
        assert asyncio.all_tasks() == {asyncio.current_task()}

    asyncio.run(main())
    assert summary(stored()) == ("half", state)


def test_a_cancellation_during_the_start_leaves_no_open_message(server, chat, stored):
    async def main():
        async with AsyncBackend(server.url, server.key) as client:
            call = asyncio.create_task(client.stream(["text"], chat=chat))
            await asyncio.sleep(0)
            call.cancel()
            await asyncio.wait([call])

    asyncio.run(main())
    assert stored()["deleted"]
