// Attachments outside the outbox.
package parley

import okhttp3.HttpUrl
import parley.engine.*
import java.io.InputStream
import java.io.OutputStream

/**
 * Uploads [size] bytes for a message to [chat] or [to]. Pass the result to `send` within 24 hours. [open] is called for
 * each attempt, and must return the same bytes. Its stream is closed afterwards. An interrupted upload resumes.
 * A file for an encrypted chat is encrypted. The call waits up to 30 s for a pending conversion of the chat, and fails
 * with `encryption_required` if that fails.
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
): Attachment = upload(size, chat, to, contentType, name, width, height, encrypt = true, open)

/** Like the other `upload`. Set [encrypt] to false for the picture of an encrypted chat, which cannot have a key. */
suspend fun ParleyClient.upload(
    size: Long,
    chat: String? = null,
    to: String? = null,
    contentType: String = "application/octet-stream",
    name: String? = null,
    width: Long? = null,
    height: Long? = null,
    encrypt: Boolean,
    open: () -> InputStream,
): Attachment {
    val file = Attachment(name = name, contentType = contentType, size = size, width = width, height = height)
    val target = jsonOf("chat" to chat, "to" to to)
    shell.order.inTurn {} // a conversion may still be on its way into the outbox
    try {
        val ref = transfer(target, file, if (encrypt) Origin.PLAIN else Origin.SEALED, open)
        return Attachment(file.json.patch("ref" to ref))
    } catch (error: ClientException) {
        val files = shell.encryptedFiles?.takeIf { error.kind == ErrorKind.ENCRYPTION_REQUIRED } ?: throw error
        shell.call<Unit> { conversionWaits.add(UploadRequest(target).frame, it) }
        if (!shell.read { cache.isEncrypted(target) }) throw error
        val sealed = Attachment(contentType = CIPHERTEXT_TYPE, size = size)
        return Attachment(file.json + files.upload(open) { transfer(target, sealed, Origin.SEALED, it::inputStream) })
    }
}

/** Returns the file's ref. */
private suspend fun ParleyClient.transfer(
    target: Json,
    file: Attachment,
    origin: Origin,
    open: () -> InputStream,
): String {
    val fields = target.patch("content_type" to file.contentType, "size" to file.size, "resumable" to true)
    val attempts = UploadAttempts()
    val fallback = TusFallback()
    fun serverMs() = shell.read { context.serverMs }
    var link: FileLink? = null
    while (true) {
        val begun = link?.ref
        link = link?.takeIf { it.isSinglePut && it.untilMs > serverMs() }
            ?: submit(UploadRequest(fields.patch("ref" to begun)), QUERY_TIMEOUT_MS, origin)
        if (link.complete) break
        val sender = FileSender(shell.files.transport, url.resolve(link), link, file, fallback, open, attempts::stored)
        val status = sender.sendRest(isNew = link.ref != begun) ?: sender.sendWhole()
        when (val next = attempts.after(link, status, serverMs())) {
            is UploadAttempts.Done -> break
            is UploadAttempts.Again -> shell.clock.sleep(next.pauseMs)
            is UploadAttempts.Failed -> throw next.error
        }
    }
    return link.ref
}

/** Returns a URL for the attachment [ref] of the message [seq]. It needs no token, and lasts at least 15 minutes. */
suspend fun ParleyClient.fileUrl(chat: String, seq: Long, ref: String): String =
    url.resolve(request(DownloadRequest(chat = chat, seq = seq, ref = ref)))

/**
 * Writes an attachment to [output], and leaves that open. A file that the device has downloaded or sent comes from the
 * cache, also offline. Any other waits up to 30 s for a connection. An interrupted download resumes. An encrypted
 * file is written once it is complete.
 */
suspend fun ParleyClient.download(chat: String, seq: Long, ref: String, output: OutputStream) {
    shell.ensureUsable()
    val holder = Holder(chat, seq)
    val key = keyOf(holder, ref)
    if (key == "") return shell.downloads.download(holder, ref, output)
    (shell.encryptedFiles ?: throw cannotEncrypt()).download(holder, ref, key, output)
}

/** Empty unless the file is encrypted. Only the readable message has the key, so it may have to be fetched. */
private suspend fun ParleyClient.keyOf(holder: Holder, ref: String): String {
    val chat = holder.chat
    val known = shell.read { cache.encrypted.fileKey(holder, ref) ?: fileCache.attachment(holder, ref)?.key }
    if (known != null) return known
    if (!shell.read { context.encrypts && (cache.isEncrypted(chat) || cache[chat]?.listed != true) }) return ""
    val file = shell.call<Message?> { history.find(chat, holder.seq, it) }?.attachments?.find { it.ref == ref }
    return (file ?: shell.read { fileCache.attachment(holder, ref) })?.key
        ?: if (shell.read { cache.isEncrypted(chat) }) throw noSuchFile(ref) else ""
}

/** Deletes the cached files. The files of unsent messages stay. */
suspend fun ParleyClient.clearFileCache(): Unit = shell.call(hurries = false) { it.done(fileCache.clear()) }

/** A relative link keeps the path prefix of a reverse proxy. */
internal fun HttpUrl.resolve(link: FileLink) = "${resolve(link.url.removePrefix("/"))}"
