"""The field `moderated`. tests/http/moderated.test.mjs checks what the server does with it."""

import uuid

import pytest
from clients import Proxy, forward

from parley_server import ParleyError


def test_a_banned_user_cannot_send_or_upload(connect):
    backend, user = connect(), str(uuid.uuid4())
    chat = backend.send(as_=user, moderated=True, to="bob", body="hello")["chat"]
    backend.user_ban(user=user)
    with pytest.raises(ParleyError, match="banned"):
        backend.send(as_=user, moderated=True, chat=chat, body="hello")
    with pytest.raises(ParleyError, match="banned"):
        backend.upload_file(b"cat", as_=user, moderated=True, chat=chat)


def test_each_request_of_a_stream_is_moderated_and_strict(connect):
    proxy = Proxy(forward)
    connect(proxy).stream(iter(["one"]), as_=str(uuid.uuid4()), moderated=True, to="bob", strict=False)
    ping, *requests = proxy.bodies
    assert ping == {}
    assert any(request.get("text") == "one" for request in requests)
    assert all(request["moderated"] and request["strict"] for request in requests)


def test_an_older_server_gets_only_a_ping_until_its_upgrade(connect):
    old = {"type": "pong", "key_tenant": "default"}
    proxy = Proxy(old, old | {"key_features": ["moderated"]}, {})
    backend = connect(proxy)
    with pytest.raises(ParleyError, match="unsupported"):
        backend.profile(as_="ann", moderated=True, name="Ann")
    backend.profile(as_="ann", moderated=True, name="Ann")
    assert [sent.url.path for sent in proxy.requests] == ["/v1/ping", "/v1/ping", "/v1/profile"]


def test_delete_messages_is_not_sent_to_a_server_that_would_ignore_it(connect):
    old = {"type": "pong", "key_tenant": "default", "key_features": ["moderated"]}
    proxy = Proxy(old, old | {"key_features": ["moderated", "delete_messages"]}, {})
    backend = connect(proxy)
    with pytest.raises(ParleyError, match="unsupported"):
        backend.user_ban(user="eve", delete_messages=True)
    backend.user_ban(user="eve", delete_messages=True)
    assert [sent.url.path for sent in proxy.requests] == ["/v1/ping", "/v1/ping", "/v1/user.ban"]
