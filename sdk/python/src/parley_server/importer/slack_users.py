"""Reads Slack's users: their profiles, and their standing in the workspace."""

import posixpath
from collections import Counter, defaultdict

from .model import Chat, Json
from .report import Report
from .users import Users

_RANKS = ("is_primary_owner", "is_owner", "is_admin")
_GUEST = ("is_restricted", "is_ultra_restricted", "is_stranger")
# The fields that are imported, derive from those, identify the user, or describe only the state of Slack's clients.
_FIELDS = {
    *("id", "name", "email", "profile", "deleted", "display_name", "tz", "is_bot", *_RANKS, *_GUEST),
    *("team", "team_id", "enterprise_user", "bot_id", "api_app_id", "is_app_user", "is_workflow_bot", "updated"),
    *("tz_label", "tz_offset", "color", "first_name", "last_name", "real_name_normalized", "display_name_normalized"),
    *("avatar_hash", "is_custom_image", *(f"image_{size}" for size in (24, 32, 48, 72, 192, 512, 1024, "original"))),
    *("is_email_confirmed", "is_invited_user", "has_2fa", "who_can_share_contact_card", "always_active", "presence"),
    *("huddle_state", "huddle_state_expiration_ts", "status_text_canonical", "status_emoji_display_info"),
}


class SlackUsers:
    def __init__(self, users: Users, report: Report, real_names: bool) -> None:
        self._users = users
        self._report = report
        self._name_keys = ("real_name", "display_name", "name") if real_names else ("display_name", "real_name", "name")
        self._ranks: dict[str, int] = {}
        self._guests: set[str] = set()
        self._full_members: dict[str, list[tuple[str, Json]]] = defaultdict(list)  # by the folder of their list

    def add(self, folder: str, record: Json, where: str) -> None:
        profile = record | {key: value for key, value in (record.get("profile") or {}).items() if value}
        user = self._users.id(record["id"], profile.get("email") or "", record.get("name") or "")
        self.describe(user, profile)
        is_shown = profile.get("real_name") == self._users.name(user)
        self._report.unused("user", profile, _FIELDS | {"real_name"} if is_shown else _FIELDS, where)
        (self._users.deactivated if record.get("deleted") else self._users.active).add(user)
        if record.get("is_bot"):
            self._users.bots.add(user)
        if record.get("deleted"):
            return
        if any(map(record.get, _GUEST)):
            self._add_guest(user, profile)
            return
        self._full_members[folder].append((user, {key: record.get(key) for key in ("team_id", "enterprise_user")}))
        if ranks := [n for n, key in enumerate(_RANKS) if record.get(key)]:
            self._ranks[user] = ranks[0]

    def describe(self, user: str, profile: Json) -> None:
        """Also takes the profile in a message, which is all that an export has about some users."""
        if user not in self._users.active and any(map(profile.get, _GUEST)):
            self._add_guest(user, profile)
        name = next(filter(None, map(profile.get, self._name_keys)), "")
        avatar = profile.get("image_192") or profile.get("image_72") or ""
        self._users.describe(user, name, avatar, profile.get("tz") or "")
        self._users.other_names[user].update(str(profile.get(key) or "")[:64] for key in self._name_keys)

    def _add_guest(self, user: str, profile: Json) -> None:
        self._guests.add(user)
        if not profile.get("deleted") and user not in self._users.deactivated:
            self._report.guest(user)

    def workspace(self, folder: str) -> set[str] | None:
        """Returns the users who can join the public channels of the workspace in a folder, if the export lists any."""
        while folder and folder not in self._full_members:
            folder = posixpath.dirname(folder)
        if not (members := self._full_members.get(folder)):
            return None
        admins = [one for one in members if one[0] in self._ranks]
        teams = Counter(record["team_id"] for _, record in admins or members)
        home = teams.most_common(1)[0][0]
        return {
            user
            for user, record in members
            if not home or record["team_id"] in (None, "", home) or home in _grid_teams(record)
        }

    def set_access(self, chat: Chat) -> None:
        """Makes the workspace's admins the chat's admins, and replaces a creator who has left."""
        if chat.audience is None and self._guests:
            chat.audience = self._users.profiles.keys() - self._guests
        if chat.legacy:
            return
        members = chat.members.intersection(*filter(None, chat.other_lists)) - self._users.deactivated
        people = members - self._guests - self._users.bots
        if chat.audience and people & chat.audience:
            people &= chat.audience
        chat.roles = dict.fromkeys(people & self._ranks.keys(), "admin")
        if people and (chat.creator not in members or chat.creator in self._users.bots):
            chat.heir = min(people, key=lambda user: (self._ranks.get(user, len(_RANKS)), user))


def _grid_teams(record: Json) -> list[str]:
    """Returns the organization and the workspaces of a user of Enterprise Grid."""
    grid = record["enterprise_user"]
    return [grid.get("enterprise_id") or "", *(grid.get("teams") or ())] if isinstance(grid, dict) else []
