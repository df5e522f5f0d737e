package parley

import kotlinx.coroutines.withContext
import parley.engine.*
import java.lang.Character.UnicodeScript

private val TERM = Regex(""""([^"]*)"|([^\s"]+)""")
private val SPACES = Regex("\\s+")
private val MARKS = setOf(CharCategory.NON_SPACING_MARK, CharCategory.COMBINING_SPACING_MARK).map { it.value }
private val WITHOUT_SPACES =
    "HAN HIRAGANA KATAKANA HANGUL THAI LAO KHMER MYANMAR TIBETAN".split(' ').map(UnicodeScript::valueOf)

/**
 * Searches the texts and file names of the cached messages, and returns the newest matches. Every word must match as a
 * prefix, and a quoted phrase as a whole. Case is ignored, but accents are not.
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

private class SearchTerm(val text: String, val isPhrase: Boolean)

private fun termsOf(query: String) = TERM.findAll(query)
    .map { SearchTerm(it.value.trim('"').trim().replace(SPACES, " "), it.value.startsWith('"')) }
    .filter { it.text.isNotEmpty() }
    .toList()

private fun Engine.messagesIn(chat: String): List<Message> {
    val record = cache[chat] ?: return emptyList()
    val last = record.last?.takeIf { !it.stale && record.timeline[it.seq] == null }
    return (record.timeline.all + listOfNotNull(last)).map(outbox.overlay(chat)::message)
}

private val Message.hasContent
    get() = kind == EntryKind.TEXT &&
        !encrypted &&
        (body.isNotEmpty() || attachments.isNotEmpty() || metadata.isNotEmpty())

private fun Message.passes(search: SearchRequest) = (search.sender.isEmpty() || sender == search.sender) &&
    (!search.hasFile || attachments.isNotEmpty()) &&
    tsMs >= search.sinceMs &&
    (search.untilMs == 0L || tsMs < search.untilMs)

private fun Message.has(wanted: List<SearchTerm>, excluded: List<SearchTerm>): Boolean {
    val text = (listOf(body) + attachments.map { it.name }).joinToString("\u0000").replace(SPACES, " ")
    return wanted.all(text::hasTerm) && excluded.none(text::hasTerm)
}

/** A term starts at the beginning of a word, and a phrase also ends at the end of one. */
private fun String.hasTerm(term: SearchTerm): Boolean {
    fun find(from: Int) = indexOf(term.text, from, ignoreCase = true).takeIf { it >= 0 }
    return generateSequence(find(0)) { find(it + 1) }
        .any { isBoundary(it) && (!term.isPhrase || isBoundary(it + term.text.length)) }
}

/** In a script without spaces, any character is a word. */
private fun String.isBoundary(index: Int) =
    index == 0 || index == length || !continuesWord(codePointAt(index)) || !continuesWord(codePointBefore(index))

private fun continuesWord(codePoint: Int) =
    (Character.isLetterOrDigit(codePoint) || Character.getType(codePoint) in MARKS) &&
        UnicodeScript.of(codePoint) !in WITHOUT_SPACES
