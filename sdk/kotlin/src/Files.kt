// Attachments. These calls need a connection.
package parley

import okhttp3.HttpUrl
import okhttp3.Response
import java.io.InputStream
import java.io.OutputStream

/**
 * Uploads [size] bytes for a message to [chat] or [to]. Pass the result to `send` within 24 hours. [open] is called for
 * each attempt, and its stream is closed afterwards.
 */
suspend fun ParleyClient.upload(
    size: Long,
    chat: String? = null,
    to: String? = null,
    contentType: String = "application/octet-stream",
    name: String? = null,
    width: Long? = null,
    height: Long? = null,
    open: () -> InputStream,
): Attachment {
    val link = request(UploadRequest(chat = chat, to = to, contentType = contentType, size = size))
    val put = putRequest(url.resolve(link), size, contentType, link.writeOnce) { output ->
        open().use { it.copyTo(output) }
    }
    transfer(put) {}
    return Attachment(
        ref = link.ref,
        name = name,
        contentType = contentType,
        size = size,
        width = width,
        height = height,
    )
}

/** Returns a URL for the attachment [ref] of the message [seq]. It needs no token, and lasts at least 15 minutes. */
suspend fun ParleyClient.fileUrl(chat: String, seq: Long, ref: String): String =
    url.resolve(request(DownloadRequest(chat = chat, seq = seq, ref = ref)))

/** Writes an attachment to [output], and leaves that open. */
suspend fun ParleyClient.download(chat: String, seq: Long, ref: String, output: OutputStream) =
    transfer(okhttp3.Request.Builder().url(fileUrl(chat, seq, ref))) { it.body?.byteStream()?.copyTo(output) }

/** A relative link keeps the path prefix of a reverse proxy. */
internal fun HttpUrl.resolve(link: FileLink) = "${resolve(link.url.removePrefix("/"))}"

internal fun putRequest(
    url: String,
    size: Long,
    contentType: String,
    writeOnce: Boolean,
    write: (OutputStream) -> Unit,
): okhttp3.Request.Builder {
    val put = okhttp3.Request.Builder().url(url).header("Content-Type", contentType).put(requestBody(size, write))
    return if (writeOnce) put.header("If-None-Match", "*") else put
}

private suspend fun ParleyClient.transfer(request: okhttp3.Request.Builder, consume: (Response) -> Unit) =
    http.exchange(request) { if (it.isSuccessful) consume(it) else error("the HTTP status is ${it.code}") }
