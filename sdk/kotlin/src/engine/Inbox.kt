package parley.engine

import parley.*

private const val ACK_MS = 50L
private const val ACK_QUIET_MS = 5_000L
private const val ACK_ENTRIES = 32

/** The device's cursor, and when to acknowledge it (docs/reference/protocol.md). */
internal class Inbox(private val context: Context, var cursor: SyncCursor?, onAckDue: () -> Unit) {
    private val alarm = context.Alarm(onAckDue)
    private var unacked = 0
    private var sharesFrom = 0L // from this time on, an ack may accompany a request
    private val stateSeq get() = cursor?.stateSeq ?: 0

    val next get() = (cursor?.inboxSeq ?: 0) + 1
    val mustAck get() = unacked >= ACK_ENTRIES

    /** Forgets the pending ack, because the cursor in the next `hello` replaces it. */
    fun forgetAck() {
        unacked = 0
        alarm.cancel()
    }

    fun restart(resync: Resync) {
        forgetAck()
        move(resync.era, resync.inboxSeq, 0)
    }

    fun advance(entry: Message) {
        move(entry.era, entry.inboxSeq, stateSeq)
        unacked++
        alarm.setWithin(if (isQuiet(entry)) ACK_QUIET_MS else ACK_MS)
    }

    /** Returns false for changes that the device already has. */
    fun advanceState(changes: StateChanges): Boolean {
        if (changes.era != cursor?.era || changes.stateSeq <= stateSeq) return false
        move(changes.era, next - 1, changes.stateSeq)
        return true
    }

    /** Returns the pending ack. Acks count towards the rate limit, so a burst of requests gets only one. */
    fun takeAck(urgent: Boolean): AckRequest? {
        if (unacked == 0 || (!urgent && context.now < sharesFrom)) return null
        forgetAck()
        sharesFrom = context.now + ACK_MS
        return AckRequest(inboxSeq = next - 1)
    }

    /** A quiet entry causes no receipt or push notification, so its ack can wait for another request. */
    private fun isQuiet(entry: Message) = when (entry.kind) {
        EntryKind.TEXT -> entry.sender == context.user
        EntryKind.EDITED -> !entry.endsStream
        EntryKind.REACTED, EntryKind.PINNED -> true
        else -> false
    }

    private fun move(era: String, inboxSeq: Long, stateSeq: Long) {
        cursor = SyncCursor(era = era, inboxSeq = inboxSeq, stateSeq = stateSeq)
        context.save("cursor") { cursor?.json }
    }
}
