"""Converts Slack's markup, blocks and attachments to the text that parley's clients display."""

import re
from collections.abc import Iterator
from typing import Any

from .model import Chat, Json, Message
from .text import emoji, without_slack_tokens
from .users import Users

_TAG = re.compile(r"<([^<>\s|]+|!date\^[^<>|]+)(?: ?\| ?([^<>]*))?>")
_TOKEN = re.compile(
    r"(?=[`<:*~h])(?:(?P<code>```[\s\S]*?```|`[^`\n]+`|<[^<>]+>|https?://[^\s<*~]+)"
    r"|(?<!\d):(?P<emoji>[\w+-]+(?:::skin-tone-[2-6])?):"
    r"|(?<![\w*~])(?P<mark>[*~])(?P<marked>[^\s*~`](?:[^\n*~]*[^\s*~])?)(?P=mark)(?![\w*~]))"
)
_INLINE = {"user": "<@{user_id}>", "channel": "<#{channel_id}>", "broadcast": "<!{range}>", "emoji": ":{name}:"}


def unescape(text: str) -> str:
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")


def markup_of(record: Json) -> str:
    """Returns all text of a message. Rich text blocks repeat `text`, whereas an app's blocks add to it."""
    text: str = record.get("text") or ""
    blocks = _block([block for block in record.get("blocks") or () if not text or block.get("type") != "rich_text"])
    lines = [blocks] if text in blocks else [text, blocks]
    for attachment in record.get("attachments") or ():
        if not (text and is_link_preview(attachment)):
            lines += [line for line in _attachment(attachment) if line] or [attachment.get("fallback") or ""]
    return "\n".join(filter(None, lines))


def is_link_preview(attachment: Json) -> bool:
    return any(map(attachment.get, ("from_url", "original_url", "app_unfurl_url"))) and not attachment.get("is_share")


def _attachment(attachment: Json) -> Iterator[str | None]:
    yield attachment.get("pretext")
    yield attachment.get("author_name")
    title, link = attachment.get("title"), attachment.get("title_link")
    yield f"{title} (<{link}>)" if title and link else title
    yield attachment.get("text")
    for field in attachment.get("fields") or ():
        yield ": ".join(str(field[key]) for key in ("title", "value") if field.get(key))
    yield _block(attachment.get("blocks"))
    yield attachment.get("image_url")
    yield attachment.get("footer")


def _block(node: Any, separator: str = "\n") -> str:
    if isinstance(node, list):
        return separator.join(filter(None, map(_block, node)))
    if not isinstance(node, dict):
        return str(node or "")
    kind = node.get("type", "")
    if kind in _INLINE:
        return _INLINE[kind].format_map(node)
    if url := node.get("url") or node.get("image_url"):
        return f"<{url}|{_block(node.get('text') or node.get('alt_text'))}>"
    if kind == "text":
        return str(node["text"]).replace("&", "&amp;").replace("<", "&lt;")
    if kind in ("rich_text_section", "rich_text_quote", "rich_text_preformatted"):
        return _block(node.get("elements"), "")
    return _block([node.get(key) for key in ("text", "fields", "elements", "rows")])


class Converter:
    def __init__(self, users: Users, chats: dict[str, Chat]) -> None:
        self._users = users
        self._chats = chats

    def set_text(self, message: Message, markup: str) -> None:
        """Sets the body and the mentions."""
        text = _TOKEN.sub(self._token, without_slack_tokens(markup))
        message.body = unescape(_TAG.sub(lambda match: self._tag(match, message), text))

    def _token(self, match: re.Match[str]) -> str:
        if match["mark"]:
            return 2 * match["mark"] + _TOKEN.sub(self._token, match["marked"]) + 2 * match["mark"]
        return match["code"] or emoji(match["emoji"])

    def _tag(self, match: re.Match[str], message: Message) -> str:
        target, label = match[1], match[2] or ""
        if target[0] == "@" and target[1:]:
            message.mentions.append(user := self._users.id(target[1:]))
            self._users.describe(user, label)
            return "@" + self._users.name(user)
        if target[0] == "#":
            chat = self._chats.get(target[1:])  # Slack hides the name of a private channel from other users
            return "#" + (label or (chat.name if chat and chat.public else target[1:]))
        if target in ("!channel", "!here", "!everyone", "!group"):
            message.mention_all = True
            return "@all"
        if target[0] == "!":
            return label or "@" + target[1:].rpartition("^")[2]
        if ":" not in target:
            return match[0]
        address = target.removeprefix("mailto:").removeprefix("tel:")
        return address if label in ("", address, address.partition("://")[2]) else f"{label} ({address})"
