"""backend.tenant and erase_tenant. tests/http/tenant_erasure.test.mjs checks what an erasure leaves in the stores."""

import pickle

import pytest
from clients import Proxy, forward
from live_server import ALL_RIGHTS, Server, until

from parley_server import Backend, ParleyError


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """A server whose `key` is for the tenant `default`, and whose `family` key is for org-*."""
    with Server(tmp_path_factory.mktemp("server"), CLUSTER_TENANTS="default org-*", CLUSTER_ACCOUNTS="known") as server:
        server.family = server.command("key", "make", "family", "--rights", ALL_RIGHTS, "--tenant", "org-*")
        yield server


@pytest.fixture
def family(site):
    with Backend(site.url, site.family) as backend:
        yield backend


def chats_of(backend):
    return [item["chat"] for item in backend.items("chat.list")]


def test_every_call_acts_on_the_tenant(site, connect, family, request):
    name = f"org-calls-{request.node.callspec.id}"
    backend = connect(url=site.url, key=site.family)
    with family.tenant(name) as view:
        assert chats_of(view) == []
    tenant = backend.tenant(name)
    chat = tenant.chat_create(members=["ann"], strict=True)["chat"]
    file = tenant.upload_file(b"cat", chat=chat)
    seq = tenant.send(chat=chat, attachments=[file])["seq"]
    assert tenant.download_file(chat=chat, seq=seq, ref=file["ref"]) == b"cat"
    tenant.stream(iter(["one ", "two"]), chat=chat)
    assert next(tenant.iter_history(chat=chat))["body"] == "one two"
    assert chats_of(backend.tenant("org-empty")) == []
    with pickle.loads(pickle.dumps(family)) as copy:
        assert chats_of(copy.tenant(name)) == [chat]


def test_usage_adds_up_all_pages(site, connect, request):
    tenant = connect(url=site.url, key=site.family).tenant(f"org-usage-{request.node.callspec.id}")
    for chat in range(11):
        tenant.chat_create(members=[f"u{chat}-{i}" for i in range(200)])
    until(lambda: tenant.usage()["users"] > 2200)
    assert tenant.tenant_usage()["next"]
    assert tenant.usage() == {"users": 2201, "active_day": 0, "active_month": 0, "chats": 11}


def test_resolve_reports_closes_those_about_one_sender(site, connect, request):
    tenant = connect(url=site.url, key=site.family).tenant(f"org-reports-{request.node.callspec.id}")
    for sender in ("eve", "eve", "ann"):
        sent = tenant.send(as_=sender, to="bob", body="rude")
        tenant.report(as_="bob", chat=sent["chat"], seq=sent["seq"])
    assert tenant.resolve_reports("eve") == 2
    assert [report["message"]["sender"] for report in tenant.items("reports")] == ["ann"]


def test_a_key_never_acts_on_another_tenant_than_the_named_one(site, connect):
    for key, name in ((site.key, "org-1"), (site.family, "default")):
        proxy = Proxy(forward)
        backend = connect(proxy, url=site.url, key=key)
        with pytest.raises(ParleyError, match="denied"):
            backend.erase_tenant(name, confirm=True)
        with pytest.raises(ParleyError, match="denied"):
            backend.tenant(name).user_erase(user="ann")
        assert [sent.url.path for sent in proxy.requests] == ["/v1/ping", "/v1/user.erase"]
    own = connect(url=site.url, key=site.key).tenant("default")
    own.chats(strict=True)
    with pytest.raises(ParleyError, match="invalid"):
        own.request("chats", tenant="org-1")
    for name in (None, "", "org-*"):
        with pytest.raises(ValueError, match="tenant: must be"):
            own.tenant(name)


def test_an_erasure_without_an_api_key_sends_only_a_strict_ping(connect):
    proxy = Proxy({"type": "pong"})
    with pytest.raises(ParleyError, match="unsupported"):
        connect(proxy, strict=False).erase_tenant("org-1", confirm=True)
    assert proxy.bodies == [{"tenant": "org-1", "strict": True}]


def test_a_tenant_is_erased_despite_a_rate_limit(site, connect, family, request):
    name = f"org-erased-{request.node.callspec.id}"
    for tenant in (name, f"{name}-2"):
        sent = family.tenant(tenant).send(as_="ann", to="bob", body="rude")
        family.tenant(tenant).report(as_="bob", chat=sent["chat"], seq=sent["seq"])
    until(lambda: family.tenant(name).chats(as_="bob").get("chats"))
    limited = {"type": "error", "name": "rate_limited", "after_ms": 1}  # `request` does not retry this one
    backend = connect(Proxy(forward, limited, forward), url=site.url, key=site.family)
    with pytest.raises(ValueError, match="confirm"):
        backend.erase_tenant(name, confirm="no")
    progress = []
    counts = backend.erase_tenant(name, confirm=True, on_progress=progress.append)
    assert counts == progress[-1] == {"chats": 1, "reports": 1, "users": 3}
    assert progress[0] == {"chats": 1, "reports": 0, "users": 0}
    assert chats_of(family.tenant(name)) == []
    assert family.tenant(name).user_erased(user="ann")["done"]
    assert chats_of(family.tenant(f"{name}-2")) == [sent["chat"]]


def test_an_erasure_lifts_only_its_own_suspension(site, connect, family, request, caplog):
    name = f"org-suspended-{request.node.callspec.id}"
    backend, tenant = connect(url=site.url, key=site.family), family.tenant(name)
    tenant.send(as_="ann", to="bob", body="hello")

    def stop(_):
        raise RuntimeError("stop")

    with pytest.raises(RuntimeError, match="stop"):
        backend.erase_tenant(name, confirm=True, on_progress=stop)
    assert "tenant_suspend(erasing=True, off=True)" in caplog.text
    assert tenant.tenant_suspend() == {"type": "tenant.state", "suspended": True, "erasing": True}
    backend.erase_tenant(name, confirm=True)
    assert tenant.tenant_get() == {"type": "tenant.state", "suspended": True, "erased": True}


def test_a_server_that_cannot_suspend_still_erases(site, connect, request, caplog):
    proxy = Proxy(forward, {"type": "error", "name": "invalid"}, forward)
    backend = connect(proxy, url=site.url, key=site.family)
    assert backend.erase_tenant(f"org-old-{request.node.callspec.id}", confirm=True)["users"] == 1  # the app user
    assert [sent.url.path for sent in proxy.requests].count("/v1/tenant.suspend") == 1
    assert "its name still works" in caplog.text


@pytest.mark.parametrize(
    ("features", "last"), [([], {"erasing": True, "off": True}), (["close_tenants"], {"close": True})]
)
def test_an_erasure_closes_the_name_if_the_server_can(connect, features, last):
    proxy = Proxy({"type": "pong", "key_user": "app", "key_features": features}, {})
    connect(proxy).erase_tenant("org-1", confirm=True)
    assert proxy.bodies[-1] == last | {"tenant": "org-1", "strict": True}


@pytest.mark.parametrize("features", [[], ["erase_chats"]])
def test_an_erasure_covers_webhook_versions_if_the_server_has_them(connect, features):
    pong = {"type": "pong", "key_tenant": "org-1", "key_user": "app", "key_features": features}
    proxy = Proxy(pong, {}, {"chats": [{"chat": "g1"}]}, {})
    connect(proxy).erase_tenant("org-1", confirm=True)
    listing, deletion = proxy.bodies[2:4]
    assert deletion["chat"] == "g1"
    assert listing.get("include_erasable") == deletion.get("erase") == (True if features else None)
