// JPEG, PNG and WebP. A location can be in Exif, XMP, IPTC, a maker note, an embedded thumbnail or an appended video,
// so only the parts that are needed to display the image are kept.
package parley.metadata

import java.io.ByteArrayOutputStream
import java.nio.ByteBuffer
import java.nio.ByteOrder
import java.util.zip.CRC32

private const val END_OF_IMAGE = 0xd9
private const val START_OF_SCAN = 0xda
private const val JFIF = 0xe0
private const val EXIF = 0xe1

/** The other application segments that affect decoding and colors, and their identifiers. */
private val JPEG_KEPT = mapOf(0xe2 to "ICC_PROFILE\u0000", 0xee to "Adobe")
private val PNG_KEPT =
    Regex("IHDR|PLTE|IDAT|IEND|CgBI|tRNS|gAMA|cHRM|sRGB|iCCP|cICP|mDCV|cLLI|sBIT|bKGD|pHYs|acTL|fcTL|fdAT")
private val WEBP_KEPT = Regex("VP8[ LX]|ALPH|ANIM|ANMF|ICCP")
private const val WEBP_EXIF = 0x08
private const val WEBP_XMP = 0x04

private fun rebuilt(header: ByteArray, build: ByteArrayOutputStream.() -> Unit) =
    ByteArrayOutputStream().apply { write(header) }.apply(build).toByteArray()

/** Returns the offset of the marker that ends the compressed data of a scan. */
private fun endOfScan(bytes: ByteArray, from: Long): Long {
    for (at in from.toInt()..<bytes.size - 1) {
        val next = bytes[at + 1].toInt() and 0xff
        if (bytes[at].toInt() == -1 && next != 0 && next != 0xff && next and 0xf8 != 0xd0) return at.toLong()
    }
    return bytes.size.toLong()
}

internal fun cleanJpeg(bytes: ByteArray) = rebuilt(bytes.part(0, 2)) {
    var hasExif = false
    var at = 2L
    while (true) {
        while (bytes.numberAt(at, 1) == 0L) at++ // some cameras pad a segment
        verify(bytes.numberAt(at, 1) == 0xffL)
        val marker = bytes.numberAt(at + 1, 1).toInt()
        if (marker == END_OF_IMAGE) return@rebuilt write(bytes.part(at, at + 2))
        if (marker == 0xff) {
            at++ // a fill byte
            continue
        }
        var end = at + 2 + bytes.numberAt(at + 2, 2)
        verify(marker >= 0xc0 && marker !in 0xd0..0xd8 && end >= at + 4 && end <= bytes.size)
        if (marker == START_OF_SCAN) end = endOfScan(bytes, end)
        val segment = bytes.part(at, end)
        if (marker < JFIF || JPEG_KEPT[marker]?.let { segment.hasText(4, it) } == true) write(segment)
        if (marker == JFIF && segment.hasText(4, "JFIF\u0000") && segment.size >= 18) {
            write(bytesOf("\u00ff\u00e0\u0000\u0010") + segment.part(4, 16) + ByteArray(2)) // without its thumbnail
        }
        if (marker == EXIF && segment.hasText(4, "Exif\u0000") && !hasExif) {
            hasExif = true
            val orientation = orientationOf(segment.part(4))
            if (orientation > 1) write(bytesOf("\u00ff\u00e1\u0000\u0022Exif\u0000\u0000") + exifWith(orientation))
        }
        if (marker == START_OF_SCAN && end >= bytes.size) return@rebuilt // some cameras omit the end marker
        at = end
    }
}

private fun pngExif(orientation: Int): ByteArray {
    val chunk = bytesOf("eXIf") + exifWith(orientation)
    val crc = CRC32().apply { update(chunk) }.value
    return ByteBuffer.allocate(chunk.size + 8).putInt(chunk.size - 4).put(chunk).putInt(crc.toInt()).array()
}

internal fun cleanPng(bytes: ByteArray) = rebuilt(bytes.part(0, 8)) {
    var at = 8L
    do {
        val end = at + 12 + bytes.numberAt(at, 4)
        verify(end <= bytes.size)
        val type = bytes.textAt(at + 4, 4)
        val orientation = if (type == "eXIf") orientationOf(bytes.part(at + 8, end - 4)) else 1
        if (orientation > 1) write(pngExif(orientation))
        if (PNG_KEPT.matches(type)) write(bytes.part(at, end))
        at = end
    } while (type != "IEND")
}

internal fun cleanWebp(bytes: ByteArray): ByteArray {
    val length = 8 + bytes.numberAt(4, 4, isLittle = true)
    verify(length <= bytes.size)
    var flags = 0
    val clean = rebuilt(bytes.part(0, 12)) {
        var at = 12L
        while (at < length) {
            val count = bytes.numberAt(at + 4, 4, isLittle = true)
            val end = at + 8 + count
            verify(end <= length)
            val type = bytes.textAt(at, 4)
            val orientation = if (type == "EXIF") orientationOf(bytes.part(at + 8, end)) else 1
            if (orientation > 1) {
                write(bytesOf("EXIF\u001a\u0000\u0000\u0000") + exifWith(orientation))
                flags = WEBP_EXIF
            }
            if (WEBP_KEPT.matches(type)) write(bytes.part(at, end) + ByteArray((count % 2).toInt()))
            at = end + count % 2
        }
    }
    ByteBuffer.wrap(clean).order(ByteOrder.LITTLE_ENDIAN).putInt(4, clean.size - 8)
    if (clean.hasText(12, "VP8X") && clean.size > 20) {
        clean[20] = (clean[20].toInt() and (WEBP_EXIF or WEBP_XMP).inv() or flags).toByte()
    }
    return clean
}
