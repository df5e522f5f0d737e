"""Reads Stream Chat's formats, each as a JSON array or as JSON Lines.

The import format has records such as {"type": "message", "item": {…}}, which refer to users by ID. The export format
has {"channel": {…}, "messages": […], "members": […]} with the objects of Stream's API, which embed users.
"""

import mimetypes
import posixpath
import re
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any
from urllib.parse import unquote

from .archive import Archive
from .json_reader import Damaged, JsonReader
from .model import Chat, Failure, File, Json, Message
from .stage import Stage
from .text import emoji, safe_id

_EXPORT = re.compile(r'\{\s*"channel"\s*:')
_TIME = re.compile(r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)(?:\.(\d+))?(?:Z|([+-]\d\d):?(\d\d))?", re.IGNORECASE)
_UNKNOWN_TIME_US = 946_684_800 * 10**6  # 1 January 2000; a constant, so that every run gives the same history
_REACTIONS = {"like": "👍", "love": "❤️", "haha": "😂", "wow": "😮", "sad": "😢", "angry": "😠", "dislike": "👎"}
_LISTS = {"users": "user", "members": "member", "messages": "message", "reactions": "reaction"}

# Stream's own fields. All others are the application's.
_COMMON = r"id|type|cid|custom|teams?|\w+_at|"
_USER_FIELDS = re.compile(_COMMON + "name|image|role|online|invisible|(shadow_)?banned|last_active|language")
_CHAT_FIELDS = re.compile(
    _COMMON + r"name|(created|truncated)_by(_id)?|members|member_(ids|count)|message_count|frozen|disabled|hidden|"
    r"blocked|config\w*|own_capabilities|auto_translation_\w+|banned_users"
)
_MESSAGE_FIELDS = re.compile(
    _COMMON + r"text|html|user(_id)?|channel(_id|_cid|_type|_member_ids)?|attachments|parent_id|show_in_channel|"
    r"mentioned_\w+|quoted_message(_id)?|pinned(_by|_by_id)?|pin_expires|(latest_|own_)?reactions|reaction_\w+|"
    r"(deleted_)?reply_count|thread_participants|shadowed|silent|restricted_visibility|i18n|member|moderation\w*"
)


def _micros(value: object) -> int:
    """Parses RFC 3339. Returns 0 for no time, which Go writes as the year 1."""
    if not value or str(value).startswith("0001-"):
        return 0
    if not (match := _TIME.fullmatch(str(value))):
        raise ValueError("a time is not in RFC 3339 format")
    seconds = datetime.fromisoformat(f"{match[1]}{match[3] or '+00'}:{match[4] or '00'}").timestamp()
    return int(seconds) * 10**6 + int((match[2] or "").ljust(6, "0")[:6])


def _custom(item: Json, standard: re.Pattern[str]) -> Json:
    fields = {key: value for key, value in item.items() if value is not None and not standard.fullmatch(key)}
    custom = item.get("custom") or {}
    return fields | (custom if isinstance(custom, dict) else {"custom": custom})


def _attach(message: Message, item: Json) -> None:
    url = item.get("asset_url") or item.get("image_url") or item.get("thumb_url") or ""
    if not url and item.get("type") not in ("file", "image", "video", "audio"):
        message.metadata.setdefault("attachments", []).append(item)
        message.body = message.body or item.get("text") or item.get("title") or f"[{item.get('type') or 'attachment'}]"
        return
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

    def _finish(self, chat: Chat) -> None:
        if truncated_us := self._truncated_us.get(chat.id):
            for message in self._stage.messages(chat):
                if message.ts_us < truncated_us:
                    self._stage.add_deletion(chat, message.id)
        if chat.direct and chat.all_messages:  # an export keeps the ID `!members-…` after a member has left
            chat.direct = all(one.system or one.author in chat.members for one in self._stage.messages(chat))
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

    def _user(self, value: Any) -> str:
        if not isinstance(value, dict):
            return self._users.id(value)
        user = self._users.id(value["id"])
        is_gone = _micros(value.get("deleted_at")) or _micros(value.get("deactivated_at")) or value.get("banned")
        (self._users.deactivated if is_gone else self._users.active).add(user)
        self._users.describe(user, str(value.get("name") or ""), str(value.get("image") or ""))
        return user

    def _user_record(self, item: Json, where: str) -> None:
        if fields := _custom(item, _USER_FIELDS):
            self._report.drop("user fields", f"{where}: {', '.join(fields)}", "only the name and image are imported")
        self._user(item)

    def _chat(self, cid: str | None, kind: str | None, id: str | None, members: list[str] | None) -> Chat:
        if not cid and not id and not members:
            raise ValueError("it names no channel")
        cid = cid or f"{kind or 'messaging'}:{id or '!members-' + ','.join(sorted(members or ()))}"
        if not (chat := self._stage.chats.get(key := safe_id(cid))):
            chat = Chat(key, direct=":!members-" in cid, described=False, all_messages=False)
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
        chat.metadata = _custom(item, _CHAT_FIELDS)
        chat.name = str(item.get("name") or chat.metadata.pop("name", "") or chat.name)
        chat.creator = self._user(creator) if creator else ""
        chat.public = item.get("type") == "livestream" and not item.get("team")
        chat.read_only = bool(item.get("frozen"))
        chat.excluded.update(map(self._user, item.get("banned_users") or ()))
        chat.described = True
        if "cid" in item or isinstance(creator, dict):  # an export; the import format only adds and updates
            if chat.all_messages:
                chat.other_lists.append(chat.members)
                chat.members = set()
            self._current, chat.all_messages = chat, True
        self._truncated_us[chat.id] = max(self._truncated_us.get(chat.id, 0), _micros(item.get("truncated_at")))
        if _micros(item.get("deleted_at")) or item.get("disabled"):
            self._deleted.add(chat.id)
        self._latest_us.setdefault(chat.id, _micros(item.get("created_at")))
        for member in item.get("members") or ():
            self._join(chat, member if isinstance(member, dict) else {"user_id": member})

    def _member(self, item: Json, where: str) -> None:
        self._join(self._chat_of(item), item)
        if _micros(item.get("hide_messages_before")):
            self._report.drop("cleared history", where, "the member sees the whole history again")

    def _join(self, chat: Chat, item: Json) -> None:
        user = self._user(item.get("user") or item["user_id"])
        is_pending = item.get("invited") and not _micros(item.get("invite_accepted_at"))
        if is_pending or item.get("banned") or item.get("shadow_banned") or _micros(item.get("deleted_at")):
            chat.excluded.add(user)
        chat.members.add(user)
        is_moderator = item.get("is_moderator") or item.get("channel_role") == "channel_moderator"
        chat.roles[user] = "admin" if is_moderator else "member"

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
            metadata=_custom(item, _MESSAGE_FIELDS),
        )
        # In an export, reactions and pins change `updated_at` too.
        edited = item.get("message_text_updated_at") or (None if chat.all_messages else item.get("updated_at"))
        if _micros(edited) > message.ts_us:
            message.edited_ms = _micros(edited) // 1000
        if kind == "deleted" or _micros(item.get("deleted_at")):
            self._stage.add_deletion(chat, message.id)
            message.body = "[deleted]"
        for attachment in item.get("attachments") or ():
            with self._report.record("attachment", where):
                if attachment.get("og_scrape_url") and message.body:
                    self._report.drop("link preview", where, "only the link is imported")
                else:
                    _attach(message, attachment)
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
        if not (ts_us := _micros(item.get("created_at"))):
            self._report.drop("time", where, "missing; replaced with the chat's previous time, or 1 January 2000")
            ts_us = self._latest_us.get(chat.id) or _UNKNOWN_TIME_US
        self._latest_us[chat.id] = ts_us
        return ts_us

    def _pin(self, chat: Chat, message: Message, item: Json) -> None:
        if (ts_us := _micros(item.get("pinned_at"))) or item.get("pinned"):
            if 0 < _micros(item.get("pin_expires")) < time.time() * 1e6:
                raise ValueError("it has expired")
            user = item.get("pinned_by") or item.get("pinned_by_id")
            self._stage.add_pin(chat, message.id, self._user(user) if user else message.author, ts_us // 1000)

    def _reaction(self, item: Json, where: str, chat: Chat | None = None) -> None:
        user = self._user(item.get("user") or item["user_id"])
        reaction = _REACTIONS.get(item["type"]) or emoji(item["type"]).strip(":")
        self._stage.add_reaction(chat, str(item["message_id"]), user, reaction, _micros(item.get("created_at")) // 1000)
