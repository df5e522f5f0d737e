from datetime import UTC, datetime, timedelta

import jwt
import pytest

from parley_server import Backend, ParleyError, ParleyWarning, sign_token, verify_webhook

SECRET = "s" * 32


def test_the_server_accepts_a_token_and_applies_its_claims(server):
    secret = (server.data / "token.key").read_bytes()
    with Backend(server.url, sign_token(secret, 17, name="Zoë")) as user:
        message = next(user.iter_history(chat=user.send(to="bob", body="hi")["chat"]))
    assert (message["sender"], message["sender_name"]) == ("17", "Zoë")
    with (
        Backend(server.url, sign_token(secret, 17, rights=["read_only"])) as user,
        pytest.raises(ParleyError, match="denied"),
    ):
        user.send(to="bob", body="hi")
    with (
        Backend(server.url, sign_token(secret, 17, rights=["parley-guest"])) as user,
        pytest.raises(ParleyError, match="guest"),
    ):
        user.send(to="cat", body="hi")


def test_a_token_is_valid_right_after_a_revocation(server):
    secret = (server.data / "token.key").read_bytes()
    old = sign_token(secret, "rex")
    server.command("revoke", "--user", "rex")
    with Backend(server.url, sign_token(secret, "rex")) as user:
        user.chats()
    with Backend(server.url, old) as user, pytest.raises(ParleyError, match="revoked"):
        user.chats()


def test_times_can_be_a_timedelta_and_a_datetime():
    token = sign_token(SECRET, "ann", expires_in=timedelta(days=2), nbf=datetime.fromtimestamp(1000, UTC))
    claims = jwt.decode(token, SECRET, ["HS256"])
    assert (claims["exp"] - int(claims["iat"]), claims["nbf"]) == (172800, 1000)


@pytest.mark.parametrize("claims", [{}, {"iat": datetime.fromtimestamp(1700000000.5, UTC)}])
def test_iat_keeps_its_fraction_and_exp_is_whole(monkeypatch, claims):
    monkeypatch.setattr("time.time", lambda: 1700000000.5)
    signed = jwt.decode(sign_token(SECRET, "ann", **claims), options={"verify_signature": False})
    assert (signed["iat"], signed["exp"]) == (1700000000.5, 1700003600)


@pytest.mark.parametrize(
    "arguments",
    [
        {"secret": "\n"},
        {"user": None},
        {"user": "a b"},
        {"expires_in": 0},
        {"expires_in": "5m"},
        {"exp": 1.8e12},
        {"exp": datetime(2040, 1, 1)},
        {"exp": 4e9, "expires_in": 60},
        {"rights": ["readonly"]},
        {"rights": ["read_only", "guest"]},
        {"device": "my phone"},
        {"jti": 7},
        {"tenant": None},
        {"tenant": ""},
        {"read_only": True},
    ],
    ids=str,
)
def test_an_argument_that_would_not_take_effect_is_named(arguments):
    with pytest.raises((TypeError, ValueError), match=f"^{next(iter(arguments))}: "):
        sign_token(**{"secret": SECRET, "user": "ann"} | arguments)


def test_an_unusable_name_does_not_prevent_a_login():
    with pytest.warns(ParleyWarning, match="ignores a name"):
        assert jwt.decode(sign_token(SECRET, "ann", name="a" * 65), SECRET, ["HS256"])["sub"] == "ann"


def test_a_webhook_needs_a_secret_and_the_raw_body():
    for secret in ("", "whsec_", "data/hook.key", None):
        with pytest.raises(ValueError, match="secret_file"):
            verify_webhook(secret, b"{}", {})
    with pytest.raises(TypeError, match="raw request body"):
        verify_webhook(SECRET, {}, {})
