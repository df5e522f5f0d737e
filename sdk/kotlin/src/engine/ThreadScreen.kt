package parley.engine

import parley.*

/** The replies of one thread. It also opens their chat, because a channel's subscriber gets live replies only then. */
internal class ThreadScreen(private val engine: Engine, private val window: ThreadWindow) : Screen {
    private val isComplete get() = timeline?.hasAllOf(thread) == true
    private val hasPage get() = timeline?.let(window::isIn) == true

    /** Without a page, as when offline, the screen has all cached replies. */
    private val isPartial get() = hasPage && !isComplete && !window.showsCache

    val thread: Long get() = window.thread
    override val chat: String = window.chat
    override var loading = false
    override val timeline: Timeline? get() = engine.cache[chat]?.timeline
    override val root: Message? get() = timeline?.get(thread) ?: engine.cache[chat]?.current(thread)
    override val error: ParleyException? get() = window.error
    override val hasOlder: Boolean get() = !isComplete && (!hasPage || window.from > thread)

    /** The server rejects a reply to a root that has expired or predates the user, but accepts one to its replies. */
    val replyTarget: Long get() = if (hasPage && root == null) messages().lastOrNull()?.seq ?: thread else thread

    override val older: HistoryRequest?
        get() = HistoryRequest(chat = chat, thread = thread, before = window.from.takeIf { hasPage }, limit = PAGE_SIZE)
            .takeIf { hasOlder }

    override val newer: HistoryRequest?
        get() = HistoryRequest(chat = chat, thread = thread, after = window.to, limit = PAGE_SIZE)
            .takeIf { window.to != NEVER && isPartial }

    init {
        engine.screens += this
        engine.history.threads += window
        engine.hints.open += chat
        updateStatus()
    }

    override fun messages(): List<Message> {
        val replies = timeline?.all.orEmpty().filter { it.thread == thread }
        return if (isPartial) replies.filter { it.seq in window.from..window.to } else replies
    }

    override fun shows(message: PendingMessage): Boolean {
        val replyTo = message.request.replyTo
        return message.chat == chat && (replyTo == thread || timeline?.get(replyTo)?.thread == thread)
    }

    override fun updateStatus() {
        val before = loading
        loading = !engine.session.isDown && error == null && !hasPage && !isComplete
        if (loading != before) engine.context.changed(chat)
    }

    override fun close() {
        engine.screens -= this
        engine.history.threads -= window
        engine.hints.open -= chat
    }
}
