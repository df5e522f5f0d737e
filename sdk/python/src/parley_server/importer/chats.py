"""Creates users and chats, and updates members, roles and rules."""

from contextlib import closing, suppress
from functools import partial
from itertools import islice

from .. import ParleyError
from .batch import actor
from .history import History
from .model import Chat, Json
from .stored import Stored
from .target import MARKER, Target

_GROUP_MAX = 999  # leaves room for the key's own user
_SMALL_GROUP = 20
_DELIVERIES_MAX = 100_000


class _Skip(Exception):
    """The chat must not be changed."""


def import_all(target: Target) -> None:
    stage = target.stage
    earlier = dict(target.imported_chats())
    for chat in stage.deleted_chats:
        if id := earlier.get(target.id_of(chat)):
            stage.report.error(id, "it was deleted or disabled after an earlier import; remove it with chat.delete")
    target.each(partial(_import_user, target), stage.users.profiles)
    largest_first = sorted(stage.chats.values(), key=lambda chat: -stage.size(chat).total())
    target.each(partial(_import_chat, target, earlier), largest_first)


def _import_user(target: Target, user: str) -> None:
    """A user whom the mapping names may have a profile already. It is only completed."""
    profile = target.stage.users.profiles[user]
    if user in target.stage.users.mapped and target.attempt("user", user, "user.set", user=user):
        card = target.attempt("profile", user, "card", user=user) or {}
        profile = {key: value for key, value in profile.items() if key not in card}
    elif "name" in profile:
        with suppress(ParleyError):  # the user is new
            if (name := target.request("card", user=user).get("name")) not in (None, user, profile["name"]):
                reason = "this ID existed with another name; if that is another person, use --delete and --user-map"
                target.stage.report.drop("name", f"{user} was {name}", reason)
    if not target.attempt("profile", user, "user.set", user=user, **profile):
        target.attempt("user", user, "user.set", user=user, name=profile.get("name"))
    target.progress(1)


def _import_chat(target: Target, earlier: dict[str, str], chat: Chat) -> None:
    try:
        if id := earlier.get(target.id_of(chat)):
            _match_earlier(target, chat, id)
        summary = _open(target, chat)
        pages = target.pages("history", chat=summary["chat"], from_start=True, limit=200)
        with closing(Stored(target.stage.source, pages)) as stored:
            _check(target, chat, summary["chat"], stored)
            if chat.direct:
                History(target, chat, summary, stored).update()
            else:
                _update_group(target, chat, summary, stored)
    except (ParleyError, _Skip) as error:
        count = target.stage.size(chat)["messages"]
        target.stage.report.error(f"{chat.label} (messages: {count:,})", f"the chat is skipped: {error}")


def _members(target: Target, id: str) -> dict[str, Json]:
    return {one["user"]: one for page in target.pages("members", chat=id) for one in page.get("members", ())}


def _match_earlier(target: Target, chat: Chat, id: str) -> None:
    """A direct chat's ID depends on its users, so a change of members would create a second copy of the history."""
    if id != target.id_of(chat):
        if (users := set(_members(target, id))) != chat.members:
            pair = " and ".join(sorted(users))
            raise _Skip(f"it was imported as the direct chat of {pair}; use the same --user-map as before, or --delete")
        chat.direct = True
    elif chat.direct:
        target.stage.make_group(chat)


def _joins_last(target: Target, chat: Chat) -> bool:
    """The server delivers every entry to every member of a group, which would take most of a large import's time."""
    members = len(chat.members)
    return _SMALL_GROUP < members <= _GROUP_MAX and members * target.stage.size(chat).total() > _DELIVERIES_MAX


def _update_group(target: Target, chat: Chat, summary: Json, stored: Stored) -> None:
    was_open = summary["rules"].get("join") == "anyone"
    is_older = target.stage.end_ms > 0 and stored.has_message_after(target.stage.end_ms)
    if is_older:
        for user in sorted(chat.members - _members(target, summary["chat"]).keys()):
            reason = "not added, because the chat has later messages than this export"
            target.stage.report.drop("member", f"{chat.label} {user}", reason)
            chat.members.remove(user)
    is_open = chat.public and (was_open or (target.open_public and not is_older)) if chat.described else was_open
    joins_last = _joins_last(target, chat)
    # Removals come first, because a removed member can read everything up to the removal.
    _update_members(target, chat, summary, only_remove=joins_last)
    if chat.described:
        _update_settings(target, chat, summary)
    if summary.get("channel") or not is_open:  # an open channel would subscribe former authors
        _set_rule(target, summary, "join", "members")
    stored.last_seq = target.request("history", chat=summary["chat"], limit=1)["last_seq"]
    History(target, chat, summary, stored).update()
    if joins_last:
        _update_members(target, chat, summary, only_remove=False)
    if is_open:
        _set_rule(target, summary, "join", "anyone")


def _open(target: Target, chat: Chat) -> Json:
    """Creates the chat unless it exists, and returns its summary."""
    id = marker = target.id_of(chat)
    members = sorted(chat.members)
    fields: Json
    if chat.direct:
        fields = {"kind": "direct", "as": members[0], "members": members[-1:]}
    else:
        owner = chat.creator if chat.creator in chat.members else None
        others = [] if _joins_last(target, chat) else [user for user in members if user != owner][:_GROUP_MAX]
        fields = {"chat": id, "as": owner, "name": chat.name, "members": others, "channel": len(members) > _GROUP_MAX}
    if chat.described or chat.direct:
        ack = target.request("chat.create", metadata=chat.metadata | {MARKER: marker}, **fields)
        target.stage.report.count("chats", not ack.get("dup"))
        id = ack["chat"]
    try:
        summary = target.request("chat.get", chat=id)
    except ParleyError:
        raise _Skip("it is neither described in the export nor on the server") from None
    if summary.get("metadata", {}).get(MARKER) != marker:
        if not chat.direct:
            raise _Skip(f"{id} exists, but its metadata lacks {MARKER}")
        target.stage.report.drop("direct chat", chat.label, "it existed before the import, so --delete will keep it")
    return summary


def _check(target: Target, chat: Chat, id: str, stored: Stored) -> None:
    stage = target.stage
    if target.is_live(id):
        for message in stage.messages(chat):
            if not stored.parts(message.id):
                stage.report.drop("message", f"{chat.label} {message.id}", "the chat already has live messages")
        raise _Skip("it has live messages, so its history can no longer change")
    for old in islice(stored.messages(), 1000):
        new = stage.message(chat, old.id)
        if new and actor(chat, new.author) not in (None, old.author) and not stage.is_deleted(chat, old.id):
            raise _Skip(f"{new.author} was imported as {old.author}; use the same --user-map as before, or --delete")


def _update_members(target: Target, chat: Chat, summary: Json, *, only_remove: bool) -> None:
    id = summary["chat"]
    current = _members(target, id)
    unlisted = {user for user, member in current.items() if user not in chat.members and not member.get("app")}
    left = sorted(unlisted if chat.all_members else unlisted & (chat.excluded | target.stage.users.deactivated))
    if chat.described:
        if unlisted and chat.damaged:
            raise _Skip(f"the export is damaged, so it does not show whether {min(unlisted)} has left")
        for user in sorted(unlisted.difference(left)):
            target.stage.report.drop("member", f"{chat.label} {user}", "kept, although the export lists no members")
    for user in left:
        target.stage.report.drop("member", f"{chat.label} {user}", "removed, because the export no longer lists them")
    joined = [] if only_remove else sorted(chat.members - current.keys())
    if joined and len(current) + len(joined) > _GROUP_MAX + 1 and not summary.get("channel"):
        target.request("chat.convert", chat=id, channel=True)
        summary["channel"] = True
    for type, what, users in (("chat.add", "added members", joined), ("chat.remove", "removed members", left)):
        for start in range(0, len(users), _GROUP_MAX):
            target.request(type, chat=id, members=users[start : start + _GROUP_MAX])
        target.stage.report.count(what, len(users))
    if only_remove:
        return
    for user, role in sorted(chat.roles.items()):
        if user in chat.members and current.get(user, {}).get("role", "member") not in (role, "owner"):
            target.attempt("role", f"{chat.label} {user}", "chat.role", chat=id, user=user, role=role)


def _update_settings(target: Target, chat: Chat, summary: Json) -> None:
    id, metadata = summary["chat"], summary["metadata"] | chat.metadata | {MARKER: target.id_of(chat)}
    if (chat.name and chat.name != summary.get("name")) or metadata != summary["metadata"]:
        target.attempt("name and metadata", chat.label, "chat.update", chat=id, name=chat.name, metadata=metadata)
    if chat.read_only:
        _set_rule(target, summary, "post", "owner")
    elif summary.get("channel") and summary["rules"]["post"] == "admin":  # an operator closes a chat with `owner`
        _set_rule(target, summary, "post", "member")


def _set_rule(target: Target, summary: Json, rule: str, value: str) -> None:
    if summary["rules"].get(rule, "members") != value:
        target.request("chat.rules", chat=summary["chat"], **{rule: value})
        summary["rules"][rule] = value
