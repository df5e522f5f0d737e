"""Copies chats from a trial restore into the live cluster.

The live chat is the only record of progress. Each request has a client_msg_id that derives from its purpose, so a
repeated run skips what is done, and does not revert what the members have changed since.
"""

import hashlib
import json
import re
import secrets
import sys
from collections import defaultdict
from itertools import takewhile

import state_fields
from api import Api, Json, Rejected
from message_fields import IMPORTED
from message_losses import losses
from source import Skipped, Source

BATCH_MESSAGES = 200
BATCH_BYTES = 800_000
BATCH_USERS = 500


def copy_chats(trial: Api, live: Api, chats: list[str], *, beside: bool) -> bool:
    """Prints the old and the new ID of each chat. Returns false if a chat was not copied."""
    failures = 0
    for id in chats:
        try:
            copy = Copy(Source(trial, id), live)
            copy.run(beside=beside)
        except (Rejected, Skipped) as error:
            print(f"{id}: not copied: {error}", file=sys.stderr)
            failures += 1
            continue
        print(id, copy.id, flush=True)
        copy.print_losses()
    print(f"{len(chats) - failures} of {len(chats)} chats copied", file=sys.stderr)
    return failures == 0


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:24]


def _imported_fields(message: Json) -> Json:
    """An import cannot write annotations, and they may not fit into ordinary metadata, so a patch adds them later."""
    fields = {name: message[name] for name in IMPORTED if name in message}
    if annotated := message.get("patched_keys"):
        fields["metadata"] = {key: value for key, value in message["metadata"].items() if key not in annotated}
    if message.get("unedited"):
        fields.pop("edited_ms", None)
    return fields


class Copy:
    def __init__(self, source: Source, live: Api) -> None:
        self.id = ""
        self.losses: dict[str, list[str]] = defaultdict(list)
        self._source = source
        self._live = live
        self._mark = f"copy-{_digest(source.id)}-"  # starts the client_msg_id that created the copy
        self._created: Json = {}  # the copy's first entry
        self._stored: dict[str, int] = {}  # the seqs of the copy's entries, by client_msg_id
        self._batch: list[Json] = []
        self._batch_bytes = 0
        self._stand_ins: dict[int, Json] = {}  # for the missing first messages of threads, by their old seq

    def run(self, *, beside: bool) -> None:
        source = self._source
        if source.summary.get("encrypted"):
            raise Skipped("it is end-to-end encrypted, and ciphertext cannot be imported")
        original = self._first_entry(source.id)
        if original and original["message_id"] == source.entries[0]["message_id"] and not beside:
            raise Skipped("it still exists; pass --beside to copy it under a new ID")
        self._pair = source.pair() if source.is_direct else []
        self._hides_history = source.hides_history()
        self._cleared = source.cleared(self._pair or list(source.roles))
        for loss in state_fields.losses("Summary", source.summary):
            self.losses[loss].append("the chat's summary")
        self._open()
        self._is_direct = self.id.startswith("d:")
        self._stored = {entry.get("client_msg_id", ""): entry["seq"] for entry in self._live.history(self.id)}
        if not self._is_direct:  # a live message would end the import
            self._step("close", "chat.rules", {"post": "owner"})
        self._copy_messages_and_members()
        for seq, stand_in in self._stand_ins.items():
            self._step(f"delete {seq}", "message.delete", {"seq": self._seq_of(stand_in)})
        self._copy_reactions()
        self._copy_pins()
        self._copy_annotations()
        self._hide_unreceived()
        if not source.is_direct:
            self._copy_picture()
            self._copy_roles_and_bans()
        self._copy_rules()
        self._hand_over()
        self._clear()

    def print_losses(self) -> None:
        for what, where in self.losses.items():
            more = f" and {len(where) - 10} more" if len(where) > 10 else ""
            print(f"{self._source.id}: left out {what}: {', '.join(where[:10])}{more}", file=sys.stderr)

    # ---- The new chat ----

    def _first_entry(self, id: str) -> Json | None:
        try:
            self._live.call("chat.get", {"chat": id})
        except Rejected as error:
            if error.name == "not_found":
                return None
            raise
        first: Json = self._live.call("history", {"chat": id, "from_start": True, "limit": 1})["messages"][0]
        return first

    def _adopt(self, id: str) -> bool:
        """Continues in this chat if it is a copy of the source."""
        self.id, self._created = id, self._first_entry(id) or {}
        return bool(self._created.get("client_msg_id", "").startswith(self._mark))

    def _open(self) -> None:
        """Keeps the old ID if the cluster lets the chat start again."""
        old = self._source.id
        ids = [] if old.startswith("g:") else [old]
        ids.append(f"restored:{old if len(old) <= 55 else _digest(old)}")
        if not any(map(self._adopt, ids)) and not any(map(self._create, ids)):
            raise Skipped(f"{ids[-1]} is another chat, or was deleted while the policy recreate_chats is off")

    def _create(self, id: str) -> bool:
        summary = self._source.summary
        fields = {"client_msg_id": self._mark + secrets.token_hex(8), "metadata": summary.get("metadata")}
        if id.startswith("d:"):
            fields |= {"kind": "direct", "as": self._pair[0], "members": self._pair[1:]}
        else:
            history = "from_join" if self._hides_history else None
            fields |= {"chat": id, "name": summary.get("name"), "channel": summary.get("channel"), "history": history}
        try:
            ack = self._write("chat.create", fields)
        except Rejected as error:
            if error.name == "conflict":
                return False
            raise
        return self._adopt(ack["chat"])  # a direct chat has another ID in another tenant

    def _id_of(self, purpose: str) -> str:
        return f"copy-{_digest(self._created['message_id'] + purpose)}"

    def _seq_of(self, message: Json) -> int | None:
        return self._stored.get(self._id_of(message["message_id"]))

    def _step(self, purpose: str, type: str, fields: Json) -> None:
        if (id := self._id_of(purpose)) not in self._stored:
            self._write(type, {"chat": self.id, "client_msg_id": id, **fields})

    def _write(self, type: str, fields: Json) -> Json:
        """With `cluster.users = known`, a member or author whose account was deleted must be registered again."""
        registered = set()
        while True:
            try:
                return self._live.call(type, fields)
            except Rejected as error:
                named = re.search(r"User (\S+) does not exist", str(error))
                if error.name != "no_such_user" or not named or named[1] in registered:
                    raise
                self._live.call("user.set", {"user": named[1]})
                registered.add(named[1])
                print(f"{self._source.id}: registered the user {named[1]}, who has no account", file=sys.stderr)

    def _actor(self, user: str) -> str | None:
        """In a direct chat, only the key itself can write as a third party."""
        return None if self._is_direct and user not in self._pair else user

    # ---- Messages ----

    def _copy_messages_and_members(self) -> None:
        """Members join last, unless the group hides earlier messages from them."""
        source = self._source
        joined = source.joined() if self._hides_history else dict.fromkeys(self._pair or source.roles, sys.maxsize)
        waiting = [] if self._is_direct else sorted(joined, key=lambda user: (joined[user], user))
        self._messages: dict[int, Json] = {}  # those that are copied, by their old seq
        for message in source.of_kind("text"):
            if message.get("deleted"):
                continue
            if message.get("expires_ms"):
                self.losses["disappearing messages"].append(f"seq {message['seq']}")
                continue
            if waiting and joined[waiting[0]] < message["seq"]:
                self._add([user for user in waiting if joined[user] < message["seq"]])
                waiting = [user for user in waiting if joined[user] >= message["seq"]]
            self._copy_message(message)
        self._add(waiting)
        for entry in source.of_kind(""):
            self.losses["deletions for one user, who sees the message again"].append(f"seq {entry['seq']}")

    def _add(self, users: list[str]) -> None:
        self._flush()
        for start in range(0, len(users), BATCH_USERS):
            members = sorted(users[start : start + BATCH_USERS])
            self._step(f"add {members}", "chat.add", {"members": members})

    def _parent_of(self, message: Json) -> Json | None:
        """If the quoted message is missing, a reply that is only in its thread answers the thread's first message."""
        quote = message.get("quote")
        parent = self._messages.get(quote["seq"]) if quote else None
        if quote and not parent:
            self.losses["the links of replies to missing messages"].append(f"seq {message['seq']}")
        if parent or not message.get("thread_only"):
            return parent
        root = message["thread"]
        return self._messages.get(root) or self._stand_in(root, message["ts_ms"])

    def _stand_in(self, seq: int, ts_ms: int) -> Json:
        """A thread needs a first message. This one is deleted after the import."""
        if seq not in self._stand_ins:
            self._stand_ins[seq] = stand_in = {"message_id": f"root {seq}"}
            if not self._seq_of(stand_in):
                self._queue({"client_msg_id": self._id_of(stand_in["message_id"]), "ts_ms": ts_ms, "body": "[deleted]"})
        return self._stand_ins[seq]

    def _copy_message(self, message: Json) -> None:
        self._messages[message["seq"]] = message
        parent = self._parent_of(message)
        for loss in losses(message):
            self.losses[loss].append(f"seq {message['seq']}")
        if self._seq_of(message):
            return
        fields = _imported_fields(message)
        fields["client_msg_id"] = self._id_of(message["message_id"])
        if message.get("thread_only"):
            fields["thread_only"] = True
        if author := self._actor(message["sender"]):
            fields["as"] = author
        if message.get("sender_name") and (message.get("sender_alias") or self._source.summary.get("channel")):
            fields["as_name"] = message["sender_name"]
        if parent:
            if not self._seq_of(parent):
                self._flush()
            fields["reply_to"] = self._seq_of(parent)
        if files := message.get("attachments"):
            fields["attachments"] = self._copy_files(message["seq"], files)
            if not fields["attachments"] and not fields.get("body"):
                fields["body"] = f"[{files[0].get('name', 'file')}]"
        self._queue(fields)

    def _queue(self, fields: Json) -> None:
        size = len(json.dumps(fields)) + 500  # the server adds the chat and the tenant
        if len(self._batch) == BATCH_MESSAGES or self._batch_bytes + size > BATCH_BYTES:
            self._flush()
        self._batch.append(fields)
        self._batch_bytes += size

    def _flush(self) -> None:
        if self._batch:
            acks = self._write("chat.import", {"chat": self.id, "messages": self._batch})["messages"]
            self._stored |= {fields["client_msg_id"]: acks[i]["seq"] for i, fields in enumerate(self._batch)}
        self._batch, self._batch_bytes = [], 0

    def _copy_files(self, seq: int, files: list[Json]) -> list[Json]:
        """A ref is valid in only one chat, so each file is uploaded again."""
        copies, lost = [], False
        for file in files:
            if file.get("preview") and lost:
                continue
            try:
                copies.append(self._copy_file(seq, file) if file["ref"].startswith("parley:") else file)
                lost = False
            except (FileNotFoundError, Rejected) as error:
                if isinstance(error, Rejected) and error.name != "invalid":  # `invalid` is for its size or type
                    raise
                self.losses["files"].append(f"seq {seq} ({error})")
                lost = True
        return copies

    def _copy_file(self, seq: int, file: Json) -> Json:
        content = self._source.download(seq, file["ref"])
        link = self._live.call("upload", {"chat": self.id, "content_type": file["content_type"], "size": len(content)})
        self._live.transfer(link, content, file["content_type"])
        return file | {"ref": link["ref"]}

    def _copy_reactions(self) -> None:
        reactions = self._source.reactions()
        for seq, message in self._messages.items():
            counts = {one["reaction"]: one["count"] for one in message.get("reactions", ())}
            for (user, reaction), ts_ms in reactions[seq].items():
                if counts.get(reaction):
                    counts[reaction] -= 1
                    fields = {"as": self._actor(user), "seq": self._seq_of(message), "reaction": reaction}
                    self._step(f"react {seq} {user} {reaction}", "message.react", fields | {"ts_ms": ts_ms})
            if any(counts.values()):
                self.losses["reactions whose users a channel does not list"].append(f"seq {seq}")

    def _copy_pins(self) -> None:
        for seq in self._source.summary.get("pinned", ()):
            if message := self._messages.get(seq):
                self._step(f"pin {seq}", "message.pin", {"seq": self._seq_of(message), "ts_ms": message["ts_ms"]})

    def _copy_annotations(self) -> None:
        for seq, message in self._messages.items():
            if patch := {key: message["metadata"][key] for key in message.get("patched_keys", ())}:
                fields = {"seq": self._seq_of(message), "metadata_only": True, "metadata_patch": patch}
                self._step(f"annotate {seq}", "message.edit", fields)

    def _hide_unreceived(self) -> None:
        """An import reaches both users of a direct chat, even with a message that a block had withheld."""
        for user in self._pair:
            uncleared = {seq for seq in self._messages if seq > self._cleared.get(user, 0)}
            for seq in sorted(uncleared - self._source.received(user)):
                fields = {"as": user, "seq": self._seq_of(self._messages[seq]), "for_me": True}
                self._step(f"hide {seq} {user}", "message.delete", fields)

    def _clear(self) -> None:
        """A user who has cleared every message also clears the copy's other entries, or the chat would be listed."""
        end = self._last_own_seq() if self._cleared else 0
        for user, bound in self._cleared.items():
            covered = [self._seq_of(message) or 0 for seq, message in self._messages.items() if seq <= bound]
            seq = end if len(covered) == len(self._messages) else max(covered, default=0)
            try:
                if seq:
                    self._live.call("chat.clear", {"chat": self.id, "as": user, "seq": seq})
            except Rejected as error:
                if error.name not in ("denied", "no_such_user"):
                    raise
                self.losses["the clearing by a user, who sees the messages again"].append(f"{user} ({error})")

    def _last_own_seq(self) -> int:
        """Returns the seq of the last entry that this tool has written before the first live message."""

        def is_own(entry: Json) -> bool:
            return bool(entry.get("client_msg_id", "").startswith("copy-"))

        entries = takewhile(lambda entry: is_own(entry) or entry.get("kind") != "text", self._live.history(self.id))
        return max((entry["seq"] for entry in entries if is_own(entry)), default=0)

    # ---- Settings ----

    def _copy_picture(self) -> None:
        picture = self._source.summary.get("picture")
        if picture and self._id_of("picture") not in self._stored:
            entries = [entry for entry in self._source.entries if entry["seq"] == picture["seq"]]
            if not entries:
                self.losses["the avatar"].append("its entry has expired")
            elif files := self._copy_files(picture["seq"], entries[0]["attachments"]):
                self._step("picture", "chat.update", {"picture": files[0]})

    def _copy_roles_and_bans(self) -> None:
        source = self._source
        for user, role in source.roles.items():
            if role != "member" and user != self._created["sender"]:
                self._step(f"role {user}", "chat.role", {"user": user, "role": role})
        for ban in source.api.users("chat.bans", source.id, "bans"):
            self._step(f"ban {ban['user']}", "chat.ban", {name: ban.get(name) for name in ("user", "until_ms", "mute")})
        for invite in source.api.call("chat.invites", {"chat": source.id}).get("invites", ()):
            self.losses["invite links"].append(invite["invite_id"])

    def _copy_rules(self) -> None:
        rules = self._source.summary.get("rules", {})
        if self._source.is_direct:
            rules = {name: rules[name] for name in ("keep_days", "disappear_s", "locks") if name in rules}
            if not self._is_direct:  # the group also stays closed to posts, because a block does not apply in it
                rules["add"] = "owner"
        if rules:
            self._step("rules", "chat.rules", rules)

    def _hand_over(self) -> None:
        """The key's user has created the group, and now takes the role that it had in the source, or leaves."""
        if self._is_direct:
            return
        me, roles = self._created["sender"], self._source.roles
        if "owner" not in roles.values():
            self.losses["the owner"].append(f"the chat had none, so {me} owns the group")
        elif me not in roles:
            self._step("leave", "chat.leave", {})
        elif roles[me] != "owner":
            self._step("own role", "chat.role", {"user": me, "role": roles[me]})
