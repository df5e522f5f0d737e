package parley.engine

import parley.*

/** Loads the newest page of the first chats of the list, one at a time, so that they are readable offline. */
internal class Prefetch(private val cache: Cache, private val history: HistoryLoader, chats: Int, limits: CacheLimits) {
    private val count = minOf(chats, limits.chats)
    private val size = minOf(PAGE_SIZE, limits.messages.toLong())
    private val tried = mutableSetOf<ChatRecord>()
    private var isFetching = false

    private val ChatRecord.isBehind get() = readsLog && timeline.head < lastSeq
    private val ChatRecord.isShort get() = timeline.hasOlder && timeline.isShorterThan(size)
    private val ChatRecord.needsPage get() = (isShort || isBehind) && !outdated && role != Role.NONE

    /** Allows another attempt for each chat. */
    fun reset() = tried.clear()

    fun step(list: List<Chat>, open: List<String>) {
        if (isFetching) return
        val first = list.take(count).mapNotNull { cache[it.id] }
        val chat = first.find { it !in tried && it.needsPage && it.id !in open } ?: return
        tried += chat
        isFetching = true
        val end = { _: Any -> isFetching = false }
        // Filling a channel's gap would report its posts as new messages.
        history.collect(HistoryRequest(chat = chat.id, limit = size), Reply(end, end), replaces = chat.readsLog)
    }
}
