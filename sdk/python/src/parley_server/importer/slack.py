"""Reads a Slack export: lists of users and chats, and a folder per chat with one file per day."""

import posixpath
import re
from collections import defaultdict
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

from .archive import Archive, spellings
from .json_reader import Damaged
from .model import Chat, Failure, File, Json, Message
from .slack_text import Converter, is_link_preview, markup_of, unescape
from .stage import Stage
from .text import emoji, safe_id

_USER_LISTS = ("users.json", "org_users.json")
_CHAT_LISTS = ("channels.json", "groups.json", "mpims.json", "dms.json")
_SECONDS = re.compile(r"\d{1,12}(\.\d*)?")
_SYSTEM = re.compile(r"(channel|group)_\w+|(un)?pinned_item|bot_(add|remove|enable|disable)|reminder_add")


def _micros(ts: object) -> int:
    if not _SECONDS.fullmatch(str(ts)):
        raise ValueError("a time is not a number of seconds")
    return int(Decimal(str(ts)) * 1_000_000)


def _file(record: Json) -> File:
    return File(
        name=record.get("name") or record.get("title") or record.get("id") or "",
        url=record.get("url_private") or record.get("url_private_download") or "",
        content_type=record.get("mimetype") or "",
        size=int(record.get("size") or 0),
        width=int(record.get("original_w") or 0),
        height=int(record.get("original_h") or 0),
        external=bool(record.get("is_external")) or record.get("mode") == "external",
    )


class SlackReader:
    def __init__(self, archive: Archive, stage: Stage) -> None:
        self._archive = archive
        self._stage = stage
        self._users = stage.users
        self._report = stage.report
        self._converter = Converter(stage.users, stage.chats)
        self._folders: dict[str, list[str]] = defaultdict(list)
        self._file_pins: dict[tuple[str, str], tuple[str, int]] = {}

    def read(self) -> None:
        """A damaged list of users or chats ends the import, because it decides who can read what."""
        if not any(posixpath.basename(name) in _CHAT_LISTS for name in self._archive.names):
            raise Failure(f"{self._archive.path}: this is not a Slack export in JSON format: it has no channels.json")
        for name in self._archive.names:
            if posixpath.basename(name).startswith("canvas"):
                self._report.drop("export file", name, "canvases are not imported")
            elif posixpath.basename(name) not in _USER_LISTS + _CHAT_LISTS:
                self._folders[posixpath.dirname(name)].append(name)
        for _, where, record in self._lists(_USER_LISTS):
            with self._report.record("user", where):
                self._user(record)
        days: list[tuple[Chat, str]] = []
        for name, where, record in self._lists(_CHAT_LISTS):
            with self._report.record("chat", where):
                chat = self._chat(posixpath.basename(name), record, where)
                days += [(chat, day) for day in self._take_folder(posixpath.dirname(name), record)]
        for chat, name in days:
            self._day(chat, name)
        for key in self._file_pins:
            self._report.drop("pin", " ".join(key), "no message in the export has the pinned file")
        for names in self._folders.values():
            for name in names:
                self._report.drop("export file", name, "it belongs to no chat that the export lists")

    def _lists(self, kinds: tuple[str, ...]) -> Iterator[tuple[str, str, Any]]:
        """Searches all folders: the export can be inside one, and Enterprise Grid has one per workspace."""
        for name in self._archive.names:
            if posixpath.basename(name) in kinds:
                for where, record in self._archive.array(name):
                    yield name, where, record

    def _take_folder(self, root: str, record: Json) -> list[str]:
        for name in (*spellings(record.get("name") or record["id"]), record["id"]):
            if days := self._folders.pop(posixpath.join(root, name), None):
                return days
        return []

    def _user(self, record: Json) -> None:
        profile = record.get("profile") or {}
        user = self._users.id(record["id"], profile.get("email") or "", record.get("name") or "")
        (self._users.deactivated if record.get("deleted") else self._users.active).add(user)
        self._describe(user, record | {key: value for key, value in profile.items() if value})

    def _describe(self, user: str, profile: Json) -> None:
        name = profile.get("real_name") or profile.get("display_name") or profile.get("name") or ""
        avatar = profile.get("image_192") or profile.get("image_72") or ""
        self._users.describe(user, name, avatar, profile.get("tz") or "")

    def _chat(self, kind: str, record: Json, where: str) -> Chat:
        topics = {key: (record.get(key) or {}).get("value") for key in ("topic", "purpose")}
        chat = Chat(
            id=safe_id(record["id"]),
            name=str(record.get("name") or ""),
            creator=self._users.id(record["creator"]) if record.get("creator") else "",
            members={self._users.id(user) for user in record.get("members") or ()},
            metadata={key: unescape(value) for key, value in topics.items() if value},
            direct=kind == "dms.json",
            public=kind == "channels.json" and not record.get("is_private"),
            read_only=bool(record.get("is_archived")),
            all_members=bool(record.get("members")) or not record.get("is_archived"),
        )
        if kind == "mpims.json":
            chat.name = ", ".join(sorted(map(self._users.name, chat.members)))
        if (first := self._stage.chats.setdefault(chat.id, chat)) is not chat:
            first.other_lists.append(chat.members)
            first.public &= chat.public
            chat = first
        for pin in record.get("pins") or ():
            with self._report.record("pin", where):
                user = self._users.id(pin["user"]) if pin.get("user") else ""
                ts_ms = _micros(pin.get("created") or 0) // 1000
                if pin["id"].startswith("F"):
                    self._file_pins[chat.id, pin["id"]] = (user, ts_ms)
                else:
                    self._stage.add_pin(chat, pin["id"], user, ts_ms)
        return chat

    def _day(self, chat: Chat, name: str) -> None:
        try:
            for where, record in self._archive.array(name):
                with self._report.record("message", where):
                    self._record(chat, record, where)
                    continue
                chat.all_messages = False  # the record that was dropped must not count as a deletion
        except Damaged as error:
            chat.all_messages = False
            self._report.error(error.where, f"{error.reason}; the rest of this file is skipped")

    def _record(self, chat: Chat, record: Json, where: str) -> None:
        subtype = record.get("subtype") or ""
        original = record.get("original") or record.get("previous_message") or {}
        if subtype == "message_deleted":
            self._stage.add_deletion(chat, record.get("deleted_ts") or record.get("original_ts") or original["ts"])
        elif subtype == "message_changed":
            changed = record.get("message") or {"text": record["text"], "blocks": record.get("blocks")}
            ts = changed.get("ts") or record.get("original_ts") or original["ts"]
            self._edit(chat, record | {"subtype": ""} | original | changed | {"ts": ts}, record["ts"], where)
        elif subtype == "tombstone":
            self._stage.add_deletion(chat, record["ts"])
            self._message(chat, record | {"text": "[deleted]"}, where)
        else:
            self._message(chat, record, where)
            if not chat.all_members:
                self._membership(chat, subtype.partition("_")[2], record)

    def _edit(self, chat: Chat, record: Json, edited: str, where: str) -> None:
        """Applies an entry of the edit log, which exports have if the workspace retains edits."""
        if not (message := self._stage.message(chat, record["ts"])):
            self._message(chat, record | {"edited": {"ts": edited}}, where)
            return
        message.edited_ms, message.mentions, message.mention_all = _micros(edited) // 1000, [], False
        self._converter.set_text(message, markup_of(record))
        self._stage.add_message(chat, message, where)

    def _membership(self, chat: Chat, event: str, record: Json) -> None:
        """Reconstructs the members of an archived channel, for which Slack lists none."""
        if event == "archive" and record.get("members"):
            chat.members, chat.excluded = set(map(self._users.id, record["members"])), set()
        elif event == "join" and chat.public:  # a removal can lack a message, so this is unsafe for private channels
            chat.members.add(user := self._users.id(record["user"]))
            chat.excluded.discard(user)
        elif event == "leave":
            chat.members.discard(user := self._users.id(record["user"]))
            chat.excluded.add(user)

    def _message(self, chat: Chat, record: Json, where: str) -> None:
        id, subtype = str(record["ts"]), record.get("subtype") or ""
        comment = record.get("comment") or {}
        author = self._users.id(comment.get("user") or record.get("user") or record.get("bot_id") or "USLACKBOT")
        message = Message(id, _micros(id), author, system=bool(_SYSTEM.fullmatch(subtype)))
        if profile := record.get("user_profile") or record.get("bot_profile"):
            self._describe(author, profile)
        if subtype == "bot_message" or not record.get("user"):
            message.alias = record.get("username") or ""
            self._users.describe(author, message.alias)
        if (parent := str(record.get("thread_ts") or id)) != id:
            message.parent = parent
        if edited := record.get("edited"):
            message.edited_ms = _micros(edited.get("ts") or id) // 1000
        self._converter.set_text(message, markup_of(record) or comment.get("comment") or "")
        if message.system:
            message.mentions = []
        files = record.get("files") or ([record["file"]] if record.get("file") and not comment else [])
        message.files = [_file(file) for file in files]
        if not message.body and not files:
            self._report.drop("message", where, "it has neither text nor files")
            return
        if record.get("text") and any(map(is_link_preview, record.get("attachments") or ())):
            self._report.drop("link preview", where, "only the link is imported")
        # In old exports, reactions belong to the comment or the file.
        for reaction in record.get("reactions") or (comment or record.get("file") or {}).get("reactions") or ():
            with self._report.record("reaction", where):
                self._reaction(chat, message, reaction, where)
        self._stage.add_message(chat, message, where)
        for file in files:
            if pin := self._file_pins.pop((chat.id, file.get("id")), None):
                self._stage.add_pin(chat, id, *pin)
        if chat.id in (record.get("pinned_to") or ()):
            info = record.get("pinned_info") or {}
            user = self._users.id(info["pinned_by"]) if info.get("pinned_by") else author
            self._stage.add_pin(chat, id, user, _micros(info.get("pinned_ts") or id) // 1000)

    def _reaction(self, chat: Chat, message: Message, record: Json, where: str) -> None:
        users, reaction = record.get("users") or (), emoji(record["name"])
        for user in users:
            self._stage.add_reaction(chat, message.id, self._users.id(user), reaction)
        if reaction.startswith(":"):
            self._report.drop("custom emoji", f"{where}: {reaction}", "the reaction shows its name")
        if record.get("count", 0) > len(users):
            message.all_reactions = False
            self._report.drop("reaction", f"{where}: {reaction}", "the export does not list all of its users")
