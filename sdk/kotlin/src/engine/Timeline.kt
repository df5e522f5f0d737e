package parley.engine

import parley.*
import java.util.TreeMap

/**
 * The cached messages of one chat. All of them reflect the entries up to [head], and none is missing from [from] to
 * [head]. Messages outside that range come from threads and other pages that the user viewed.
 */
internal class Timeline(
    private val context: Context,
    private val chat: String,
    private val redact: (Message) -> Message,
    row: Json,
) {
    private val decoded = TreeMap<Long, Message>()
    private val messages get() = decoded.also { if (undecoded.isNotEmpty()) decodeRows() }

    /** The stored rows by key, until the first use of the messages. */
    val undecoded = mutableMapOf<String, String>()

    /** No message or quote disappears before this time. A row without the field is checked once. */
    var deadline = if (row.isEmpty()) NEVER else row.long("deadline")
        private set(ms) {
            field = ms
            setRange(from, head)
        }
    var from = maxOf(1, row.long("from"))
        private set

    /** 0 if nothing is cached. */
    var head = row.long("head")

    /** Counts the restarts. A page that was requested before a restart may lack changes. */
    var generation = 0

    /** The seqs of the messages that must be fetched again. */
    val stale = mutableSetOf<Long>()
    val journals = mutableSetOf<Journal>()
    val all: Collection<Message> get() = messages.values
    val range get() = all.filter { covers(it.seq) }
    val size get() = undecoded.size + decoded.size
    val hasOlder get() = head == 0L || from > 1

    /** The entries that have arrived since a page was requested. */
    class Journal(val entries: MutableList<Message> = mutableListOf())

    operator fun get(seq: Long) = messages[seq]
    fun covers(seq: Long) = seq in from..head

    /** Adds a message in memory only. */
    fun show(message: Message) {
        messages[message.seq] = message
        if (message.stale) stale += message.seq else stale -= message.seq
        context.changed(chat)
    }

    fun put(message: Message) {
        val redacted = redact(message)
        show(redacted)
        save(message.seq)
        if (redacted.deadline < deadline) deadline = redacted.deadline
    }

    /** Passes the messages through [check] if one of them is due to disappear. */
    fun expire(check: (Message) -> Message) {
        if (deadline > context.serverMs) return
        updateAll(check)
        deadline = all.minOfOrNull { it.deadline } ?: NEVER
    }

    fun updateAll(change: (Message) -> Message) {
        for (old in all.toList()) change(old).let { if (it !== old) put(it) }
    }

    fun append(entry: Message) {
        setRange(if (head == 0L) entry.seq else from, maxOf(head, entry.seq))
        journals.forEach { it.entries += entry }
        if (entry.refSeq > 0 || entry.thread > 0) updateAll { it.after(entry, context.user) }
        if (entry.isDisplayed && entry.seq !in messages) put(entry)
    }

    /** Stores a page's messages, after applying the entries that overtook the page. */
    fun merge(page: MessagePage, journal: Journal) {
        if (head == 0L) setRange(page.lastSeq + 1, page.lastSeq)
        for (message in page.messages.filter { it.isDisplayed }) {
            var copy = message.patch("as_of" to page.lastSeq)
            for (entry in journal.entries) copy = copy.after(entry, context.user)
            if (!isOlder(copy)) put(copy)
        }
        dropBefore(page.oldestAvailable)
    }

    /** Extends the range by a merged page that has all entries before [before], or the newest ones if that is 0. */
    fun extend(page: MessagePage, before: Long) {
        if ((if (before > 0) before else page.lastSeq + 1) < from) return
        extendTo(if (page.hasMore) page.messages.firstOrNull()?.seq ?: from else 1)
    }

    fun extendTo(seq: Long) = setRange(minOf(from, seq), head)

    /** Discards all messages, and continues after the entry [after]. */
    fun restart(after: Long = 0) {
        generation++
        for (key in undecoded.keys) context.save(key) { null }
        undecoded.clear()
        dropBefore(NEVER)
        setRange(after + 1, after)
    }

    /** Keeps only the newest [count] messages. */
    fun trim(count: Int) {
        if (messages.size <= count) return
        val first = messages.keys.elementAt(messages.size - count)
        if (first > head) return restart()
        dropBefore(first)
        setRange(maxOf(from, first), head)
    }

    /** Returns as much of the requested page as the cache has. */
    fun read(request: HistoryRequest): History = with(request) {
        val size = limit.toInt()
        val source = if (thread > 0) all.filter { it.seq == thread || it.thread == thread } else range
        val found = source.filter { it.seq > after && (before == 0L || it.seq < before) }
        val isWhole = thread > 0 && hasThread(thread, source)
        if (isForward && after + 1 < from && !isWhole) return History(emptyList(), hasMore = true, cached = true)
        if (isForward) return History(found.take(size), found.size > size, cached = true)
        val older = if (around > 0) found.take(found.count { it.seq <= around } + size / 2) else found
        History(older.takeLast(size), older.size > size || (hasOlder && !isWhole), cached = true)
    }

    private fun hasThread(seq: Long, cached: List<Message>) =
        messages[seq]?.let { first -> covers(seq) || cached.size > first.replies } == true

    /** A damaged row ends the range, so that it is fetched again like any older message. */
    private fun decodeRows() {
        for ((key, text) in undecoded) {
            val message = decodeRow(key, text)?.let { Message(it) }
            if (message != null) {
                decoded[message.seq] = message
                if (message.stale) stale += message.seq
            } else {
                context.save(key) { null }
                context.act(Action.Log("message_damaged", key))
                setRange(maxOf(from, minOf(head, key.substringAfterLast('/').toLongOrNull() ?: head) + 1), head)
            }
        }
        undecoded.clear()
        context.unindexed += chat
    }

    private fun isOlder(copy: Message): Boolean {
        val cached = messages[copy.seq] ?: return false
        val isBehindStream = cached.stream != StreamState.OPEN || cached.pieces > copy.pieces
        return cached.asOf > copy.asOf || (copy.stream == StreamState.OPEN && isBehindStream)
    }

    private fun setRange(first: Long, last: Long) {
        from = first
        head = last
        context.save("range/$chat") {
            if (head > 0) jsonOf("from" to from, "head" to head, "deadline" to deadline) else null
        }
        context.changed(chat)
    }

    private fun dropBefore(end: Long) {
        for (seq in messages.keys.takeWhile { it < end }) {
            messages -= seq
            stale -= seq
            save(seq)
            context.changed(chat)
        }
    }

    private fun save(seq: Long) = context.save("message/$chat/$seq") { messages[seq]?.json }
}
