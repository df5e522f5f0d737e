import gzip
import json

import pytest
from importer.exports import ms

CHAT = "stream:team:hq"
HQ = {"channel_type": "team", "channel_id": "hq"}


def at(n):
    return f"2020-09-13T14:26:{40 + n}.000123456+02:00"


def record(kind, **item):
    return {"type": kind, "item": item}


def message(n, user, **fields):
    return {"id": f"m{n}", "user": user, "text": str(n), "created_at": at(n)} | fields


def lines(records):
    return "".join(json.dumps(one) + "\r\n" for one in records).encode()


RECORDS = [
    record("reaction", message_id="m1", type="like", user_id="bob", created_at=at(7)),
    record("message", **message(2, "bob", parent_id="m1", pinned_at=at(8), pinned_by_id="ann", **HQ)),
    record("message", **message(1, "zoë", mentioned_users_ids=["bob"], order=17, **HQ)),
    record("message", **message(3, "ann", deleted_at=at(4), **HQ)),
    record("message", **message(4, "ann", restricted_visibility=["ann"], **HQ)),
    record("message", id="m5", user="bob", text="no time", channel_type="messaging", channel_member_ids=["bob", "ann"]),
    record("channel", id="hq", type="team", created_by="ann", name="HQ"),
    record("channel", type="messaging", member_ids=["ann", "bob"], created_by="ann"),
    record("member", user_id="ann", **HQ),
    record("member", user_id="bob", is_moderator=True, **HQ),
    record("member", user_id="eve", invited=True, **HQ),
    record("user", id="ann", name="Ann"),
    record("device", id="d1", user_id="ann"),
]


@pytest.mark.parametrize("files", [{"a.json": RECORDS}, {"a.jsonl.gz": gzip.compress(lines(RECORDS))}])
def test_the_import_format(site, run, files):
    report = run("stream", files).report
    root, reply = site.texts(CHAT)
    assert (root["sender"], root["ts_ms"], root["mentions"]) == ("zo%C3%AB", ms(1), ["bob"])
    assert (root["metadata"], root["reactions"]) == ({"order": 17}, [{"reaction": "👍", "count": 1}])
    assert reply["thread"] == root["seq"]
    assert [(e["kind"], e["ts_ms"]) for e in site.entries(CHAT)[-2:]] == [("reacted", ms(7)), ("pinned", ms(8))]
    assert site.bodies(site.direct()) == ["no time"]
    for reason in ("type device", "not visible to all", "m3: it was deleted", "1 January 2000", "HQ eve"):
        assert reason in report
    delta = [message(9, "ann", parent_id="m1", **HQ), message(2, "bob", type="deleted", **HQ)]
    run("stream", {"b.json": [record("message", **item) for item in delta]})
    assert site.bodies(CHAT) == ["1", None, "9"]
    assert site.roles(CHAT) == {"ann": "owner", "bob": "admin"}


def test_the_export_format(site, run):
    ann, bob = {"id": "ann", "name": "Ann"}, {"id": "bob"}
    image = {"type": "image", "image_url": "https://us.stream-io-cdn.com/a.png?Policy=p&Signature=s"}
    reactions = {"latest_reactions": [{"type": "love", "user": bob}], "reaction_counts": {"love": 12}}
    channel = {"cid": "messaging:!members-x", "created_by": ann}
    members = [{"user": ann}, {"user": bob}]
    messages = [
        message(1, ann, updated_at=at(5), attachments=[image], **reactions),
        message(2, bob, message_text_updated_at=at(6), mentioned_users=[ann], quoted_message_id="m1"),
        message(3, bob, shadowed=True),
    ]
    whole = {"channel": channel, "messages": messages, "members": members}
    entities = [{"channel": channel}, *({"member": m} for m in members), *({"message": m} for m in messages)]
    for content in (whole, [whole], dict(reversed(whole.items())), lines(entities)):
        assert "only its latest reactions" in run("stream", {"a.json": content}).report
        one, two = site.texts(site.direct())
        assert (one["attachments"][0]["ref"], one.get("edited_ms")) == ("https://us.stream-io-cdn.com/a.png", None)
        assert one["reactions"] == [{"reaction": "❤️", "count": 1}]
        assert (two["edited_ms"], two["mentions"], two["quote"]["seq"]) == (ms(6), ["ann"], one["seq"])
        run("stream", {"a.json": content}, "--delete")


def test_reading_continues_after_a_damaged_or_huge_line(run, tmp_path):
    path = tmp_path / "a.jsonl"
    path.write_bytes(b'{"type": "user", "item":\n' + lines([*RECORDS[:3], {"x": "y" * 2**25}, *RECORDS[3:]]))
    result = run("stream", path, "--dry-run", status=1)
    assert "in the record from line 1" in result.err
    assert "a.jsonl, line 5, column 1: the record exceeds" in result.err
    assert "2 chats, 3 messages, 1 reaction, 1 pin." in result.out
