import asyncio
import pickle
import re
import socket
import time
import uuid
from datetime import date

import httpx
import pytest
from clients import Proxy, forward, lose_response, status
from live_server import until

from parley_server import AsyncBackend, Backend, ParleyError, ParleyWarning


def limited(after_ms):
    return status(429, json={"type": "error", "name": "rate_limited", "retry": "same", "after_ms": after_ms})


def test_every_request_of_the_server_has_a_method(connect, server):
    paths = sorted(
        httpx.get(f"{server.url}/v1/openapi.json", timeout=60).json()["paths"].keys() - {"/v1/poll", "/v1/events"}
    )
    client = connect(proxy := Proxy({}))
    for path in paths:
        getattr(client, path.removeprefix("/v1/").replace(".", "_"))()
    sent = [request.url.path for request in proxy.requests]
    sent.remove("/v1/ping")  # the first request with `changed` follows one
    assert sent == paths


def test_a_send_whose_response_is_lost_is_stored_once(connect, chat):
    client = connect(Proxy(lose_response, status(502, text="<html>"), forward))
    assert client.send(chat=chat, body="once", as_="ann", reply_to=None)["dup"]
    assert [(one["sender"], one["body"]) for one in client.iter_history(chat=chat, after=1)] == [("ann", "once")]


def test_a_generated_id_is_a_ulid_with_the_current_time(connect, chat, monkeypatch):
    client = connect()
    monkeypatch.setattr(time, "time_ns", lambda: 1_469_918_176_385_000_000)
    ids = {client.send(chat=chat, body="timed")["client_msg_id"] for _ in range(2)}
    assert [bool(re.fullmatch("01ARYZ6S41[0-9A-HJKMNP-TV-Z]{16}", id)) for id in ids] == [True, True]


def test_a_retry_waits_for_the_delay_unless_it_is_too_long(connect):
    start = time.monotonic()
    connect(Proxy(limited(300), {})).ping()
    assert time.monotonic() - start >= 0.3
    for step in (limited(60_000), status(503, headers={"Retry-After": "60"})):
        with pytest.raises(ParleyError) as caught:
            connect(Proxy(step, {})).ping()
        assert caught.value.after_ms == 60_000


def test_a_post_that_its_channels_limit_rejects_is_not_retried_after_five_seconds(connect):
    error = {"type": "error", "name": "rate_limited", "retry": "same", "after_ms": 6000, "chat_limit": "channel_posts"}
    with pytest.raises(ParleyError, match="rate_limited"):
        connect(Proxy(error, forward)).send(to="ann", body="late")


def test_a_permanent_error_is_not_retried_and_can_be_pickled(connect):
    proxy = Proxy(forward)
    with pytest.raises(ParleyError) as caught:
        connect(proxy).send(chat="missing", body="hi")
    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.name, error.code > 0) == ("not_found", True)
    assert [error.client_msg_id] == [body["client_msg_id"] for body in proxy.bodies]


def test_a_response_that_is_not_from_parley_is_an_error(connect):
    for step in (status(200, text="<html>"), status(200, json=[]), status(307, headers={"Location": "/login"})):
        with pytest.raises(ParleyError, match=r"HTTP \d+ and no parley frame"):
            connect(Proxy(step, {})).ping()


def test_a_server_that_does_not_respond_times_out(connect):
    with socket.create_server(("127.0.0.1", 0)) as silent, pytest.raises(ParleyError, match=r"offline: .*Timeout"):
        connect(url=f"http://127.0.0.1:{silent.getsockname()[1]}", timeout=0.05, retry_for=0.2).ping()


def test_a_request_is_strict_unless_the_caller_opts_out(connect):
    with pytest.raises(ParleyError, match=r"^invalid: limt: "):
        connect(proxy := Proxy(forward)).request("chats", limt=1)
    assert proxy.bodies == [{"limt": 1, "strict": True}]
    with pytest.warns(ParleyWarning, match="unknown fields limt"):
        connect(strict=False).request("chats", limt=1)


def test_a_strict_request_may_have_a_whole_ack_an_unneeded_id_and_its_own_tenant(connect):
    client = connect(proxy := Proxy(forward))
    sent = client.send(to="bob", forward=client.send(to="ann", body="Hi"))
    assert client.history(chat=sent["chat"], around=sent["seq"], limit=1)["messages"][0]["body"] == "Hi"
    client.tenant("default").request("chats", client_msg_id="a")
    assert proxy.bodies[3:] == [{"tenant": "default", "client_msg_id": "a", "strict": True}]


def test_a_request_with_changed_is_sent_only_once_the_upgrade_is_known_to_be_finalized(connect):
    before, after = ({"type": "pong", "key_features": ["moderated", *more]} for more in ([], ["erase_chats"]))
    client = connect(proxy := Proxy(before, before, {}, after, {}), strict=False)
    for fields in ({"requests": True}, {"changed": ["requests"]}):
        with pytest.raises(ParleyError, match=r"^unsupported: .*finalize"):
            client.request("settings", **fields)
    client.request("status")
    client.request("settings", requests=True)
    client.tenant("default").request("card.set", locale="de")
    types = [request.url.path.removeprefix("/v1/") for request in proxy.requests]
    assert types == ["ping", "ping", "status", "ping", "settings", "card.set"]


def test_the_features_of_a_starting_edge_are_checked_again_before_a_retry(connect):
    starting, running = ({"type": "pong", "key_features": ["moderated", *more]} for more in (["erase_chats"], []))
    unavailable = {"type": "error", "name": "unavailable", "retry": "same"}
    client = connect(proxy := Proxy(starting, unavailable, running))
    with pytest.raises(ParleyError, match=r"^unsupported: .*finalize"):
        client.request("settings", requests=True)
    assert [request.url.path.removeprefix("/v1/") for request in proxy.requests] == ["ping", "settings", "ping"]


def test_an_argument_that_cannot_be_sent_is_named(connect):
    client = connect(proxy := Proxy({}))
    for name, value in {"metadata": {"a": float("nan")}, "ts_ms": date.today(), "body": b"hi", "bdoy": "hi"}.items():
        with pytest.raises((TypeError, ValueError), match=name):
            client.send(**{name: value})
    with pytest.raises(ValueError, match="request type"):
        client.request("chat/create")
    assert not proxy.requests


@pytest.mark.parametrize(
    "options",
    [{"url": "localhost:1"}, {"url": "http://a:b@localhost"}, {"key": None}, {"key": "a b"}, {"timeout": 0}],
    ids=str,
)
def test_an_invalid_option_is_named(options):
    with pytest.raises(ValueError, match=f"^{next(iter(options))}: "):
        Backend(**{"url": "http://localhost", "key": "key"} | options)


def test_a_changed_or_ignored_argument_warns_at_the_callers_line(backend, chat):
    with pytest.warns(ParleyWarning, match="FFFD|unknown fields colour") as caught:
        backend.request("send", chat=chat, body="a\0 \ud83d \\u0000", colour=1, strict=False)
    assert [warning.filename for warning in caught] == [__file__] * 2
    assert next(backend.iter_history(chat=chat))["body"] == "a\ufffd \ufffd \\u0000"
    with pytest.raises(ParleyError, match="FFFD"):
        backend.send(chat=chat, body="\0", strict=True)


def test_iterators_follow_every_kind_of_cursor(connect):
    client, user = connect(), uuid.uuid4().hex
    chats = [client.chat_create(members=[user, "zed"])["chat"] for _ in range(3)]
    for body in "abcd":
        client.send(chat=chats[0], body=body, as_=user)
    assert [one["seq"] for one in client.iter_history(chat=chats[0], limit=2)] == [5, 4, 3, 2, 1]
    assert [one["seq"] for one in client.iter_history(chat=chats[0], limit=2, after=0)] == [1, 2, 3, 4, 5]
    assert [len(page["messages"]) for page in client.pages("history", chat=chats[0], limit=2)] == [2, 2, 1]
    assert [one["user"] for one in client.iter_members(chat=chats[0], limit=1)] == sorted(["app", user, "zed"])
    until(lambda: sorted(one["chat"] for one in client.iter_chats(as_=user, limit=1)) == sorted(chats))
    assert set(chats) <= {one["chat"] for one in client.iter_chat_list(limit=2)}


def test_threads_are_listed_read_and_unfollowed_for_a_user(connect):
    client, user = connect(), uuid.uuid4().hex
    chat = client.chat_create(members=[user])["chat"]
    for root in [client.send(chat=chat, body=body, as_=user)["seq"] for body in "abc"]:
        client.send(chat=chat, body="reply", reply_to=root, thread_only=True)

    def threads(**fields):
        return [one["thread"] for one in client.iter_threads(as_=user, limit=1, **fields)]

    assert [one["seq"] for one in client.iter_history(chat=chat, main=True, limit=2)] == [4, 3, 2, 1]
    assert [one.get("thread_only") for one in client.iter_history(chat=chat, thread=2, limit=1)] == [True, None]
    until(lambda: threads() == [4, 3, 2])
    client.thread_read(chat=chat, thread=2, seq=5, as_=user)
    client.thread_follow(chat=chat, thread=3, off=True, as_=user)
    until(lambda: threads(unread=True) == [4])
    assert (threads(), client.unread(as_=user)["threads"]) == ([4, 2], 1)
    assert [one["thread"] for one in client.chat_threads(chat=chat, limit=2, as_=user)["threads"]] == [4, 3]
    assert [one["body"] for one in client.iter_user_export(user=user) if "body" in one] == ["a", "b", "c"]


def test_a_chat_that_the_server_repeats_is_yielded_once(connect):
    a, b = {"chat": "a", "inbox_seq": 9}, {"chat": "b", "inbox_seq": 8}
    proxy = Proxy({"chats": [a], "has_more": True, "next_page_token": "u9-9"}, {"chats": [a, b]})
    assert list(connect(proxy).iter_chats()) == [a, b]


def test_pages_are_fetched_on_demand_and_their_problems_are_reported(connect):
    proxy = Proxy({"messages": [{"seq": 1}], "next": "x", "incomplete": True})
    items = connect(proxy).iter_search(query="a")
    with pytest.warns(ParleyWarning, match="incomplete"):
        next(items)
    assert len(proxy.requests) == 1
    with pytest.raises(ParleyError, match="no known cursor"):
        next(items)


def test_a_search_continues_through_empty_pages_and_rate_limits(connect):
    proxy = Proxy({"next": "a"}, limited(1), {"messages": [{"seq": 1}], "next": "b"})
    assert next(connect(proxy).iter_search(query="pizza")) == {"seq": 1}
    assert [body.get("after") for body in proxy.bodies] == [None, "a", "a"]


def test_a_backend_works_inside_an_event_loop_and_leaves_a_given_client_open(server):
    async def main():
        with httpx.Client() as blocking:
            with Backend(server.url, server.key, http_client=blocking) as client:
                assert client.ping()["type"] == "pong"
            assert not blocking.is_closed
        async with httpx.AsyncClient() as given:
            await AsyncBackend(server.url, server.key, http_client=given).aclose()
            assert not given.is_closed

    asyncio.run(main())
