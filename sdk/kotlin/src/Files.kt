// Attachments outside the outbox.
package parley

import okhttp3.HttpUrl
import parley.engine.*
import java.io.InputStream
import java.io.OutputStream

/**
 * Uploads [size] bytes for a message to [chat] or [to]. Pass the result to `send` within 24 hours. [open] is called for
 * each attempt, and must return the same bytes. Its stream is closed afterwards. An interrupted upload resumes.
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
    val file = Attachment(name = name, contentType = contentType, size = size, width = width, height = height)
    val attempts = UploadAttempts()
    fun serverMs() = shell.read { context.serverMs }
    var link: FileLink? = null
    while (true) {
        val begun = link?.ref
        link = link?.takeIf { it.isSinglePut && it.untilMs > serverMs() }
            ?: request(UploadRequest(chat, to, contentType, size, resumable = true, ref = begun))
        if (link.complete) break
        val sender = FileSender(shell.files.transport, url.resolve(link), link, file, open, attempts::stored)
        val status = sender.sendRest(isNew = link.ref != begun) ?: sender.sendWhole()
        when (val next = attempts.after(link, status, serverMs())) {
            is UploadAttempts.Done -> break
            is UploadAttempts.Again -> shell.clock.sleep(next.pauseMs)
            is UploadAttempts.Failed -> throw next.error
        }
    }
    return Attachment(file.json.patch("ref" to link.ref))
}

/** Returns a URL for the attachment [ref] of the message [seq]. It needs no token, and lasts at least 15 minutes. */
suspend fun ParleyClient.fileUrl(chat: String, seq: Long, ref: String): String =
    url.resolve(request(DownloadRequest(chat = chat, seq = seq, ref = ref)))

/**
 * Writes an attachment to [output], and leaves that open. A file that the device has downloaded or sent comes from the
 * cache, also offline. Any other fails with `offline` without a connection. An interrupted download resumes.
 */
suspend fun ParleyClient.download(chat: String, seq: Long, ref: String, output: OutputStream) =
    shell.downloads.download(Holder(chat, seq), ref, output)

/** Deletes the cached files. The files of unsent messages stay. */
suspend fun ParleyClient.clearFileCache(): Unit = shell.call(hurries = false) { it.done(fileCache.clear()) }

/** A relative link keeps the path prefix of a reverse proxy. */
internal fun HttpUrl.resolve(link: FileLink) = "${resolve(link.url.removePrefix("/"))}"
