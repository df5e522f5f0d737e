"""Decides whether a chat's replies stay in their threads. A stored message cannot move, so a chat keeps its layout."""

from collections.abc import Iterator

from .. import Backend, ParleyError
from .model import THREADS_VERSION, VERSION, Chat, Json, Message
from .stored import Stored
from .target import Target, raise_if_fatal

NO_THREADS = (
    "This server cannot keep replies in their threads, so they will also appear in the timeline, permanently. "
    "To avoid that, upgrade parley and run `parley cluster finalize` before the first import."
)


def server_has_threads(backend: Backend) -> bool:
    """Release 1.1.0 ignores `thread_only` in a message, but rejects this request, as does a server before finalize."""
    try:
        backend.request("threads", limit=1)
    except ParleyError as error:
        raise_if_fatal(error)
        if error.name not in ("unknown_type", "unsupported"):
            raise
        return False
    return True


def _thread_replies(target: Target, chat: Chat) -> Iterator[Message]:
    return (reply for reply in target.stage.all_replies(chat) if reply.is_thread_only)


def choose_layout(target: Target, chat: Chat, summary: Json, stored: Stored) -> None:
    if target.owns(chat, summary):
        chat.has_threads = summary["metadata"].get(VERSION) == THREADS_VERSION
    else:  # a direct chat that existed before the import has no version
        earlier = (part for reply in _thread_replies(target, chat) for part in stored.parts(reply.id))
        chat.has_threads = target.has_threads and not any(part.parent and not part.thread_only for part in earlier)
    if not chat.has_threads and any(_thread_replies(target, chat)):
        reason = "the server has no threads"
        if target.has_threads:
            reason = "it was first imported without threads; to change that, use --delete"
        target.stage.report.drop("threads", chat.label, f"the chat shows its replies in the timeline, because {reason}")
