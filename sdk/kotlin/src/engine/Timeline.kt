package parley.engine

import parley.*
import java.util.TreeMap

/**
 * The cached messages of one chat. All of them reflect the entries up to [head], and none is missing from [from] to
 * [head]. Messages outside that range come from threads and other pages that the user viewed.
 *
 * With the option `threads`, pages omit thread-only replies, so they extend only a second range, from [shownFrom]. A
 * client without the option ignores that range, and therefore fetches the replies that it lacks.
 */
internal class Timeline(
    private val context: Context,
    private val chat: String,
    private val redact: (Message) -> Message,
    /** The server has confirmed that the user cleared the entries up to this seq. None of them is stored. */
    var clearedSeq: Long,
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
            saveRange()
        }
    private var from = maxOf(1, row.long("from"))

    /** No message that the chat's screen shows is missing from here to [head]. It is at most [from]. */
    var shownFrom: Long = row.long("main_from").takeIf { context.hasThreads && it in 1..from } ?: from
        private set

    /** 0 if nothing is cached. */
    var head = row.long("head")

    /** Counts the restarts. A page that was requested before a restart may lack changes. */
    var generation = 0

    /** The seqs of the messages that must be fetched again. */
    val stale = mutableSetOf<Long>()
    val journals = mutableSetOf<Journal>()
    val all: Collection<Message> get() = messages.values
    val range: List<Message> get() = shown.filter { covers(it.seq) }.toList()

    /** The messages that belong on the chat's screen. */
    val shown: Sequence<Message> get() = all.asSequence().filterNot { context.hasThreads && it.threadOnly }
    val size get() = undecoded.size + decoded.size
    val hasOlder get() = head == 0L || shownFrom > 1

    /** The entries that have arrived since a page was requested. */
    class Journal(val entries: MutableList<Message> = mutableListOf())

    operator fun get(seq: Long) = messages[seq]
    fun covers(seq: Long) = seq in shownFrom..head

    /** Without threads, the seqs are a good enough estimate, and no row has to be decoded. */
    fun isShorterThan(count: Long): Boolean {
        if (!context.hasThreads) return head - from + 1 < count
        return shown.filter { covers(it.seq) }.take(count.toInt()).count() < count
    }

    /** Whether the cache has the root of a thread and all of its replies. */
    fun hasAllOf(thread: Long): Boolean {
        val root = messages[thread] ?: return false
        val end = maxOf(head, root.asOf)
        return thread in from..head || all.count { it.thread == thread && it.seq <= end }.toLong() == root.replies
    }

    /** Adds a message in memory only. */
    fun show(message: Message) {
        messages[message.seq] = message
        if (message.stale) stale += message.seq else stale -= message.seq
        context.changed(chat)
    }

    fun put(message: Message) {
        if (message.seq <= clearedSeq) return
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
        if (head == 0L) startRange(entry.seq, entry.seq)
        head = maxOf(head, entry.seq)
        saveRange()
        journals.forEach { it.entries += entry }
        if (entry.refSeq > 0 || entry.thread > 0) updateAll { it.after(entry, context.user, context.hasThreads) }
        if (entry.isDisplayed && entry.seq !in messages) put(entry)
    }

    /** Stores a page's messages, after applying the entries that overtook the page. */
    fun merge(page: MessagePage, journal: Journal) {
        if (head == 0L) startRange(page.lastSeq + 1, page.lastSeq)
        for (message in page.messages.filter { it.isDisplayed }) {
            var copy = message.patch("as_of" to page.lastSeq)
            for (entry in journal.entries) copy = copy.after(entry, context.user, context.hasThreads)
            if (!isOlder(copy)) put(copy)
        }
        dropBefore(page.oldestAvailable)
    }

    /** Extends the range by a merged page that has all entries before [before], or the newest ones if that is 0. */
    fun extend(page: MessagePage, before: Long) {
        if ((if (before > 0) before else page.lastSeq + 1) < shownFrom) return
        extendTo(if (page.hasMore) page.messages.firstOrNull()?.seq ?: shownFrom else 1)
    }

    fun extendTo(seq: Long) {
        shownFrom = minOf(shownFrom, seq)
        if (!context.hasThreads) from = shownFrom
        saveRange()
    }

    /** Discards all messages, and continues after the entry [after]. */
    fun restart(after: Long = 0) {
        generation++
        for (key in undecoded.keys) context.save(key) { null }
        undecoded.clear()
        dropBefore(NEVER)
        startRange(after + 1, after)
    }

    fun clearUpTo(seq: Long) {
        clearedSeq = seq
        dropBefore(seq + 1)
        updateAll(redact)
        saveRange()
    }

    /** Keeps only [count] messages: the newest ones, and the first of [roots], which may take a quarter of the room. */
    fun trim(count: Int, roots: List<Long>) {
        if (context.hasThreads) trimReplies(count)
        val excess = messages.size - count
        if (excess <= 0) return
        val kept = roots.filter { it in messages }.take(count / 4)
        val oldest = messages.keys.asSequence().filter { it !in kept }.take(excess + 1).toList()
        if (oldest.last() > head) return restart()
        oldest.dropLast(1).forEach(::drop)
        cutRange(oldest.last())
    }

    /** Thread-only replies go first until they fill only half of the room, so that they cannot displace the others. */
    private fun trimReplies(count: Int) {
        val replies = all.filter { it.threadOnly }
        for (reply in replies.take(maxOf(0, minOf(messages.size - count, replies.size - count / 2)))) {
            drop(reply.seq)
            from = maxOf(from, minOf(head, reply.seq) + 1)
            saveRange()
        }
    }

    /** Returns as much of the requested page as the cache has. */
    fun read(request: HistoryRequest): History = with(request) {
        val size = limit.toInt()
        val source = if (thread > 0) all.filter { it.seq == thread || it.thread == thread } else range
        val found = source.filter { it.seq > after && (before == 0L || it.seq < before) }
        val first = when {
            thread == 0L -> shownFrom
            hasAllOf(thread) -> 1L
            else -> from
        }
        if (isForward && after + 1 < first) return History(emptyList(), hasMore = true, cached = true)
        if (isForward) return History(found.take(size), found.size > size, cached = true)
        val older = if (around > 0) found.take(found.count { it.seq <= around } + size / 2) else found
        History(older.takeLast(size), older.size > size || head == 0L || first > 1, cached = true)
    }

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
                cutRange(minOf(head, key.substringAfterLast('/').toLongOrNull() ?: head) + 1)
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

    private fun startRange(first: Long, last: Long) {
        from = first
        shownFrom = first
        head = last
        saveRange()
    }

    private fun cutRange(first: Long) {
        from = maxOf(from, first)
        shownFrom = maxOf(shownFrom, first)
        saveRange()
    }

    /** Nothing precedes a range that reaches the cleared entries. */
    private fun saveRange() {
        if (from <= clearedSeq + 1) from = 1
        if (shownFrom <= clearedSeq + 1) shownFrom = 1
        context.save("range/$chat") {
            val row = jsonOf("from" to from, "head" to head, "deadline" to deadline)
            if (head > 0) row.patch("main_from" to shownFrom.takeIf { it < from }) else null
        }
        context.changed(chat)
    }

    private fun dropBefore(end: Long): Unit = messages.keys.takeWhile { it < end }.forEach(::drop)

    private fun drop(seq: Long) {
        messages -= seq
        stale -= seq
        save(seq)
        context.changed(chat)
    }

    private fun save(seq: Long) = context.save("message/$chat/$seq") { messages[seq]?.json }
}
