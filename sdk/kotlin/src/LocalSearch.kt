package parley

import kotlinx.coroutines.withContext
import parley.engine.*
import parley.matching.*

/**
 * Searches the texts and file names of the cached messages, and returns the newest matches. The query matches as on
 * the server (docs/guides/search.md).
 */
suspend fun ParleyClient.searchLocal(
    query: String,
    chat: String? = null,
    limit: Int = PAGE_SIZE.toInt(),
): List<Message> = searchLocal(query, SearchFilters(), chat, limit)

/** Like the other `searchLocal`, but returns only the messages that pass the [filters]. */
suspend fun ParleyClient.searchLocal(
    query: String,
    filters: SearchFilters,
    chat: String? = null,
    limit: Int = PAGE_SIZE.toInt(),
): List<Message> = searchCache(filters.request(query, chat), limit)

internal suspend fun ParleyClient.searchCache(search: SearchRequest, limit: Int): List<Message> =
    withContext(shell.dispatcher) {
        val (wanted, excluded) = termsOf(search.query) to termsOf(search.exclude)
        if (wanted.isEmpty() && excluded.isEmpty() && !search.isNarrowed) return@withContext emptyList()
        fun isFound(message: Message) = message.hasContent && message.passes(search) && message.has(wanted, excluded)
        val chats = if ("chat" in search.json) listOf(search.chat) else shell.read { cache.all.map { it.id } }
        chats.flatMap { id -> shell.read { messagesIn(id) }.filter(::isFound) }
            .sortedWith(compareByDescending<Message> { it.tsMs }.thenByDescending { it.seq })
            .take(limit)
    }

private fun Engine.messagesIn(chat: String): List<Message> {
    val record = shown(cache[chat]) ?: return emptyList()
    val last = record.last?.takeIf { !it.stale && record.timeline[it.seq] == null }
    return outbox.overlay(chat).messages(record.timeline.all + listOfNotNull(last))
}

private val Message.hasContent
    get() = kind == EntryKind.TEXT &&
        !encrypted &&
        (body.isNotEmpty() || attachments.isNotEmpty() || metadata.isNotEmpty())

private fun Message.passes(search: SearchRequest) = (search.sender.isEmpty() || sender == search.sender) &&
    (!search.hasFile || attachments.isNotEmpty()) &&
    tsMs >= search.sinceMs &&
    (search.untilMs == 0L || tsMs < search.untilMs)

private fun Message.has(wanted: List<Term>, excluded: List<Term>): Boolean {
    val texts by lazy { (listOf(body) + attachments.map { it.name }).map(::fold) }
    fun occurs(term: Term) = texts.any(term::isIn)
    return wanted.all(::occurs) && excluded.none(::occurs)
}
