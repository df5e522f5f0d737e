"""The bot's interface. Content leaves it only as a result of the library, so no response can cause a plaintext send."""

import asyncio
import base64
import contextlib
import os
import re
import secrets
from collections.abc import AsyncIterator, Callable, Mapping
from pathlib import Path
from typing import Any, Self, Unpack, cast

import httpx

from .. import _files
from .._arguments import Fields, known, request_of, text_of, user_id_of
from .._connections import AsyncConnections
from .._errors import ParleyError, warn
from .._transport import RETRY_FOR_S, TIMEOUT_S, Transport
from ..types import Attachment, MessageEditArguments, SendArguments, Sent, UserId
from ._inbox import Inbox
from ._library import Library, call_once, closed, load
from ._session import POLL_S, Poller, UserIO
from ._state import State
from ._tenant import Tenant
from ._types import DecryptedMessage, EncryptedAttachment, Identity

_KEY_FILE = "keys.db"
_STATE_FILE = "state.db"
_TEMPORARY = ("offline", "stale_keys", "stale_device", "crashed")


def _recovery_key_of(given: str) -> str:
    if not isinstance(given, str) or not re.fullmatch(r"[A-Za-z0-9_-]{43}", key := "".join(given.split())):
        raise ValueError("recovery_key: must be 32 bytes in base64url; create one with secrets.token_urlsafe(32)")
    return key


def _warn_about(event: str, detail: Fields) -> None:
    is_problem = event in ("identity", "keys_dropped", "offline", "rebuilt", "resync", "undecryptable")
    if is_problem or detail.get("error") or detail.get("state") == "dropped":
        warn(f"encryption: {event} {detail}")


class EncryptedBot:
    """One device of a user, which reads and writes only end-to-end encrypted messages. Open it with `async with`.

    Args:
        url: The server, as for Backend.
        user: The bot's user ID.
        token: That user's token, or a function that returns one. It runs in a thread, again after each rejection.
        fresh_token: Replaces `token` after the server has rejected a token, also an expired one. It must not cache.
        folder: Keeps the device's keys and position, for one tenant. Only one process can use it at a time.
        recovery_key: From `secrets.token_urlsafe(32)`. With it, a device with a new folder keeps the bot's identity.
        device: Needed only if the token has the claim `device`, which it must equal.
        keep_sessions: Continues each chat's session after a restart. A restored folder may then reuse message keys.
        on_event: Receives the name and the detail of each event. By default, a problem causes a ParleyWarning.
        library: The native library's file or folder. By default, $PARLEY_CRYPTO, or else the system's search path.
        retry_for, timeout, http_client: As for AsyncBackend.
    """

    def __init__(
        self,
        url: str,
        user: UserId,
        token: str | Callable[[], str],
        *,
        folder: str | os.PathLike[str],
        recovery_key: str,
        fresh_token: Callable[[], str] | None = None,
        device: str | None = None,
        keep_sessions: bool = False,
        on_event: Callable[[str, dict[str, Any]], object] = _warn_about,
        library: str | os.PathLike[str] | None = None,
        retry_for: float = RETRY_FOR_S,
        timeout: float = TIMEOUT_S,
        http_client: httpx.AsyncClient | Callable[[], httpx.AsyncClient] | None = None,
    ) -> None:
        self._user: str = user_id_of(user)
        self._folder = Path(folder).absolute()
        self._recovery_key = _recovery_key_of(recovery_key)
        self._device = device
        self._keep_sessions = keep_sessions
        self._on_event = on_event
        self._native = load(library)
        self._connections = AsyncConnections(http_client)
        self._io = io = UserIO(self._connections, token, fresh_token)  # it replaces the key of the transports
        self._retrying = Transport(io, url, "token", True, retry_for, timeout)
        self._once = Transport(io, url, "token", True, 0, timeout)
        self._polling = Transport(io, url, "token", True, 0, timeout + POLL_S)
        self._resources: contextlib.AsyncExitStack | None = None

    # ---- life cycle ----

    async def __aenter__(self) -> Self:
        async with contextlib.AsyncExitStack() as resources:
            resources.push_async_callback(self._connections.aclose)
            self._folder.mkdir(0o700, parents=True, exist_ok=True)
            self._state = state = resources.enter_context(contextlib.closing(State(self._folder / _STATE_FILE)))
            self._io.tenant = Tenant(state)
            self._library = library = Library(self._native, self._ask, self._handle_event)
            resources.push_async_callback(library.aclose)
            login = self._device or state.constant("device", lambda: f"python-{secrets.token_hex(8)}")
            poller = Poller(self._polling, login, self._io.check_welcome)
            self._inbox = inbox = Inbox(self._user, poller, state, library, self._emit)
            store_key = state.constant("store_key", lambda: base64.b64encode(os.urandom(32)).decode())
            path = str(self._folder / _KEY_FILE)
            await library.call(
                "open",
                user=self._user,
                login=login,
                path=path,
                store_key=store_key,
                recovery="provided",
                keep_sessions=self._keep_sessions,
            )
            # Senders wait for the bot's first keys, so it needs its inbox position before it publishes them.
            await self._retrying.retry(inbox.poll)
            polling = asyncio.create_task(inbox.keep_polling())
            resources.push_async_callback(asyncio.wait, [polling])
            resources.callback(polling.cancel)
            await library.call("loaded")
            self._resources = resources.pop_all()
        return self

    async def __aexit__(self, *_: object) -> None:
        resources, self._resources = self._resources, None
        if resources:
            await resources.aclose()

    async def log_out(self) -> None:
        """Removes this device from the user's directory, closes the bot, and deletes its files."""
        for device in await self.devices():
            if device["current"]:
                await self.remove_device(device["id"])
        await self.__aexit__()
        await call_once(self._native, "erase", path=str(self._folder / _KEY_FILE))
        (self._folder / _STATE_FILE).unlink()

    # ---- messages ----

    def messages(self) -> AsyncIterator[DecryptedMessage]:
        """Yields the encrypted messages of other users. Use one such iterator at a time.

        A message counts as handled when you ask for the next one. Until then, each new iterator yields it again, also
        after a restart. A message whose key is late is yielded when the key arrives.
        """
        self._check_open()
        return cast(AsyncIterator[DecryptedMessage], self._inbox.messages())

    async def get_message(self, *, chat: str, seq: int) -> DecryptedMessage:
        """Returns the current version of an encrypted message."""
        self._check_open()
        page = await self._retrying.request("history", {"chat": chat, "before": seq + 1, "limit": 1})
        entries = [one | {"chat": chat} for one in page.get("messages", ()) if one.get("seq") == seq]
        for message in (await self._call("decrypt", entries=entries))["entries"]:
            if reason := message.get("undecryptable"):
                raise ParleyError(reason, f"this device cannot decrypt the message {seq} of {chat}")
            if message.get("end_to_end") and message.get("kind") == "text":
                return cast(DecryptedMessage, message)
        raise ParleyError("not_found", f"{chat} has no encrypted message {seq}")

    async def send(self, **fields: Unpack[SendArguments]) -> Sent:
        """Sends a message to an encrypted `chat`, or `to` a user, with whom it creates an encrypted chat if needed."""
        request = self._request_of("send", known("send", SendArguments, fields))
        request["chat"] = await self._destination(request.get("chat"), request.pop("to", None))
        return await self._submit("send", request)

    async def message_edit(self, **fields: Unpack[MessageEditArguments]) -> Sent:
        """Replaces the text or the metadata of one of the bot's messages."""
        request = self._request_of("message.edit", known("message_edit", MessageEditArguments, fields))
        chat = await self._destination(request.get("chat"), None)
        edited = await self.get_message(chat=chat, seq=request.get("seq", 0))
        if edited.get("sender") != self._user:
            raise ParleyError("denied", "the bot can edit only its own messages")
        return await self._submit("message.edit", request, edited)

    def _request_of(self, type: str, arguments: Mapping[str, Any]) -> Fields:
        return request_of(type, arguments, self._inbox.skew_ms if self._resources else 0)

    async def _destination(self, chat: str | None, to: UserId | None) -> str:
        """Returns the ID of an encrypted chat. The library would convert any other chat."""
        self._check_open()
        if (chat is None) == (to is None):
            raise ParleyError("invalid", "pass either chat or to")
        refusal = ParleyError("encryption_required", "the chat is not encrypted, and this bot sends no plaintext")
        if chat is None:
            fields = self._request_of("chat.create", {"kind": "direct", "members": [to], "encrypted": True})
            try:
                chat = str((await self._retrying.request("chat.create", fields))["chat"])
            except ParleyError as error:
                if error.name == "conflict":
                    raise refusal from None
                raise
        if not self._state.is_encrypted(chat):
            if not (await self._retrying.request("chat.get", {"chat": chat})).get("encrypted"):
                raise refusal
            with self._state.transaction():
                self._state.mark_encrypted(chat)
        return chat

    async def _submit(self, type: str, request: Fields, edited: DecryptedMessage | None = None) -> Sent:
        chat = request["chat"]
        is_doubted = False

        async def attempt() -> Fields:
            nonlocal is_doubted
            sealed = None
            try:
                sealed = await self._call("encrypt", chat=chat, fields=request, edited=edited)
                return await self._once.request(type, sealed["fields"])
            except ParleyError as error:
                error.client_msg_id = request["client_msg_id"]
                # The server's `invalid` may mean that a restore has undone the conversion, which one retry repairs.
                if sealed and error.name == "invalid" and not is_doubted:
                    is_doubted = True
                    self._library.notify("refresh", chat=chat)
                    return await attempt()
                if error.name == "stale_keys":
                    self._library.notify("refresh", chat=chat)
                if error.name in _TEMPORARY or (error.after_ms and not sealed):
                    error.details["retry"] = "same"
                raise

        return cast(Sent, await self._retrying.retry(attempt))

    # ---- files ----

    async def upload_file(self, file: _files.File, **options: Unpack[_files.UploadOptions]) -> EncryptedAttachment:
        """Encrypts and uploads at most 25 MiB, like Backend.upload_file. Returns an item for `attachments`."""
        known("upload_file", _files.UploadOptions, options)
        chat = await self._destination(options.get("chat"), options.get("to"))
        with await asyncio.to_thread(_files.open_file, file) as source:
            name = text_of(options.get("name")) or _files.name_of(source)
            data = await asyncio.to_thread(source.read)
        sealed = await call_once(self._native, "encrypt_file", data=base64.b64encode(data).decode())
        stored = await _files.upload(self._retrying, base64.b64decode(sealed["data"]), {"chat": chat})
        content_type = options.get("content_type") or _files.type_of(name)
        attachment = EncryptedAttachment(
            ref=stored["ref"], key=sealed["key"], content_type=content_type, size=len(data)
        )
        if name:
            attachment["name"] = name
        return attachment

    async def download_file(self, message: DecryptedMessage, attachment: Attachment) -> bytes:
        """Returns the decrypted content of one of the message's attachments."""
        self._check_open()
        if not (key := attachment.get("key")):
            raise ParleyError("invalid", "the attachment has no key, so it is not an encrypted file")
        place = {"chat": message["chat"], "seq": message.get("seq"), "message_id": message.get("message_id")}
        data = await _files.download(self._retrying, place | {"ref": attachment["ref"]})
        opened = await call_once(self._native, "decrypt_file", data=base64.b64encode(data).decode(), key=key)
        return base64.b64decode(opened["data"])

    # ---- keys and devices ----

    async def identity(self, user: UserId, *, chat: str) -> Identity:
        """Returns the identity of a member of an encrypted chat, or the bot's own."""
        return cast(Identity, await self._call("identity", user=user_id_of(user), chats=[chat]))

    async def verify(self, user: UserId, identity: str, *, chat: str) -> None:
        """Records that you have compared the identity. If it changes, messages to the user fail until you do again."""
        await self._call("verify", user=user_id_of(user), identity=identity, chats=[chat])

    async def devices(self) -> list[dict[str, Any]]:
        """Returns `id`, `current`, `approved` and `used_ms` of each of the user's devices."""
        return list((await self._call("devices"))["devices"])

    async def remove_device(self, id: str) -> None:
        """Removes a device, which then receives no more keys."""
        await self._call("remove_device", id=id)

    async def flush_keys(self) -> None:
        """Retries the keys that recipients have missed, for at most 10 s. Await it before a short-lived bot closes."""
        await self._call("flush_keys")

    async def reset(self, recovery_key: str) -> None:
        """Replaces the bot's identity and recovery key. Store the new key first."""
        key = _recovery_key_of(recovery_key)
        await self._call("reset", key=key)
        self._recovery_key = key

    # ---- the library ----

    def _check_open(self) -> None:
        if not self._resources:
            raise closed()

    async def _call(self, call: str, /, **args: Any) -> Fields:
        self._check_open()
        return await self._library.call(call, **args)

    async def _ask(self, ask: str, fields: Fields) -> Fields:
        if ask == "recovery_key":
            return {"key": self._recovery_key}
        if ask in ("stored", "placeholders", "refetch"):
            return self._inbox.answer(ask, fields)
        return await self._once.request(ask, fields)

    def _handle_event(self, event: str, detail: Fields) -> None:
        if event == "status":
            self._inbox.set_status(detail)
        if event not in ("resume", "preview_keys"):  # the latter is a secret
            self._emit(event, detail)

    def _emit(self, event: str, detail: Fields) -> None:
        """An exception of the application goes to the event loop's handler."""
        asyncio.get_running_loop().call_soon(self._on_event, event, detail)
