package parley.engine

import parley.*

private const val HELD_MAX = 2000
private val ORDERED = setOf("message", "state", "live", "resync")
private val RECEIVED = setOf("type", "chat", "kind", "keys")
private val MEMBERSHIP = setOf("added", "removed", "left")

/** Removes the fields that only the encryption library may set, from an entry that the server has sent. */
internal fun Json.withoutForgedFields(): Json {
    if (END_TO_END.none(::containsKey) && "quote" !in this && "attachments" !in this) return this
    return (this - END_TO_END).mapChild("quote") { it - "undecryptable" }.mapEach("attachments") { it - "key" }
}

private fun Json.mapChild(key: String, change: (Json) -> Json) =
    childOrNull(key)?.let { this + (key to change(it)) } ?: this

private fun Json.mapEach(key: String, change: (Json) -> Json) =
    (this[key] as? List<*>)?.let { list -> this + (key to list.map { asObject(it)?.let(change) ?: it }) } ?: this

/** The copies of messages in a list of reports are never decrypted. */
private fun Json.withoutForgedReports() = mapEach("reports") { report ->
    report.mapChild("message") { it.withoutForgedFields() }
        .mapEach("reporters") { reporter -> reporter.mapEach("versions") { it.withoutForgedFields() } }
}

/** Replaces each entry of a frame. [change] also gets the chat in which the entry will be shown. */
private fun Json.mapEntries(requestedChat: String?, change: (entry: Json, chat: String) -> Json): Json {
    if (this["type"] == "message") return change(this, string("chat"))
    fun withLast(summary: Json) = summary.mapChild("last") { change(it, summary.string("chat")) }
    val chat = requestedChat ?: string("chat")
    return withLast(this).mapEach("chats", ::withLast)
        .mapEach("messages") { change(it, chat.ifEmpty { it.string("chat") }) }
}

/**
 * Stands between the socket and the session. It holds frames until their entries are decrypted, so that the other
 * parts, the storage and the acks deal only with readable messages and placeholders.
 */
internal class Decryption(private val context: Context, private val session: Session, private val cache: Cache) {
    /**
     * [secret] has one element for each entry of the frame, which is null unless the entry needs the library. [call] is
     * the request that the frame answered when it arrived.
     */
    private class Held(val frame: Json, val secret: List<Message?>, val call: Call?) {
        val isReadable = secret.all { it == null }

        fun frameWith(results: Iterator<Message>): Json {
            val entries = secret.iterator()
            return frame.mapEntries(null) { entry, _ -> if (entries.next() == null) entry else results.next().json }
        }
    }

    private var held = mutableListOf<Held>()
    private var isRunning = false

    fun add(raw: Json) {
        val received = raw.withoutForgedReports()
        val call = session.requests[received.long("id")]
        // `decrypt` may be waiting for this response.
        if (call?.origin == Origin.LIBRARY && session.requests.respond(received)) return
        if (!context.encrypts) return session.handle(received.mapEntries(null) { one, _ -> one.withoutForgedFields() })
        notice(received)
        val secret = mutableListOf<Message?>()
        val frame = received.mapEntries(call?.frame?.string("chat")?.ifEmpty { null }) { entry, chat ->
            val isNotice = entry.long("seq") == 0L
            val isSecret = !isNotice && (chat in cache.encrypted.chats || Message(entry).encrypted)
            entry.withoutForgedFields().also { secret += if (isSecret) Message(it).patch("chat" to chat) else null }
        }
        val one = Held(frame, secret, call)
        val isOrdered = secret.isNotEmpty() || frame["type"] in ORDERED
        if (one.isReadable && (held.isEmpty() || !isOrdered)) return session.handle(frame)
        if (held.size == HELD_MAX) return session.reconnect()
        held += one
        session.isBehind = true
    }

    /** The next session starts from the cursor, and repeats the requests. */
    fun lost() {
        held = mutableListOf()
        isRunning = false
        session.isBehind = false
    }

    fun step() {
        if (isRunning || held.isEmpty()) return
        isRunning = true
        val (socket, count) = session.socket to held.size
        val entries = held.flatMap { it.secret.filterNotNull() }
        fun finish(results: List<Message>) {
            if (session.socket == socket) release(count, results.map(::accepted).iterator())
        }
        val reply = Reply<Json>({ finish(entries.map { it.withoutCiphertext(isChatEncrypted = true) }) }) { result ->
            finish(result.list<Json>("entries").map { Message(it) })
        }
        context.act(Action.CallLibrary("decrypt", jsonOf("entries" to entries), reply))
    }

    /** Handles the first [count] frames, and the following ones that need no decryption. */
    private fun release(count: Int, results: Iterator<Message>) {
        val ready = held.take(count) + held.drop(count).takeWhile { it.isReadable }
        held = held.drop(ready.size).toMutableList()
        isRunning = false
        session.isBehind = held.isNotEmpty()
        val socket = session.socket
        for (one in ready) {
            if (session.socket != socket) return
            val frame = one.frameWith(results)
            // The entries were decrypted for the chat of that request, and no other chat may show them.
            if (session.requests[frame.long("id")] === one.call) session.handle(frame)
        }
    }

    private fun accepted(result: Message): Message {
        if (!result.endToEnd) return result
        if (!result.encrypted) cache.markEncrypted(result.chat)
        cache.encrypted.addFileKeys(result)
        return result.patch("stream" to null) // or the server could append text
    }

    /** Acts on a frame as soon as it arrives, because it may have to wait behind a missing key. */
    private fun notice(frame: Json) {
        val (type, chat, kind) = listOf("type", "chat", "kind").map(frame::string)
        if (frame.bool("chat_encrypted")) cache.markEncrypted(chat)
        val isEntry = type == "message" && chat in cache.encrypted.chats
        if (isEntry && !frame.bool("chat_encrypted") && (kind == "created" || kind == "added")) convertAgain(chat)
        summariesIn(frame).forEach { notice(ChatSummary(it)) }
        if (type == "resync" || (type == "state" && frame.bool("keys")) || (isEntry && kind in MEMBERSHIP)) {
            context.act(Action.CallLibrary("received", frame.filterKeys { it in RECEIVED }, null))
        }
    }

    private fun notice(summary: ChatSummary): Unit = with(summary) {
        if (encrypted) return cache.markEncrypted(chat, peer)
        if (chat in cache.encrypted.chats && !unavailable && role != Role.NONE) convertAgain(chat)
    }

    /** A caller reads its response whatever the frame's type is, so that type must not decide. */
    private fun summariesIn(frame: Json): List<Json> {
        val listed = if (frame["type"] == "state") emptyList() else frame.list<Any?>("chats").mapNotNull(::asObject)
        return listed + listOfNotNull(frame.takeIf { it["type"] == "chat" || "last" in it })
    }

    /** A restore has undone the conversion, and a new device would send plaintext. */
    private fun convertAgain(chat: String) = context.tellLibrary("convert_again", "chat" to chat)
}
