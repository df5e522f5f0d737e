package parley.engine

import parley.*

private const val REFRESH_MS = 30_000L

/** The root of a thread that a list shows. */
internal class RootWatch(val chat: String, val thread: Long) {
    /** The circumstances in which the root was requested. */
    var loaded: Any? = null
    var isFetching = false
    var hasFailed = false
    var opensChat = false
}

/**
 * Keeps the watched roots in the cache, and current. A subscriber learns of changes only in the channels that have the
 * focus, so the roots in other channels are requested periodically.
 */
internal class WatchedRoots(
    context: Context,
    private val session: Session,
    private val cache: Cache,
    private val history: HistoryLoader,
    private val hints: Hints,
) {
    private val watches = mutableSetOf<RootWatch>()
    private val refresh = context.Alarm { watches.filter(::mayBeOld).forEach { it.loaded = null } }

    /** The cache must not evict the messages of these chats. */
    val chats: List<String> get() = watches.map { it.chat }

    operator fun get(watch: RootWatch): Message? =
        cache[watch.chat]?.let { it.timeline[watch.thread] ?: it.current(watch.thread) }

    fun add(watch: RootWatch) {
        watches += watch
    }

    fun remove(watch: RootWatch) {
        watches -= watch
        setOpen(watch, false)
    }

    fun step() {
        for (watch in watches) setOpen(watch, cache.record(watch.chat).readsLog)
        if (!session.live) return
        watches.forEach(::load)
        if (!refresh.isSet && watches.any(::mayBeOld)) refresh.set(REFRESH_MS)
    }

    private fun mayBeOld(watch: RootWatch) = watch.hasFailed || (watch.opensChat && watch.chat !in hints.focused)

    /** The channel counts as opened first, so that it takes the focus from no conversation. */
    private fun setOpen(watch: RootWatch, isOpen: Boolean) {
        if (isOpen && !watch.opensChat) hints.open.add(0, watch.chat)
        if (!isOpen && watch.opensChat) hints.open -= watch.chat
        watch.opensChat = isOpen
    }

    private fun load(watch: RootWatch) {
        val chat = cache.record(watch.chat)
        val circumstances = history.circumstancesOf(chat)
        if (watch.isFetching || watch.loaded == circumstances) return
        watch.loaded = circumstances
        watch.hasFailed = false
        if (!chat.readsLog && chat.timeline[watch.thread] != null) return
        watch.isFetching = true
        fun end(error: ParleyException?) {
            watch.isFetching = false
            watch.hasFailed = error?.isTemporary == true
        }
        val request = HistoryRequest(chat = watch.chat, around = watch.thread, limit = 1)
        history.refetch(request, Reply(::end) { end(null) })
    }
}
