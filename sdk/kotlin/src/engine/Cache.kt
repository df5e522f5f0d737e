package parley.engine

import parley.*

private const val EXPIRY_CHECK_MS = 2_000L // timers stop while a phone sleeps, so an active app checks this often
private val TABLES = listOf("message/", "chat/", "range/")

/** The kinds of chats that need work. The cache indexes them, so that no step has to look at all chats. */
internal enum class Subset { OUTDATED, LAGGING, STALE, FILLED, OVERSIZED }

/** The records of all chats, and the work that spans them: expiry, erasure and eviction. */
internal class Cache(private val context: Context, private val limits: CacheLimits, rows: Json) {
    private val records = mutableMapOf<String, ChatRecord>()
    private val subsets = Subset.entries.associateWith { mutableSetOf<ChatRecord>() }
    private val byPeer = mutableMapOf<String, ChatRecord>()
    private val contacts = Contacts(context, rows)
    private val erased = mutableSetOf<String>()
    private val alarm = context.Alarm()
    private var deadline = 0L // no message disappears before this time
    private var status = Status(rows.child("status"))

    val encrypted = EncryptedChats(context, rows)
    var settings = Settings(rows.child("settings"))
    val all: Collection<ChatRecord> get() = records.values
    val isInvisible get() = status.show == StatusShow.INVISIBLE && status.untilMs !in 1..context.serverMs

    init {
        for ((key, row) in rows) {
            val id = key.removePrefix(TABLES.find(key::startsWith) ?: continue).substringBefore('/')
            val chat = records.getOrPut(id) {
                ChatRecord(context, id, ::noteDeadline, rows.child("chat/$id"), rows.child("range/$id"))
            }
            if (row is String) chat.timeline.undecoded[key] = row
        }
        context.unindexed += records.keys
        all.forEach(::restoreEncryption)
        all.forEach { it.applyReportedClear() }
        if (isFromEarlierRelease(rows)) all.forEach { it.distrustEndToEnd() }
        index()
    }

    operator fun get(id: String) = records[id]
    fun record(id: String) = records.getOrPut(id) { ChatRecord(context, id, ::noteDeadline).also(::restoreEncryption) }

    /** The chat that a request addresses with `chat` or `to`. */
    fun target(frame: Json) = if (frame.string("to") != "") direct(frame.string("to")) else this[frame.string("chat")]

    fun direct(user: String): ChatRecord? {
        index()
        return byPeer[user]?.takeIf { it.summary.peer == user }
    }

    fun where(subset: Subset) = indexed(subset).toList()
    fun contactName(user: String) = contacts[user]

    fun view(chat: ChatRecord, overlay: Overlay) =
        chat.view(overlay, contactName(chat.summary.peer), encrypted.draftOf(chat.id))

    /** Whether a request addresses a chat that is known to be encrypted. */
    fun isEncrypted(frame: Json) = target(frame)?.summary?.encrypted == true || encrypted.has(frame)
    fun isEncrypted(chat: String) = this[chat]?.summary?.encrypted == true || chat in encrypted.chats

    /** Either argument may be empty. */
    fun markEncrypted(chat: String, peer: String = "") {
        encrypted.add(chat, peer)
        if (chat != "") restoreEncryption(record(chat))
    }

    fun clear() {
        index() // remembers the encrypted chats
        for (chat in all) {
            chat.timeline.restart()
            context.save("chat/${chat.id}") { null }
            context.changed(chat.id, row = true)
        }
        subsets.values.forEach { it.clear() }
        byPeer.clear()
        records.clear()
        contacts.clear()
        applyState(StateChanges(settings = Settings(), status = Status()))
    }

    fun applyState(changes: StateChanges) {
        for (state in changes.chats) record(state.chat).applyState(state)
        for (user in changes.blocked + changes.unblocked) direct(user)?.expectBlock(user in changes.blocked)
        for (contact in changes.contacts) {
            contacts[contact.user] = if (contact.off) null else contact.name
            direct(contact.user)?.let { context.changed(it.id, row = true) }
        }
        settings = changes.settings?.also { context.save("settings", it::json) } ?: settings
        status = changes.status?.also { context.save("status", it::json) } ?: status
    }

    /** Discards everything that names [user], in the next step. An erasure causes many entries at once. */
    fun erase(user: String) = erased.plusAssign(user)

    /** [rootsIn] returns the old messages of a chat that are worth keeping. */
    fun step(open: List<String>, rootsIn: (chat: String) -> List<Long>) {
        for (user in erased) all.filter { it.names(user) }.forEach { it.invalidate() }
        erased.clear()
        for (chat in where(Subset.OUTDATED)) if (chat.needsNoSummary) chat.applyAbsence()
        expire()
        evict(open, rootsIn)
    }

    private fun restoreEncryption(chat: ChatRecord) {
        if (!chat.summary.encrypted && chat.id in encrypted.chats) chat.patch("encrypted" to true)
    }

    private fun indexed(subset: Subset): Set<ChatRecord> {
        index()
        return subsets.getValue(subset)
    }

    private fun index() = context.unindexed.drain { id ->
        val chat = records[id] ?: return@drain
        val peer = chat.summary.peer
        if (peer.isNotEmpty() && byPeer[peer]?.summary?.peer != peer) byPeer[peer] = chat
        if (chat.summary.encrypted) encrypted.add(id, peer)
        for ((subset, members) in subsets) if (chat.belongsTo(subset)) members += chat else members -= chat
    }

    private fun ChatRecord.belongsTo(subset: Subset) = when (subset) {
        Subset.OUTDATED -> outdated
        Subset.LAGGING -> isLagging
        Subset.STALE -> timeline.stale.isNotEmpty()
        Subset.FILLED -> timeline.head > 0
        Subset.OVERSIZED -> timeline.size > limits.messages
    }

    private fun ChatRecord.names(user: String) =
        summary.peer == user || last?.names(user) == true || timeline.all.any { it.names(user) }

    private fun noteDeadline(ms: Long) {
        deadline = minOf(deadline, ms)
    }

    private fun expire() {
        if (deadline <= context.serverMs) {
            deadline = NEVER
            all.forEach { it.expire() }
        }
        val longest = if (context.isActive) EXPIRY_CHECK_MS else NEVER
        if (deadline != NEVER) alarm.setWithin(minOf(longest, deadline - context.serverMs))
    }

    private fun evict(open: List<String>, rootsIn: (String) -> List<Long>) {
        fun isIdle(chat: ChatRecord) = chat.timeline.journals.isEmpty() && chat.id !in open
        val filled = indexed(Subset.FILLED)
        if (filled.size - open.distinct().count { this[it] in filled } > limits.chats) {
            val idle = filled.filterTo(ArrayList(filled.size), ::isIdle)
            while (idle.size > limits.chats) idle -= idle.minBy { it.rank }.apply { timeline.restart() }
        }
        where(Subset.OVERSIZED).filter(::isIdle).forEach { it.timeline.trim(limits.messages, rootsIn(it.id)) }
    }
}
