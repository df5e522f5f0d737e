"""Finds the differences between an imported message and a later export that a delta cannot apply."""

import json
from collections.abc import Iterator

from .batch import NO_MENTION_ALL, actor
from .model import Chat, Message
from .stage import Stage
from .stored import Stored, StoredMessage
from .text import digest, public_url


def differences(
    stage: Stage, chat: Chat, stored: Stored, old: StoredMessage, new: Message
) -> Iterator[tuple[str, str]]:
    """Yields what differs, with the reason for the report."""
    details = json.loads(old.details)
    files = details.get("attachments", [])
    links = [(file["ref"], one) for file, one in zip(files, new.files, strict=False) if "://" in file["ref"]]
    mentions = set(new.mentions) ^ set(details.get("mentions", ()))
    if chat.direct:  # it cannot mention other users
        mentions &= chat.members
    mention_all = new.mention_all and not old.thread_only
    is_unlinked = new.parent and (old.is_orphan or (chat.legacy and not old.parent))
    differs = {
        "time": new.ts_us // 1000 != old.ts_ms,
        "author": actor(chat, new.author) not in (None, old.author)
        or new.alias not in ("", details.get("sender_name")),
        "type": new.system != details.get("system", False),
        "thread": new.parent != stored.id_at(old.parent) and not is_unlinked,
        "visibility in the timeline": chat.has_threads and old.parent and new.is_thread_only != old.thread_only,
        "custom fields": new.metadata != details.get("metadata", {}),
        "mentions": digest(new.body) == old.digest and (mentions or mention_all != ("mention_all" in details)),
    }
    for what in filter(differs.__getitem__, differs):
        yield what, f"a delta cannot change the {what} of an imported message"
    if new.mention_all and old.thread_only:
        yield "mention", NO_MENTION_ALL
    has_moved = any(link != public_url(file.url) for link, file in links)
    if has_moved or [file.get("name") for file in files] != [file.name for file in new.files]:
        yield "file", "the files of an imported message cannot change"
    elif any(stage.copies(file) for _, file in links):
        yield "file", "an earlier run imported it as a link; to copy it, use --delete first"
