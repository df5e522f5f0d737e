// Splits a query into terms and finds them in a text (docs/guides/search.md), as the server does in search_text.c.
package parley.matching

private const val NON_JOINER = 0x200c // separates the parts of a Persian word, but users often leave it out
private val QUOTES = "\"«»“”„".points()
private val GAPS = " ·・\u200c".points() // may separate the parts of a Chinese or Japanese name
private val NUMBER_LINKS = "-/:\u2010\u2011\u2012\u2013".points()
private val NUMBER_UNITS = "~年月時时点分".points() // may also stand between linked numbers in a text
private val DIGITS = '0'.code..'9'.code
private val ASCII_LETTERS = 'a'.code..'z'.code

/** A word, a URL or a quoted phrase. */
internal class Term(private val wanted: IntArray, private val isPhrase: Boolean) {
    /** [text] is a result of [fold]. */
    fun isIn(text: IntArray) = text.indices.any { text[it] == wanted[0] && text.isBoundaryAt(it) && matches(text, it) }

    private fun matches(text: IntArray, start: Int): Boolean {
        var at = start
        var last = 0
        var i = 0
        while (i < wanted.size) {
            if (if (isPhrase) wanted.endsWord(i) else wanted.linksNumbers(i)) {
                i = wanted.endOfRun(i, ::isSeparator)
                at = text.endOfRun(at) { isSeparator(it) || (!isPhrase && it in NUMBER_UNITS) }
                if (!text.isBoundaryAt(at)) return false
            }
            val point = wanted.pointAt(i)
            val mayHaveGap = !isPhrase && last != 0 && ((last or point) >= 0x80 || last == '#'.code)
            val skipsGap = mayHaveGap && point !in GAPS && isBoundary(last, point)
            at = text.endOfRun(at) { it == NON_JOINER || (skipsGap && it in GAPS) }
            if (at == text.size || text[at++] != point) return false
            last = point
            i = wanted.endOfRun(i + 1) { it == NON_JOINER }
        }
        return !isPhrase || text.isBoundaryAt(at)
    }
}

internal fun termsOf(words: String): List<Term> = buildList {
    val query = fold(words)
    var begin = 0
    while (begin < query.size) {
        val close = query.endOfRun(begin + 1) { it !in QUOTES }
        val isPhrase = query[begin] in QUOTES && close < query.size
        val end = if (isPhrase) close + 1 else query.endOfWord(begin)
        val wanted = query.trimmed(begin, end)
        if (wanted.isNotEmpty()) add(Term(wanted, isPhrase))
        begin = end
    }
}

/** A URL starts with "www.", or has a slash somewhere after a dot or colon. */
private fun isUrl(text: String) = text.startsWith("www.") || '/' in text.dropWhile { it !in ".:" }

private fun IntArray.pointAt(at: Int) = getOrElse(at) { ' '.code }
private fun IntArray.isBoundaryAt(at: Int) = isBoundary(pointAt(at - 1), pointAt(at))
private fun IntArray.isBetweenDigits(at: Int) = pointAt(at - 1) in DIGITS && pointAt(at + 1) in DIGITS

/** The punctuation inside 2026-03-04 or 10:30, which keeps the numbers in order. */
private fun IntArray.linksNumbers(at: Int) = isBetweenDigits(at) && this[at] in NUMBER_LINKS

/** A # after a single letter, as in C#. */
private fun IntArray.isSharp(at: Int): Boolean {
    val isLongWord = pointAt(at - 2).let { it in ASCII_LETTERS || it in DIGITS || it == '_'.code }
    return pointAt(at) == '#'.code && pointAt(at - 1) in ASCII_LETTERS && !isLongWord
}

/** The dots of 1.2.3 do not end a word. */
private fun IntArray.endsWord(at: Int): Boolean {
    val point = pointAt(at)
    return isSeparator(point) && point != NON_JOINER && !(point == '.'.code && isBetweenDigits(at)) && !isSharp(at)
}

/** Returns the first offset from [start] whose code point fails the test. */
private inline fun IntArray.endOfRun(start: Int, test: (Int) -> Boolean): Int {
    var at = start
    while (at < size && test(this[at])) at++
    return at
}

/** A separator, including a quote that is never closed, stands alone. */
private fun IntArray.endOfWord(begin: Int): Int {
    if (isSeparator(this[begin])) return begin + 1
    val urlEnd = endOfRun(begin) { it > ' '.code && it !in QUOTES }
    var end = if (isUrl(String(this, begin, urlEnd - begin))) urlEnd else begin + 1
    while (!endsWord(end) || linksNumbers(end)) end++
    return end
}

/** Returns the part between two offsets, without the separators around it. */
private fun IntArray.trimmed(from: Int, until: Int): IntArray {
    val begin = minOf(until, endOfRun(from, ::isSeparator))
    var end = until
    while (end > begin && isSeparator(this[end - 1]) && !isSharp(end - 1)) end--
    return copyOfRange(begin, end)
}
