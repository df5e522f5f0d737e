"""The request types that have an idempotency key."""

WITH_CLIENT_MSG_ID = {
    "account.code",
    "chat.add",
    "chat.ban",
    "chat.convert",
    "chat.create",
    "chat.delete",
    "chat.join",
    "chat.leave",
    "chat.remove",
    "chat.role",
    "chat.rules",
    "chat.update",
    "message.delete",
    "message.edit",
    "message.pin",
    "message.react",
    "send",
}
