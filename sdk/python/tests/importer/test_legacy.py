"""The imports of earlier releases continue. The chats of 1.1.0 keep their conversion, roles and rules."""

import pytest
from importer.exports import rich, say, ts, workspace
from live_server import ROOT


def create_as_before(site, chat, owner, members, name):
    actor = {} if owner == "app" else {"as_": owner}
    site.request("chat.create", chat=chat, name=name, members=members, metadata={"imported_from": chat}, **actor)


@pytest.mark.parametrize("release", ["1.1.0", "1.2.0", "1.3.0", "1.4.0", "1.5.0", "2.0.0"])
def test_an_interrupted_import_of_an_earlier_release_continues(start_site, run, release):
    folder = ROOT / "tests/data/sdk" / release
    site = start_site(archive=folder / "import.tar.gz")
    before = site.snapshot()
    run("slack", folder / "export.zip")
    continued = site.snapshot()
    assert sum(len(site.texts(chat)) for chat in continued) == 360
    fresh = start_site()
    for chat, (roles, entries) in before.items():
        added = continued[chat][1][len(entries) :]
        assert {entry["kind"] for entry in added} - {"text"} == {"reacted", "pinned"}
        if release == "1.1.0":
            (owner,) = [user for user, role in roles.items() if role == "owner"]
            create_as_before(fresh, chat, owner, sorted(roles.keys() - {owner}), chat.removeprefix("slack:").lower())
    run("slack", folder / "export.zip")
    assert continued == fresh.snapshot()


def test_only_new_chats_get_the_current_conversion(site, run):
    """The expected texts are those of release 1.1.0."""
    messages = [
        say(1, "UA", "```a\n<http://b.info|b.info>``` <@UB>", blocks=rich(("preformatted", "a\nb.info"))),
        say(2, "UA", "look", attachments=[{"is_share": True, "author_name": "Zoe", "text": "*hi*"}]),
        say(3, "UA", "", files=[{"id": "F1", "mode": "hidden_by_limit"}]),
        say(4, "UA", "", files=[{"id": "F2", "name": "a", "url_private": "attachments/F2-a"}], thread_ts=ts(0)),
    ]
    export = workspace(messages, creator="UC", topic={"value": ":tada:"}) | {"general/attachments/F2-a": b"a"}
    export["users.json"][1] |= {"is_admin": True, "profile": {"real_name": "Bob", "display_name": "bobby"}}
    create_as_before(site, "slack:C1", "app", ["UA", "UB"], "general")
    run("slack", export)
    summary = site.request("chat.get", chat="slack:C1")
    assert site.bodies() == ["```a\nhttp://b.info``` @Bob", "look\nZoe\n**hi**", "[F1]", "[a]"]
    assert site.roles() == {"app": "owner", "UA": "member", "UB": "member"}
    assert (summary["rules"]["add"], summary["metadata"]) == ("admin", {"imported_from": "slack:C1", "topic": ":tada:"})
    before = site.snapshot()
    export["channels.json"].append({"id": "C2", "name": "new", "members": ["UA", "UB"]})
    run("slack", export | {"new/1.json": messages[:1]})
    assert site.snapshot()["slack:C1"] == before["slack:C1"]
    assert site.request("card", user="UB")["name"] == "Bob"
    assert (site.bodies("slack:C2"), site.roles("slack:C2")["UB"]) == (["```\na\nb.info\n```"], "owner")
