"""The records that readers produce. User IDs are parley's; chat and message IDs are the vendor's."""

from dataclasses import dataclass, field
from typing import Any

Json = dict[str, Any]

FILE_BYTES_MAX = 2**30

# Keys of metadata.
MARKER = "imported_from"  # the importer created this chat
VERSION = "import_version"  # of the conversion; the chats of release 1.1.0 have none
THREADS_VERSION = 3  # the first VERSION whose replies stay in their threads
ORPHAN = "imported_reply_to"  # the message that this one answers, which was missing from the export


class Failure(Exception):
    """An error whose message is meant for the operator."""


@dataclass
class Chat:
    id: str
    name: str = ""
    creator: str = ""
    heir: str = ""  # replaces a creator who cannot manage the chat
    members: set[str] = field(default_factory=set)
    other_lists: list[set[str]] = field(default_factory=list)  # of members, if the input has the chat several times
    roles: dict[str, str] = field(default_factory=dict)
    excluded: set[str] = field(default_factory=set)  # have left, or are banned
    banned: set[str] = field(default_factory=set)
    audience: set[str] | None = None  # of a public chat, unless it is everyone
    rules: dict[str, str] = field(default_factory=dict)
    metadata: Json = field(default_factory=dict)
    cleared: set[str] = field(default_factory=set)  # keys of metadata that the export shows to be empty
    legacy: bool = False  # created by release 1.1.0, whose conversion, roles and rules it keeps
    has_threads: bool = False  # its replies stay in their threads, instead of appearing in the timeline too
    direct: bool = False
    public: bool = False
    read_only: bool = False
    announcements: bool = False  # only admins can post
    described: bool = True  # False if the export only refers to the chat
    damaged: bool = False  # an unreadable part of the export may list members
    all_members: bool = True  # a user who is not listed has left
    all_messages: bool = True  # a message that is missing within the export's period was deleted

    @property
    def label(self) -> str:
        return self.name or self.id

    @property
    def owner(self) -> str:
        """Returns "" for the key's own user."""
        return next((user for user in (self.heir, self.creator) if user in self.members), "")


@dataclass
class File:
    name: str
    url: str  # can contain an access token
    path: str = ""  # of its content in the export
    content_type: str = ""
    size: int = 0
    width: int = 0
    height: int = 0
    external: bool = False  # a link to another service, which is never downloaded


@dataclass
class Message:
    id: str
    ts_us: int
    author: str
    body: str = ""
    alias: str = ""
    parent: str = ""
    mentions: list[str] = field(default_factory=list)
    mention_all: bool = False
    edited_ms: int = 0
    system: bool = False
    files: list[File] = field(default_factory=list)
    metadata: Json = field(default_factory=dict)
    all_reactions: bool = True  # a reaction that is not listed was removed
    has_names: bool = False  # the body changes when a user or a channel is renamed
    notes: str = ""  # the end of the body, which names the files that the export lacks
    is_broadcast: bool = False  # a reply that was also sent to the channel
    reply_count: int = 0  # as the export states it
    replies: list[str] = field(default_factory=list)  # their IDs, if the export lists them
    is_quote: bool = False  # it quotes `parent`, but the vendor shows it in the timeline

    @property
    def is_thread_only(self) -> bool:
        return bool(self.parent) and not self.is_broadcast and not self.is_quote
