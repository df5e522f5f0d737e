"""Sends the messages, edits, deletions, reactions and pins by which a chat differs from the export.

The order of requests depends only on the export, so a resumed import gives every entry the same `seq`.
"""

from array import array
from typing import Any

from .batch import Batch, actor
from .model import Chat, Json, Message
from .stage import parts_of
from .stored import Stored, StoredMessage
from .target import MARKER, Target
from .text import digest


class History:
    def __init__(self, target: Target, chat: Chat, summary: Json, stored: Stored) -> None:
        self._target = target
        self._stage = target.stage
        self._chat = chat
        self._summary = summary
        self._stored = stored

    def update(self) -> None:
        self._add_messages()
        for id in self._stage.deletions(self._chat):
            for stored in self._stored.parts(id):
                self._delete(stored)
        if self._stored.had_messages:
            self._revise_messages()
            self._remove_reactions()
        self._add_reactions()
        self._update_pins()

    def _add_messages(self) -> None:
        batch = Batch(self._target, self._chat, self._summary, self._stored)
        for message in self._stage.messages(self._chat):
            known = [one.part for one in self._stored.parts(message.id)] if self._stored.had_messages else []
            for number, part in enumerate(parts_of(message)):
                if number not in known:
                    batch.add(part, number)
            self._target.progress(1)
        batch.flush()

    def _revise_messages(self) -> None:
        is_own = self._summary.get("metadata", {}).get(MARKER) == self._target.id_of(self._chat)
        start_ms, found, kept = self._stage.start_ms(self._chat), 0, 0
        missing = array("q")
        for stored in self._stored.messages():
            if not stored.digest:  # from this run
                break
            if message := self._stage.message(self._chat, stored.id):
                self._edit(stored, message)
                found += 1
            elif is_own and self._chat.all_messages and start_ms < stored.ts_ms < self._stage.end_ms:
                missing.append(stored.seq)
            else:
                kept += 1
        if len(missing) > found:  # more likely a gap in the export, and a deletion is final
            kept += len(missing)
        else:
            for stored in filter(None, map(self._stored.at, missing)):
                self._delete(stored)
        if kept:
            reason = "earlier imports are kept where this export does not show whether they were deleted"
            self._stage.report.drop("deletions", f"{self._chat.label} (messages: {kept:,})", reason)

    def _edit(self, stored: StoredMessage, message: Message) -> None:
        if message.edited_ms < stored.edited_ms and stored.edited_ms > stored.ts_ms + 1:  # the export is older
            return
        if message.system:  # cannot be edited
            return
        parts = list(parts_of(message))
        if stored.part >= len(parts):
            self._delete(stored)
            return
        part = parts[stored.part]
        if len(part.files) != stored.files:
            self._drop("file", stored.id, "the files of an imported message cannot change")
        elif self._target.downloader and stored.links > sum(file.external for file in part.files):
            self._drop("file", stored.id, "an earlier run imported it as a link; to copy it, use --delete first")
        # Without a new edit time, a text with mentions differs because a user has a new name.
        if digest(part.body) != stored.digest and (part.edited_ms > stored.edited_ms or not part.mentions):
            fields = {"body": part.body, "mentions": part.mentions, "mention_all": part.mention_all}
            ts_ms = part.edited_ms or stored.ts_ms + 1
            self._change("edit", "message.edit", stored, part.author, ts_ms=ts_ms, **fields)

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
        for id, reactions in self._stage.reactions(self._chat):
            stored = self._stored.find(id)
            known = set(self._stored.reactions_to(stored.seq) if stored else ())
            for user, reaction, ts_ms in reactions:
                if not stored:
                    self._drop("reaction", f"{id} {user} {reaction}", "its message is missing")
                elif (user, reaction) not in known:
                    fields = {"reaction": reaction, "ts_ms": max(ts_ms, stored.ts_ms)}
                    self._change("reaction", "message.react", stored, user, **fields)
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
        fields |= {"chat": self._summary["chat"], "seq": stored.seq, "as": actor(self._chat, user)}
        # The ID matches a request that a killed run left in flight, but not the same change in a later delta.
        key = digest(f"{self._stored.last_seq} {type} {fields}")
        where = f"{self._chat.label} {stored.id} {user}"
        if ack := self._target.attempt(what, where, type, client_msg_id=key, **fields):
            self._stored.last_seq = max(self._stored.last_seq, ack["seq"])
            self._stage.report.count(f"{what}s", not ack.get("dup"))

    def _drop(self, what: str, id: str, reason: str) -> None:
        self._stage.report.drop(what, f"{self._chat.label} {id}", reason)
