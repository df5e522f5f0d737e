"""What users can do in the chats of an imported Slack workspace."""

import pytest
from importer.exports import say, stream_channel, workspace
from live_server import until

from parley_server import ParleyError

HELLO = [say(1, "UA", "hello")]


def with_users(export, **flags):
    return export | {"users.json": [{"id": user} | fields for user, fields in flags.items()]}


def test_admins_follow_the_export_and_the_operators_changes_remain(site, run):
    export = workspace(HELLO, members=["UA", "UB", "UC"])
    run("slack", with_users(export, UA={}, UB={"is_admin": True}, UC={}, UD={"is_owner": True}))
    assert site.roles() == {"UA": "owner", "UB": "admin", "UC": "member"}
    site.request("chat.role", chat="slack:C1", user="UC", role="admin")
    site.request("chat.rules", chat="slack:C1", pin="admin")
    run("slack", export)
    assert site.roles() == {"UA": "owner", "UB": "member", "UC": "admin"}
    assert site.request("chat.get", chat="slack:C1")["rules"]["pin"] == "admin"


@pytest.mark.parametrize("size", [0, 1000])
def test_members_invite_pin_see_each_other_and_are_mentioned_by_all(site, run, size):
    members = ["UA", "UB", *(f"U{n}" for n in range(size))]
    run("slack", workspace(HELLO, members=members), "--jobs", 32)
    assert len(list(site.items("members", chat="slack:C1", as_="UB"))) == len(members)
    site.request("chat.add", chat="slack:C1", as_="UB", members=["UC"])
    site.request("message.pin", chat="slack:C1", as_="UB", seq=site.texts()[0]["seq"])
    site.request("send", chat="slack:C1", as_="UA", body="@all", mention_all=True)
    until(lambda: [chat.get("mentions") for chat in site.items("chats", as_="UB")] == [1])


@pytest.mark.parametrize("source", ["slack", "stream"])
def test_a_channel_gets_the_rule_for_all_unless_the_operator_has_set_it(site, run, source):
    export, chat = workspace(HELLO), "slack:C1"
    if source == "stream":
        export, chat = {"export.json": stream_channel("team:hq", "ab", "a")}, "stream:team:hq"
    run(source, export)
    assert "mention_all" not in site.request("chat.get", chat=chat)["rules"]
    site.request("chat.convert", chat=chat, channel=True)
    run(source, export)
    assert site.request("chat.get", chat=chat)["rules"]["mention_all"] == "admin"
    site.request("chat.rules", chat=chat, mention_all="member")
    run(source, export)
    assert site.request("chat.get", chat=chat)["rules"]["mention_all"] == "member"


def test_a_chat_has_an_owner_after_its_creator_has_left(site, run):
    flags = {"UA": {"deleted": True}, "UB": {"is_bot": True}, "UC": {"is_restricted": True}, "UD": {}, "UE": {}}
    flags["UF"] = {"is_admin": True}
    assert "owner: general UF" in run("slack", with_users(workspace(HELLO, members=list(flags)), **flags)).report
    assert site.roles()["UF"] == "owner"
    assert "owner: general UD" in run("slack", with_users(workspace(HELLO, members=list(flags)[:-1]), **flags)).report
    assert site.roles() == {"UB": "member", "UC": "member", "UD": "owner", "UE": "member"}


def test_the_owner_of_a_chat_without_a_creator_is_reported(site, run):
    assert "owner: general UA" in run("slack", workspace(HELLO, creator=None)).report


def test_only_admins_post_in_an_announcement_channel(site, run):
    run("slack", workspace(HELLO, properties={"posting_restricted_to": {"type": ["admin"]}}))
    with pytest.raises(ParleyError, match="denied"):
        site.request("send", chat="slack:C1", as_="UB", body="hello")


def test_roles_and_rules_do_not_change_the_order_of_chats(site, run):
    export = with_users(workspace(HELLO), UA={}, UB={"is_admin": True})
    export["channels.json"] += [
        {"id": f"C{n}", "name": f"c{n}", "creator": "UA", "members": ["UA", "UB"]} for n in (2, 3)
    ]
    run("slack", export | {"c2/1.json": [say(9, "UA", "new")], "c3/1.json": [say(5, "UA", "mid")]}, "--jobs", 1)
    until(lambda: [chat["last"].get("body") for chat in site.items("chats", as_="UB")] == ["new", "mid", "hello"])
