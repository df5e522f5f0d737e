package parley.engine

import parley.*

private const val BURST_MS = 20L // the entries that arrive within this time cause one request
private const val UNAVAILABLE_MS = 2_000L
private const val DELAY_MAX_MS = 60_000L
private const val CHATS_MAX = 100
private const val PAGES = 5L // the server may join this many pages into one response

/** Outdated chats, with their revisions at the start of a refresh. */
private typealias Wanted = List<Pair<ChatRecord, Int>>

/** Fetches summaries: the rest of the list after a resync, and those of outdated chats. */
internal class ChatListLoader(
    private val context: Context,
    private val requests: Requests,
    private val cache: Cache,
    rows: Json,
) {
    private val alarm = context.Alarm(::refresh)
    private var rest = rows.childOrNull("listing")?.let { ChatsRequest(it) } // the next page after a resync
    private var call: Call? = null
    private var rounds = 0 // consecutive refreshes that left a chat outdated
    private var revisions = 0 // the sum of the outdated chats' revisions when the alarm was set

    val isComplete get() = rest == null

    fun restart(first: ChatList) {
        requests.forget(call)
        call = null
        alarm.cancel()
        first.chats.forEach { cache.record(it.chat).applySummary(it) }
        continueAfter(first)
    }

    fun step() {
        if (call != null) return
        val page = rest ?: return planRefresh()
        if (!alarm.isSet) fetch(page, ::continueAfter)
    }

    private fun planRefresh() {
        val outdated = cache.where(Subset.OUTDATED)
        val available = outdated.filter { !it.summary.unavailable }
        val sum = available.sumOf { it.revision }
        if (sum > revisions) rounds = minOf(rounds, 4) // a new change does not wait for an unavailable chat's backoff
        revisions = sum
        val delayMs = (if (available.isEmpty()) UNAVAILABLE_MS else BURST_MS) shl minOf(rounds, 12)
        if (outdated.isEmpty()) rounds = 0 else alarm.setWithin(minOf(DELAY_MAX_MS, delayMs))
    }

    private fun continueAfter(page: ChatList) {
        rest = pageAfter(page)
        context.save("listing") { rest?.json }
    }

    private fun refresh() {
        if (call != null || rest != null) return
        rounds++
        fetchHeads(cache.where(Subset.OUTDATED).map { it to it.revision }, emptyList())
    }

    private fun fetchHeads(wanted: Wanted, omitted: Wanted) {
        val batch = wanted.take(CHATS_MAX).ifEmpty { return scan(ChatsRequest(), omitted) }
        fetch(HeadsRequest(chats = batch.map { (chat) -> chat.id })) { page ->
            val (channels, others) = batch.without(page).partition { (chat) -> chat.readsLog }
            markAbsent(channels)
            fetchHeads(wanted.drop(CHATS_MAX), omitted + others)
        }
    }

    /** Searches the list for chats that `heads` has omitted, such as a channel that the user can no longer read. */
    private fun scan(request: ChatsRequest?, wanted: Wanted) {
        if (request == null || wanted.isEmpty()) return markAbsent(wanted)
        fetch(request) { scan(pageAfter(it), wanted.without(it)) }
    }

    private fun Wanted.without(page: ChatList): Wanted {
        val found = page.chats.map { it.chat }.toSet()
        return filter { (chat) -> chat.id !in found }
    }

    private fun markAbsent(wanted: Wanted) {
        for ((chat, revision) in wanted) if (chat.revision == revision) chat.applyAbsence()
    }

    private fun fetch(request: Request<ChatList>, done: (ChatList) -> Unit) {
        val chats = if (request is HeadsRequest) request.chats.map(cache::record) else cache.all
        val before = chats.associateWith { it.revision to it.applied }
        call = requests.ask(request, fail = { pause() }) { page ->
            call = null
            for (summary in page.chats) {
                val chat = cache.record(summary.chat)
                val (revision, applied) = before[chat] ?: (0 to 0L)
                if (chat.listed && !chat.outdated) continue
                if (chat.revision == revision) {
                    chat.applySummary(summary, isBehind = chat.applied != applied)
                } else {
                    chat.applyObsolete(summary)
                }
            }
            done(page)
        }
    }

    private fun pause() {
        call = null
        alarm.set(DELAY_MAX_MS)
    }
}

internal fun pageAfter(page: ChatList) = page.chats.lastOrNull()?.takeIf { page.hasMore }?.let {
    val token = page.nextPageToken.ifEmpty { null }
    ChatsRequest(before = it.inboxSeq, pageToken = token, limit = CHATS_MAX.toLong(), pages = PAGES)
}
