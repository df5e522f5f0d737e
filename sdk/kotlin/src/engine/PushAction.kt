package parley.engine

import parley.*

internal const val PUSH_PAGE = 100L

internal fun pushHash(device: String, chat: String) =
    okio.Buffer().writeUtf8("$device\u0000$chat").sha256().hex().take(32)

internal fun noSuchChat() = ServerException(
    ErrorFrame(code = 202, name = "not_found", message = "the notification names none of the user's chats"),
)

/** What the payload of a notification names. A client without threads ignores the message's thread. */
internal class Subject(payload: Json, hasThreads: Boolean) {
    val hash = payload.string("chat")
    val chat = payload.string("chat_id")
    val tenant = tenantIn(payload)
    val seq = "${payload["seq"]}".toLongOrNull()?.takeIf { it > 0 }
    val thread = "${payload["thread"]}".toLongOrNull()?.takeIf { it > 0 && seq != null && hasThreads }

    fun toJson(): Json {
        if (hash == "" && chat == "") throw ClientException(ErrorKind.INVALID, "the payload has no chat or chat_id")
        return jsonOf("chat" to hash, "chat_id" to chat, "seq" to seq, "thread" to thread, "tenant" to tenant)
    }

    /** A hash that differs from that of [chat] belongs to another login. */
    fun names(id: String, hashOf: (String) -> String) = if (hash == "") id == chat else hash == hashOf(id)
}

/** A reply to a notification, or a read mark, whose chat is still to be found. */
internal class PushAction(json: Json) : Model(json) {
    val subject = Subject(json.child("push"), hasThreads = true)
    val isReply get() = json["type"] == "send"
    val id get() = json["client_msg_id"] as? String

    /** On the device's clock. A read mark without a seq covers the messages up to this time. */
    val atMs get() = json.long("at_ms")
    val error = json.childOrNull("error")?.let { ServerException(ErrorFrame(it)) }

    fun message(chat: String?): SendRequest {
        val message = SendRequest(chat = chat, body = json.string("body"), clientMsgId = id)
        if (subject.thread == null) return message
        return SendRequest(message.json.patch("reply_to" to subject.seq, "thread_only" to true))
    }

    /** Null if the notification has no seq. */
    fun readMark(chat: String): Request<*>? = when {
        subject.thread != null -> ThreadReadRequest(chat = chat, thread = subject.thread, seq = subject.seq)
        subject.seq != null -> ReadRequest(chat = chat, seq = subject.seq)
        else -> null
    }
}

/** A page of a backward search for the last message that a notification covers. */
internal fun messagesBefore(chat: String, seq: Long?) =
    HistoryRequest(chat = chat, before = seq, limit = PUSH_PAGE, messagesOnly = true)

/** Null on the oldest page. */
internal val MessagePage.continuesBefore get() = messages.firstOrNull()?.seq?.takeIf { hasMore }

internal fun MessagePage.readUntil(chat: String, serverMs: Long) =
    messages.findLast { it.tsMs <= serverMs }?.let { ReadRequest(chat = chat, seq = it.seq, messageId = it.messageId) }
