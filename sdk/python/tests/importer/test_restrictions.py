"""Restrictions are imported, or the users who gain access are named."""

import re

import pytest
from importer.exports import say, workspace
from importer.exports import stream_channel as channel

from parley_server import ParleyError


def gainers(result):
    named = set(re.findall(r"(?m)^access: (\S+?)[ :]", result.report))
    assert named == {user for line in re.findall(r"These users.*\n(.*)", result.out) for user in line.split()}
    return named


def users(*items):
    return [{"type": "user", "item": item} for item in items]


def test_guests_and_partners_are_named_if_channels_are_open(site, run):
    export = workspace([say(1, "UPARTNER", "hi"), say(2, None, "hi", bot_id="B1"), say(3, "USLACKBOT", "hi")])
    export["users.json"] = [user | {"team_id": "T1"} for user in export["users.json"]] + [
        {"id": "UGUEST", "team_id": "T1", "is_restricted": True},
        {"id": "UMEMBER", "team_id": "T1", "is_ultra_restricted": True},
        {"id": "UGONE", "team_id": "T1", "is_restricted": True, "deleted": True},
        {"id": "UOTHER", "team_id": "T2"},
    ]
    export["channels.json"][0]["members"].append("UMEMBER")
    expected = {"UGUEST", "UOTHER", "UPARTNER"}
    assert gainers(run("slack", export, "--open-public", status=1)) == expected
    assert not list(site.items("chat.list"))
    assert "UGUEST" not in [user["user"] for user in site.items("user.list")]
    assert not gainers(run("slack", export, "--strict"))
    assert gainers(run("slack", export, "--open-public", "--accept-gains")) == expected
    assert gainers(run("slack", export, "--strict", "--dry-run", status=1)) == expected  # the channel is still open


def test_the_users_who_should_be_guests_are_named_and_marked(site, run):
    slack = workspace([say(1, "UFAR", "hi", user_profile={"is_stranger": True})])
    slack["users.json"] += [
        {"id": "UGUEST", "is_restricted": True},
        {"id": "UGONE", "is_ultra_restricted": True, "deleted": True},
    ]
    people = users({"id": "gil", "role": "guest"}, {"id": "ann", "role": "user"})
    for source, export, expected in (("slack", slack, ["UFAR", "UGUEST"]), ("stream", {"a.json": people}, ["gil"])):
        result = run(source, export, "--dry-run", "--strict")
        assert sorted(re.findall(r"(?m)^guest: (\S+): .*parley-guest", result.report)) == expected
        assert f"parley-guest:\n    {' '.join(expected)}\n" in result.out
        run(source, export)
    assert {user["user"] for user in site.items("user.list") if user.get("guest")} == {"UFAR", "UGUEST", "gil"}


def test_the_workspaces_of_an_organization_are_named(run):
    export = {"org_users.json": [{"id": "UA"}, {"id": "UB"}]}
    for n, user in enumerate(("UA", "UB")):
        export[f"teams/{n}/users.json"] = [{"id": user}]
    export["teams/0/channels.json"] = [{"id": "C1", "name": "a", "members": ["UA"]}]
    assert gainers(run("slack", export, "--dry-run", "--open-public", status=1)) == {"UB"}


@pytest.mark.parametrize(
    ("records", "expected"),
    [
        (users({"id": "a", "teams": ["n"]}, {"id": "b", "teams": ["s"]}, {"id": "c", "teams": ["n", "s"]}), "ab"),
        (users({"id": "a", "teams": ["n"]}, {"id": "b"}), "ab"),
        (users({"id": "a", "teams": ["n"]}, {"id": "b", "teams": ["n"]}), ""),
        ([channel("m:1", "a", "", team="n"), channel("m:2", "b", "", team="s")], "ab"),
        ([*users({"id": "a", "teams": ["n"]}), channel("m:1", "a", "", team="s")], "a"),
        (
            users(
                {"id": "a", "shadow_banned": True}, {"id": "b", "banned": True, "ban_expires": "2020-01-01T00:00:00Z"}
            ),
            "a",
        ),
        ([channel("livestream:1", "a", "", type="livestream", banned_users=["b"])], "b"),
        ([channel("m:1", "", "", members=[{"user_id": "a", "hide_messages_before": "2020-01-01T00:00:00Z"}])], "a"),
    ],
)
def test_streams_restrictions_are_named(run, records, expected):
    result = run("stream", {"a.json": records}, "--dry-run", "--open-public", status=int(bool(expected)))
    assert gainers(result) == set(expected)
    assert "Nothing was dropped" not in result.out


def test_blocks_are_imported_without_losing_direct_messages(site, run):
    blocks = users({"id": "a", "blocked_user_ids": ["b"]}, {"id": "d", "blocked_by_user_ids": ["c"]})
    for authors in ("ab", "abab"):
        run("stream", {"a.json": [*blocks, channel("m:!members-1", "ab", authors)]}, "--strict")
        assert site.bodies(site.direct(), as_="a") == list("0123"[: len(authors)])
        assert [site.request("blocks", as_=user)["users"] for user in "ac"] == [["b"], ["d"]]
    assert "Imported nothing" in run("stream", {"a.json": [*blocks, channel("m:!members-1", "ab", "abab")]}).out
    with pytest.raises(ParleyError, match="blocked"):
        site.request("send", as_="a", to="b", body="live")
