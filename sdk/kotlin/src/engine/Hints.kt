package parley.engine

import parley.*

private const val FOCUS_MAX = 8
private val REFOCUS_MS = 1_000L..30_000L
private const val WATCH_MAX = 200
private const val TYPING_MS = 3_000L // the server shows the indicator for 5 s
private const val WATCH_MS = 500L // the server accepts 20 lists in 10 s

/** The subscriptions for what is on screen, and their updates: typing, read counts and presence. */
internal class Hints(
    private val context: Context,
    private val session: Session,
    private val cache: Cache,
    private val onFocus: (String) -> Unit,
) {
    /**
     * [role] is the user's role in a channel, or null for another chat. The server selects the events by it when it
     * receives `focus`, so a change needs a new request.
     */
    class Focus(val role: Role?) {
        var typing = emptyList<String>()
        var readBy: ReadBy? = null
        var viewers: Long? = null // null unless posts are arriving
        var typedAt: Long? = null
    }

    /** The open chats, once for each conversation, with the most recent last. */
    val open = mutableListOf<String>()
    val focused = mutableMapOf<String, Focus>()
    var presence = emptyMap<String, PersonNow>()

    private var watched = emptySet<String>()
    private var mustWatch = false
    private var watchCall: Call? = null
    private val watchPause = context.Alarm()
    private val refocus = context.Alarm { awaited().forEach(::blur) }
    private var refocusMs = 0L

    fun watch(users: Set<String>) {
        require(users.size <= WATCH_MAX) { "cannot watch ${users.size} users; the limit is $WATCH_MAX" }
        watched = users
        mustWatch = true
        applyPresence(Presence())
    }

    fun setTyping(chat: String, on: Boolean) {
        val focus = focused[chat] ?: return
        val last = focus.typedAt
        val isDue = if (on) !cache.isInvisible && (last == null || context.now - last >= TYPING_MS) else last != null
        if (focus.role != null || !isDue) return
        focus.typedAt = context.now.takeIf { on }
        session.send(TypingRequest(chat = chat, off = !on))
        if (on && chat in cache.encrypted.chats) context.tellLibrary("typing", "chat" to chat)
    }

    /** A message ends the user's typing indicator. */
    fun messageSent(chat: String) {
        focused[chat]?.typedAt = null
    }

    fun applyTyping(event: TypingNow) = update(event.chat) { typing = event.users }
    fun applyReadBy(event: ReadBy) = update(event.chat) { readBy = event }

    fun applyPosts(posts: Posts) = update(posts.chat) {
        viewers = if (posts.ended) null else posts.viewerCount.takeIf { it > 0 } ?: viewers ?: 0
    }

    fun applyPresence(event: Presence) {
        presence = (presence + event.users.associateBy { it.user }).filterKeys { it in watched }
    }

    /** The next session starts without subscriptions. */
    fun lost() {
        focused.keys.toList().forEach(::blur)
        session.requests.forget(watchCall)
        mustWatch = watched.isNotEmpty()
    }

    fun step() {
        if (!session.live) return
        updateFocus()
        updateWatch()
    }

    /** The server does not notify a viewer who has not joined when a channel is created or becomes readable. */
    private fun awaited() = focused.filter { (id, focus) ->
        val chat = cache.record(id)
        chat.role == Role.NONE && (chat.summary.channel || !chat.listed) && focus.viewers == null
    }.keys

    private fun updateFocus() {
        val recent = open.asReversed().distinct().take(FOCUS_MAX).map(cache::record)
        val wanted = recent.associate { chat -> chat.id to chat.role.takeIf { chat.summary.channel } }
        focused.filter { (id, focus) -> id !in wanted || wanted[id] != focus.role }.keys.forEach(::blur)
        for ((id, role) in wanted - focused.keys) {
            focused[id] = Focus(role)
            session.send(FocusRequest(chat = id))
            onFocus(id)
        }
        if (awaited().isEmpty()) {
            refocusMs = 0
            refocus.cancel()
        } else if (!refocus.isSet) {
            refocusMs = (2 * refocusMs).coerceIn(REFOCUS_MS)
            refocus.set(refocusMs)
        }
    }

    private fun updateWatch() {
        if (!mustWatch || watchPause.isSet) return
        mustWatch = false
        watchPause.set(WATCH_MS)
        session.requests.forget(watchCall)
        watchCall = session.requests.ask(WatchRequest(users = watched.toList()), done = ::applyPresence)
    }

    private fun update(chat: String, change: Focus.() -> Unit) {
        focused[chat]?.change()
        context.changed(chat)
    }

    private fun blur(chat: String) {
        session.send(FocusRequest(chat = chat, off = true))
        focused -= chat
        context.changed(chat)
    }
}
