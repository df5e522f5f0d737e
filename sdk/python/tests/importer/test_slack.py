import pytest
from importer.exports import START, ms, reaction, say, ts, workspace
from live_server import until

from parley_server import ParleyError


def test_history_keeps_authors_times_threads_reactions_and_pins(start_site, run):
    site = start_site(CLUSTER_USERS="known")
    messages = [
        say(1, "UC", "<@UC> has joined the channel", subtype="channel_join"),
        say(2, "UC", "<@UB> <!here>", thread_ts=ts(2), edited={"ts": ts(9)}, reactions=[reaction("+1", "UA", "UC")]),
        say(4, None, "", subtype="bot_message", bot_id="B1", username="CI", attachments=[{"text": "green"}]),
        say(3, "UB", "yes", thread_ts=ts(2)),
        say(5, "USLACKBOT", "This message was deleted.", subtype="tombstone"),
        say(6, "UA", "why?", thread_ts=ts(5)),
        say(7, None, "", subtype="file_comment", comment={"user": "UB", "comment": "nice"}, file={"id": "F1"}),
    ]
    result = run("slack", workspace(messages, pins=[{"id": ts(3), "user": "UC", "created": str(START + 8)}]))
    joined, root, reply, bot, deleted, orphan, comment = texts = site.texts()
    assert [text["ts_ms"] for text in texts] == [ms(n) for n in range(1, 8)]
    assert (joined["system"], joined["body"]) == (True, "@Cat has joined the channel")
    assert (root["sender"], root["mentions"], root["mention_all"], root["edited_ms"]) == ("UC", ["UB"], True, ms(9))
    assert (reply["thread"], orphan["thread"], deleted["deleted"]) == (root["seq"], deleted["seq"], True)
    assert (bot["sender_name"], bot["body"], comment["sender"], comment["body"]) == ("CI", "green", "UB", "nice")
    changes = [(e["sender"], e.get("reaction"), e["ref_seq"], e["ts_ms"]) for e in site.entries()[-3:]]
    assert changes[:2] == [(user, "👍", root["seq"], ms(2)) for user in ("UA", "UC")]
    assert changes[2] == ("UC", None, reply["seq"], ms(8))
    assert site.roles() == {"UA": "owner", "UB": "member"}
    assert (root["sender_name"], reply["sender_name"]) == ("Cat", "Bob")
    assert "Importing: 100%" in result.err


def test_private_chats_stay_private(site, run):
    export = workspace([say(1, "UA", "public")]) | {
        "groups.json": [{"id": "G1", "name": "hr", "creator": "UC", "members": ["UA"]}],
        "mpims.json": [{"id": "G2", "name": "mpdm-1", "members": ["UA", "UB", "UC-old"]}],
        "org_users.json": [{"id": "UC-old", "deleted": True}],
        "dms.json": [{"id": "D1", "members": ["UA", "UB"]}],
    }
    for folder in ("hr", "mpdm-1", "D1", "unlisted"):
        export[f"{folder}/2020-09-13.json"] = [say(1, "UC", "bye"), say(2, "UA", "secret")]
    assert "unlisted/2020-09-13.json: it belongs to no chat" in run("slack", export).report
    with pytest.raises(ParleyError):
        site.request("chat.join", chat="slack:C1", as_="UC")
    run("slack", export, "--open-public")
    site.request("chat.join", chat="slack:C1", as_="UC")
    assert "UC-old" not in site.roles("slack:G2")
    for chat in ("slack:G1", "slack:G2", site.direct()):
        assert site.bodies(chat, as_="UA") == ["bye", "secret"]
        for request in ("history", "chat.join"):
            with pytest.raises(ParleyError):
                site.request(request, chat=chat, as_="UC")


def test_only_public_channels_are_listed_and_only_on_request(site, run):
    def listed():
        return [room["chat"] for room in site.items("chat.browse", as_="UC")]

    export = workspace([say(1, "UA", "public")]) | {"groups.json": [{"id": "G1", "name": "hr", "members": ["UA"]}]}
    run("slack", export, "--open-public")
    assert listed() == []
    run("slack", export, "--open-public", "--list-public")
    assert listed() == ["slack:C1"]
    site.request("chat.convert", chat="slack:C1", channel=True)
    run("slack", export)
    assert listed() == ["slack:C1"]


def test_no_user_is_notified(site, run):
    messages = [say(1, "UA", "<@UB> <!channel>", reactions=[reaction("eyes", "UA")])]
    run("slack", workspace(messages) | {"dms.json": [{"id": "D1", "members": ["UA", "UB"]}], "D1/1.json": messages})
    until(lambda: [chat["last"]["kind"] for chat in site.items("chats", as_="UB")] == ["text", "text"])
    for chat in site.items("chats", as_="UB"):
        assert (chat["unread"], chat.get("mentions", 0)) == (0, 0)
        assert not any(entry.get("count") for entry in site.entries(chat["chat"]))


def test_an_archived_channel_is_read_only_and_regains_its_members(site, run):
    events = [("UA", "join"), ("UB", "join"), ("UC", "join"), ("UC", "leave")]
    messages = [say(n, user, event, subtype=f"channel_{event}") for n, (user, event) in enumerate(events)]
    run("slack", workspace(messages, members=[], is_archived=True))
    assert set(site.roles()) == {"UA", "UB"}
    with pytest.raises(ParleyError, match="denied"):
        site.request("send", chat="slack:C1", as_="UB", body="hello")


@pytest.mark.parametrize("first_size", [2, 1001])
def test_a_large_room_becomes_a_channel_without_former_authors(site, run, first_size):
    members = [f"U{n}" for n in range(1001)]
    messages = [say(1, "UB", "one", reactions=[reaction("+1", "U1", "UC")]), say(2, "UC", "two")]
    run("slack", workspace(messages[:1], members=members[:first_size]), "--open-public", "--jobs", 32)
    run("slack", workspace(messages, members=members), "--jobs", 32)
    assert set(site.roles()) == set(members)
    assert site.texts()[1]["sender_name"] == "Cat"
    assert site.texts()[0]["reactions"] == [{"reaction": "👍", "count": 2}]
    assert site.request("chat.get", chat="slack:C1")["rules"]["join"] == "anyone"
    site.request("send", chat="slack:C1", as_="U7", body="live")
    assert site.bodies() == ["one", "two", "live"]


def test_members_join_a_large_group_after_its_history_but_leave_before_it(site, run):
    members = [f"U{n}" for n in range(200)]
    messages = [say(n, "UA", str(n)) for n in range(501)]
    run("slack", workspace(messages[:1]))
    run("slack", workspace(messages, members=["UA", *members]))
    assert site.entries()[-1]["users"] == sorted(members)
    assert (len(site.bodies(as_="U7")), site.bodies(as_="UB")) == (501, ["0"])
    assert until(lambda: list(site.items("chats", as_="U7")))[0]["unread"] == 0


def test_bad_and_oversized_records_are_reported_and_the_rest_is_imported(site, run):
    messages = [
        None,
        {"text": "no time"},
        say(10**9, "UA", "future"),
        say(1, "UA", ["a list"]),
        say(2, "UA", "a\0b\ud800", reactions=[reaction(name, "UB") for name in ("a", "b", "x", "o")]),
        say(3, "UA", "😀" * 250_000),
        say(4, "UA", "alone", thread_ts=ts(0), reactions=[reaction("y" * 100, "UA")]),
        say(5, "UA", "", files=[{"id": "F1", "mode": "hidden_by_limit"}]),
    ]
    report = run("slack", workspace(messages)).report
    assert site.bodies() == [
        "a�b�",
        "😀" * 100_000,
        "😀" * 100_000,
        "😀" * 50_000,
        "alone",
        "[File hidden by Slack's free plan]",
    ]
    assert "general/2020-09-13.json, line 3, column 2: the field 'ts' is missing" in report
    assert report.count("unexpected type") == 2
    for reason in ("future", "U+FFFD", "3 reactions per user", "split", "stands alone", "F1: Slack's", f"{ts(4)} UA: "):
        assert reason in report
    assert "Imported nothing" in run("slack", workspace(messages)).out


def test_a_rejected_message_does_not_shift_the_threads_of_its_batch(site, run):
    run("slack", workspace([]))
    site.request("chat.rules", chat="slack:C1", as_="UA", pin="member", client_msg_id=f"slack:{ts(2)}")
    messages = [say(n, "UA", str(n)) for n in (1, 2, 3)] + [say(4, "UB", "4", thread_ts=ts(3))]
    assert f"{ts(2)}: the message was rejected" in run("slack", workspace(messages), status=1).err
    assert site.bodies() == ["1", "3", "4"]
    assert site.texts()[-1]["quote"]["body"] == "3"


def test_the_edit_log_is_applied(site, run):
    messages = [
        say(1, "UA", "first"),
        say(2, "UA", "secret"),
        say(3, "UA", "second", subtype="message_changed", original_ts=ts(1)),
        say(4, "UA", "", subtype="message_deleted", original=say(2, "UA", "secret")),
    ]
    run("slack", workspace(messages))
    assert [(text["body"], text["ts_ms"], text["edited_ms"]) for text in site.texts()] == [("second", ms(1), ms(3))]


def test_mapped_users_keep_their_profiles(site, run, tmp_path):
    site.request("user.set", user="ann", name="Dr Ann")
    mapping = tmp_path / "map.csv"
    mapping.write_text("Slack ID;parley ID\r\nUA; ann\r\nbob@X.example;bob\r\nUZ;zoe\r\n", encoding="utf-16")
    export = workspace([say(1, "UA", "<@UB>")])
    assert "UZ: it matches no user" in run("slack", export, "--user-map", mapping).report
    assert [(text["sender"], text["mentions"]) for text in site.texts()] == [("ann", ["bob"])]
    assert [site.request("card", user=user)["name"] for user in ("ann", "bob")] == ["Dr Ann", "Bob"]
    assert "use the same --user-map" in run("slack", export, status=1).err
    assert set(site.roles()) == {"ann", "bob"}
    mapping.write_text('{"UA": "ann lee"}')
    assert "map.csv, key UA: expected" in run("slack", export, "--user-map", mapping, status=1).err


def test_a_dry_run_and_a_weak_key_create_no_chat(site, run):
    export = workspace([say(1, "UA", "hi"), say(2, "UA", "")])
    result = run("slack", export, "--dry-run")
    assert "3 users, 1 chat, 1 message." in result.out
    assert "neither text nor files" in result.out
    assert "UA" not in [user["user"] for user in site.items("user.list")]
    assert "`users`" in run("slack", export, "--key", site.server.make_key("weak", "read,as,admin"), status=1).err
    assert not list(site.items("chat.list"))
