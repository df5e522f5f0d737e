"""Delegated tokens and annotations."""

import math

import jwt
import pytest
from live_server import until

from parley_server import ParleyError, sign_agent_token

SECRET = "s" * 32


@pytest.fixture
def delegate(server):
    secret = (server.data / "token.key").read_bytes()
    return lambda user, **options: sign_agent_token(secret, user, agent="Calendar", **options)


def last_of(backend, chat):
    return next(backend.iter_history(chat=chat, messages_only=True))


def test_by_default_a_token_only_reads_and_lasts_one_hour(connect, delegate, chat):
    signed = delegate("ann")
    claims = jwt.decode(signed.token, options={"verify_signature": False})
    assert math.ceil(claims["exp"] - claims["iat"]) == 3600
    assert signed.jti.startswith(f"parley-exp-{claims['exp']}-")
    assert signed.token not in repr(signed)
    agent = connect(key=signed.token)
    assert agent.chat_get(chat=chat)["chat"] == chat
    with pytest.raises(ParleyError, match="denied"):
        agent.send(chat=chat, body="Hi")


def test_a_token_sends_in_its_chats_and_nowhere_else(connect, backend, delegate, chat):
    agent = connect(key=delegate("ann", send=True, chats={chat}).token)
    file = agent.upload_file(b"13:00", name="time.txt", chat=chat)
    seq = agent.send(chat=chat, body="Hi", attachments=[file])["seq"]
    assert agent.download_file(chat=chat, seq=seq, ref=file["ref"]) == b"13:00"
    message = last_of(backend, chat)
    assert (message["sender"], message["via"], message["keep_unread"]) == ("ann", "Calendar", True)
    with pytest.raises(ParleyError, match="denied"):
        agent.history(chat=backend.chat_create(members=["ann"])["chat"])


def test_a_token_keeps_the_tenant_and_guest_status(connect, delegate):
    with pytest.raises(ParleyError, match="guest"):
        connect(key=delegate(17, send=True, guest=True).token).send(to="bob", body="Hi")
    assert jwt.decode(delegate("ann", tenant="acme").token, options={"verify_signature": False})["tenant"] == "acme"


def test_the_returned_jti_revokes_one_token(connect, backend, delegate):
    first, second = delegate("roy"), delegate("roy")
    agent = connect(key=first.token)

    def is_revoked():
        try:
            agent.chats()
        except ParleyError as error:
            return "revoked" in str(error)

    backend.user_revoke(user="roy", jti=first.jti)
    until(is_revoked)
    connect(key=second.token).chats()


@pytest.mark.parametrize(
    "arguments",
    [
        *({"chats": chats} for chats in ([], None, "g:1", [None], ["g"] * 51)),
        *({"agent": agent} for agent in (None, "", "a" * 65)),
        {"send": "false"},
        {"guest": None},
        {"tenant": ""},
        {"tenant": None},
        {"expires_in": 0},
    ],
)
def test_an_argument_that_could_grant_more_than_intended_is_an_error(arguments):
    with pytest.raises((TypeError, ValueError), match=f"^{next(iter(arguments))}: "):
        sign_agent_token(SECRET, "ann", **{"agent": "Calendar"} | arguments)


def test_annotations_keep_unread_and_if_text_seq_reach_the_server(connect, chat):
    client, patch = connect(), {"cardState": {"user": 7}, "as_": 1}
    seq = client.send(chat=chat, as_="ann", body="Hi", keep_unread=True, metadata_patch=patch)["seq"]
    translation = {"parley.translations": {"pt-BR": "Oi"}}
    client.message_edit(chat=chat, seq=seq, if_text_seq=seq, metadata_only=True, metadata_patch=translation)
    message = last_of(client, chat)
    assert message["metadata"] == patch | translation
    assert (set(message["patched_keys"]), message["keep_unread"], message["unedited"]) == (
        set(message["metadata"]),
        True,
        True,
    )
    client.message_edit(chat=chat, seq=seq, as_="ann", body="Bye")
    with pytest.raises(ParleyError, match="conflict"):
        client.message_edit(chat=chat, seq=seq, if_text_seq=seq, metadata_only=True, metadata_patch=translation)
