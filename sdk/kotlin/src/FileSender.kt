package parley

import java.io.InputStream
import java.io.OutputStream

private val TUS = mapOf("Tus-Resumable" to "1.0.0")
private val NO_TUS = setOf(405, 501) // a proxy rejects the method

/**
 * Makes one attempt to send what the file storage lacks. [onStored] receives the number of bytes that it already has,
 * and [onSent] the position in the file.
 */
internal class FileSender(
    private val transport: FileTransport,
    private val url: String,
    private val link: FileLink,
    private val file: Attachment,
    private val open: () -> InputStream,
    private val onStored: (Long) -> Unit,
    private val onSent: (Long) -> Unit = {},
) {
    /** Returns the HTTP status, or null if the file needs a single PUT. [isNew] means that nothing is stored yet. */
    suspend fun sendRest(isNew: Boolean): Int? = when {
        link.partSize > 0 -> {
            onStored(link.partOffset)
            send("PUT", emptyMap(), link.partOffset, link.partSize).status
        }

        link.resumable -> sendByTus(isNew).takeIf { it !in NO_TUS }

        else -> null
    }

    suspend fun sendWhole(): Int = send("PUT", putHeaders(file.contentType, link.writeOnce), 0, file.size).status

    private suspend fun sendByTus(isNew: Boolean): Int {
        var response = if (isNew) FileResponse(200, 0) else transport.exchange(FileRequest("HEAD", url, TUS))
        val offset = response.offset
        if (response.status / 100 == 2 && offset != null && offset in 0..<file.size) {
            onStored(offset)
            val headers = TUS + ("Upload-Offset" to "$offset") + ("Content-Type" to "application/offset+octet-stream")
            response = send("PATCH", headers, offset, file.size - offset)
        }
        return if (response.status / 100 == 2 && response.offset != file.size) 0 else response.status
    }

    private suspend fun send(method: String, headers: Map<String, String>, from: Long, count: Long) =
        transport.exchange(FileRequest(method, url, headers, count, { copy(from, count, it) }, { onSent(from + it) }))

    private fun copy(from: Long, count: Long, output: OutputStream) = locally(ErrorKind.TRANSFER, open).use { input ->
        val block = ByteArray(BLOCK_BYTES)
        fun read(most: Long) = locally(ErrorKind.TRANSFER) {
            input.read(block, 0, minOf(most, BLOCK_BYTES.toLong()).toInt())
        }
        fun wrongSize() = ClientException(ErrorKind.TRANSFER, "the file does not have ${file.size} bytes")
        val end = from + count
        var at = locally(ErrorKind.TRANSFER) { input.skip(from) } // may skip less
        while (at < end) {
            val length = read((if (at < from) from else end) - at)
            if (length < 0) throw wrongSize()
            if (at >= from) output.write(block, 0, length)
            at += length
        }
        if (end == file.size && read(1) >= 0) throw wrongSize()
    }
}

internal fun putHeaders(contentType: String, writeOnce: Boolean) =
    mapOf("Content-Type" to contentType) + if (writeOnce) mapOf("If-None-Match" to "*") else emptyMap()
