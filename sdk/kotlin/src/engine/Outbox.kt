package parley.engine

import parley.*

private const val OUTBOX_MAX = 10_000
private const val RESYNC_WAIT_MS = 10_000L // a resync may have skipped the entry that a confirmed message waits for
private const val FOLLOWERS_MAX = 32 // in all chats together, so that stalled chats cannot fill the session's window
private const val FOLLOWER_LENGTH = 4096 // a follower counts once more for each such length of text
private const val RETURNS_MAX = 2 // a follower that has failed this often waits for its turn, to bound repeated work
private val REPLACEABLE = setOf("read", "draft", "device.push")

private class Item(val number: Long, row: Json) {
    var frame = row.child("frame")
    val type = frame.string("type")
    val id = frame["client_msg_id"]
    val seq = frame.long("seq")
    val mark = ReadMark(seq, row.long("read_count"))
    val replies = mutableListOf<Reply<Json>>()

    /** An edit that still needs the message's current mentions, because the server would otherwise remove them. */
    var keepsMentions = row.bool("keeps_mentions")
    var inDoubt = row.bool("in_doubt")
    var started = false
    var follows = false
    var followable = false
    var returns = 0
    var call: Call? = null
    var sent: Sent? = null
    var error: ParleyException? = row.childOrNull("error")?.let { ServerException(ErrorFrame(it)) }
    val isOpen get() = sent == null && error == null
    val weight get() = 1 + frame.string("body").length / FOLLOWER_LENGTH

    fun toJson() = jsonOf(
        "frame" to frame,
        "read_count" to mark.count,
        "keeps_mentions" to keepsMentions,
        "in_doubt" to inDoubt,
        "error" to error?.let { (it as? ServerException)?.frame ?: ErrorFrame(name = it.name, message = it.message) },
    )

    fun supersedes(old: Item) =
        type in REPLACEABLE && old.type == type && old.frame["chat"] == frame["chat"] && !old.inDoubt && old.seq <= seq

    fun fail(cause: ParleyException) {
        replies.forEach { it.fail(cause) }
        replies.clear()
    }
}

/**
 * The durable queue of the user's changes. The items of a chat are sent one at a time, so that a retried message is
 * not overtaken by the next one. The exception is a follower: a message that names the one before it as its
 * predecessor, so that the server keeps the order. Chats do not block each other.
 */
internal class Outbox(
    private val context: Context,
    private val requests: Requests,
    private val cache: Cache,
    private val history: HistoryLoader,
    private val onConfirmed: (request: Json, response: Json) -> Unit,
    rows: Json,
) {
    private val items = rows.keys.filter { it.startsWith("outbox/") }
        .map { Item(it.substringAfter('/').toLong(), rows.child(it)) }
        .sortedBy { it.number }
        .toMutableList()
    private var lastNumber = items.lastOrNull()?.number ?: 0

    val pending
        get() = items.filter { it.type == "send" }
            .map { PendingMessage(SendRequest(it.frame), chatOf(it), it.sent != null, it.error) }

    /** The highest unconfirmed read position of each chat. */
    val reads
        get() = items.filter { it.type == "read" }.sortedBy { it.seq }.associate { it.frame.string("chat") to it.mark }

    /** Returns a deep copy of the request's frame, which survives storage unchanged, with an idempotency key. */
    fun frameOf(request: Request<*>): Json {
        val frame = checkNotNull(decode(encodeFrame(request.frame)))
        if (!request.hasIdempotencyKey) return frame
        return frame.patch("client_msg_id" to frame.string("client_msg_id").ifEmpty(context.newId))
    }

    fun add(request: Request<*>, reply: Reply<Json>, keepsMentions: Boolean, inDoubt: Boolean = false) {
        val frame = frameOf(request)
        val candidates = withId(frame["client_msg_id"])
        candidates.find { it.frame["chat"] == frame["chat"] && it.frame["to"] == frame["to"] }?.let { known ->
            known.sent?.let { return reply.done(it.json) }
            if (known.error == null) return known.replies.plusAssign(reply)
            remove(known) // the caller retries a rejected message
        }
        if (items.size >= OUTBOX_MAX) {
            return reply.fail(ClientException(ErrorKind.OUTBOX_FULL, "the outbox already has $OUTBOX_MAX requests"))
        }
        val count = if (request is ReadRequest) cache[request.chat]?.countAt(request.seq) else null
        val row = jsonOf("frame" to frame, "keeps_mentions" to keepsMentions, "read_count" to count)
        val item = Item(++lastNumber, row)
        item.inDoubt = inDoubt
        item.replies += reply
        for (old in items.filter(item::supersedes)) {
            item.replies += old.replies
            remove(old)
        }
        items += item
        save(item)
    }

    /** Returns false if the item is unknown, or if the server may be executing it. */
    fun cancel(id: String): Boolean {
        val item = withId(id).find { it.sent == null && (it.error != null || !it.inDoubt) } ?: return false
        remove(item)
        item.fail(ClientException(ErrorKind.CANCELLED, "the request was cancelled"))
        return true
    }

    /** Completes a message by its inbox entry, which can arrive before the response or instead of it. */
    fun arrived(entry: Message) {
        if (entry.sender != context.user) return
        val candidates = withId(entry.clientMsgId)
        val item = candidates.find { chatOf(it) == entry.chat } ?: candidates.singleOrNull()
        if (item == null || item.sent != null || item.type == "chat.join") return // a join's response is a summary
        if ((chatOf(item) ?: entry.chat) != entry.chat) return
        val keys = setOf("chat", "seq", "message_id", "ts_ms", "client_msg_id")
        confirm(item, entry.json.filterKeys { it in keys }.patch("state" to SentState.SENT))
    }

    fun clear() = items.toList().forEach(::remove)

    fun resynced() {
        val waiting = items.filter { it.sent != null }
        if (waiting.isNotEmpty()) context.Alarm { waiting.forEach(::remove) }.set(RESYNC_WAIT_MS)
    }

    fun step(canPipeline: Boolean) {
        val followers = items.filter { it.follows && it.isOpen }
        val pipelined = followers.map(::laneOf).toSet()
        val taken = mutableSetOf<Any>()
        for (item in items.toList()) {
            val sent = item.sent
            if (sent != null && cache[sent.chat]?.has(sent.seq) == true) remove(item)
            if (!item.isOpen) continue
            val lane = laneOf(item)
            val isBlocked = !taken.add(Triple(lane, item.seq, item.type == "send")) || lane in taken
            if (isBlocked) continue
            // Slow mode delays only a chat's messages, and cold storage only the changes to one message.
            if (item.call?.delay?.chatLimit.isNullOrEmpty()) taken += lane
            if (!item.started && lane !in pipelined) start(item)
        }
        if (canPipeline) sendFollowers(FOLLOWERS_MAX - followers.sumOf { it.weight })
    }

    private fun laneOf(item: Item): Any = Pair(item.id == null, chatOf(item) ?: item.frame["to"])

    private fun sendFollowers(free: Int) {
        var room = free
        val last = mutableMapOf<Any, Item>()
        for (item in items.filter { it.isOpen }) {
            val previous = last.put(laneOf(item), item) ?: continue
            if (!previous.followable || previous.call?.delay != null || previous.id == item.id) continue
            if (item.started || item.type != "send" || item.returns >= RETURNS_MAX || item.weight > room) continue
            // The server would accept the follower of a stored message ahead of the messages before it.
            val stored = chatOf(item)?.let { cache[it] }?.timeline?.all.orEmpty()
            if (stored.any { it.clientMsgId == item.id && it.sender == context.user }) continue
            room -= item.weight
            item.started = true
            item.follows = true
            item.followable = true
            val wasInDoubt = item.inDoubt
            val reply = Reply<Json>({ followerFailed(item, it, wasInDoubt) }) { confirm(item, it) }
            item.call = requests.add(item.frame.patch("predecessor" to previous.id), reply)
        }
    }

    /** After a temporary error, the follower returns to the queue until its chat has nothing in flight. */
    private fun followerFailed(item: Item, error: ParleyException, wasInDoubt: Boolean) {
        if (item.call?.delay == null && error.kind != ErrorKind.OFFLINE) return reject(item, error)
        items.filter { it.followable && laneOf(it) == laneOf(item) }.forEach { it.followable = false }
        item.inDoubt = wasInDoubt || item.call?.inDoubt == true
        item.started = false
        item.follows = false
        item.call = null
        item.returns++
        save(item)
    }

    /** Stores which items the server may have executed, so that [cancel] also knows it after a restart. */
    fun saveAttempts() {
        for (item in items.filter { it.sent == null && it.call?.inDoubt == !it.inDoubt }) {
            item.inDoubt = !item.inDoubt
            save(item)
        }
    }

    /** An ID is unique only within its chat. */
    private fun withId(id: Any?) = items.filter { id != null && it.id == id }
    private fun chatOf(item: Item) = item.sent?.chat ?: item.frame["chat"] as? String ?: cache.target(item.frame)?.id

    private fun start(item: Item) {
        item.started = true
        item.followable = item.type == "send"
        if (!item.keepsMentions || currentVersion(item) != null) return send(item)
        history.reload(item.frame.string("chat"), item.seq) { if (item in items) send(item) }
    }

    /** The message that [edit] changes, or a confirmed edit of it whose entry has not arrived. */
    private fun currentVersion(edit: Item): Json? {
        val chat = edit.frame.string("chat")
        val earlier = items.findLast { it.sent?.chat == chat && it.seq == edit.seq }
        return earlier?.frame ?: cache[chat]?.timeline?.get(edit.seq)?.json
    }

    private fun send(item: Item) {
        if (item.keepsMentions) {
            item.frame += currentVersion(item).orEmpty().filterKeys { it == "mentions" || it == "mention_all" }
            item.keepsMentions = false
            save(item) // a retry after a restart must be identical
        }
        item.call = requests.add(item.frame, Reply({ reject(item, it) }) { confirm(item, it) })
    }

    private fun confirm(item: Item, response: Json) {
        if (item.type == "read") cache.target(item.frame)?.applyRead(item.mark)
        if (item.type == "send" || item.type == "message.edit") {
            item.sent = Sent(response) // it stays in memory until its entry arrives
            requests.forget(item.call)
            save(item, null)
        } else {
            remove(item)
        }
        onConfirmed(item.frame, response)
        item.replies.forEach { it.done(response) }
    }

    private fun reject(item: Item, error: ParleyException) {
        item.error = error
        if (item.type == "send") save(item) else remove(item)
        item.fail(error)
    }

    private fun remove(item: Item) {
        requests.forget(item.call)
        items -= item
        save(item, null)
    }

    private fun save(item: Item, row: Json? = item.toJson()) {
        context.save("outbox/${item.number}") { row }
        chatOf(item)?.let(context::changed)
    }
}
