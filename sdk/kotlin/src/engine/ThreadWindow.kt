package parley.engine

import parley.*

/**
 * The loaded part of an open thread: the timeline lacks none of its replies from [from] to [to]. It is not stored.
 * [around] is where the first page is loaded, until the window has reached the newest reply.
 */
internal class ThreadWindow(val chat: String, val thread: Long, var around: Long?) {
    private var source: Pair<Timeline, Int>? = null

    /** 0 if there are no older replies. */
    var from = 0L

    /** [NEVER] if there are no newer replies. */
    var to = NEVER

    /** The circumstances in which the first page was requested. */
    var filled: Any? = null
    var isFetching = false
    var error: ParleyException? = null

    /** A restart of the timeline discards the window's replies. */
    fun isIn(timeline: Timeline) = source == Pair(timeline, timeline.generation)

    fun start(timeline: Timeline, page: MessagePage) {
        if (isIn(timeline)) return
        source = Pair(timeline, timeline.generation)
        startWith(page)
        endWith(page, page.hasMoreAfter)
    }

    /** Extends the window by a page of the thread that adjoins it. */
    fun extend(request: HistoryRequest, page: MessagePage) {
        if (request.before > 0 && request.before == from) startWith(page)
        if (request.after == to) endWith(page, page.hasMore)
    }

    private fun startWith(page: MessagePage) {
        from = page.messages.firstOrNull()?.seq?.takeIf { page.hasMore } ?: 0L
    }

    private fun endWith(page: MessagePage, hasNewer: Boolean) {
        to = page.messages.lastOrNull()?.seq?.takeIf { hasNewer } ?: NEVER
        if (to == NEVER) around = null
    }
}
