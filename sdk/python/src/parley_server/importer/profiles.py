"""Imports the profiles of users, and their blocks."""

import time
from contextlib import suppress

from .. import ParleyError
from .model import Chat
from .target import Skip, Target

_UNBLOCK_S = 60


def import_profile(target: Target, user: str) -> None:
    """A user whom the mapping names may have a profile already. It is only completed."""
    users = target.stage.users
    profile = users.profiles[user]
    if user in users.mapped and target.attempt("user", user, "user.set", user=user):
        card = target.attempt("profile", user, "card", user=user) or {}
        profile = {key: value for key, value in profile.items() if key not in card}
    elif "name" in profile:
        with suppress(ParleyError):  # the user is new
            name = target.request("card", user=user, as_=user).get("name")  # `as` stops before renaming the app user
            if name not in (None, user, profile["name"], *users.other_names[user]):
                reason = "this ID existed with another name; if that is another person, use --delete and --user-map"
                target.stage.report.drop("name", f"{user} was {name}", reason)
    if not target.attempt("profile", user, "user.set", user=user, **profile):
        target.attempt("user", user, "user.set", user=user, name=profile.get("name"))
    if user in target.stage.report.guests:
        # A separate request, so that a rejected profile does not lose the mark.
        target.attempt("guest mark", user, "user.set", user=user, guest=True)
    target.progress(1)


def import_blocks(target: Target, user: str) -> None:
    """Must follow the direct chats, whose history a block would reject or hide."""
    report, wanted = target.stage.report, target.stage.users.blocks[user] - {user}
    current = _blocked_by(target, user)
    for other in sorted(current - wanted):
        report.drop("block", f"{user} {other}", "it remains in parley, although the export does not list it")
    for other in sorted(wanted - current):
        try:
            target.request("block", as_=user, user=other)
            report.count("blocks")
        except ParleyError as error:
            report.error(f"{user} {other}", f"the block was rejected: {error.message}")
            report.access(other, "can write to a user who has blocked them", user)


def lift_blocks(target: Target, chat: Chat, id: str) -> None:
    """Lets a delta change a direct chat. import_blocks restores the blocks, in this run or after an interruption."""
    for user in sorted(chat.members):
        if others := target.stage.users.blocks.get(user, set()) & chat.members:
            for other in others & _blocked_by(target, user):
                target.request("block", as_=user, user=other, off=True)
                target.stage.report.count("blocks", -1)
                _wait_until_present(target, id, user)


def _wait_until_present(target: Target, id: str, user: str) -> None:
    """The chat's shard learns of a lifted block later. The user would never see a message that arrives before."""
    end = time.monotonic() + _UNBLOCK_S
    while target.request("chat.get", chat=id, as_=user).get("role") == "none":
        if time.monotonic() > end:
            raise Skip(f"{user} has left it, or lifting a block took more than {_UNBLOCK_S} s")
        time.sleep(0.05)


def _blocked_by(target: Target, user: str) -> set[str]:
    with suppress(ParleyError):  # the user is banned or erased in parley
        return {other for page in target.pages("blocks", as_=user) for other in page.get("users", ())}
    return set()
