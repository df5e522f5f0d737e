package parley

import parley.engine.*
import java.io.ByteArrayOutputStream
import java.io.InputStream
import java.io.OutputStream

private val TUS = mapOf("Tus-Resumable" to "1.0.0")

/**
 * Makes one attempt to send what the file storage lacks. [onStored] receives the number of bytes that it already has,
 * and [onSent] the position in the file.
 */
internal class FileSender(
    private val transport: FileTransport,
    private val url: String,
    private val link: FileLink,
    private val file: Attachment,
    private val fallback: TusFallback,
    private val open: () -> InputStream,
    private val onStored: (Long) -> Unit,
    private val onSent: (Long) -> Unit = {},
) {
    /** Returns the HTTP status, or null if the link is for a single PUT. [isNew] means that nothing is stored yet. */
    suspend fun sendRest(isNew: Boolean): Int? = when {
        link.partSize > 0 -> {
            onStored(link.partOffset)
            send("PUT", emptyMap(), link.partOffset, link.partSize).status
        }

        link.resumable -> sendByTus(isNew) ?: fallBack()

        else -> null
    }

    suspend fun sendWhole(): Int = send("PUT", putHeaders(file.contentType, link.writeOnce), 0, file.size).status

    private suspend fun fallBack(): Int {
        onSent(0)
        val body = ByteArrayOutputStream()
        val response = send("PUT", putHeaders(file.contentType, link.writeOnce), 0, file.size) { status ->
            body.takeIf { status / 100 == 2 }
        }
        return fallback.statusOfPut(response.status, body.toString("UTF-8"))
    }

    /** Returns the HTTP status, or null if the file needs a single PUT. */
    private suspend fun sendByTus(isNew: Boolean): Int? {
        val head = if (isNew) FileResponse(200, 0) else transport.exchange(FileRequest("HEAD", url, TUS))
        val offset = validOffset(head) ?: return tusFailed(head.status, isHead = true)
        if (offset == file.size) return head.status
        onStored(offset)
        if (fallback.isDueAt(offset)) return null
        val headers = TUS + ("Upload-Offset" to "$offset") + ("Content-Type" to "application/offset+octet-stream")
        val response = send("PATCH", headers, offset, file.size - offset)
        return when (validOffset(response)) {
            file.size -> response.status
            null -> tusFailed(response.status, isHead = false)
            else -> tusFailed(0, isHead = false)
        }
    }

    private fun validOffset(response: FileResponse) =
        response.offset?.takeIf { response.status / 100 == 2 && it in 0..file.size }

    /** Returns the attempt's status, or null if the file needs a single PUT. */
    private suspend fun tusFailed(status: Int, isHead: Boolean): Int? {
        if (isHead && !isTusRefusal(status) && !isEdgeReachable()) {
            fallback.reset()
            return status
        }
        if (fallback.isDueAfter(status, isHead)) return null
        return if (isTusRefusal(status)) 0 else status
    }

    /** The edge denies a GET of this URL, which is enough. */
    private suspend fun isEdgeReachable() = !isTemporary(transport.exchange(FileRequest("GET", url, emptyMap())).status)

    private suspend fun send(
        method: String,
        headers: Map<String, String>,
        from: Long,
        count: Long,
        receive: (Int) -> OutputStream? = { null },
    ) = transport.exchange(
        FileRequest(method, url, headers, count, { copy(from, count, it) }, { onSent(from + it) }, receive),
    )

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
