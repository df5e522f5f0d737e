package parley.engine

import parley.*

private const val BLOCK_RECHECKS = 5
private val DETAILS = listOf("role", "member_count", "pinned", "rules", "picture", "metadata", "authors")

/** A read position, and the number of messages up to it. */
internal class ReadMark(val seq: Long, val count: Long)

/**
 * What the device knows about one chat. Frequent entries are applied here. Rare ones only mark the record as
 * [outdated], so that the server's summary replaces it.
 */
internal class ChatRecord(
    private val context: Context,
    val id: String,
    private val onDeadline: (Long) -> Unit,
    row: Json = emptyMap(),
    range: Json = emptyMap(),
) {
    private val me = context.user
    private var count = row.long("count")
    private var seen = row.long("seen") // unread = count - seen
    private var readSeq = row.long("read_seq")
    private var rechecks = 0
    private var knownRank: Long? = null

    var state = row.childOrNull("state")?.let { ChatState(it) }
        private set
    val timeline = Timeline(context, id, ::redact, row.long("cleared_seq"), range)
    var summary = row.childOrNull("summary")?.let { ChatSummary(it) }
        ?: ChatSummary(chat = id, kind = if (id.startsWith("d:")) ChatKind.DIRECT else ChatKind.GROUP)
    var last: Message? = row.childOrNull("last")?.let { Message(it) }
        private set(message) {
            val next = message?.let(::redact)
            if (next !== field) save()
            field = next
        }

    /** False while only the chat's state or history is known. */
    var listed = row.bool("listed")
    var outdated = row.bool("outdated")

    /** The device has neither a summary nor the chat's first entries, so the chat may be encrypted. */
    var isUnfamiliar = row.bool("unfamiliar")
        private set

    /** Counts the calls of [outdate]. A summary that was requested before the last call is obsolete. */
    var revision = 0

    /** The seq of the last entry that was applied. */
    var applied = row.long("applied")

    /** The seq of the entry with which this device last left or deleted the chat. */
    var endSeq = row.long("end_seq")
        set(seq) {
            field = seq
            save()
        }

    /** The seq of the last entry that is known to exist. */
    var newest = 0L
        set(seq) {
            field = seq
            context.unindexed += id
        }

    /** The cache evicts the messages of the chat with the lowest rank first. */
    val rank get() = knownRank ?: ((last?.tsMs ?: 0) + if (state?.pinned == true) NEVER else 0).also { knownRank = it }
    val lastSeq get() = last?.seq ?: 0
    val clearedSeq: Long get() = timeline.clearedSeq
    val isDirect get() = summary.kind == ChatKind.DIRECT
    val role get() = if (state?.left == true) Role.NONE else summary.role

    /** The server omits the chat from its list. Entries and state changes can overtake each other, so both count. */
    val isEnded get() = state?.ended == true && role == Role.NONE

    /** An ended channel can be open, and a direct chat's summary says whether a message to its user is encrypted. */
    val needsNoSummary get() = isEnded && !summary.channel && !isDirect

    /** The entries come from `posts` and `history`. Only a channel's staff gets them through the inbox. */
    val readsLog get() = summary.channel && role != Role.OWNER && role != Role.ADMIN

    /** A channel's timeline is behind its log. It restarts if the gap is large, so it must not absorb a window yet. */
    val isLagging get() = timeline.head in 1..<newest && readsLog

    /** The inbox reports every change to the messages. It omits a channel's reactions. */
    val followsInbox get() = !summary.channel && role != Role.NONE

    fun has(seq: Long) = seq <= maxOf(applied, if (timeline.head > 0) timeline.head else lastSeq)

    /** The cached message [seq], unless it must be fetched again. */
    fun current(seq: Long) = (timeline[seq] ?: last?.takeIf { it.seq == seq })?.takeIf { !it.stale }

    /** [draft] has the state's fields for a draft that stays on the device. */
    fun view(overlay: Overlay, contactName: String, draft: Json?): Chat {
        val pending = overlay.read
        val bound = overlay.clearedSeq
        val cleared = if (bound > clearedSeq) maxOf(overlay.clearedCount, countAt(bound) ?: 0L) else 0L
        val unread = if (role == Role.NONE) 0 else maxOf(0, count - maxOf(seen, cleared, pending?.count ?: 0L))
        val name = if (isDirect) contactName.ifEmpty { summary.peerName }.ifEmpty { summary.peer } else summary.name
        val read = maxOf(readSeq, pending?.seq ?: 0)
        val known = state ?: ChatState(chat = id)
        val own = overlay.state(if (draft == null) known else ChatState(known.json - "draft_reply_to" + draft))
        return Chat(overlay.summary(summary), own, overlay.shown(last), role, unread, read, name.ifEmpty { id })
    }

    /** Removes what the device must not keep. Every message passes through here before it is stored or shown. */
    fun redact(message: Message): Message {
        if (message.seq in state?.hidden.orEmpty()) return message.asHidden()
        val result = message.withoutCleared(clearedSeq)
            .withoutExpired(context.serverMs)
            .withoutCiphertext(summary.encrypted)
        onDeadline(result.deadline)
        return result
    }

    /** Removes the content that has disappeared, and a mute or ban that has ended. */
    fun expire() {
        fun expired(old: Message) =
            if (old.deadline == NEVER) old else redact(old).also { if (it.deleted && !old.deleted) unpin(it.seq) }
        expireRestriction()
        timeline.expire(::expired)
        onDeadline(timeline.deadline)
        last = last?.let(::expired)
    }

    fun patch(vararg fields: Field) {
        summary = ChatSummary(summary.json.patch(*fields))
        save()
    }

    fun outdate() {
        outdated = true
        revision++
        save()
    }

    /** Discards the messages, because entries that the device will not apply may have changed them. */
    fun invalidate(after: Long = 0) {
        timeline.restart(after)
        last = last?.patch("stale" to true)
        outdate()
    }

    /** An earlier release stores `end_to_end` if the server sends it, and keeps it after a plaintext edit. */
    fun distrustEndToEnd() {
        if (last?.endToEnd != true && timeline.undecoded.values.none { "\"end_to_end\":" in it }) return
        last = last?.let { Message(it.json.withoutForgedFields()) }
        invalidate()
    }

    /** The server reports a block or unblock before it has updated the direct chat, so the summary may lag. */
    fun expectBlock(blocked: Boolean) {
        rechecks = if (blocked == (role == Role.NONE)) 0 else BLOCK_RECHECKS
        if (blocked) outdate() else invalidate()
    }

    /** Copies the last message from the timeline, after a page or a live update has changed it there. */
    fun refreshLast() {
        last = last?.let { old -> timeline[old.seq]?.takeIf { it.asOf >= old.asOf } ?: old }
    }

    /** Without the option `threads`, a thread-only reply is silent, and lacks the count that it repeats. */
    fun countAt(seq: Long): Long? = when {
        seq < lastSeq -> timeline[seq]?.count
        last?.silent == true && !(readsLog && outdated) -> count
        else -> last?.count
    }

    fun applyRead(mark: ReadMark) {
        readSeq = maxOf(readSeq, mark.seq)
        seen = maxOf(seen, mark.count)
        save()
    }

    /** Deletes the entries up to [seq], and counts them as read. A late response or state cannot lower the bound. */
    fun applyClear(seq: Long) {
        if (seq <= clearedSeq) return
        applyRead(ReadMark(0, countAt(seq) ?: 0L))
        timeline.clearUpTo(seq)
        last = last?.let(::redact)
    }

    /** For a former subscriber, the server raises no bound, and only ends the channel. */
    fun confirmClear(seq: Long) {
        if (!summary.channel || role != Role.NONE) applyClear(seq)
    }

    /** Applies the bound of the state and the summary. Release 1.3.0 stores them without doing so. */
    fun applyReportedClear() = applyClear(maxOf(state?.clearedSeq ?: 0L, summary.clearedSeq))

    /** The cached polls in which the user has voted between the current state and [next]. */
    fun votedUntil(next: ChatState): List<Long> {
        val added = (next.votes - (state?.votes ?: 0L)).coerceIn(0L, next.votedSeqs.size.toLong())
        return next.votedSeqs.takeLast(added.toInt()).distinct().filter { it == lastSeq || timeline[it] != null }
    }

    /** Whether the user's vote from another device has overtaken this poll, which must then be fetched again. */
    fun lacksVote(entry: Message) = entry.seq in state?.votedSeqs.orEmpty() && entry.reactions.none { it.mine }

    fun applyState(next: ChatState) {
        if (next.left != (state?.left ?: false)) outdate()
        if (next.restriction != state?.restriction) applyRestriction(next.restriction)
        if (listed && !next.ended && next.convertedMs != (state?.convertedMs ?: 0L)) noteConversion()
        state = next
        patch("mentions" to next.mentions, "request" to next.request)
        applyRead(ReadMark(next.readSeq, next.readCount))
        applyReportedClear()
        if (next.hidden.isEmpty()) return
        timeline.updateAll(::redact)
        last = last?.let(::redact)
    }

    /** `heads` omits a channel that a former member may not read, so the chat counts as one until a summary arrives. */
    private fun noteConversion() {
        if (role == Role.NONE) patch("channel" to true)
        outdate()
    }

    /** Returns false for a duplicate, which occurs when a user changes between a channel's staff and subscribers. */
    fun applyEntry(entry: Message): Boolean {
        val head = timeline.head
        if (entry.seq <= applied && entry.seq <= head) return false
        val skips = head > 0 && (entry.seq > head + 1 || (entry.seq > head && entry.adds(me)))
        val wasChannel = entry.channel && !summary.channel && entry.seq <= lastSeq // see `applySummary`
        if (skips || wasChannel || entry.chatDeleted) invalidate(entry.seq - 1)
        timeline.append(entry)
        if (!listed) list(entry)
        if (entry.chatEncrypted) patch("encrypted" to true)
        if (entry.seq > lastSeq) applyDetails(entry)

        applied = maxOf(applied, entry.seq)
        count = maxOf(count, entry.count)
        val joins = entry.adds(me) || entry.kind == EntryKind.CREATED
        val reads = entry.readsChatFor(me)
        if (joins || reads || entry.seq <= clearedSeq) seen = maxOf(seen, entry.count)
        val isLast = entry.canBeLast && entry.seq >= lastSeq
        last = if (isLast) timeline[entry.seq] ?: entry else last?.after(entry, me, context.hasThreads)
        if (entry.thread == last?.seq) refreshLast() // a summary may have counted this reply already
        if (isRare(entry) || (last?.stale == true && !outdated)) outdate()
        save()
        return true
    }

    private fun list(entry: Message) {
        listed = true
        isUnfamiliar = entry.seq > 1
        if (!summary.channel) patch("role" to Role.MEMBER)
        outdate()
    }

    /**
     * A text without a count is imported. A summary that is being fetched may still have a deleted message as a pin or
     * as the avatar.
     */
    private fun isRare(entry: Message) = when (entry.kind) {
        EntryKind.TEXT -> entry.count == 0L
        EntryKind.EDITED, EntryKind.REACTED -> false
        EntryKind.DELETED -> outdated || summary.picture?.seq == entry.refSeq || (readsLog && count > seen)
        else -> true
    }

    /** Applies the details that cannot wait for the next summary, or that change too often to fetch one. */
    private fun applyDetails(entry: Message) {
        if (entry.name.isNotEmpty()) patch("name" to entry.name)
        if (entry.channel) patch("channel" to true)
        if (entry.count > 0 && summary.importedMs > 0) patch("imported_ms" to null)
        when (entry.kind) {
            EntryKind.DELETED -> if (entry.users.isEmpty()) unpin(entry.refSeq)
            EntryKind.CREATED -> if (entry.sender == me) patch("role" to Role.OWNER)
            EntryKind.ADDED -> if (me in entry.users) patch("role" to Role.MEMBER)
            EntryKind.LEFT -> if (entry.sender == me) patch("role" to Role.NONE)
            EntryKind.REMOVED -> if (me in entry.users) patch("role" to Role.NONE)
            else -> {}
        }
        if (!isDirect || entry.sender == me || entry.byAdmin) return
        if (summary.peer.isEmpty()) patch("peer" to entry.sender)
        if (entry.sender != summary.peer || entry.senderName.isEmpty()) return
        if (!entry.senderAlias) {
            patch("peer_name" to entry.senderName, "peer_alias" to false)
        } else if (entry.senderName != summary.peerName && (summary.peerAlias || summary.peerName.isEmpty())) {
            // A new alias becomes the title only if the user still has no name, which the summary reports.
            outdate()
        }
    }

    /** Events and summaries can overtake each other, so a new summary decides. */
    fun applyRestriction(restriction: Restriction?) {
        if (restriction == null || restriction == summary.restriction) return
        patch("restriction" to restriction.takeIf { it.kind != RestrictionKind.NONE })
        expireRestriction()
        outdate()
    }

    private fun expireRestriction() {
        val until = summary.restriction?.untilMs?.takeIf { it > 0 } ?: return
        if (until > context.serverMs) onDeadline(until) else patch("restriction" to null)
    }

    fun applyNotice(notice: ChannelNotice) {
        val joins = notice.reason == NoticeReason.ROSTER && !notice.detailsOnly && role == Role.NONE
        if (joins) seen = maxOf(seen, notice.count)
        count = maxOf(count, notice.count)
        listed = true
        patch("channel" to true, "role" to notice.role)
        if (notice.name.isNotEmpty()) patch("name" to notice.name)
        if (notice.memberCount > 0) patch("member_count" to notice.memberCount)
        if (notice.role == Role.NONE) applyAbsence()
        outdate()
    }

    /** Handles a chat that the server no longer lists. For a channel, the user has lost access. */
    fun applyAbsence() {
        outdated = false
        patch("unavailable" to null)
        if (!summary.channel) return
        summary = ChatSummary(chat = id, name = summary.name, channel = true, restriction = summary.restriction)
        last = null
        timeline.restart()
    }

    /** [isBehind] is true if entries arrived while the summary was being fetched. */
    fun applySummary(next: ChatSummary, isBehind: Boolean = false) {
        listed = true
        outdated = next.unavailable
        if (next.unavailable) return patch("unavailable" to true)
        isUnfamiliar = false
        val old = summary
        summary = next
        patch("last" to null, "encrypted" to (old.encrypted || next.encrypted))
        patch("inbox_seq" to maxOf(old.inboxSeq, next.inboxSeq)) // `heads` omits it
        // No entries arrived while the user was away.
        if (isDirect && old.role == Role.NONE && next.role != Role.NONE && last != null) invalidate()
        // A channel's reactions have no entries, so the cached counts cannot be the base for those of the group.
        if (old.channel && !next.channel) invalidate()
        rechecks = if (next.role == old.role) maxOf(0, rechecks - 1) else 0
        if (isDirect && next.peer.isEmpty()) patch("peer" to me)
        if (state != null) patch("mentions" to old.mentions, "request" to old.request) // `state` is more current
        expireRestriction()
        applyReportedClear()
        applyLast(next, isBehind)
        if (rechecks > 0 || last?.stale == true) outdated = true
    }

    /** In a group that changes constantly, every summary is obsolete. Its details serve until the next one arrives. */
    fun applyObsolete(next: ChatSummary) {
        if (!followsInbox || next.kind != ChatKind.GROUP || next.channel || next.role == Role.NONE) return
        patch(*DETAILS.map { it to next.json[it] }.toTypedArray())
    }

    private fun applyLast(next: ChatSummary, isBehind: Boolean) {
        val total = next.last?.count ?: 0
        count = maxOf(count, total)
        applyRead(ReadMark(next.readSeq, total - next.unread))
        // A copy that the inbox maintains is kept, because the summary may include a reaction that is still to come.
        val lead = (next.last?.seq ?: 0) - lastSeq
        if (lead > 0 || (!isBehind && (last?.stale == true || (lead == 0L && !followsInbox)))) last = next.last
    }

    private fun unpin(seq: Long) {
        if (seq in summary.pinned) patch("pinned" to summary.pinned - seq)
    }

    private fun save() {
        knownRank = null
        context.changed(id, row = true)
        context.save("chat/$id") {
            jsonOf(
                "summary" to summary, "state" to state, "last" to last, "listed" to listed, "outdated" to outdated,
                "applied" to applied, "count" to count, "seen" to seen, "read_seq" to readSeq,
                "unfamiliar" to isUnfamiliar, "cleared_seq" to clearedSeq.takeIf { it > 0 },
                "end_seq" to endSeq.takeIf { it > 0 },
            )
        }
    }
}
