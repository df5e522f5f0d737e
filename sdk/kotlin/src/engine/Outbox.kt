package parley.engine

import parley.*

private const val OUTBOX_MAX = 10_000
private const val RESYNC_WAIT_MS = 10_000L // a resync may have skipped the entry that a confirmed message waits for
private const val FOLLOWERS_MAX = 32 // in all chats together, so that stalled chats cannot fill the session's window
private const val RETURNS_MAX = 2 // a follower that has failed this often waits for its turn, to bound repeated work
private const val SETTLE_MS = 10_000L // another device may overwrite a confirmed change before its effect arrives
private const val REJECTED_MAX = 100 // changes, because an app need not cancel them
private const val UPLOADS_MAX = 3
private const val REF_MS = 23 * 3_600_000L // the server accepts a file's ref for 24 hours
private val WITH_TEXT = setOf("send", "message.edit", "draft")

/**
 * The durable queue of the user's changes. The items of a chat are sent one at a time, so that a retried message is
 * not overtaken by the next one. The exception is a follower: a message that names the one before it as its
 * predecessor, so that the server keeps the order. Chats do not block each other. [KeyWaits] and [waitingAmong] have
 * the other exceptions.
 */
internal class Outbox(
    private val context: Context,
    private val session: Session,
    private val cache: Cache,
    private val history: HistoryLoader,
    private val fileCache: FileCache,
    private val options: Options,
    private val submit: (Json, Reply<Json>, timeoutMs: Long, Origin) -> Call,
    private val onConfirmed: (request: Json, response: Json, calledMs: Long) -> Unit,
    rows: Json,
) {
    private val items = rows.keys.filter { it.startsWith("outbox/") }
        .map { Item(it.substringAfter('/').toLong(), rows.child(it), context.serverMs) }
        .sortedBy { it.number }
        .toMutableList()
    private val lastLoaded = items.lastOrNull()?.number ?: 0
    private val requests = session.requests.apply { lastItem = lastLoaded }
    private val uploads = mutableMapOf<Item, Upload>()
    private val sealings = mutableMapOf<Item, Sealing>()
    private val alarm = context.Alarm()
    private var overlaid: Map<Any?, List<Item>>? = null // by chat

    val isFull get() = items.size >= OUTBOX_MAX
    val isIdle get() = items.none { it.isOpen }
    val fileIds get() = items.flatMap { it.files }.flatMap { it.ids }.toSet()
    val changes
        get() = items.filter { it.isChange && it.sent == null }
            .map { PendingChange(it.handle, it.frame, it.createdMs, it.error) }

    val pending get() = numberedPending.map { (_, message) -> message }

    /** The messages, each with its position in the outbox. */
    val numberedPending get() = items.filter { it.type == "send" }.map { it.number to it.toPending() }

    private fun Item.toPending(): PendingMessage {
        val copies = files.map { PendingFile(options.pathOf(it.id), it.attachment, it.sentBytes) }
        val reason = delay.takeIf { isOpen }
        return PendingMessage(SendRequest(frame), chatOf(this), sent != null, error, createdMs, copies, reason)
    }

    /** The items of these types that the server has neither confirmed nor rejected. */
    fun openOf(types: Set<String>): List<Item> = items.filter { it.isOpen && it.type in types }

    /** The highest seq of a chat's confirmed items, whose entries may still be on their way. */
    fun sentSeq(chat: String): Long =
        items.mapNotNull { it.sent }.filter { it.chat == chat }.maxOfOrNull { it.seq } ?: 0

    fun overlay(chat: String): Overlay {
        val byChat = overlaid ?: items.filter { it.isOverlaid && it.error == null }.groupBy { it.frame["chat"] }
        overlaid = byChat
        return Overlay(byChat[chat].orEmpty(), context.user, cache[chat]?.clearedSeq ?: 0L)
    }

    /** Returns a deep copy of the frame that survives storage unchanged, with an idempotency key and target IDs. */
    fun frameOf(request: Request<*>): Json {
        val copy = checkNotNull(decode(encodeFrame(request.frame)))
        val frame = copy.withChangedFields().withTargetIds(cache, session.era)
        if (!request.hasIdempotencyKey) return frame
        return frame.patch("client_msg_id" to frame.string("client_msg_id").ifEmpty { newMessageId(context.serverMs) })
    }

    fun add(
        request: Request<*>,
        reply: Reply<Json>,
        keepsMentions: Boolean = false,
        shared: Boolean = false,
        files: List<StoredFile> = emptyList(),
        createdMs: Long? = null,
        clearsAll: Boolean = false,
    ) {
        val reads = request.type == "read" || request.type == "chat.clear"
        val count = if (reads) cache.target(request.json)?.countAt(request.json.long("seq")) else null
        val frame = frameOf(request)
        val delaysDeletion = endangersForward(frame)
        val item = newItem(
            if (delaysDeletion) frame.patch("delete_messages" to null) else frame,
            "keeps_mentions" to keepsMentions,
            "read_count" to count,
            "shared" to shared,
            "secret" to followsConversion(request.frame),
            "created_ms" to createdMs,
            "clear_era" to session.era.takeIf { clearsAll },
        )
        item.files = files
        val known = withId(item.id).find(item::hasTargetOf)
        if (known != null && known.error == null) {
            deleteFiles(item)
            return known.sent?.let { reply.done(it.json) } ?: known.replies.plusAssign(reply)
        }
        if (known != null) handOver(known, item) // the caller retries a rejected message
        if (isFull) {
            deleteFiles(item)
            return reply.fail(ClientException(ErrorKind.OUTBOX_FULL, "the outbox already has $OUTBOX_MAX requests"))
        }
        item.replies += reply
        for (old in items.filter(item::supersedes)) {
            if (session.tenant.isFirstToken && old.number <= lastLoaded) continue // see `rejectNew`
            item.replies += old.replies
            remove(old)
        }
        items += item
        save(item)
        if (delaysDeletion) addDeletion(item)
    }

    /** Whether [frame] is a ban that may delete the source of an unsent forward. */
    private fun endangersForward(frame: Json): Boolean {
        if (frame.string("type") != "chat.ban" || !frame.bool("delete_messages") || "ban_id" in frame) return false
        val chat = frame.string("chat")
        val sources = items.filter { it.isOpen }.mapNotNull { it.frame.childOrNull("forward") }
        return sources.filter { it.string("chat") == chat }.any { source ->
            val message = cache[chat]?.timeline?.get(source.long("seq"))
            message == null || message.sender == frame.string("user")
        }
    }

    /** A ban is urgent, so only this second request waits for the forward. */
    private fun addDeletion(ban: Item) {
        val id = newMessageId(context.serverMs)
        val item = newItem(ban.frame.patch("client_msg_id" to id, "ban_id" to ban.id, "delete_messages" to true))
        items += item
        save(item)
    }

    /** Returns false if the item is unknown, or if the server may be executing it. */
    fun cancel(id: String): Boolean {
        val item = revocable(id).firstOrNull() ?: return false
        if (item.isOpen) rejectUndecided(item)
        remove(item)
        item.fail(ClientException(ErrorKind.CANCELLED, "the request was cancelled"))
        return true
    }

    /** Moves a rejected item to the end of the queue. */
    fun retry(id: String): Boolean {
        val old = revocable(id).find { it.error != null } ?: return false
        moveToEnd(old)
        return true
    }

    private fun moveToEnd(old: Item) {
        val item = newItem(old.frame, "shared" to old.shared, "secret" to followsConversion(old.frame))
        item.keepsMentions = old.keepsMentions
        item.replies += old.replies
        handOver(old, item)
        items += item
        save(item)
    }

    fun editPending(id: String, body: String): Boolean {
        val item = revocable(id).find { it.type == "send" } ?: return false
        item.frame = frameOf(SendRequest(item.frame.patch("body" to body)))
        if (item.isOpen && !item.secret && requests.gate.overtakesConversion(item.frame)) {
            moveToEnd(item) // the new text must not precede the conversion
            return true
        }
        if (item.call == null && item !in sealings) save(item) else requeue(item)
        return true
    }

    /** Removes a confirmed change, whose effect the caller has fetched. */
    fun settle(frame: Json) = items.filter { it.frame === frame }.forEach(::remove)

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

    /** A conversion that bypasses the outbox precedes the items that were added later. */
    val conversions: Conversions
        get() {
            val unstored = requests.unstored.filter { isConversion(it.frame) }
                .map { Item(it.lastItem, jsonOf("frame" to it.frame), 0) }
            return Conversions(cache, unstored + items.filter { it.isOpen && isConversion(it.frame) })
        }

    private fun followsConversion(frame: Json) = frame.string("type") in WITH_TEXT && conversions.cover(frame)

    /**
     * A message and a conversion may name one chat differently, and turn out to match only later. Returns the messages
     * and edits that have to wait, because they follow a conversion of their chat or may do so.
     */
    private fun matchConversions(): Set<Item> {
        val all = conversions
        if (all.isEmpty) return emptySet()
        val waiting = items.filter { it.isOpen && (it.type == "send" || it.type == "message.edit") && !it.started }
        for (item in waiting.filter { !it.secret && all.before(it).cover(it.frame) }) {
            item.secret = true
            save(item)
        }
        return waiting.filter { all.before(it).run { cover(it.frame) || mayCover(it.frame) } }.toSet()
    }

    /** Handles the failure of a request that bypassed the outbox, and followed the item [lastItem]. */
    fun unstoredFailed(frame: Json, lastItem: Long) = rejectUndecided(Item(lastItem, jsonOf("frame" to frame), 0))

    /** If [failed] is a conversion, rejects the messages that may be for its chat. They cannot be matched later. */
    private fun rejectUndecided(failed: Item) {
        if (!isConversion(failed.frame)) return
        val conversion = Conversions(cache, listOf(failed))
        for (item in items.filter { it.isOpen && it.type == "send" && !it.started }) {
            if (conversion.before(item).mayCover(item.frame)) reject(item, plaintextRefused())
        }
    }

    /** Retries the items that wait for keys. */
    fun resume() = sealings.values.toList().forEach { it.resume() }

    /** Rejects the writes since the start, which came from a login of another tenant. Those of the spool stay. */
    fun rejectNew(error: ParleyException) {
        items.filter { it.isOpen && it.number > lastLoaded && !it.shared }.forEach { reject(it, error) }
    }

    fun clear() = items.toList().forEach(::remove)

    fun resynced() {
        val waiting = items.filter { it.sent != null && it.type == "send" }
        if (waiting.isNotEmpty()) context.Alarm { waiting.forEach(::remove) }.set(RESYNC_WAIT_MS)
    }

    /** Rejects messages and edits during a ban, so that its end does not post them. */
    private fun rejectForBan(ban: ParleyException) = openOf(setOf("send", "message.edit")).forEach { reject(it, ban) }

    fun step() {
        removeSettled()
        session.ban?.let(::rejectForBan)
        val held = matchConversions()
        val followers = items.filter { it.follows && it.isOpen }
        val pipelined = followers.map(::laneOf).toSet()
        val taken = mutableSetOf<Any>()
        val keyWaits = KeyWaits(context.now, alarm, session.live)
        val open = items.filter { it.isOpen }
        val waiting = waitingAmong(open)
        for (item in open) {
            if (item in waiting && !item.endsChat) continue // a forward can wait for days, so later items go first
            val lane = laneOf(item)
            if (lane in taken || keyWaits.holds(lane, item)) continue
            if (!keyWaits.admits(lane, item)) {
                if (!taken.add(Triple(lane, item.seq, item.isAmongMessages))) continue
                // Slow mode delays only a chat's messages, and cold storage only the changes to one message.
                // A chat has only one unread mark, whichever message it names.
                if (item.type == "chat.unread" || item.call?.delay?.chatLimit.isNullOrEmpty()) taken += lane
            }
            if (!item.started && lane !in pipelined && item !in held && item !in waiting) advance(item)
        }
        uploads.values.toList().forEach { it.step() }
        if (session.online) sendFollowers(FOLLOWERS_MAX - followers.sumOf { it.weight }, held)
    }

    /** A confirmed item stays until the cache has its effect, so that the views do not flicker. */
    private fun removeSettled() {
        val awaited = mutableSetOf<Any>() // the state fields that an earlier item is still going to change
        for (item in items.filter { it.sent != null }) {
            val chat = chatOf(item)?.let(cache::get)
            val fields = item.stateFields.map { (name) -> chat to name }
            val expires = session.live && item.type != "send"
            item.settlesAt = if (expires) minOf(item.settlesAt, context.now + SETTLE_MS) else NEVER
            if ((chat != null && item.isIn(chat) && fields.none { it in awaited }) || item.settlesAt <= context.now) {
                remove(item)
            } else {
                awaited.addAll(fields)
                if (expires) alarm.setWithin(item.settlesAt - context.now)
            }
        }
    }

    private fun newItem(frame: Json, vararg fields: Field) =
        Item(++requests.lastItem, jsonOf("frame" to frame, *fields), context.serverMs)

    private fun laneOf(item: Item): Any =
        Pair(item.id == null && !item.isAmongMessages, chatOf(item) ?: item.frame["to"])

    private fun sendFollowers(free: Int, held: Set<Item>) {
        var room = free
        val last = mutableMapOf<Any, Item>()
        for (item in items.filter { it.isOpen }) {
            val previous = last.put(laneOf(item), item) ?: continue
            if (!previous.followable || previous.call?.delay != null || previous.id == item.id) continue
            if (item.started || item.type != "send" || item.returns >= RETURNS_MAX || item.weight > room) continue
            if (item.files.isNotEmpty() || needsSealing(item) || item in held) continue
            // The server would accept the follower of a stored message ahead of the messages before it.
            val stored = chatOf(item)?.let { cache[it] }?.timeline?.all.orEmpty()
            if (stored.any { it.clientMsgId == item.id && it.sender == context.user }) continue
            room -= item.weight
            item.started = true
            item.follows = true
            item.followable = true
            val wasInDoubt = item.inDoubt
            val reply = Reply<Json>({ followerFailed(item, it, wasInDoubt) }) { confirm(item, it) }
            attach(item, requests.add(item.frame.patch("predecessor" to previous.id), reply))
        }
    }

    /** After a temporary error, the follower returns to the queue until its chat has nothing in flight. */
    private fun followerFailed(item: Item, error: ParleyException, wasInDoubt: Boolean) {
        if (item.call?.delay == null && error.kind != ErrorKind.OFFLINE) return refused(item, error)
        items.filter { it.followable && laneOf(it) == laneOf(item) }.forEach { it.followable = false }
        item.inDoubt = wasInDoubt || item.call?.inDoubt == true
        item.returns++
        requeue(item)
    }

    private fun requeue(item: Item) {
        stop(item)
        item.started = false
        item.follows = false
        item.followable = false
        item.call = null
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
    private fun revocable(id: String) = items.filter { it.handle == id && it.isRevocable }

    private fun chatOf(item: Item) =
        (item.sent?.json?.get("chat") ?: item.frame["chat"]) as? String ?: cache.target(item.frame)?.id

    /** Extends a clear without a seq over the user's own leave or deletion, if no other entry lies between. */
    private fun coverEnd(item: Item) {
        val era = item.clearEra ?: return
        if (cache.target(item.frame)?.endSeq != item.seq + 1) return
        item.seq++
        item.frame = item.frame.patch("seq" to item.seq, "message_id" to null, "cursor_era" to era)
        save(item)
    }

    private fun advance(item: Item) {
        coverEnd(item)
        item.isSealed = needsSealing(item)
        if (!item.isSealed) return start(item)
        if (item.type != "draft" && (!session.live || requests.gate.mustWait(item.frame))) return
        val file = item.nextFile?.takeIf { item.files.all { it.sealed != null } }
        if (file != null) upload(item, file) else newSealing(item).start()
    }

    private fun needsSealing(item: Item) = when {
        item.secret -> true
        !context.encrypts -> false
        item.type == "report" || item.type == "chat.leave" -> cache.isEncrypted(item.frame)
        item.type !in WITH_TEXT -> false
        else -> context.requiresEncryption || listOf(item.frame, item.frame.child("forward")).any(cache::isEncrypted)
    }

    private fun newSealing(item: Item): Sealing {
        val owner = object : Sealing.Owner {
            override fun again() = end { requeue(item) }
            override fun send(frame: Json) = request(item, frame)
            override fun fail(error: ParleyException) = end { reject(item, error) }
            override fun delayChanged() = touch(item)

            override fun keep() = end {
                remove(item)
                item.replies.forEach { it.done(emptyMap()) }
            }

            private fun end(work: () -> Unit) {
                work()
                alarm.set(0) // the item or its successor can start
            }
        }
        val edits = items.filter { it.type == "message.edit" && it.sent != null && chatOf(it) == chatOf(item) }
        item.started = true
        return Sealing(context, session, cache, history, item, Overlay(edits, context.user), owner)
            .also { sealings[item] = it }
    }

    private fun upload(item: Item, file: StoredFile) {
        if (uploads.size >= UPLOADS_MAX) return
        item.started = true
        fun failed(error: ParleyException) {
            refused(item, error)
            alarm.set(0) // the chat's next item can start
        }
        val reply = Reply<Unit>(::failed) { requeue(item) }
        uploads[item] =
            Upload(context, session, item.frame, file, item.origin, options.resumes, reply, { save(item) }) {
                touch(item)
            }
    }

    private fun start(item: Item) {
        item.nextFile?.let { return upload(item, it) }
        item.started = true
        item.followable = item.type == "send"
        if (!item.keepsMentions || currentVersion(item) != null) return send(item)
        history.reload(item.frame.string("chat"), item.seq) { if (item.isOpen && item in items) send(item) }
    }

    /** The message that [edit] changes, or a confirmed edit of it whose entry has not arrived. */
    private fun currentVersion(edit: Item): Json? {
        val chat = edit.frame.string("chat")
        val earlier = items.findLast { it.editsText && it.sent?.chat == chat && it.seq == edit.seq }
        return earlier?.frame ?: cache[chat]?.timeline?.get(edit.seq)?.json
    }

    private fun send(item: Item) {
        if (item.keepsMentions) {
            item.frame += currentVersion(item).orEmpty().filterKeys { it in MENTIONS }
            item.keepsMentions = false
            save(item) // a retry after a restart must be identical
        }
        request(item, item.frameWithFiles())
    }

    private fun request(item: Item, frame: Json) {
        attach(item, submit(frame, Reply({ sendFailed(item, it) }) { confirm(item, it) }, NEVER, item.origin))
    }

    private fun attach(item: Item, call: Call) {
        item.call = call
        call.createdAt -= maxOf(0, context.serverMs - item.createdMs)
    }

    /** Rejects the item, unless it can be encrypted, or encrypted again. */
    private fun refused(item: Item, error: ParleyException) {
        if (!context.encrypts || item.type !in WITH_TEXT) return reject(item, error)
        if (item.isSealed) return ciphertextRefused(item, error)
        if (error.kind != ErrorKind.ENCRYPTION_REQUIRED) return reject(item, error)
        if (error is ServerException && "forward" !in item.frame) {
            cache.markEncrypted(chatOf(item).orEmpty(), item.frame.string("to"))
        }
        if (!needsSealing(item)) return reject(item, error)
        if (error is ServerException) item.inDoubt = false
        requeue(item)
    }

    /** `invalid` may mean that a restore has undone the chat's conversion. One retry finds that out, and repairs it. */
    private fun ciphertextRefused(item: Item, error: ParleyException) {
        val isDoubted = error.kind == ErrorKind.INVALID && !item.isDoubted && item.call != null
        if (!isDoubted && error.kind != ErrorKind.STALE_KEYS) return reject(item, error)
        if (isDoubted) item.isDoubted = true
        context.tellLibrary("refresh", "chat" to cache.encrypted.chatOf(item.frame))
        item.inDoubt = false
        requeue(item)
        if (item.sealFailures == 0) item.sealFailures++ else newSealing(item).pause()
    }

    /** Old refs are replaced only after a rejection, because the retry of a stored message must be identical. */
    private fun sendFailed(item: Item, error: ParleyException) {
        val expired = item.files.filter { context.serverMs - it.refMs > REF_MS }
        if (error.kind != ErrorKind.INVALID || expired.isEmpty()) return refused(item, error)
        expired.forEach { it.setRef(null) }
        item.inDoubt = false
        requeue(item)
    }

    private fun confirm(item: Item, response: Json) {
        if (item.type == "read") cache.target(item.frame)?.applyRead(item.mark)
        if (item.type == "chat.clear") cache.target(item.frame)?.applyRead(ReadMark(0, item.mark.count))
        if (item.type == "send" || item.isOverlaid) {
            item.sent = Sent(response)
            stop(item)
            if (item.isChange) save(item) else save(item, null)
        } else {
            remove(item)
        }
        onConfirmed(item.frame, response, item.createdMs)
        item.replies.forEach { it.done(response) }
    }

    private fun reject(item: Item, error: ParleyException) {
        rejectUndecided(item)
        item.error = error
        stop(item)
        if (item.isRead) remove(item) else save(item)
        item.fail(error)
        val rejected = items.filter { it != item && it.isChange && it.error != null }
        if (item.isChange && rejected.size >= REJECTED_MAX) remove(rejected.first())
    }

    /** Removes an item. Its successor inherits the files, unless it has its own. */
    private fun handOver(old: Item, next: Item) {
        next.secret = next.secret || old.secret
        if (next.files.isEmpty()) next.files = old.files.also { old.files = emptyList() }
        remove(old)
    }

    private fun stop(item: Item) {
        requests.forget(item.call)
        uploads.remove(item)?.stop()
        sealings.remove(item)?.stop()
    }

    /** The files of a sent message move to the cache instead. */
    private fun deleteFiles(item: Item) {
        val holder = item.sent?.let { Holder(it.chat, it.seq) }
        for (file in item.files) {
            val isAdopted = holder != null && fileCache.adopt(file, holder)
            for (id in if (isAdopted) file.ids - file.uploadId else file.ids) context.act(Action.DeleteFile(id))
        }
    }

    private fun remove(item: Item) {
        stop(item)
        deleteFiles(item)
        item.files = emptyList() // a resync may remove the item again
        items -= item
        save(item, null)
    }

    private fun save(item: Item, row: Json? = item.toJson()) {
        context.save("outbox/${item.number}") { row }
        touch(item)
    }

    /** The empty ID stands for the direct chats that do not exist yet. */
    private fun touch(item: Item) {
        if (item.isOverlaid) overlaid = null
        context.changed(chatOf(item).orEmpty(), row = item.isOverlaid)
    }
}
