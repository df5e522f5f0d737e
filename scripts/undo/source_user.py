"""Reads one user of the trial restore, and derives the requests that give a copy the same profile and state."""

from collections.abc import Iterator
from itertools import takewhile

from api import Api, Json, has_ended
from state_fields import losses

Requests = Iterator[tuple[str, Json]]  # the type and the fields of each


def _pick(source: Json, *names: str) -> Json:
    return {name: source[name] for name in names if name in source}


class SourceUser:
    def __init__(self, trial: Api, card: Json) -> None:
        self.id: str = card["user"]
        self._card = card
        self._states: list[Json] = []
        self.losses: set[str] = set()
        for page in takewhile(lambda page: "state" in page, trial.pages("user.export", {"user": self.id})):
            self._card |= page.get("profile", {})
            self._states.append(page["state"])
            self.losses.update(losses("Exported", page), losses("StateChanges", page["state"]))
        self._blocked: list[str] = [user for state in self._states for user in state.get("blocked", ())]
        self.chats: list[Json] = [chat for state in self._states for chat in state.get("chats", ())]
        self.losses.update(losses("CardShown", self._card), *(losses("ChatState", chat) for chat in self.chats))

    def profile(self) -> Requests:
        yield "user.set", _pick(self._card, "user", "name", "avatar", "locale", "zone", "metadata", "guest")
        if "large_avatar" in self._card:
            yield "card.set", {"as": self.id} | _pick(self._card, "avatar", "locale", "zone", "large_avatar")

    def clear_remains(self) -> Requests:
        """Blocks and the setting `requests` outlive an erasure, and would hinder a copy under the old name."""
        for user in self._blocked:
            yield "block", {"as": self.id, "user": user, "off": True}
        if any(state.get("settings", {}).get("requests") for state in self._states):
            yield "settings", {"as": self.id, "requests": False}

    def settings(self) -> Requests:
        actor = {"as": self.id}
        for user in self._blocked:
            yield "block", actor | {"user": user}
        for state in self._states:
            for type in ("settings", "audience", "status"):
                if state.get(type) and not has_ended(state[type].get("until_ms", 0)):
                    yield type, actor | state[type]
            for contact in state.get("contacts", ()):
                if not contact.get("off"):
                    yield "contact.add", actor | contact

    def chat_state(self, state: Json, copy: str) -> Requests:
        """`state` is one of self.chats, and `copy` is the ID of that chat's copy."""
        place = {"as": self.id, "chat": copy}
        if (until_ms := state.get("muted_until_ms")) and not has_ended(until_ms):
            yield "chat.mute", place | {"until_ms": until_ms}
        for flag, type in (("pinned", "chat.pin"), ("archived", "chat.archive"), ("marked_unread", "chat.unread")):
            if state.get(flag):
                yield type, place
        if state.get("tags"):
            yield "chat.tag", place | {"tags": state["tags"]}
        if state.get("draft"):
            yield "draft", place | {"body": state["draft"]}
        if state.get("left") and copy.startswith("d:"):
            yield "chat.leave", place | {"client_msg_id": f"copy-leave-{state['chat']}"}
