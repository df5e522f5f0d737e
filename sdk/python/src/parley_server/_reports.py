"""Repeats `report.resolve` until it has closed all reports about a user's messages."""

from ._transport import Transport

_MOVE_WAIT_S = 0.2


async def resolve_reports(transport: Transport, user: str) -> int:
    closed = 0
    after = ""
    while True:
        done = await transport.request("report.resolve", {"user": user, "after": after})
        closed += int(done.get("closed", 0))
        if not done.get("next"):
            return closed
        if done["next"] == after:  # the slot may be moving to another shard
            await transport.io.sleep(_MOVE_WAIT_S)
        after = done["next"]
