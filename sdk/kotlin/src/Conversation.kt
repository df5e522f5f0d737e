package parley

import kotlinx.coroutines.flow.StateFlow
import parley.engine.*

/** Everything that a chat's screen shows. */
class ConversationView internal constructor(engine: Engine, screen: Screen) {
    private val id = screen.chat
    private val cached = engine.outbox.overlay(id).messages(engine.shown(screen.timeline)?.all)
    private val loaded = engine.shown(screen.messages()).orEmpty()
    private val isAtBound = engine.outbox.overlay(id).clearsBefore(loaded.firstOrNull()?.seq ?: screen.end)

    /** Null until the chat's summary is known. */
    val chat: Chat? = engine.shown(engine.chats[id])

    /** The loaded messages, oldest first and without gaps. Offline, a chat without any shows its last message. */
    val messages: List<Message> = engine.outbox.overlay(id).messages(loaded)

    /** The first message of an open thread, which is not in [messages]. Null if it is gone, or unavailable offline. */
    val root: Message? = engine.shown(screen.root)?.let(engine.outbox.overlay(id)::shown)

    /** Older messages may exist. */
    val hasMore: Boolean = screen.hasOlder && !isAtBound

    /** [messages] ends before the newest message, because the chat was opened around an older one. */
    val hasNewer: Boolean = screen.newer != null

    /** The first page is on its way. Until then, [messages] has the newest cached ones. */
    val loading: Boolean = screen.loading

    /** The user's messages that follow [messages]. Empty while [hasNewer] is true. */
    val pending: List<PendingMessage> =
        if (hasNewer) emptyList() else engine.shown(engine.outbox.pending).orEmpty().filter(screen::shows)

    /** The IDs of the users who are typing. */
    val typing: List<String> = engine.hints.focused[id]?.typing.orEmpty()

    /** How many members have read the last message. */
    val readBy: ReadBy? = engine.hints.focused[id]?.readBy

    /** About how many connections have this channel open. */
    val viewerCount: Long = engine.hints.focused[id]?.viewers ?: 0

    /** Why the newest messages could not be loaded. */
    val error: ParleyException? = engine.session.tenant.refusal ?: screen.error

    /** The message [seq] and its replies, as far as they are loaded. [ParleyClient.history] loads more of a thread. */
    fun thread(seq: Long) = cached.filter { it.seq == seq || it.thread == seq }
}

/** A chat that is on screen. Only the 8 chats that were opened last receive typing, posts and streamed text. */
open class Conversation internal constructor(
    private val client: ParleyClient,
    private val shell: Shell,
    private val screen: Screen,
) : AutoCloseable {
    private val observer = shell.Observer({ screen.chat in it }) { ConversationView(this, screen) }
    val view: StateFlow<ConversationView> = observer.flow

    /** Empty while the chat of [ParleyClient.openDirect] does not exist. */
    val chat: String get() = shell.read { screen.chat }

    /** Adds a page of older messages to the [view]. */
    suspend fun loadOlder() {
        client.page(shell.read { screen.older } ?: return)
    }

    /** Adds a page of newer messages to the [view], if it has `hasNewer`. */
    suspend fun loadNewer() {
        client.page(shell.read { screen.newer } ?: return)
    }

    /** Reports that the user is typing, or has stopped. Call it for each keystroke; the client limits the rate. */
    fun typing(off: Boolean = false) = shell.update { hints.setTyping(chat, !off) }

    override fun close() {
        if (observer.remove()) shell.update { screen.close() }
    }
}
