"""What a copy does with each field of a user's, a chat's or a tenant's state. A test compares this with the schema."""

from api import Json


def _fields(copied: str, derived: str = "", omitted: str = "", **reported: str) -> dict[str, str]:
    """Maps each field to the report of its loss, or to "" if it needs none.

    The live cluster derives the `derived` fields. Nearly every copy lacks the `omitted` ones, so only the manual names
    them.
    """
    return dict.fromkeys(f"{copied} {derived} {omitted}".split(), "") | reported


# By the name of the message in client.proto. The objects in `settings`, `audience`, `status`, `contacts` and `rules`
# are copied whole.
FIELDS = {
    "Exported": _fields(copied="user state ban profile", derived="messages next", omitted="threads account records"),
    "CardShown": _fields(copied="user name avatar locale zone metadata large_avatar guest"),
    "TenantBan": _fields(copied="user until_ms reason", derived="ts_ms"),
    "TenantState": _fields(copied="plan suspended", omitted="erasing erased"),
    "StateChanges": _fields(
        copied="chats settings blocked contacts audience status",
        derived="era state_seq unblocked has_more",
        omitted="keys",
    ),
    "ChatState": _fields(
        copied="chat muted_until_ms pinned archived marked_unread tags draft left cleared_seq",
        derived="restriction ended converted_ms",
        omitted="read_seq read_count others_delivered_seq others_read_seq others_missed mentions votes voted_seqs",
        draft_reply_to="the message that a draft replies to",
        unread_seq="the position of a mark as unread",
        request="a message request, which becomes an ordinary chat",
        hidden="a former member's deletions for themselves",
    ),
    "Summary": _fields(
        copied="chat kind name peer role pinned rules picture channel metadata cleared_seq",
        derived="last member_count restriction inbox_seq imported_ms unavailable peer_name peer_avatar peer_alias "
        "authors viewer_count",
        omitted="unread read_seq mentions request notify encrypted",
    ),
}


def losses(type: str, state: Json) -> list[str]:
    """Describes the fields that a copy lacks, including any that a later server has added."""
    reports = (FIELDS[type].get(name, f"the field {name}") for name in state if name not in ("type", "id"))
    return sorted(set(filter(None, reports)))
