"""Updates the members of a group or channel, and their roles."""

from .model import Chat, Json
from .stored import ROLE_KEY, Stored
from .target import Skip, Target
from .text import digest

GROUP_MAX = 999  # leaves room for the key's own user


def list_members(target: Target, id: str) -> dict[str, Json]:
    return {one["user"]: one for page in target.pages("members", chat=id) for one in page.get("members", ())}


def find_removals(target: Target, chat: Chat, current: dict[str, Json]) -> list[str]:
    """Returns and reports the members who have left."""
    drop = target.stage.report.drop
    unlisted = {user for user, member in current.items() if user not in chat.members and not member.get("app")}
    left = sorted(unlisted if chat.all_members else unlisted & (chat.excluded | target.stage.users.deactivated))
    if chat.described:
        if unlisted and chat.damaged:
            raise Skip(f"the export is damaged, so it does not show whether {min(unlisted)} has left")
        for user in sorted(unlisted.difference(left)):
            drop("member", f"{chat.label} {user}", "kept, although the export lists no members")
    for user in left:
        drop("member", f"{chat.label} {user}", "removed, because the export no longer lists them")
    return left


def update_members(target: Target, chat: Chat, summary: Json, stored: Stored, *, only_remove: bool) -> None:
    id = summary["chat"]
    current = list_members(target, id)
    left = find_removals(target, chat, current)
    joined = [] if only_remove else sorted(chat.members - current.keys())
    roles = {user: member.get("role", "member") for user, member in current.items() if user not in left}
    if joined and len(current) + len(joined) > GROUP_MAX + 1 and not summary.get("channel"):
        target.request("chat.convert", chat=id, channel=True)
        summary["channel"] = True
    _change(target, "chat.add", "added members", id, joined)
    # The server could pass ownership to any member of a group, even a guest, and to no subscriber of a channel.
    if not chat.legacy and "owner" not in roles.values() and chat.owner in (*roles, *joined):
        _set_role(target, chat, id, chat.owner, "owner")
        roles[chat.owner] = "owner"
        target.stage.report.drop(
            "owner", f"{chat.label} {chat.owner}", "the owner has left, so this user owns the chat"
        )
    _change(target, "chat.remove", "removed members", id, left)
    if only_remove:
        return
    former_admins = dict.fromkeys(stored.promoted, "member") if chat.described else {}
    for user, role in sorted((former_admins | chat.roles).items()):
        if user in chat.members and roles.get(user, "member") not in (role, "owner"):
            _set_role(target, chat, id, user, role)


def _change(target: Target, type: str, what: str, id: str, users: list[str]) -> None:
    for start in range(0, len(users), GROUP_MAX):
        target.request(type, chat=id, members=users[start : start + GROUP_MAX])
    target.stage.report.count(what, len(users))


def _set_role(target: Target, chat: Chat, id: str, user: str, role: str) -> None:
    """The request's ID shows a later run that the role is from the export, not from the operator."""
    last_seq = target.request("history", chat=id, limit=1)["last_seq"]
    key = ROLE_KEY + digest(f"{last_seq} {user} {role}")
    target.attempt("role", f"{chat.label} {user}", "chat.role", chat=id, user=user, role=role, client_msg_id=key)
