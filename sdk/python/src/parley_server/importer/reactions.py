"""Finds the reactions of an export that a chat lacks."""

from contextlib import suppress

from .. import ParleyError
from .batch import actor
from .database import Row
from .model import Chat, Json
from .stored import Stored
from .target import Target

_RECENT_MESSAGES = 200


class Reactions:
    """A group's history shows who has reacted. A channel's has only counts, and the reactions of the user who asks."""

    def __init__(self, target: Target, chat: Chat, summary: Json, stored: Stored) -> None:
        self._target = target
        self._chat = chat
        self._summary = summary
        self._stored = stored
        self._recent_seq = stored.first_of_last_with_reactions(_RECENT_MESSAGES)

    def missing(self, seq: int, wanted: list[Row]) -> list[Row]:
        """`wanted` has the user, reaction and time of each reaction to a message, oldest first."""
        known = {(actor(self._chat, user), reaction) for user, reaction in self._stored.reactions_to(seq)}
        missing = [row for row in wanted if (actor(self._chat, row[0]), row[1]) not in known]
        if not self._summary.get("channel"):
            return missing
        for reaction, count in self._stored.counts_at(seq):
            users = [row[0] for row in missing if row[1] == reaction]
            unnamed = count - sum(one == reaction for _, one in known)
            if users and self._are_counted(seq, reaction, users, unnamed):
                missing = [row for row in missing if row[1] != reaction]
        return missing

    def _are_counted(self, seq: int, reaction: str, users: list[str], count: int) -> bool:
        """An equal count can hide that one user has replaced another. That is worth a request for recent messages."""
        if count < len(users):
            return False
        is_equal = count == len(users)
        newest = next((user for user in reversed(users) if user in self._chat.members), None)
        if newest is None or (is_equal and seq < self._recent_seq):
            return is_equal
        return self._has_reacted(newest, seq, reaction)

    def _has_reacted(self, user: str, seq: int, reaction: str) -> bool:
        with suppress(ParleyError):  # the user is banned or erased in parley
            page = self._target.request("history", chat=self._summary["chat"], as_=user, before=seq + 1, limit=1)
            found = (
                one for entry in page.get("messages", ()) if entry["seq"] == seq for one in entry.get("reactions", ())
            )
            return any(one["reaction"] == reaction and one.get("mine") for one in found)
        return False
