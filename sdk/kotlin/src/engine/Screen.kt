package parley.engine

import parley.*

/** What one conversation shows. */
internal interface Screen {
    val chat: String
    val timeline: Timeline?
    val root: Message? get() = null
    val loading: Boolean
    val error: ParleyException?
    val hasOlder: Boolean

    /** The seq before which messages may be missing while the screen has none. */
    val end: Long? get() = null

    /** The request for the page before the messages. */
    val older: HistoryRequest?

    /** The request for the page after the messages, unless they end with the newest one. */
    val newer: HistoryRequest?

    fun messages(): List<Message>
    fun shows(message: PendingMessage): Boolean
    fun findChat() {}
    fun updateStatus()
    fun close()
}

/** A chat's timeline. With a [peer], [chat] is empty until the cache has the direct chat with that user. */
internal class ChatScreen(
    private val engine: Engine,
    override var chat: String,
    around: Long,
    private val peer: String?,
) : Screen {
    private val window = if (around > 0) Window(chat, around) else null
    private var wasOffline = false
    private val awaitsChat get() = peer != null && chat.isEmpty()
    private val shownWindow get() = window?.takeIf { timeline?.let(it::isIn) == true }

    override var loading = false
    override val timeline: Timeline? get() = engine.cache[chat]?.timeline
    override val error: ParleyException? get() = engine.history.errors[chat]
    override val end: Long? get() = engine.cache[chat]?.last?.let { it.seq + 1 }
    override val hasOlder: Boolean get() = shownWindow?.let { it.from > 1 } ?: timeline?.hasOlder ?: !awaitsChat

    override val older: HistoryRequest?
        get() {
            val first = shownWindow?.from ?: timeline?.range?.firstOrNull()?.seq
            return if (awaitsChat) null else HistoryRequest(chat = chat, before = first, limit = PAGE_SIZE)
        }

    override val newer: HistoryRequest?
        get() = shownWindow?.let { HistoryRequest(chat = chat, after = it.to, limit = PAGE_SIZE) }

    init {
        engine.screens += this
        if (window != null) engine.history.windows += window
        if (peer == null) engine.hints.open += chat
        findChat()
        updateStatus()
    }

    override fun messages(): List<Message> {
        shownWindow?.run { return timeline?.shown.orEmpty().filter { it.seq in from..to }.toList() }
        return timeline?.range.orEmpty()
            .ifEmpty { listOfNotNull(engine.cache[chat]?.last?.takeIf { wasOffline && !it.stale }) }
    }

    override fun shows(message: PendingMessage): Boolean {
        if (engine.context.hasThreads && message.request.threadOnly) return false
        return message.chat == chat || message.request.to == peer
    }

    override fun findChat() {
        if (peer == null || !awaitsChat) return
        chat = engine.cache.direct(peer)?.id ?: return
        engine.hints.open += chat
        engine.context.changed(chat)
    }

    override fun updateStatus() {
        val before = loading to wasOffline
        loading = !awaitsChat && engine.history.isLoading(chat, window)
        wasOffline = wasOffline || engine.session.isDown
        if (before != loading to wasOffline) engine.context.changed(chat)
    }

    override fun close() {
        engine.screens -= this
        if (window != null) engine.history.windows -= window
        engine.hints.open -= chat
    }
}
