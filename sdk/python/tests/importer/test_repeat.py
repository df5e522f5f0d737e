"""Resuming, deltas, and deleting a trial."""

import signal
import subprocess
import sys

import pytest
from importer.exports import COMMAND, generated, ms, reaction, say, stream_channel, ts, workspace, write_zip

from parley_server.importer.target import Target

# Kills the process when the server has executed a request, but the importer has not seen the response.
KILL = """
import itertools, os
from parley_server.importer.target import Target
calls, send = itertools.count(1), Target.request
def request(self, type, **fields):
    response = send(self, type, **fields)
    if type == {!r} and next(calls) == {}:
        os.kill(os.getpid(), 9)
    return response
Target.request = request
"""
DIRECT = {"dms.json": [{"id": "D1", "members": ["UA", "UB"]}], "D1/2020-09-13.json": [say(1, "UB", "psst")]}


def test_three_kills_give_the_same_history(start_site, run, tmp_path):
    export = write_zip(tmp_path / "export.zip", generated(900, chats=3, users=12))
    site = start_site()
    run("slack", export)
    expected = site.snapshot()
    assert sum(len(site.texts(chat)) for chat in expected) == 900
    site = start_site()
    for point in (("chat.create", 2), ("chat.import", 3), ("message.react", 60)):
        command = [sys.executable, "-c", KILL.format(*point) + COMMAND[-1], "slack", export]
        assert subprocess.run(command, cwd=tmp_path).returncode == -signal.SIGKILL
        assert site.snapshot() != expected
    run("slack", export)
    assert site.snapshot() == expected


def test_an_import_survives_a_restart_of_the_server(site, run, monkeypatch):
    send = Target.request

    def request(self, type, **fields):
        if type == "message.react" and fields["as"] == "UB":
            site.server.kill()
            site.server.start()
        return send(self, type, **fields)

    monkeypatch.setattr(Target, "request", request)
    run("slack", workspace([say(1, "UA", "hi", reactions=[reaction("+1", "UA", "UB", "UC")])]))
    assert site.texts()[0]["reactions"] == [{"reaction": "👍", "count": 3}]


def test_a_later_export_is_a_delta(site, run):
    old = [say(1, "UA", "root", reactions=[reaction("+1", "UB", "UC")]), say(2, "UC", "tpyo"), say(3, "UC", "oops")]
    first = workspace([say(0, "UA", "hi"), *old], pins=[{"id": ts(1), "user": "UA"}])
    run("slack", first)
    new = [
        say(0, "UA", "hi"),
        say(1, "UA", "root", reactions=[reaction("+1", "UB"), reaction("eyes", "UA")]),
        say(2, "UC", "typo", edited={"ts": ts(8)}),
        say(9, "UA", "Bob has left", thread_ts=ts(1)),
    ]
    later = workspace(new, name="lobby", members=["UA", "UD"], pins=[{"id": ts(2), "user": "UA"}])
    run("slack", later | {"lobby/canvas_in_the_conversation.json": [{"id": "F1"}]})
    _, root, edited, deleted, reply = site.texts()
    assert {one["reaction"]: one["count"] for one in root["reactions"]} == {"👍": 1, "👀": 1}
    assert (edited["body"], edited["edited_ms"]) == ("typo", ms(8))
    assert (deleted["deleted"], reply["thread"]) == (True, root["seq"])
    summary = site.request("chat.get", chat="slack:C1")
    assert (summary["name"], summary["pinned"], set(site.roles())) == ("lobby", [edited["seq"]], {"UA", "UD"})
    assert "Bob has left" not in site.bodies(as_="UB")
    before = site.snapshot()
    run("slack", later)
    assert site.snapshot() == before
    run("slack", first)
    assert site.bodies() == ["hi", "root", "typo", None, "Bob has left"]


@pytest.fixture
def requests(monkeypatch):
    """The type and the fields of each request that the importer sends."""
    sent, send = [], Target.request

    def request(self, type, **fields):
        sent.append((type, fields))
        return send(self, type, **fields)

    monkeypatch.setattr(Target, "request", request)
    return sent


def take_reactions(requests):
    sent = [(fields.get("as"), fields["reaction"]) for type, fields in requests if type == "message.react"]
    requests.clear()
    return sent


def test_a_channel_gets_only_the_reactions_that_differ(site, run, requests, monkeypatch):
    def export(*reactions):
        old = say(1, "UA", "old", reactions=[reaction("tada", "UA", "UB")])
        return workspace([old, say(2, "UA", "new", reactions=reactions)], members=["UA", "UB", "UD"])

    monkeypatch.setattr("parley_server.importer.reactions._RECENT_MESSAGES", 1)
    run("slack", workspace([], members=["UA", "UB", "UD"]))
    site.request("chat.convert", chat="slack:C1", channel=True)
    first = export(reaction("+1", "UB", "UC"), reaction("eyes", "UC"))
    run("slack", first)
    assert len(take_reactions(requests)) == 5
    assert "Imported nothing" in run("slack", first).out
    assert [fields["as_"] for type, fields in requests if type == "history" and "as_" in fields] == ["UB"]
    assert take_reactions(requests) == []

    run("slack", export(reaction("+1", "UB", "UC"), reaction("eyes", "UC", "UA")))
    assert take_reactions(requests) == [("UC", "👀"), ("UA", "👀")]
    replaced = export(reaction("+1", "UB", "UD"), reaction("eyes", "UC", "UA"))
    run("slack", replaced)
    assert take_reactions(requests) == [("UB", "👍"), ("UD", "👍")]
    run("slack", replaced)
    assert take_reactions(requests) == []


def test_the_reactions_of_a_stream_channel_are_not_sent_again(site, run, requests):
    export = stream_channel("team:hq", "ab", "a")
    run("stream", {"export.json": export})
    site.request("chat.convert", chat="stream:team:hq", channel=True)
    export["messages"][0]["reactions"] = [{"type": "like", "user_id": user} for user in "abc"]
    for count in (3, 0):
        run("stream", {"export.json": export})
        assert len(take_reactions(requests)) == count


def test_the_reaction_of_a_third_party_in_a_direct_chat_is_not_sent_again(site, run, requests):
    export = DIRECT | {"D1/2020-09-13.json": [say(1, "UB", "psst", reactions=[reaction("+1", "UA", "UBOT")])]}
    for count in (2, 0):
        run("slack", export)
        assert len(take_reactions(requests)) == count


def test_a_partial_or_damaged_export_deletes_nothing(site, run):
    one, two, three = (say(n, "UA", str(n)) for n in (1, 2, 3))
    run("slack", workspace([one, two, three]))
    run("slack", workspace([one, three]) | {"general/2020-09-14.json": b"[{"}, status=1)
    run("slack", workspace([one, two | {"ts": "?"}, three]))
    run("slack", workspace([one, say(4, "UA", "4", thread_ts=ts(1))]))
    run("slack", workspace([say(5, "UA", "5", thread_ts=ts(2))]))
    assert "(messages: 3)" in run("slack", workspace([one, say(5, "UA", "5")])).report
    assert site.bodies() == ["1", "2", "3", "4", "5"]
    assert site.texts()[-1]["quote"]["body"] == "2"


def test_a_live_chat_is_left_alone(site, run):
    run("slack", workspace([say(1, "UA", "old")]))
    site.request("send", chat="slack:C1", as_="UB", body="live")
    result = run("slack", workspace([say(2, "UA", "late")], members=["UA"]) | DIRECT, status=1)
    assert f"{ts(2)}: the chat already has live messages" in result.report
    assert (site.bodies(), set(site.roles()), site.bodies(site.direct())) == (["old", "live"], {"UA", "UB"}, ["psst"])


def test_a_trial_can_be_deleted_and_imported_again(site, run):
    messages = [say(1, "UC", "root", reactions=[reaction("+1", "UB")]), say(2, "UA", "reply", thread_ts=ts(1))]
    export = workspace(messages) | DIRECT
    run("slack", export)
    site.request("send", to="UA", as_="UB", body="trying it")
    assert "add --force" in run("slack", export, "--delete", status=1).err
    assert site.bodies(site.direct()) == ["psst", "trying it"]
    run("slack", export, "--delete", "--force")
    assert not list(site.items("chat.list"))
    run("slack", export)
    root, reply = site.texts(as_="UB")
    assert (root["reactions"][0]["count"], reply["thread"]) == (1, root["seq"])
    assert site.bodies(site.direct(), as_="UA") == ["psst"]
    assert "Imported nothing" in run("slack", export).out
    assert "Deleted 2 chats" in run("slack", export, "--delete").out


def test_a_later_export_adds_a_member_who_has_never_been_in_the_chat(site, run):
    messages = [say(1, "UA", "hello")]
    run("slack", workspace(messages, members=["UA"]))
    run("slack", workspace(messages))
    assert {member["user"] for member in site.request("members", chat="slack:C1")["members"]} == {"UA", "UB"}


def test_deleting_spares_chats_that_existed_before(site, run):
    site.request("send", to="UA", as_="UB", body="ours")
    site.request("chat.create", chat="slack:C1", members=["eve"])
    export = workspace([say(1, "UA", "secret")]) | DIRECT
    run("slack", export, status=1)
    run("slack", export, "--delete", "--force")
    assert (site.bodies(), site.bodies(site.direct())) == ([], ["ours"])


def test_deleting_is_refused_if_the_chats_could_not_return(start_site, run):
    site = start_site(CLUSTER_RECREATE_CHATS="off")
    run("slack", DIRECT)
    assert "recreate_chats" in run("slack", DIRECT, "--delete", status=1).err
    assert site.bodies(site.direct()) == ["psst"]
