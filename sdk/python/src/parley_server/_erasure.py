"""Erases a tenant in the rounds that command/operator/tenant_erasure.c describes."""

import logging
from collections.abc import Callable
from typing import Literal, TypedDict

from ._arguments import Fields
from ._errors import ParleyError
from ._transport import Transport

_PAGE_ITEMS = 32  # removed in parallel, because each user.erase takes two seconds
_ROUNDS_MAX = 5
_POLL_S = 0.2
# The erasure continues without a suspension after these errors: the server's tenant table is full, or the key lacks a
# permission that a later request reports if it matters.
_CANNOT_SUSPEND = ("invalid", "denied")
_CLOSING_NEEDS = "closing it needs a finalized server of 2.1 or later, with room in its tenant table"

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


async def _remove(transport: Transport, kind: _Kind, items: list[Fields], options: Fields) -> None:
    _, type, names = _KINDS[kind]
    await transport.io.each(lambda item: _ask(transport, type, {name: item[name] for name in names} | options), items)
    if kind == "users":
        for item in items:
            while not (await _ask(transport, "user.erased", {"user": item["user"]})).get("done"):
                await transport.io.sleep(_POLL_S)


async def _suspend(transport: Transport) -> bool:
    try:
        await _ask(transport, "tenant.suspend", {"erasing": True})
    except ParleyError as error:
        if error.name not in _CANNOT_SUSPEND:
            raise
        return False
    return True


def _explain_suspension(transport: Transport, error: BaseException) -> None:
    advice = (
        f"{transport.tenant} may stay suspended until erase_tenant finishes, "
        "or you call tenant_suspend(erasing=True, off=True)"
    )
    if isinstance(error, ParleyError):
        error.message += f" ({advice})"
    else:  # a filter could turn a warning into an exception, which would replace a cancellation
        logging.getLogger("parley_server").warning(advice)


async def erase_tenant(transport: Transport, confirm: bool, on_progress: OnProgress | None) -> EraseTenantProgress:
    if confirm is not True:
        raise ValueError(f"confirm: must be True, because erasing {transport.tenant} cannot be undone")
    pong = await _ask(transport, "ping", {"strict": True})  # no server may ignore `tenant` here
    if "key_user" not in pong:
        raise ParleyError("unsupported", "erasing a tenant needs an API key")
    suspends = True  # also while the result is unknown
    try:
        suspends = await _suspend(transport)
        counts = await _run_rounds(transport, pong, suspends, on_progress)
        closes = suspends and "close_tenants" in pong.get("key_features", ())
        if suspends:
            await _ask(transport, "tenant.suspend", {"close": True} if closes else {"erasing": True, "off": True})
    except BaseException as error:
        if suspends:
            _explain_suspension(transport, error)
        raise
    if not closes:
        message = f"{transport.tenant} is erased, but its name still works; {_CLOSING_NEEDS}"
        logging.getLogger("parley_server").warning(message)
    return counts


async def _run_rounds(
    transport: Transport, pong: Fields, suspends: bool, on_progress: OnProgress | None
) -> EraseTenantProgress:
    key_user = pong["key_user"]
    erases_chats = "erase_chats" in pong.get("key_features", ())  # otherwise no chat has pending webhook versions
    names_app_user = not suspends and "app_user" in pong.get("key_features", ())  # the suspension implies it
    counts = EraseTenantProgress(chats=0, reports=0, users=0)
    for round in range(_ROUNDS_MAX):
        before = counts.copy()
        for kind, (type, _, _) in _KINDS.items():
            fields: Fields = {"include_erased": True} if kind == "users" and round == 0 else {}
            options: Fields = {"app_user": True} if kind == "users" and names_app_user else {}
            if kind == "chats" and erases_chats:
                fields, options = {"include_erasable": True}, {"erase": True}
            after = ""
            while True:
                page = await _ask(transport, type, fields | {"after": after, "limit": _PAGE_ITEMS})
                # These requests can register the key's own user again.
                if items := [item for item in page.get(kind, ()) if round == 0 or item.get("user") != key_user]:
                    await _remove(transport, kind, items, options)
                    counts[kind] += len(items)
                    if on_progress:
                        on_progress(counts.copy())
                if not (after := page.get("next", "")):
                    break
        if counts == before:
            return counts
    message = f"the tenant {transport.tenant} is still in use; stop its tokens and API requests, and repeat the call"
    raise ParleyError("conflict", message)
