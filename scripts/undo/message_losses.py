"""Describes what the copy of a message lacks."""

from api import Json
from message_fields import ASSIGNED, IMPORTED, TRANSLATED

# An import cannot set these. A test compares the names with the field table.
LOST = {
    "forwarded": "the origin of forwarded messages",
    "poll": "the rules of polls, whose votes become reactions",
    "silent": "the mark of silent messages",
    "stream": "the state of streamed messages",
    "pieces": "the state of streamed messages",
    "via": "the names of agents",
}


def losses(message: Json) -> list[str]:
    """Describes the fields that a copy lacks, including any that a later server has added."""
    lost = (name for name in message if name not in IMPORTED + TRANSLATED + ASSIGNED)
    return sorted({LOST.get(name, f"the field {name}") for name in lost})
