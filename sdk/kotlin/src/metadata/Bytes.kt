// What the formats have in common. A read outside the file fails with `invalid`.
package parley.metadata

import parley.*
import parley.engine.NEVER

private const val ORIENTATION_TAG = 0x0112L

internal fun invalid(reason: String) = ClientException(ErrorKind.INVALID, "cannot remove the metadata: $reason")

internal fun verify(isValid: Boolean) {
    if (!isValid) throw invalid("the file is damaged")
}

/** Each character stands for one byte. */
internal fun bytesOf(text: String) = text.toByteArray(Charsets.ISO_8859_1)

/** Like the other functions that take a part, it returns less if the array ends earlier. */
internal fun ByteArray.part(from: Long, to: Long = size.toLong()) =
    copyOfRange(minOf(from, to, size.toLong()).toInt(), minOf(to, size.toLong()).toInt())

internal fun ByteArray.textAt(at: Long, length: Int) = part(at, at + length).toString(Charsets.ISO_8859_1)
internal fun ByteArray.hasText(at: Long, text: String) = textAt(at, text.length) == text

/** Reads an unsigned number. A huge one becomes [NEVER], so that sums do not overflow. */
internal fun ByteArray.numberAt(at: Long, length: Int, isLittle: Boolean = false): Long {
    verify(at + length <= size)
    val digits = part(at, at + length).apply { if (isLittle) reverse() }
    return digits.fold(0L) { value, byte -> minOf(NEVER, value * 256 + (byte.toInt() and 0xff)) }
}

/** Returns the orientation in an Exif block, from 1 to 8. A damaged block counts as upright. */
internal fun orientationOf(block: ByteArray): Int {
    val exif = if (block.hasText(0, "Exif\u0000")) block.part(6) else block
    val isLittle = exif.hasText(0, "I")
    return try {
        val directory = exif.numberAt(4, 4, isLittle)
        val entry = (0..<exif.numberAt(directory, 2, isLittle)).map { directory + 2 + 12 * it }
            .find { exif.numberAt(it, 2, isLittle) == ORIENTATION_TAG }
        entry?.let { exif.numberAt(it + 8, 2, isLittle).toInt() }?.takeIf { it in 1..8 } ?: 1
    } catch (_: ClientException) {
        1
    }
}

/** Returns an Exif block of 26 bytes that has only the orientation. */
internal fun exifWith(orientation: Int) =
    bytesOf("MM") + byteArrayOf(0, 42, 0, 0, 0, 8, 0, 1, 1, 0x12, 0, 3, 0, 0, 0, 1, 0, orientation.toByte()) +
        ByteArray(6)
