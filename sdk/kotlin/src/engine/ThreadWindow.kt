package parley.engine

import parley.*

/**
 * The loaded part of an open thread: the timeline lacks none of its replies from [from] to [to]. It is not stored.
 * [thread] is the seq of the root, and changes if that message turns out to be a reply.
 * [around] is where the first page is loaded, until the window has reached the newest reply.
 */
internal class ThreadWindow(val chat: String, var thread: Long, var around: Long?) {
    private var source: Pair<Timeline, Int>? = null

    /** 0 if there are no older replies. */
    var from = 0L

    /** [NEVER] if there are no newer replies. */
    var to = NEVER

    /** The screen has all cached replies, as it had offline, until the window has grown to cover them. */
    var showsCache = false

    /** How many more pages may be loaded for that. The cached replies can be far apart. */
    var pagesLeft = 0L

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
        pagesLeft = timeline.all.count { it.thread == thread } / PAGE_MAX + 2
    }

    fun moveTo(root: Long) {
        thread = root
        from = 0
        to = NEVER
        source = null
        filled = null
        error = null
    }

    /** The request for the next page towards the cached replies that are outside the window, if there are any. */
    fun widening(timeline: Timeline): HistoryRequest? {
        if (pagesLeft == 0L || timeline.hasAllOf(thread)) return null
        val cached = timeline.all.filter { it.thread == thread }.ifEmpty { return null }
        val (older, newer) = Pair(from - cached.first().seq, cached.last().seq - to)
        fun limitFor(distance: Long) = distance.coerceIn(PAGE_SIZE, PAGE_MAX)
        return when {
            older > 0 -> HistoryRequest(chat = chat, thread = thread, before = from, limit = limitFor(older))
            newer > 0 -> HistoryRequest(chat = chat, thread = thread, after = to, limit = limitFor(newer))
            else -> null
        }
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
