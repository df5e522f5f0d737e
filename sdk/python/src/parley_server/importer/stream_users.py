"""Reads Stream's users: their profiles, and the teams, blocks and bans that restrict them."""

import time
from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from .model import Chat, Json
from .report import Report
from .stream_fields import USER, micros
from .users import Users


class StreamUsers:
    def __init__(self, users: Users, report: Report) -> None:
        self.admins: set[str] = set()
        self._users = users
        self._report = report
        self._teams: dict[str, set[str]] = {}

    def add(self, value: Any, reported: Iterable[str] = ()) -> str:
        """Takes an ID or a user object, and returns the new ID."""
        if not isinstance(value, dict):
            return self._users.id(value)
        user = self._users.id(value["id"])
        is_gone = micros(value.get("deleted_at")) or micros(value.get("deactivated_at")) or value.get("banned")
        (self._users.deactivated if is_gone else self._users.active).add(user)
        self._users.describe(user, str(value.get("name") or ""), str(value.get("image") or ""))
        if value.get("role") == "admin":
            self.admins.add(user)
        if value.get("role") == "guest" and not is_gone:
            self._report.guest(user)
        known = USER.known | {"role"} if value.get("role") in ("user", "admin", "guest") else USER.known
        self._report.unused("user", value, known.union(reported), user)
        self._restrictions(user, value)
        return user

    def check_teams(self, chats: list[tuple[Chat, str]]) -> None:
        """Takes the chats that have a team. Stream separates teams from each other, and from users without one."""
        implied: dict[str, set[str]] = defaultdict(set)
        for chat, team in chats:
            self._report.drop("team", f"{chat.label} {team}", "parley has no teams")
            for user in sorted(chat.members - chat.excluded - self._users.deactivated):
                implied[user].add(team)
                if team not in self._teams.get(user, {team}):
                    self._report.access(
                        user, "can read a chat of which they are a member, but not in its team", chat.label
                    )
        users = (self._users.active | implied.keys() | self._teams.keys()) - self._users.deactivated
        teams = {user: frozenset(self._teams.get(user) or implied[user] or {""}) for user in users}
        kinds = set(teams.values())
        separated = {kind for kind in kinds if any(map(kind.isdisjoint, kinds))}
        for user in sorted(users):
            names = ", ".join(sorted(teams[user]))
            if teams[user] in separated:
                reason = "can write to the users of other teams, unless the policy create_chats is backend"
                self._report.access(user, reason, names or "no team")
            elif names:
                self._report.drop("team", f"{user} {names}", "parley has no teams")

    def _restrictions(self, user: str, item: Json) -> None:
        if teams := item.get("teams") or item.get("team"):
            self._teams.setdefault(user, set()).update([teams] if isinstance(teams, str) else map(str, teams))
        if "blocked_user_ids" in item:
            self._users.blocks[user].update(map(self._users.id, item["blocked_user_ids"] or ()))
        for other in item.get("blocked_by_user_ids") or ():
            self._users.blocks[self._users.id(other)].add(user)
        has_expired = 0 < micros(item.get("ban_expires")) < time.time() * 1e6
        if (item.get("banned") or item.get("shadow_banned")) and not has_expired:
            self._report.access(user, "can write again despite a ban in Stream, until you call user.ban")
