// Pure functions on the followed threads. The server counts; a device only hides what its user has read.
package parley.engine

import parley.*

/** A chat, and the seq of a root. */
internal typealias ThreadKey = Pair<String, Long>
internal typealias ThreadItems = Map<ThreadKey, ThreadState>

/** The types of the requests that change the items. */
internal val THREAD_CHANGES = setOf("thread.read", "thread.follow", "read.all", "chat.clear")

/** The server's order. */
internal val LATEST_FIRST =
    compareByDescending<ThreadState> { it.lastMs }.thenBy { it.chat }.thenByDescending { it.thread }

internal val ThreadState.key: ThreadKey get() = chat to thread

internal fun ThreadState.readUpTo(seq: Long): ThreadState {
    val position = minOf(lastSeq, maxOf(readSeq, seq))
    val fields = if (position == lastSeq) json - "unread" - "mentions" else json
    return ThreadState(fields.patch("read_seq" to position))
}

/** Applies one of the [THREAD_CHANGES] as the server does. [calledMs] is the time of the call on the server's clock. */
internal fun ThreadItems.after(request: Json, calledMs: Long): ThreadItems {
    val (chat, thread) = request.string("chat") to request.long("thread")
    val key = chat to thread
    val old = this[key]
    return when {
        request["type"] == "read.all" -> mapValues { (_, it) -> if (it.lastMs <= calledMs) it.readUpTo(NEVER) else it }
        request["type"] == "thread.read" -> if (old == null) this else this + (key to old.readUpTo(request.long("seq")))
        request["type"] == "chat.clear" -> filterValues { it.chat != chat || it.lastSeq > request.long("seq") }
        request.bool("off") -> this - key
        else -> this + (key to (old ?: newlyFollowed(chat, thread, calledMs)))
    }
}

private fun newlyFollowed(chat: String, thread: Long, calledMs: Long) =
    ThreadState(chat = chat, thread = thread, following = true, lastSeq = thread, lastMs = calledMs, readSeq = thread)
