package parley.metadata

import java.io.RandomAccessFile

private val FILE_KEPT = Regex("ftyp|styp|moov|mdat|moof|mfra|sidx|ssix|wide")
private val MOVIE_REMOVED = Regex("udta|meta|uuid|free|skip")
private const val EMPTY_XMP = """<x:xmpmeta xmlns:x="adobe:ns:meta/"/>"""
private const val READ_MAX = 16 shl 20 // of a table or a metadata item
private const val TRAILER_MAX = 65_536
private const val BLOCK = 65_536L

/** The bytes of the file from [start] up to [end], exclusive. */
private class Span(val start: Long, val end: Long) {
    val size get() = end - start

    fun drop(count: Long) = Span(minOf(start + count, end), end)
    fun take(count: Long) = Span(start, minOf(start + count, end))
}

private class Box(val type: String, val start: Long, val body: Span)

/**
 * MP4, QuickTime, HEIC and AVIF, which consist of nested boxes. Their tables hold offsets into the file, so metadata is
 * overwritten in place. The orientation of these formats is not part of the metadata.
 */
internal class Boxes(private val file: RandomAccessFile) {
    private val whole = Span(0, file.length())

    fun clean() = boxesOf(whole).forEach { box ->
        when {
            box.type == "moov" -> cleanMovie(box)
            box.type == "meta" && read(box.body.take(24)).hasText(20, "pict") -> cleanImage(box)
            !FILE_KEPT.matches(box.type) -> blank(box)
        }
    }

    private fun read(span: Span): ByteArray {
        verify(span.size <= READ_MAX)
        file.seek(span.start)
        return ByteArray(span.size.toInt()).also(file::readFully)
    }

    private fun write(at: Long, bytes: ByteArray) {
        file.seek(at)
        file.write(bytes)
    }

    private fun boxesOf(parent: Span): List<Box> = buildList {
        var rest = parent
        while (rest.size >= 8) {
            val head = read(rest.take(16))
            val short = head.numberAt(0, 4)
            val header = if (short == 1L) 16L else 8L
            val length = if (short == 1L) head.numberAt(8, 8) else short.takeIf { it > 0 } ?: rest.size
            val type = head.textAt(4, 4)
            val mayBeTrailer = rest.size <= TRAILER_MAX && type != "meta" && !FILE_KEPT.matches(type)
            if (length !in header..rest.size && mayBeTrailer && any { it.type == "mdat" }) {
                write(rest.start, ByteArray(4)) // a vendor's trailer becomes a box that extends to the end
                continue
            }
            verify(length in header..rest.size)
            add(Box(type, rest.start, rest.take(length).drop(header)))
            rest = rest.drop(length)
        }
    }

    private fun blank(box: Box) {
        write(box.start + 4, bytesOf("free"))
        for (at in box.body.start..<box.body.end step BLOCK) {
            write(at, ByteArray(minOf(BLOCK, box.body.end - at).toInt()))
        }
    }

    /** [parent] is a movie or a track. */
    private fun cleanMovie(parent: Box): Unit = boxesOf(parent.body).forEach { box ->
        if (MOVIE_REMOVED.matches(box.type)) blank(box)
        if (box.type == "trak" && parent.type == "moov") cleanMovie(box)
    }

    /** Returns the types of an image's Exif and XMP items, by ID. */
    private fun metadataItems(iinf: Span): Map<Long, String> = buildMap {
        val entries = iinf.drop(if (read(iinf.take(1)).hasText(0, "\u0000")) 6 else 8)
        for (box in boxesOf(entries).filter { it.type == "infe" }) {
            val body = read(box.body.take(14))
            val version = body.numberAt(0, 1)
            verify(version >= 2)
            val idLength = if (version == 2L) 2 else 4
            val type = body.textAt(6L + idLength, 4)
            if (type == "Exif" || type == "mime") put(body.numberAt(4, idLength), type)
        }
    }

    private fun cleanImage(meta: Box) {
        val boxes = boxesOf(meta.body.drop(4))
        fun bodyOf(type: String) = boxes.find { it.type == type }?.body ?: Span(0, 0)
        val types = metadataItems(bodyOf("iinf")).ifEmpty { return }
        val table = read(bodyOf("iloc"))
        var at = 0L
        fun next(length: Int) = table.numberAt(at, length).also { at += length }
        val version = next(4) shr 24
        val sizes = next(2).toInt()
        val (offsetSize, lengthSize, baseSize, indexSize) = listOf(12, 8, 4, 0).map { sizes shr it and 15 }
        val idLength = if (version < 2) 2 else 4
        var total = 0L
        for (item in 1..next(idLength)) {
            val type = types[next(idLength)]
            val method = if (version > 0) next(2) and 15 else 0L
            val isElsewhere = next(2) != 0L
            val base = next(baseSize)
            val source = if (method == 1L) bodyOf("idat") else whole
            val extents = (1..next(2)).mapNotNull {
                if (version > 0) next(indexSize)
                val (from, length) = base + next(offsetSize) to next(lengthSize)
                total += if (type != null) length else 1 // bounds the work for a crafted table
                verify(total <= whole.size)
                if (type == null) return@mapNotNull null
                verify(method < 2 && !isElsewhere && length > 0 && from + length <= source.size)
                source.drop(from).take(length)
            }
            if (extents.isNotEmpty()) emptyItem(isExif = type == "Exif", extents)
        }
    }

    /** Replaces an item's content with an empty one of the same length. */
    private fun emptyItem(isExif: Boolean, extents: List<Span>) {
        verify(extents.sumOf { it.size } <= READ_MAX)
        val item = okio.Buffer().apply { for (extent in extents) write(read(extent)) }.readByteArray()
        val empty = when {
            !isExif -> bytesOf(EMPTY_XMP)

            else -> byteArrayOf(0, 0, 0, 6) + bytesOf("Exif\u0000\u0000") +
                exifWith(orientationOf(item.part(4 + item.numberAt(0, 4))))
        }
        item.fill(if (isExif) 0 else 0x20)
        if (empty.size <= item.size) empty.copyInto(item)
        var at = 0L
        for (extent in extents) {
            write(extent.start, item.part(at, at + extent.size))
            at += extent.size
        }
    }
}
