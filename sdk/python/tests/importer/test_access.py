"""Mappings and combinations of exports that could give history to the wrong user."""

import json

import pytest
from importer.exports import say, workspace
from importer.exports import stream_channel as channel

from parley_server import ParleyError

HQ = "stream:team:hq"


def test_users_are_merged_only_if_the_mapping_lists_both(run, tmp_path):
    mapping = tmp_path / "map.csv"
    command = ("slack", workspace([]), "--dry-run", "--user-map", mapping)
    mapping.write_text("UA,UC")
    assert "UA and UC would share the ID UC" in run(*command, status=1).err
    mapping.write_text("UA,UC\nUC,UC")
    assert "UA and UC are now UC" in run(*command, "--accept-gains").report


def test_a_placeholder_in_the_mapping_does_not_merge_people(site, run, tmp_path):
    export = {"dms.json": [{"id": "D1", "members": ["UA", "UB"]}, {"id": "D2", "members": ["UC", "UD"]}]}
    (mapping := tmp_path / "map.csv").write_text("UA,0\nUB,bob\nUC,0\nUD,dan")  # a lookup of an empty cell gives 0
    assert "access: 0 (UA and UC)" in run("slack", export, "--user-map", mapping, status=1).report
    assert not list(site.items("chat.list"))


def test_a_changed_mapping_does_not_copy_a_direct_chat(site, run, tmp_path):
    export = {"dms.json": [{"id": "D1", "members": ["UA", "UB"]}], "D1/1.json": [say(1, "UA", "psst")]}
    run("slack", export)
    (mapping := tmp_path / "map.csv").write_text("UB,bob")
    assert "direct chat of UA and UB" in run("slack", export, "--user-map", mapping, status=1).err
    assert set(site.roles(site.direct())) == {"UA", "UB"}


def test_only_the_mapping_makes_a_user_the_app_user(site, run, tmp_path):
    export = workspace([say(1, "app", "hello")], members=["UA", "app"])
    export["users.json"].append({"id": "app", "profile": {"real_name": "A. P. Peters"}})
    assert "the user app of the export has the ID of an API key's user" in run("slack", export, status=1).err
    assert not list(site.items("chat.list"))
    assert "Peters" not in str(list(site.items("user.list")))
    (mapping := tmp_path / "map.csv").write_text("app,app")
    run("slack", export, "--user-map", mapping)
    assert [(message["sender"], message["body"]) for message in site.texts()] == [("app", "hello")]


def test_an_older_export_restores_no_access(site, run):
    older = workspace([say(1, "UA", "before")])
    run("slack", older)
    assert "UB: removed" in run("slack", workspace([say(2, "UA", "after")], members=["UA"], is_private=True)).report
    assert "UB: not added" in run("slack", older, "--open-public").report
    assert site.bodies(as_="UB") == ["before"]
    with pytest.raises(ParleyError):
        site.request("chat.join", chat="slack:C1", as_="UC")


def test_two_exports_in_one_folder_admit_only_the_members_of_both(site, run):
    exports = [workspace([say(1, "UA", "before")]), workspace([say(2, "UA", "after")], members=["UA"])]
    files = {f"{n}/{name}": content for n, export in enumerate(exports) for name, content in export.items()}
    assert "general UB: the input has several member lists" in run("slack", files, status=1).err
    run("stream", {"1.json": channel("team:hq", "ab", "a"), "2.json": channel("team:hq", "a", "aa")}, status=1)
    assert (set(site.roles()), set(site.roles(HQ))) == ({"UA"}, {"a", "app"})


def test_a_delta_that_has_lost_its_member_list_adds_no_messages(site, run):
    run("stream", {"a.json": channel("team:hq", "ab", "a")})
    cut = json.dumps(channel("team:hq", "a", "aa")).encode()[:-12]
    assert "the export is damaged" in run("stream", {"a.json": cut}, status=1).err
    assert site.bodies(HQ, as_="b") == ["0"]
    assert "hq b: kept" in run("stream", {"a.json": channel("team:hq", "", "a")}).report


def test_truncated_and_deleted_channels_do_not_return(site, run):
    run("stream", {"a.json": channel("team:hq", "a", "aa", truncated_at="2020-06-01T00:00:00Z")})
    assert site.bodies(HQ) == ["1"]
    later = {"a.json": channel("team:hq", "a", "aa", deleted_at="2022-01-01T00:00:00Z")}
    assert f"{HQ}: it was deleted" in run("stream", later, status=1).err
    assert "Deleted 1 chat" in run("stream", later, "--delete").out


def test_a_distinct_channel_that_has_lost_a_member_is_a_group(site, run):
    run("stream", {"a.json": channel("m:!members-1", "abc", "a")})
    banned = channel("m:!members-3", "fg", "f", banned_users=["g"])
    run("stream", {"a.json": [channel("m:!members-1", "ab", "ab"), channel("m:!members-2", "d", "e"), banned]})
    chats = [item["chat"] for item in site.items("chat.list")]
    found = [(sorted(site.roles(chat).keys() - {"app"}), site.texts(chat)[-1]["sender"]) for chat in chats]
    assert sorted(found) == [(["a", "b"], "b"), (["d"], "e"), (["f"], "f")]


def test_all_kinds_of_slack_tokens_are_removed(site, run):
    run("slack", workspace([say(1, "UA", "a.png%3Ft%3Dxoxp-1-2-ab xoxb-1-2-ab xoxo-ann")]))
    assert site.bodies() == ["a.png%3Ft%3D[token] [token] xoxo-ann"]


def test_renamed_users_replaced_authors_and_uncopied_files_are_reported(site, run):
    site.request("user.set", user="UA", name="Ursula")
    export = workspace([say(1, "UA", "", files=[{"name": "a.png", "url_private": "http://127.0.0.1/a.png"}])])
    export |= {"dms.json": [{"id": "D1", "members": ["UA", "UB"]}], "D1/1.json": [say(1, "UC", "hi")]}
    report = run("slack", export).report
    assert "UA was Ursula" in report
    assert "author: D1" in report
    report = run("slack", export, "--files").report
    assert "an earlier run imported it as a link" in report
    assert "another name" not in report
