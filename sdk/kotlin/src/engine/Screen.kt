package parley.engine

import parley.*

/** What one conversation shows. With a [peer], [chat] is empty until the cache has the direct chat with that user. */
internal class Screen(private val engine: Engine, var chat: String, around: Long, private val peer: String?) {
    private val window = if (around > 0) Window(chat, around) else null
    private var wasOffline = false

    var loading = false
    val awaitsChat get() = peer != null && chat.isEmpty()
    val timeline get() = engine.cache[chat]?.timeline
    val shownWindow get() = window?.takeIf { timeline?.let(it::isIn) == true }
    val hasOlder get() = shownWindow?.let { it.from > 1 } ?: timeline?.hasOlder ?: !awaitsChat

    init {
        engine.screens += this
        if (window != null) engine.history.windows += window
        if (peer == null) engine.hints.open += chat
        findChat()
        updateStatus()
    }

    fun messages(): List<Message> {
        shownWindow?.run { return timeline?.all.orEmpty().filter { it.seq in from..to } }
        return timeline?.range.orEmpty()
            .ifEmpty { listOfNotNull(engine.cache[chat]?.last?.takeIf { wasOffline && !it.stale }) }
    }

    fun shows(message: PendingMessage) = shownWindow == null && (message.chat == chat || message.request.to == peer)

    fun findChat() {
        if (peer == null || !awaitsChat) return
        chat = engine.cache.direct(peer)?.id ?: return
        engine.hints.open += chat
        engine.context.changed(chat)
    }

    fun updateStatus() {
        val before = loading to wasOffline
        loading = !awaitsChat && engine.history.isLoading(chat, window)
        wasOffline = wasOffline || engine.session.isDown
        if (before != loading to wasOffline) engine.context.changed(chat)
    }

    fun close() {
        engine.screens -= this
        if (window != null) engine.history.windows -= window
        engine.hints.open -= chat
    }
}
