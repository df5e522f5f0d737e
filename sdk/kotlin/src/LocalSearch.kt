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
): List<Message> = withContext(shell.dispatcher) {
    val terms = TERM.findAll(query).map { it.value.trim('"').trim().replace(SPACES, " ") }.filter { it != "" }.toList()
    if (terms.isEmpty()) return@withContext emptyList()
    val chats = chat?.let { listOf(it) } ?: shell.read { cache.all.map { it.id } }
    chats.flatMap { id -> shell.read { messagesIn(id) }.filter { it.matches(terms) } }
        .sortedWith(compareByDescending<Message> { it.tsMs }.thenByDescending { it.seq })
        .take(limit)
}

private fun Engine.messagesIn(chat: String): List<Message> {
    val record = cache[chat] ?: return emptyList()
    val last = record.last?.takeIf { !it.stale && record.timeline[it.seq] == null }
    return (record.timeline.all + listOfNotNull(last)).map(outbox.overlay(chat)::message)
}

private fun Message.matches(terms: List<String>): Boolean {
    val text = (listOf(body) + attachments.map { it.name }).joinToString("\u0000").replace(SPACES, " ")
    return kind == EntryKind.TEXT && terms.all(text::hasTerm)
}

/** A term starts at the beginning of a word. In a script without spaces, any character is one. */
private fun String.hasTerm(term: String): Boolean {
    fun find(from: Int) = indexOf(term, from, ignoreCase = true).takeIf { it >= 0 }
    return generateSequence(find(0)) { find(it + 1) }
        .any { it == 0 || !continuesWord(codePointAt(it)) || !continuesWord(codePointBefore(it)) }
}

private fun continuesWord(codePoint: Int) =
    (Character.isLetterOrDigit(codePoint) || Character.getType(codePoint) in MARKS) &&
        UnicodeScript.of(codePoint) !in WITHOUT_SPACES
