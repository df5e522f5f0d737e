"""Erases a tenant in the rounds that command/operator/cmd_tenant.c describes."""

from collections.abc import Callable
from typing import Literal, TypedDict

from ._arguments import Fields
from ._errors import ParleyError
from ._transport import Transport

_PAGE_ITEMS = 32  # removed in parallel, because each user.erase takes two seconds
_ROUNDS_MAX = 5
_POLL_S = 0.2

_Kind = Literal["chats", "reports", "users"]

# In the order of their removal: the request that lists the items, the one that removes an item, and its fields.
_KINDS: dict[_Kind, tuple[str, str, tuple[str, ...]]] = {
    "chats": ("chat.list", "chat.delete", ("chat",)),
    "reports": ("reports", "report.resolve", ("chat", "seq")),
    "users": ("user.list", "user.erase", ("user",)),
}


class EraseTenantProgress(TypedDict):
    """How many chats, reports and users a call of `erase_tenant` has removed."""

    chats: int
    reports: int
    users: int


OnProgress = Callable[[EraseTenantProgress], object]


async def _ask(transport: Transport, type: str, fields: Fields) -> Fields:
    """Waits for a rate limit however long it takes."""
    while True:
        try:
            return await transport.request(type, fields)
        except ParleyError as error:
            if error.name == "not_found" and type == "report.resolve":  # an earlier attempt has succeeded
                return {}
            if error.name != "rate_limited":
                raise
            await transport.io.sleep(error.after_ms / 1000 + _POLL_S)


async def _remove(transport: Transport, kind: _Kind, items: list[Fields]) -> None:
    _, type, names = _KINDS[kind]
    await transport.io.each(lambda item: _ask(transport, type, {name: item[name] for name in names}), items)
    if kind == "users":
        for item in items:
            while not (await _ask(transport, "user.erased", {"user": item["user"]})).get("done"):
                await transport.io.sleep(_POLL_S)


async def erase_tenant(transport: Transport, confirm: bool, on_progress: OnProgress | None) -> EraseTenantProgress:
    if confirm is not True:
        raise ValueError(f"confirm: must be True, because erasing {transport.tenant} cannot be undone")
    key_user = (await _ask(transport, "ping", {}))["key_user"]
    counts = EraseTenantProgress(chats=0, reports=0, users=0)
    for round in range(_ROUNDS_MAX):
        before = counts.copy()
        for kind, (type, _, _) in _KINDS.items():
            fields: Fields = {"include_erased": True} if kind == "users" and round == 0 else {}
            after = ""
            while True:
                page = await _ask(transport, type, fields | {"after": after, "limit": _PAGE_ITEMS})
                # These requests can register the key's own user again.
                if items := [item for item in page.get(kind, ()) if round == 0 or item.get("user") != key_user]:
                    await _remove(transport, kind, items)
                    counts[kind] += len(items)
                    if on_progress:
                        on_progress(counts.copy())
                if not (after := page.get("next", "")):
                    break
        if counts == before:
            return counts
    message = f"the tenant {transport.tenant} is still in use; stop its tokens and API requests, and repeat the call"
    raise ParleyError("conflict", message)
