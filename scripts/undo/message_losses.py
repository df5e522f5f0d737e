"""Describes what the copy of a message lacks."""

import json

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
    "patched_keys": "the mark of annotations, which become ordinary metadata",
    "unedited": "the mark of annotations, which become ordinary metadata",
}

_METADATA_MAX = 8192  # bytes


def _stored_size(metadata: Json) -> int:
    """Returns the size of the JSON text on the server, which may write each real number with 17 digits."""
    text = json.dumps(metadata, separators=(",", ":"), ensure_ascii=False)
    reals: list[str] = []
    json.loads(text, parse_float=reals.append)
    return len(text.encode()) + sum(max(0, len(f"{float(real):.17g}") - len(real)) for real in reals)


def _loses_annotations(message: Json) -> bool:
    return "patched_keys" in message and _stored_size(message["metadata"]) > _METADATA_MAX


def imported_fields(message: Json) -> Json:
    """Returns the fields that `chat.import` accepts. Annotations are omitted unless they fit as ordinary metadata."""
    fields = {name: message[name] for name in IMPORTED if name in message}
    if _loses_annotations(message):
        fields["metadata"] = {
            key: value for key, value in message["metadata"].items() if key not in message["patched_keys"]
        }
    return fields


def losses(message: Json) -> list[str]:
    """Describes the fields that a copy lacks, including any that a later server has added."""
    lost = (name for name in message if name not in IMPORTED + TRANSLATED + ASSIGNED)
    described = {LOST.get(name, f"the field {name}") for name in lost}
    if _loses_annotations(message):
        described.discard(LOST["patched_keys"])
        described.add("annotations that do not fit into ordinary metadata")
    return sorted(described)
