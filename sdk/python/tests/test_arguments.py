"""Arguments as a Django application passes them."""

import uuid
from datetime import UTC, datetime
from decimal import Decimal

import jwt
import pytest
from clients import Proxy
from django.utils.functional import SimpleLazyObject, lazystr

from parley_server import ParleyError, sign_token

WIDENED = {
    "method": lambda client, chat, blank: client.history(chat=chat, as_=blank),
    "request": lambda client, chat, blank: client.request("history", **{"chat": chat, "as": blank}),
    "items": lambda client, chat, blank: list(client.iter_history(chat=chat, as_=blank)),
    "pages": lambda client, chat, blank: list(client.pages("history", chat=chat, as_=blank)),
    "stream": lambda client, chat, blank: client.stream(["Hi"], chat=chat, as_=blank),
    "upload": lambda client, chat, blank: client.upload_file(b"Hi", chat=chat, as_=blank),
    "download": lambda client, chat, blank: client.download_file(chat=chat, seq=1, ref="r", as_=blank),
    "import": lambda client, chat, blank: client.chat_import(chat=chat, messages=[{"as": blank, "body": "Hi"}]),
    "tenant": lambda client, chat, blank: list(client.pages("user.export", user="ann", tenant=blank)),
    "device": lambda client, chat, blank: client.user_revoke(user="ann", device=blank),
    "jti": lambda client, chat, blank: client.user_revoke(user="ann", jti=blank),
    "logout": lambda client, chat, blank: client.account_logout(as_="ann", device=blank),
    "search": lambda client, chat, blank: list(client.iter_search(query="code", chat=blank)),
    "threads": lambda client, chat, blank: client.threads(chat=blank),
}


@pytest.mark.parametrize("use", WIDENED.values(), ids=WIDENED)
def test_a_field_that_confines_a_request_must_have_a_value(connect, chat, use):
    client = connect(proxy := Proxy({}), strict=False)
    for blank in (None, ""):
        with pytest.raises(ParleyError, match=r"^invalid: .*must not be None or empty"):
            use(client, chat, blank)
    assert not proxy.requests


def test_a_client_acts_as_the_keys_user_without_as(backend, chat):
    backend.stream(["Hi"], chat=chat, reply_to=None)
    assert next(backend.iter_history(chat=chat))["sender"] == "app"
    backend.user_revoke(user="ann", device=None, jti="one")


@pytest.mark.parametrize("new_key", [uuid.uuid4, lambda: uuid.uuid4().int >> 64], ids=["uuid", "integer"])
def test_primary_keys_are_user_ids(connect, new_key):
    client = connect(strict=True)
    ann, bob, cat = sorted((new_key() for _ in range(3)), key=str)
    client.user_set(user=ann, name="Ann")
    chat = client.chat_create(as_=ann, members={bob})["chat"]
    client.chat_add(chat=chat, as_=ann, members=(one for one in [cat]))
    client.chat_import(
        chat=chat,
        as_=ann,
        messages=[{"as": bob, "client_msg_id": "a", "ts_ms": 10**12, "body": "Hi", "mentions": [cat]}],
    )
    client.stream(["Hi"], chat=chat, as_=bob, mentions=iter([ann]))
    messages = [one for one in client.iter_history(chat=chat, as_=cat, after=0) if one["kind"] == "text"]
    assert [(one["sender"], one["mentions"]) for one in messages] == [(str(bob), [str(cat)]), (str(bob), [str(ann)])]
    members = client.iter_members(chat=chat, as_=ann, after=ann, limit=1)
    assert [one["user"] for one in members] == [str(bob), str(cat)]
    client.send(as_=ann, to=bob, attachments=[client.upload_file(b"Hi", as_=ann, to=bob)])
    client.audience(as_=ann, online={"to": "contacts", "except": [bob]})
    assert jwt.decode(sign_token("s" * 32, ann), "s" * 32, ["HS256"])["sub"] == str(ann)


def test_other_numbers_stay_numbers(connect):
    client = connect(proxy := Proxy({}))
    client.request("settings", as_=0, push={"quiet": [{"from": 1, "to": 2}]}, metadata={"user": 1}, after=1)
    push = {"quiet": [{"from": 1, "to": 2}]}
    others = {"changed": ["push.quiet"], "strict": True}
    assert proxy.bodies[-1] == {"as": "0", "push": push, "metadata": {"user": 1}, "after": 1, **others}


def test_a_write_changes_only_the_given_fields(backend):
    user = str(uuid.uuid4())
    backend.user_set(user=user, name="Ann")
    backend.card_set(as_=user, avatar="small", locale="de")
    backend.card_set(as_=user, locale="", zone="Europe/Berlin")
    backend.card_set(as_=user)
    card = backend.card(user=user)
    assert (card["avatar"], card.get("locale"), card["zone"]) == ("small", None, "Europe/Berlin")


def test_sets_uuids_and_lazy_strings_are_converted(connect, chat):
    client, key = connect(), uuid.uuid4()
    given = {"tags": {"b", "c", "a"}, "order": key, "state": lazystr("Paid"), "by": SimpleLazyObject(lambda: "Ann")}
    expected = {"tags": ["a", "b", "c"], "order": str(key), "state": "Paid", "by": "Ann"}
    file = client.upload_file(b"Hi", chat=chat, name=lazystr("a.txt"))
    client.send(chat=chat, body=lazystr("Paid"), client_msg_id=key, metadata=given, attachments=[file])
    client.stream([lazystr("Sent")], chat=chat)
    sent, streamed = (one for one in client.iter_history(chat=chat, after=0) if one["kind"] == "text")
    assert (sent["body"], sent["metadata"], streamed["body"]) == ("Paid", expected, "Sent")
    claims = jwt.decode(sign_token("s" * 32, 1, name=lazystr("Ann"), jti=key, **given), "s" * 32, ["HS256"])
    assert claims.items() >= (expected | {"name": "Ann", "jti": str(key)}).items()


def test_any_other_type_is_named_with_its_argument(connect):
    class User:
        pass

    client, now = connect(proxy := Proxy({})), datetime.now(UTC)
    for fields, message in [
        ({"ts_ms": now}, "send.ts_ms: .* datetime; .*milliseconds"),
        ({"metadata": {"at": now}}, "send.metadata: .* datetime; .*isoformat"),
        ({"metadata": {"total": Decimal(1)}}, "send.metadata: .* Decimal"),
        ({"as_": SimpleLazyObject(User)}, "send.as: .* User"),
        ({"mentions": [User()]}, "send.mentions: .* User"),
    ]:
        with pytest.raises(TypeError, match=message):
            client.send(**fields)
    assert not proxy.requests
    with pytest.raises(TypeError, match=r"^total: .* Decimal"):
        sign_token("s" * 32, 1, total=Decimal(1))
