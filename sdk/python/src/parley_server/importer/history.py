"""Sends the messages, edits, deletions, reactions and pins by which a chat differs from the export.

The order of requests depends only on the export, so a resumed import gives every entry the same `seq`.
"""

import json
from collections.abc import Callable, Iterator
from typing import Any

from . import deletions
from .attachments import Copier, Postponed
from .batch import Batch, actor
from .differences import differences
from .model import Chat, Json, Message
from .reactions import Reactions
from .stage import parts_of
from .stored import Stored, StoredMessage
from .target import Target
from .text import digest


class History:
    def __init__(
        self,
        target: Target,
        chat: Chat,
        summary: Json,
        stored: Stored,
        before_change: Callable[[], None] = lambda: None,
    ) -> None:
        self._target = target
        self._stage = target.stage
        self._chat = chat
        self._summary = summary
        self._stored = stored
        self._before_change = before_change
        self._is_own = target.owns(chat, summary)

    def update(self, copier: Copier) -> None:
        self._add_messages(copier)
        if self._stored.had_messages:
            for stored in self.report_deletions():
                self._delete(stored)
        for id in self._stage.deletions(self._chat):  # the placeholders of this run
            for stored in self._stored.parts(id):
                self._delete(stored)
        if self._stored.had_messages:
            self._revise_messages()
            self._remove_reactions()
        self._add_reactions()
        self._update_pins()

    def report_deletions(self) -> Iterator[StoredMessage]:
        """Yields the messages of earlier runs that this export deletes."""
        keep = self._target.keep_missing
        for stored, reason in deletions.find(self._stage, self._chat, self._stored, is_own=self._is_own, keep=keep):
            self._drop("deletion", stored.id, reason)
            yield stored

    def _add_messages(self, copier: Copier) -> None:
        batch = Batch(self._target, copier, self._chat, self._summary, self._stored)
        for message in self._stage.messages(self._chat):
            known = [one.part for one in self._stored.parts(message.id)] if self._stored.had_messages else []
            for number, part in enumerate(parts_of(message)):
                if number not in known:
                    self._before_change()
                    try:
                        batch.add(part, number)
                    except Postponed:
                        batch.flush()
                        raise
            self._target.progress(1)
        batch.flush()

    def _revise_messages(self) -> None:
        for stored in self._stored.messages():
            if not stored.digest:  # from this run
                break
            if not (message := self._stage.message(self._chat, stored.id)):
                continue
            parts = list(parts_of(message))
            if message.edited_ms < stored.edited_ms and stored.edited_ms > stored.ts_ms + 1:
                self._drop("edit", stored.id, "parley has a newer version of the message than this export")
            elif stored.part < len(parts):
                for what, reason in differences(self._stage, self._chat, self._stored, stored, parts[stored.part]):
                    self._drop(what, stored.id, reason)
                self._edit(stored, parts[stored.part])

    def _edit(self, stored: StoredMessage, message: Message) -> None:
        if digest(message.body) == stored.digest:
            return
        # Without a new edit time, a text can differ because of a new name, a file that Slack now hides, or, in a
        # direct chat that the importer did not create, another conversion.
        files = json.loads(stored.details).get("attachments", ())
        may_be_equal = message.has_names or len(message.files) != len(files) or not self._is_own
        if message.system or (may_be_equal and message.edited_ms <= stored.edited_ms):
            self._drop("text", stored.id, "it differs without an edit, as after a change of name, so it is kept")
        else:
            mention_all = message.mention_all and not stored.thread_only
            fields = {"body": message.body, "mentions": message.mentions, "mention_all": mention_all}
            ts_ms = message.edited_ms or stored.ts_ms + 1
            self._change("edit", "message.edit", stored, message.author, ts_ms=ts_ms, **fields)

    def _delete(self, stored: StoredMessage) -> None:
        if not stored.deleted:
            self._change("deletion", "message.delete", stored, "")
            self._stored.mark_deleted(stored.seq)

    def _remove_reactions(self) -> None:
        for seq, reaction, count in self._stored.reaction_counts():
            stored = self._stored.at(seq)
            if not stored or not (message := self._stage.message(self._chat, stored.id)) or not message.all_reactions:
                continue
            wanted = {user for user, one in self._stage.reactions_to(self._chat, stored.id) if one == reaction}
            users = {user for user, one in self._stored.reactions_to(seq) if one == reaction}
            if count > len(users | wanted):
                self._drop("removed reaction", stored.id, "it remains, because a channel does not list who reacted")
            for user in sorted(users - wanted):
                if actor(self._chat, user):
                    fields = {"reaction": reaction, "off": True, "ts_ms": stored.ts_ms}
                    self._change("removed reaction", "message.react", stored, user, **fields)

    def _add_reactions(self) -> None:
        current = Reactions(self._target, self._chat, self._summary, self._stored)
        for id, reactions in self._stage.reactions(self._chat):
            if stored := self._stored.find(id):
                for user, reaction, ts_ms in current.missing(stored.seq, reactions):
                    fields = {"reaction": reaction, "ts_ms": max(ts_ms, stored.ts_ms)}
                    self._change("reaction", "message.react", stored, user, **fields)
            else:
                for user, reaction, _ in reactions:
                    self._drop("reaction", f"{id} {user} {reaction}", "its message is missing")
            self._target.progress(len(reactions))

    def _update_pins(self) -> None:
        pins, pinned = self._stage.pins(self._chat), self._summary.get("pinned", [])
        for seq in sorted(pinned):
            old = self._stored.at(seq)
            if old and self._stage.message(self._chat, old.id) and all(pin[0] != old.id for pin in pins):
                self._change("removed pin", "message.pin", old, "", off=True, ts_ms=old.ts_ms)
        for id, user, ts_ms in pins:
            if not (stored := self._stored.find(id)):
                self._drop("pin", id, "its message is missing")
            elif stored.seq not in pinned:
                self._change("pin", "message.pin", stored, user, ts_ms=max(ts_ms, stored.ts_ms))
            self._target.progress(1)

    def _change(self, what: str, type: str, stored: StoredMessage, user: str, **fields: Any) -> None:
        self._before_change()
        fields |= {"chat": self._summary["chat"], "seq": stored.seq}
        if actor(self._chat, user):
            fields["as"] = user
        # The ID matches a request that a killed run left in flight, but not the same change in a later delta.
        key = digest(f"{self._stored.last_seq} {type} {fields}")
        where = f"{self._chat.label} {stored.id} {user}"
        if ack := self._target.attempt(what, where, type, client_msg_id=key, **fields):
            self._stored.last_seq = max(self._stored.last_seq, ack["seq"])
            self._stage.report.count(f"{what}s", not ack.get("dup"))

    def _drop(self, what: str, id: str, reason: str) -> None:
        self._stage.report.drop(what, f"{self._chat.label} {id}", reason)
