"""The records that readers produce. User IDs are parley's; chat and message IDs are the vendor's."""

from dataclasses import dataclass, field
from typing import Any

Json = dict[str, Any]


class Failure(Exception):
    """An error whose message is meant for the operator."""


@dataclass
class Chat:
    id: str
    name: str = ""
    creator: str = ""
    members: set[str] = field(default_factory=set)
    other_lists: list[set[str]] = field(default_factory=list)  # of members, if the input has the chat several times
    roles: dict[str, str] = field(default_factory=dict)
    excluded: set[str] = field(default_factory=set)  # have left, or are banned
    metadata: Json = field(default_factory=dict)
    direct: bool = False
    public: bool = False
    read_only: bool = False
    described: bool = True  # False if the export only refers to the chat
    damaged: bool = False  # an unreadable part of the export may list members
    all_members: bool = True  # a user who is not listed has left
    all_messages: bool = True  # a message that is missing within the export's period was deleted

    @property
    def label(self) -> str:
        return self.name or self.id


@dataclass
class File:
    name: str
    url: str  # can contain an access token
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
