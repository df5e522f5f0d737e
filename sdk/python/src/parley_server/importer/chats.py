"""Creates chats, and brings each one up to date with the export."""

from contextlib import closing
from functools import cache, partial
from itertools import islice

from .. import ParleyError
from .attachments import Copier, Postponed
from .batch import actor
from .chat_settings import extend_mention_all, set_rule, update_description, update_rules
from .history import History
from .members import GROUP_MAX, find_removals, list_members, update_members
from .model import MARKER, THREADS_VERSION, VERSION, Chat, Json
from .profiles import import_blocks, import_profile, lift_blocks
from .stored import Stored
from .target import Skip, Target
from .threads import choose_layout

_SMALL_GROUP = 20
_DELIVERIES_MAX = 100_000


def import_all(target: Target, copier: Copier) -> None:
    stage = target.stage
    for chat in stage.deleted_chats:
        if id := target.earlier.get(target.id_of(chat)):
            stage.report.error(id, "it was deleted or disabled after an earlier import; remove it with chat.delete")
    target.each(partial(import_profile, target), stage.users.profiles)
    largest_first = sorted(stage.chats.values(), key=lambda chat: -stage.size(chat).total())
    target.each(partial(_import_chat, target, copier), largest_first)
    target.each(partial(import_blocks, target), list(stage.users.blocks))


def predict_all(target: Target) -> None:
    """Reports the messages and members that an import would remove, and changes nothing."""
    target.each(
        partial(_predict, target), [one for one in target.stage.chats.values() if target.id_of(one) in target.earlier]
    )


def _predict(target: Target, chat: Chat) -> None:
    id, report = target.earlier[target.id_of(chat)], target.stage.report
    try:
        _match_earlier(target, chat, id)
        summary = target.request("chat.get", chat=id)
        with closing(_load(target, id)) as stored:
            _check(target, chat, id, stored)
            if not chat.direct:
                report.count("members", len(find_removals(target, chat, list_members(target, id))))
            report.count("messages", sum(1 for _ in History(target, chat, summary, stored).report_deletions()))
    except (ParleyError, Skip) as error:
        report.drop("chat", chat.label, f"an import would skip it: {error}")


def _import_chat(target: Target, copier: Copier, chat: Chat) -> None:
    try:
        if id := target.earlier.get(target.id_of(chat)):
            _match_earlier(target, chat, id)
        summary = _open(target, chat)
        with closing(_load(target, summary["chat"])) as stored:
            _check(target, chat, summary["chat"], stored)
            choose_layout(target, chat, summary, stored)
            if chat.direct:
                if chat.described and target.owns(chat, summary):
                    update_description(target, chat, summary)
                lift_once = cache(partial(lift_blocks, target, chat, summary["chat"]))
                History(target, chat, summary, stored, lift_once).update(copier)
            else:
                _update_group(target, copier, chat, summary, stored)
    except Postponed as error:
        advice = "Repair this and repeat the command, or add --link-failed"
        target.stage.report.error(chat.label, f"the chat stops before a file that was not copied: {error}. {advice}.")
    except (ParleyError, Skip) as error:
        count = target.stage.size(chat)["messages"]
        target.stage.report.error(f"{chat.label} (messages: {count:,})", f"the chat is skipped: {error}")


def _load(target: Target, id: str) -> Stored:
    return Stored(target.stage.source, target.pages("history", chat=id, from_start=True, limit=200))


def _match_earlier(target: Target, chat: Chat, id: str) -> None:
    """A direct chat's ID depends on its users, so a change of members would create a second copy of the history."""
    if id != target.id_of(chat):
        if (users := set(list_members(target, id))) != chat.members:
            pair = " and ".join(sorted(users))
            raise Skip(f"it was imported as the direct chat of {pair}; use the same --user-map as before, or --delete")
        chat.direct = True
    elif chat.direct:
        target.stage.make_group(chat)


def _joins_last(target: Target, chat: Chat) -> bool:
    """The server delivers every entry to every member of a group, which would take most of a large import's time."""
    members = len(chat.members)
    return _SMALL_GROUP < members <= GROUP_MAX and members * target.stage.size(chat).total() > _DELIVERIES_MAX


def _update_group(target: Target, copier: Copier, chat: Chat, summary: Json, stored: Stored) -> None:
    was_open = summary["rules"].get("join") == "anyone"
    was_listed = summary["rules"].get("listed") == "on"  # closing a channel for the import unlists it
    is_older = target.stage.end_ms > 0 and stored.has_message_after(target.stage.end_ms)
    if is_older:
        for user in sorted(chat.members - list_members(target, summary["chat"]).keys()):
            reason = "not added, because the chat has later messages than this export"
            target.stage.report.drop("member", f"{chat.label} {user}", reason)
            chat.members.remove(user)
    is_open = chat.public and (was_open or (target.open_public and not is_older)) if chat.described else was_open
    joins_last = _joins_last(target, chat)
    # Removals come first, because a removed member can read everything up to the removal.
    update_members(target, chat, summary, stored, only_remove=joins_last)
    if chat.described:
        update_description(target, chat, summary)
        update_rules(target, chat, summary, stored)
    extend_mention_all(target, chat, summary)
    if summary.get("channel") or not is_open:  # an open channel would subscribe former authors
        set_rule(target, summary, "join", "members")
    stored.last_seq = target.request("history", chat=summary["chat"], limit=1)["last_seq"]
    History(target, chat, summary, stored).update(copier)
    if joins_last:
        update_members(target, chat, summary, stored, only_remove=False)
        extend_mention_all(target, chat, summary)  # the new members may have turned the group into a channel
    if is_open:
        set_rule(target, summary, "join", "anyone")
        if was_listed or (target.list_public and chat.public and not is_older):
            target.attempt("rules", chat.label, "chat.rules", chat=summary["chat"], listed="on")


def _create(target: Target, fields: Json) -> Json:
    """A later export may have new members, which causes a conflict. The caller checks whose chat it is."""
    try:
        return target.request("chat.create", **fields)
    except ParleyError as conflict:
        if conflict.name != "conflict" or "chat" not in fields:
            raise
        try:
            return {"chat": target.request("chat.get", chat=fields["chat"])["chat"], "dup": True}
        except ParleyError:
            raise conflict from None  # the chat was deleted


def _open(target: Target, chat: Chat) -> Json:
    """Creates the chat unless it exists, and returns its summary."""
    id = marker = target.id_of(chat)
    members = sorted(chat.members)
    fields: Json
    if chat.direct:
        fields = {"kind": "direct", "as": members[0], "members": members[-1:]}
    else:
        others = [] if _joins_last(target, chat) else [user for user in members if user != chat.owner][:GROUP_MAX]
        fields = {"chat": id, "name": chat.name, "members": others, "channel": len(members) > GROUP_MAX}
        if chat.owner:
            fields["as"] = chat.owner
    if chat.described or chat.direct:
        metadata = chat.metadata | {MARKER: marker, VERSION: THREADS_VERSION}
        ack = _create(target, fields | {"metadata": metadata})
        target.stage.report.count("chats", not ack.get("dup"))
        id = ack["chat"]
        if not chat.direct and not ack.get("dup") and chat.owner != chat.creator:
            reason = "the creator has left, is a bot or is unknown, so this user owns the chat"
            target.stage.report.drop("owner", f"{chat.label} {chat.owner or 'the user of the key'}", reason)
    try:
        summary = target.request("chat.get", chat=id)
    except ParleyError:
        raise Skip("it is neither described in the export nor on the server") from None
    if not target.owns(chat, summary):
        if not chat.direct:
            raise Skip(f"{id} exists, but its metadata lacks {MARKER}")
        target.stage.report.drop("direct chat", chat.label, "it existed before the import, so --delete will keep it")
    return summary


def _check(target: Target, chat: Chat, id: str, stored: Stored) -> None:
    stage = target.stage
    if target.is_live(id):
        for message in stage.messages(chat):
            if not stored.parts(message.id):
                stage.report.drop("message", f"{chat.label} {message.id}", "the chat already has live messages")
        raise Skip("it has live messages, so its history can no longer change")
    for old in islice(stored.messages(), 1000):
        new = stage.message(chat, old.id)
        if new and actor(chat, new.author) not in (None, old.author) and not stage.is_deleted(chat, old.id):
            raise Skip(f"{new.author} was imported as {old.author}; use the same --user-map as before, or --delete")
