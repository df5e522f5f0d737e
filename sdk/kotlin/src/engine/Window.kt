package parley.engine

import parley.*

/** The messages around one seq: a second range of a timeline, until it reaches the newest one. It is not stored. */
internal class Window(val chat: String, val around: Long) {
    private var source: Pair<Timeline, Int>? = null
    var from = 0L
    var to = 0L

    /** The timeline's range has absorbed the window, or the server has refused its page. */
    var hasEnded = false
    var isFetching = false

    /** A restart of the timeline discards the window's messages. */
    fun isIn(timeline: Timeline) = !hasEnded && source == Pair(timeline, timeline.generation)
    fun isMissingFrom(timeline: Timeline) = !hasEnded && !isIn(timeline) && !timeline.covers(around)

    fun start(timeline: Timeline, page: MessagePage) {
        source = Pair(timeline, timeline.generation)
        from = if (page.hasMore) page.messages.firstOrNull()?.seq ?: around else 1
        to = if (page.hasMoreAfter) page.messages.lastOrNull()?.seq ?: around else page.lastSeq
    }

    /** Extends the window by a page of the chat that adjoins it. */
    fun extend(request: HistoryRequest, page: MessagePage) {
        if (request.before == from) from = if (page.hasMore) page.messages.firstOrNull()?.seq ?: from else 1
        if (request.after == to) to = if (page.hasMore) page.messages.lastOrNull()?.seq ?: to else page.lastSeq
    }

    fun joinIfAdjacent(timeline: Timeline) {
        val isAdjacent = isIn(timeline) && to + 1 >= timeline.shownFrom
        if (isAdjacent) timeline.extendTo(from)
        if (isAdjacent || timeline.covers(around)) hasEnded = true
    }
}
