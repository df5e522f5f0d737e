"""Reads Stream Chat's formats, each as a JSON array or as JSON Lines.

The import format has records such as {"type": "message", "item": {…}}, which refer to users by ID. The export format
has {"channel": {…}, "messages": […], "members": […]} with the objects of Stream's API, which embed users.
"""

import mimetypes
import posixpath
import re
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import unquote

from .archive import Archive
from .json_reader import Damaged, JsonReader
from .model import Chat, Failure, File, Json, Message
from .report import Report
from .stage import Stage
from .stream_fields import CHAT, FILE_FIELDS, MEMBER_FIELDS, MESSAGE, REACTION_FIELDS, USER, micros
from .stream_users import StreamUsers
from .text import emoji, safe_id

_EXPORT = re.compile(r'\{\s*"channel"\s*:')
_UNKNOWN_TIME_US = 946_684_800 * 10**6  # 1 January 2000; a constant, so that every run gives the same history
_REACTIONS = {"like": "👍", "love": "❤️", "haha": "😂", "wow": "😮", "sad": "😢", "angry": "😠", "dislike": "👎"}
_LISTS = {"users": "user", "members": "member", "messages": "message", "reactions": "reaction"}


def _attach(message: Message, item: Json, report: Report, where: str) -> None:
    url = item.get("asset_url") or item.get("image_url") or item.get("thumb_url") or ""
    if not url and item.get("type") not in ("file", "image", "video", "audio"):
        message.metadata.setdefault("attachments", []).append(item)
        message.body = message.body or item.get("text") or item.get("title") or f"[{item.get('type') or 'attachment'}]"
        return
    report.unused("attachment", item, FILE_FIELDS, where)
    path = unquote(posixpath.basename(url.partition("?")[0]))
    file = File(
        name=item.get("title") or item.get("fallback") or path,
        url=url,
        content_type=item.get("mime_type") or mimetypes.guess_type(path)[0] or "",
        size=int(item.get("file_size") or item.get("size") or 0),
        width=int(item.get("original_width") or 0),
        height=int(item.get("original_height") or 0),
        external=item.get("type") == "giphy",
    )
    message.files.append(file)


class StreamReader:
    def __init__(self, archive: Archive, stage: Stage) -> None:
        self._archive = archive
        self._stage = stage
        self._users = stage.users
        self._report = stage.report
        self._people = StreamUsers(stage.users, stage.report)
        self._user = self._people.add
        self._teams: dict[str, str] = {}
        self._current: Chat | None = None  # the channel of export records that name none
        self._latest_us: dict[str, int] = {}
        self._deleted: set[str] = set()
        self._truncated_us: dict[str, int] = {}
        self._has_gaps = self._is_damaged = False
        self._handlers: dict[str, Callable[[Json, str], None]] = {
            "user": self._user_record,
            "channel": self._channel,
            "member": self._member,
            "message": self._message,
            "reaction": self._reaction,
        }

    def read(self) -> None:
        for name in sorted(set(self._archive.paths).difference(self._archive.names)):
            self._report.drop("export file", name, "it is not JSON")
        for name in self._archive.names:
            try:
                with self._archive.open(name) as reader:
                    self._file(reader)
            except Damaged as error:
                self._damaged(error, "the rest of this file is skipped")
        if not self._stage.chats and not self._users.profiles:
            raise Failure(f"{self._archive.path}: found no users or channels in Stream's import or export format")
        for id in sorted(self._deleted):
            self._stage.deleted_chats.append(chat := self._stage.chats.pop(id))
            self._report.drop("chat", chat.label, "it is deleted or disabled, with its messages")
        for chat in self._stage.chats.values():
            self._finish(chat)
        self._people.check_teams(
            [(chat, self._teams[id]) for id, chat in self._stage.chats.items() if id in self._teams]
        )

    def _finish(self, chat: Chat) -> None:
        if truncated_us := self._truncated_us.get(chat.id):
            for message in self._stage.messages(chat):
                if message.ts_us < truncated_us:
                    self._stage.add_deletion(chat, message.id)
        if chat.direct and chat.all_messages:  # an export keeps the ID `!members-…` after a member has left
            chat.direct = all(one.system or one.author in chat.members for one in self._stage.messages(chat))
        if not chat.legacy:
            chat.roles |= dict.fromkeys(chat.members & self._people.admins, "admin")
        chat.excluded |= chat.banned
        chat.damaged = self._is_damaged
        chat.all_members = chat.described and bool(chat.members)
        chat.all_messages &= not self._has_gaps

    def _damaged(self, error: Damaged, effect: str) -> None:
        self._current, self._has_gaps, self._is_damaged = None, True, True
        self._report.error(error.where, f"{error.reason}; {effect}")

    def _file(self, reader: JsonReader) -> None:
        self._current = None
        while start := reader.peek():
            if start == "[":
                for _ in reader.items():
                    self._object(reader)
                continue
            try:
                self._object(reader)
            except Damaged as error:
                self._damaged(error, "the rest of this record is skipped")
                reader.skip_record()

    def _object(self, reader: JsonReader) -> None:
        where = reader.where
        if not reader.looks_like(_EXPORT):
            record = reader.value()
            with self._report.record("record", where):
                self._record(record, where)
            return
        for where in reader.items("{}"):  # one such object can hold millions of messages
            key = str(reader.value())
            reader.expect(":")
            if key in _LISTS and reader.peek() == "[":
                for position in reader.items():
                    self._item(_LISTS[key], reader.value(), position)
            else:
                self._field(key, reader.value(), where)

    def _record(self, record: Json, where: str) -> None:
        if kind := record.get("type"):
            self._item(str(kind), record.get("item") or record.get("data") or record[kind], where)
        else:
            for key in sorted(record, key=lambda key: key != "channel"):
                self._field(key, record[key], where)

    def _field(self, key: str, value: Any, where: str) -> None:
        if key == "channels" and isinstance(value, list):
            for record in value:
                self._record(record, where)
        elif key in _LISTS and isinstance(value, list):
            for index, item in enumerate(value):
                self._item(_LISTS[key], item, f"{where}, {key}[{index}]")
        elif value or key == "channel":
            self._item(key, value, where)

    def _item(self, kind: str, item: Any, where: str) -> None:
        if kind not in self._handlers:
            self._report.drop("record", where, f"records of the type {kind[:40]} are not imported")
            return
        with self._report.record(kind, where):
            self._handlers[kind](item, where)
            return
        self._has_gaps = True

    def _user_record(self, item: Json, where: str) -> None:
        if fields := USER.custom(item):
            self._report.drop("user fields", f"{where}: {', '.join(fields)}", "only the name and image are imported")
        self._user(item, reported=(*fields, "custom"))

    def _chat(self, cid: str | None, kind: str | None, id: str | None, members: list[str] | None) -> Chat:
        if not cid and not id and not members:
            raise ValueError("it names no channel")
        cid = cid or f"{kind or 'messaging'}:{id or '!members-' + ','.join(sorted(members or ()))}"
        if not (chat := self._stage.chats.get(key := safe_id(cid))):
            chat = Chat(key, direct=":!members-" in cid, described=False, all_messages=False)
            chat.legacy = self._stage.is_legacy(key)
            chat.name = "" if chat.direct else cid.partition(":")[2]
            self._stage.chats[key] = chat
        chat.members.update(map(self._user, members or ()))
        return chat

    def _chat_of(self, item: Json) -> Chat:
        cid, id = item.get("cid") or item.get("channel_cid"), item.get("channel_id")
        members = item.get("channel_member_ids")
        if self._current and not (cid or id or members):
            return self._current
        return self._chat(cid, item.get("channel_type"), id, members)

    def _channel(self, item: Json, where: str) -> None:
        self._current = None
        chat = self._chat(item.get("cid"), item.get("type"), item.get("id"), item.get("member_ids"))
        creator = item.get("created_by") or item.get("created_by_id")
        chat.metadata = CHAT.custom(item)
        self._report.unused("channel", item, CHAT.known.union(chat.metadata) - {"cooldown"}, where)
        if item.get("team"):
            self._teams[chat.id] = str(item["team"])
        chat.name = str(item.get("name") or chat.metadata.pop("name", "") or chat.name)
        chat.creator = self._user(creator) if creator else ""
        chat.public = item.get("type") == "livestream" and not item.get("team")
        chat.read_only = bool(item.get("frozen"))
        chat.banned.update(map(self._user, item.get("banned_users") or ()))
        chat.described = True
        if "cid" in item or isinstance(creator, dict):  # an export; the import format only adds and updates
            if chat.all_messages:
                chat.other_lists.append(chat.members)
                chat.members = set()
            self._current, chat.all_messages = chat, True
        self._truncated_us[chat.id] = max(self._truncated_us.get(chat.id, 0), micros(item.get("truncated_at")))
        if micros(item.get("deleted_at")) or item.get("disabled"):
            self._deleted.add(chat.id)
        self._latest_us.setdefault(chat.id, micros(item.get("created_at")))
        for member in item.get("members") or ():
            self._join(chat, member if isinstance(member, dict) else {"user_id": member}, where)

    def _member(self, item: Json, where: str) -> None:
        self._join(self._chat_of(item), item, where)

    def _join(self, chat: Chat, item: Json, where: str) -> None:
        user = self._user(item.get("user") or item["user_id"])
        is_pending = item.get("invited") and not micros(item.get("invite_accepted_at"))
        if is_pending or micros(item.get("deleted_at")):
            chat.excluded.add(user)
        elif item.get("banned") or item.get("shadow_banned"):
            chat.banned.add(user)
        elif micros(item.get("hide_messages_before")):
            self._report.drop("cleared history", where, "the member sees the whole history again")
            self._report.access(user, "can read history that was cleared or hidden for them", chat.label)
        chat.members.add(user)
        is_moderator = item.get("is_moderator") or item.get("channel_role") == "channel_moderator"
        chat.roles[user] = "admin" if is_moderator else "member"
        usual = ("member", "owner", "channel_member", *(("moderator", "channel_moderator") if is_moderator else ()))
        roles = {key for key in ("role", "channel_role") if item.get(key) in usual}
        self._report.unused("member", item, MEMBER_FIELDS | roles, where)

    def _message(self, item: Json, where: str) -> None:
        chat, kind = self._chat_of(item), item.get("type")
        if item.get("shadowed") or item.get("restricted_visibility") or kind in ("ephemeral", "error"):
            self._report.drop("message", where, "it was not visible to all members")
            return
        message = Message(
            id=str(item["id"]),
            ts_us=self._time_of(chat, item, where),
            author=self._user(item.get("user") or item.get("user_id")),
            body=item.get("text") or item.get("html") or "",
            parent=str(item.get("parent_id") or item.get("quoted_message_id") or ""),
            mentions=[self._user(u) for u in item.get("mentioned_users") or item.get("mentioned_users_ids") or ()],
            mention_all=bool(item.get("mentioned_channel")),
            system=kind == "system",
            metadata=MESSAGE.custom(item),
            is_broadcast=bool(item.get("show_in_channel")),
            reply_count=int(item.get("reply_count") or 0),
            is_quote=bool(item.get("quoted_message_id")) and not item.get("parent_id"),
        )
        lost = {"quoted_message_id"} if item.get("parent_id") else set()  # a reply can refer to only one message
        self._report.unused("message", item, MESSAGE.known.union(message.metadata) - lost, where)
        # In an export, reactions and pins change `updated_at` too.
        edited = item.get("message_text_updated_at") or (None if chat.all_messages else item.get("updated_at"))
        if micros(edited) > message.ts_us:
            message.edited_ms = micros(edited) // 1000
        if kind == "deleted" or micros(item.get("deleted_at")):
            self._stage.add_deletion(chat, message.id)
            message.body = "[deleted]"
        for attachment in item.get("attachments") or ():
            with self._report.record("attachment", where):
                if attachment.get("og_scrape_url") and message.body:
                    self._report.drop("link preview", where, "only the link is imported")
                else:
                    _attach(message, attachment, self._report, where)
        reactions = item.get("reactions") or item.get("latest_reactions") or ()
        for reaction in reactions:
            with self._report.record("reaction", where):
                self._reaction(reaction | {"message_id": message.id}, where, chat)
        if sum((item.get("reaction_counts") or {}).values()) > len(reactions):
            message.all_reactions = False
            self._report.drop("reaction", where, "the message lists only its latest reactions")
        self._stage.add_message(chat, message, where)
        with self._report.record("pin", where):
            self._pin(chat, message, item)

    def _time_of(self, chat: Chat, item: Json, where: str) -> int:
        if not (ts_us := micros(item.get("created_at"))):
            self._report.drop("time", where, "missing; replaced with the chat's previous time, or 1 January 2000")
            ts_us = self._latest_us.get(chat.id) or _UNKNOWN_TIME_US
        self._latest_us[chat.id] = ts_us
        return ts_us

    def _pin(self, chat: Chat, message: Message, item: Json) -> None:
        if (ts_us := micros(item.get("pinned_at"))) or item.get("pinned"):
            if 0 < micros(item.get("pin_expires")) < time.time() * 1e6:
                raise ValueError("it has expired")
            user = item.get("pinned_by") or item.get("pinned_by_id")
            self._stage.add_pin(chat, message.id, self._user(user) if user else message.author, ts_us // 1000)

    def _reaction(self, item: Json, where: str, chat: Chat | None = None) -> None:
        user = self._user(item.get("user") or item["user_id"])
        self._report.unused("reaction", item, REACTION_FIELDS | ({"score"} if item.get("score") == 1 else set()), where)
        reaction = _REACTIONS.get(item["type"]) or emoji(item["type"]).strip(":")
        self._stage.add_reaction(chat, str(item["message_id"]), user, reaction, micros(item.get("created_at")) // 1000)
