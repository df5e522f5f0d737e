"""The vectors that this SDK shares with tests/client/server_vectors.test.mjs."""

import json

import pytest
from clients import Proxy
from live_server import ROOT

from parley_server import ParleyError, sign_token, verify_webhook

VECTORS = json.loads((ROOT / "tests/data/server_sdk_vectors.json").read_bytes())


def each(kind):
    return pytest.mark.parametrize("vector", VECTORS[kind], ids=lambda vector: vector["name"])


@pytest.fixture(autouse=True)
def _clock(monkeypatch):
    monkeypatch.setattr("time.time", lambda: VECTORS["now"])


@each("tokens")
def test_tokens(vector):
    token = sign_token(vector["secret"], vector["user"], expires_in=vector.get("expires_in"), **vector["claims"])
    assert token == vector["token"]


@each("webhooks")
def test_webhooks(vector):
    for body in (vector["body"], vector["body"].encode()):
        if "error" in vector:
            with pytest.raises(ParleyError, match=f"^unauthorized: .*{vector['error']}"):
                verify_webhook(vector["secret"], body, vector["headers"])
        else:
            assert verify_webhook(vector["secret"], body, vector["headers"]) == json.loads(body)


@each("urls")
def test_urls(connect, vector):
    connect(proxy := Proxy({}), url=vector["name"]).ping()
    assert proxy.requests[0].url == vector["target"]


@each("requests")
def test_requests(connect, vector):
    connect(proxy := Proxy({})).request(vector["type"], **vector["fields"])
    assert proxy.bodies == [vector["sent"]]


@each("pagination")
def test_pagination(connect, vector):
    proxy = Proxy(*vector["pages"])
    assert list(connect(proxy).items(vector["type"], **vector["fields"])) == vector["items"]
    assert proxy.bodies == vector["sent"]
