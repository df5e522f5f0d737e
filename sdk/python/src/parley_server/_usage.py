"""Adds up the pages of `tenant.usage`."""

from typing import TypedDict

from ._transport import Transport


class Usage(TypedDict):
    """A tenant's users, those who were active in the last 24 hours and 30 days, and its chats."""

    users: int
    active_day: int
    active_month: int
    chats: int


async def usage_of(transport: Transport) -> Usage:
    usage = Usage(users=0, active_day=0, active_month=0, chats=0)
    after = ""
    while True:
        page = await transport.request("tenant.usage", {"after": after})
        for name in ("users", "active_day", "active_month", "chats"):
            usage[name] += page.get(name, 0)
        if not (after := page.get("next", "")):
            return usage
