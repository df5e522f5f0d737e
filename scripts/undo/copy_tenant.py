"""Copies a tenant from a trial restore into an empty tenant of the live cluster.

The order matters. The plan comes first, because its policies apply to the copy. Profiles precede the chats, whose
authors may have to be registered. Blocks and the setting `requests` follow the chats, because they would stop an import
or turn it into a message request. The target is suspended meanwhile, so that no user gets past a missing block.
"""

import hashlib
import json
import sys
import time

from api import Api, Failure, Json, Rejected, has_ended
from copy_chats import Copy
from progress import Progress
from source import PROBE, Skipped, Source
from source_user import SourceUser

DELIVERY_S = 30  # the longest wait for a new chat to reach a member's list
TENANT_CHANGE_S = 5  # until every edge has learned of a tenant's reopening


def _has_users(api: Api) -> bool:
    """Ignores erased users, and those that this tool's own requests register."""
    own = (api.call("ping", {}).get("key_user"), PROBE)
    return any(card["user"] not in own for card in api.items("user.list", "users"))


class TenantCopy:
    def __init__(self, trial: Api, live: Api, progress: Progress, keeps_name: bool) -> None:
        self._trial = trial
        self._live = live
        self._progress = progress
        self._keeps_name = keeps_name
        self._failures = 0

    def run(self) -> bool:
        """Prints the old and the new ID of each chat. Returns false if anything has failed."""
        users = self._read_users()
        chats = [chat["chat"] for chat in self._trial.items("chat.list", "chats")]
        self._claim_target()
        self._suspend_and_set_plan()
        for user in users:
            self._copy_profile(user)
        copies = {chat: copy for chat in chats if (copy := self._copy_chat(chat))}
        for user in users:
            self._copy_state(user, copies)
        for ban in self._trial.items("user.bans", "bans"):
            if not has_ended(ban.get("until_ms", 0)):
                self._once("user.ban", {name: ban.get(name) for name in ("user", "until_ms", "reason")})
        self._lift_own_suspension()
        summary = f"{len(users)} users and {len(copies)} of {len(chats)} chats copied; {self._failures} steps failed"
        print(summary, file=sys.stderr)
        return self._failures == 0

    def _once(self, type: str, fields: Json) -> None:
        """Sends a request, unless an earlier run has. Most rejections do not end the run."""
        step = f"{type} {hashlib.sha256(json.dumps(fields, sort_keys=True).encode()).hexdigest()[:24]}"
        deadline = time.monotonic() + DELIVERY_S
        while step not in self._progress.results:
            try:
                self._live.call(type, fields)
                self._progress.add(step)
            except Rejected as error:
                if error.name == "denied" and type == "tenant.suspend":
                    raise  # the key is not the family's, and no data has been copied yet
                if error.name != "not_found" or "chat" not in fields or time.monotonic() > deadline:
                    subject = " ".join(fields[name] for name in ("as", "user", "chat") if name in fields)
                    self._fail(subject or "the tenant", error)
                    return
                time.sleep(0.2)

    def _fail(self, subject: str, error: Exception) -> None:
        print(f"{subject}: not copied: {error}", file=sys.stderr)
        self._failures += 1

    # ---- The tenant ----

    def _claim_target(self) -> None:
        """A mistyped name must not give one customer's data to another."""
        if self._live.call("tenant.get", {}).get("erased") and not (self._keeps_name or self._progress.has_started):
            raise Failure("the target is another tenant that has been erased; pass an unused name as --into")
        if not _has_users(self._live) and not any(self._live.items("chat.list", "chats")):
            # Earlier progress is that of a copy which was erased, or which stopped before its first user.
            holds_suspension = self._progress.results.get("suspension") == "temporary"
            self._progress.start()
            if holds_suspension:
                self._progress.add("suspension", "temporary")
        elif not self._progress.has_started:
            raise Failure(
                "the target tenant has users or chats; pass an unused name as --into, or the --progress file of the "
                "run that you want to continue"
            )

    def _suspend_and_set_plan(self) -> None:
        old, new = self._trial.call("tenant.get", {}), self._live.call("tenant.get", {})
        if new.get("erasing"):
            raise Failure(
                "the erasure of the target tenant has not finished; finish it, or pass another name as --into"
            )
        if "suspension" not in self._progress.results:
            # Only a family's key can lift a suspension. With any other, the operator lifts it.
            is_kept = old.get("suspended") or new.get("suspended") or not self._live.tenant
            self._progress.add("suspension", "kept" if is_kept else "temporary")
        if self._progress.results["suspension"]:
            self._once("tenant.suspend", {})
        if new.get("erased"):
            self._live.call("tenant.suspend", {"reopen": True})
            time.sleep(TENANT_CHANGE_S)
        if old.get("plan") not in (None, new.get("plan")):
            self._once("tenant.plan", {"plan": old["plan"]})

    def _lift_own_suspension(self) -> None:
        if self._progress.results["suspension"] == "temporary":
            self._live.call("tenant.suspend", {"off": True})
            self._progress.add("suspension", "")
        if self._live.call("tenant.get", {}).get("suspended"):
            print("the tenant is still suspended; lift that with `parley tenant resume`", file=sys.stderr)

    # ---- Users ----

    def _read_users(self) -> list[SourceUser]:
        """Includes erased IDs, which may be in use again, and must not become free for a sign-up."""
        if not _has_users(self._trial):
            raise Failure(
                "the tenant has no users in the trial; check --tenant, or restore a new trial from before the erasure "
                "and do not send undone.jsonl to it"
            )
        pages = self._trial.pages("user.list", {"limit": 100, "include_erased": True})
        cards = (card for page in pages for card in page.get("users", ()))
        return [SourceUser(self._trial, card) for card in cards if card["user"] != PROBE]

    def _copy_profile(self, user: SourceUser) -> None:
        self._trial.call("user.set", {"user": user.id})  # or `cluster.users = known` rejects reads as an erased user
        for type, fields in (*user.profile(), *user.clear_remains()):
            self._once(type, fields)

    def _copy_state(self, user: SourceUser, copies: dict[str, str]) -> None:
        for state in user.chats:
            copy = copies.get(state["chat"])
            if copy and (requests := list(user.chat_state(state, copy))) and self._is_member(user.id, copy):
                for type, fields in requests:
                    self._once(type, fields)
        for type, fields in user.settings():
            self._once(type, fields)
        for loss in sorted(user.losses):
            print(f"{user.id}: left out {loss}", file=sys.stderr)

    def _is_member(self, user: str, chat: str) -> bool:
        try:
            return bool(self._live.call("chat.get", {"chat": chat, "as": user}).get("role", "none") != "none")
        except Rejected as error:
            if error.name in ("not_found", "not_member", "no_such_user", "banned"):
                return False
            raise

    # ---- Chats ----

    def _copy_chat(self, id: str) -> str | None:
        """Returns the ID of the copy."""
        step = f"chat {id}"
        if step not in self._progress.results:
            try:
                copy = Copy(Source(self._trial, id), self._live)
                copy.run(beside=False)
            except (Rejected, Skipped) as error:
                self._fail(id, error)
                return None
            copy.print_losses()
            self._progress.add(step, copy.id)
        print(id, self._progress.results[step], flush=True)
        return self._progress.results[step]
