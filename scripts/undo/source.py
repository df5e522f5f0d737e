"""Reads one chat of the trial restore."""

from collections import defaultdict

from api import Api, Json, Rejected

GROUP_MAX = 1000
PROBE = "parley-undo"


class Skipped(Exception):
    """The reason why a chat cannot be copied."""


class Source:
    def __init__(self, trial: Api, id: str) -> None:
        self.api = trial
        self.id = id
        self.summary = trial.call("chat.get", {"chat": id})
        self.is_direct = self.summary.get("kind") == "direct"
        self.entries = list(trial.history(id))
        members = trial.users("members", id, "members")
        self.roles: dict[str, str] = {one["user"]: one.get("role", "member") for one in members if one["user"] != PROBE}

    def of_kind(self, *kinds: str) -> list[Json]:
        """An entry that only another user may see, which deletes a message for that user, has the empty kind."""
        return [entry for entry in self.entries if entry.get("kind", "") in kinds]

    def pair(self) -> list[str]:
        """Returns the users of a direct chat. The member list omits one who has left it or blocked the other."""
        senders = (entry["sender"] for entry in self.of_kind("created", "text") if not entry.get("by_admin"))
        if not (user := min(self.roles or senders, default="")):
            raise Skipped("both users have left it, and it has no message of theirs")
        return [user, self.api.call("chat.get", {"chat": self.id, "as": user}).get("peer", user)]

    def received(self, user: str) -> set[int]:
        """Returns the seqs that a user of a direct chat can read. They lack what was sent during a block."""
        try:
            return {entry["seq"] for entry in self.api.history(self.id, user)}
        except Rejected as error:
            if error.name in ("not_found", "not_member"):
                return set()
            raise

    def cleared(self, users: list[str]) -> dict[str, int]:
        """Returns the seq up to which each of the users has cleared the chat, if they have."""
        if len(users) > GROUP_MAX:  # a request for each subscriber of a large channel would take hours
            users = [user for user in users if self.roles[user] != "member"]
        return {user: seq for user in users if (seq := self._cleared_seq(user))}

    def _cleared_seq(self, user: str) -> int:
        try:
            return int(self.api.call("chat.get", {"chat": self.id, "as": user}).get("cleared_seq", 0))
        except Rejected as error:
            if error.name in ("not_found", "not_member", "no_such_user"):
                return 0
            raise

    def hides_history(self) -> bool:
        """No response has the rule `history`, so this adds a user to the trial's group and tests what they can read."""
        if self.is_direct or self.summary.get("channel"):
            return False
        if len(self.roles) >= GROUP_MAX:
            return True
        self.api.call("user.set", {"user": PROBE})
        self.api.call("chat.add", {"chat": self.id, "client_msg_id": PROBE, "members": [PROBE]})
        page = self.api.call("history", {"chat": self.id, "as": PROBE, "from_start": True, "limit": 1})
        return PROBE in page["messages"][0].get("users", ())

    def joined(self) -> dict[str, int]:
        """Returns the seq at which each member last joined, or 0 if that entry has expired."""
        seqs = {user: entry["seq"] for entry in self.of_kind("created", "added") for user in entry.get("users", ())}
        return {user: seqs.get(user, 0) for user in self.roles}

    def reactions(self) -> dict[int, dict[tuple[str, str], int]]:
        """Returns the time of each current reaction, by the message's seq, the user and the reaction."""
        reactions: dict[int, dict[tuple[str, str], int]] = defaultdict(dict)
        for entry in self.of_kind("reacted"):
            of_message, key = reactions[entry.get("ref_seq", 0)], (entry["sender"], entry.get("reaction", ""))
            if entry.get("off"):
                of_message.pop(key, None)
            else:
                of_message[key] = entry["ts_ms"]
        return reactions

    def download(self, seq: int, ref: str) -> bytes:
        try:
            return self.api.transfer(self.api.call("download", {"chat": self.id, "seq": seq, "ref": ref}))
        except Rejected as error:
            if error.name == "not_found":
                raise FileNotFoundError("it is missing or damaged") from error
            raise
