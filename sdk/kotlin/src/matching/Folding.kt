// Folds and classifies text for searches, as the server does in mesh/text/text_fold.c.
package parley.matching

import java.text.Normalizer

private val ARABIC_DIGITS = intArrayOf(0x660, 0x669, 0x6f0, 0x6f9)
private val SEPARATORS = typesOf("Z", "P", "Cc", "Cf", "Co")
private val LETTERS = typesOf("L", "N", "M")

private fun typesOf(vararg codes: String) =
    CharCategory.entries.filter { category -> codes.any { category.code.startsWith(it) } }.map { it.value }.toSet()

/** Returns the code points of [text], without the differences that a search ignores, such as case and accents. */
internal fun fold(text: String): IntArray {
    val folded = StringBuilder(text.length)
    for (part in Normalizer.normalize(text, Normalizer.Form.NFKD).points()) {
        val point = Character.toLowerCase(part)
        val base = LETTER_VARIANTS[point]
        when {
            base != null -> base.forEach { folded.appendCodePoint(it) }
            point.isIn(ARABIC_DIGITS) -> folded.append(point % 16)
            !point.isIn(IGNORED_RANGES) -> folded.appendCodePoint(point)
        }
    }
    return "$folded".points()
}

internal fun String.points(): IntArray {
    var at = 0
    return IntArray(codePointCount(0, length)) { codePointAt(at).also { at += Character.charCount(it) } }
}

/** A space, punctuation or a control character. */
internal fun isSeparator(point: Int) = Character.getType(point) in SEPARATORS

/** Whether a word can start or end between two code points of a folded text. */
internal fun isBoundary(before: Int, after: Int) =
    !continuesWord(before) || !continuesWord(after) || scriptOf(before) != scriptOf(after)

private fun continuesWord(point: Int) = Character.getType(point) in LETTERS && !point.isIn(UNSPACED_RANGES)
private fun scriptOf(point: Int) = SCRIPT_STARTS.indexOfFirst { point < it }

private fun Int.isIn(ranges: IntArray) =
    this >= ranges[0] && (0..<ranges.size / 2).any { this in ranges[2 * it]..ranges[2 * it + 1] }
