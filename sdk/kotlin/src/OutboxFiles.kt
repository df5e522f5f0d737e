package parley

import kotlinx.coroutines.CoroutineDispatcher
import okhttp3.HttpUrl
import parley.engine.*
import java.io.File
import java.io.InputStream
import java.util.concurrent.ConcurrentHashMap

/**
 * A file for [ParleyClient.send]. [preview] marks a thumbnail of the preceding file. [open] is called once, on an I/O
 * thread, and its stream is closed afterwards.
 */
class OutgoingFile(
    val contentType: String,
    val name: String? = null,
    val width: Long? = null,
    val height: Long? = null,
    val preview: Boolean? = null,
    val open: () -> InputStream,
)

/** Keeps the copies of the pending messages' files, and runs their PUTs. */
internal class OutboxFiles(
    private val folder: File?,
    private val server: HttpUrl,
    private val uploader: Uploader,
    val io: CoroutineDispatcher,
) {
    private val running = ConcurrentHashMap<Action.StartPut, AutoCloseable>()

    fun pathOf(id: String) = File(folder, id)

    /** Copies all of [files] or none. */
    suspend fun copy(files: List<OutgoingFile>): List<StoredFile> = usingFiles(io) {
        if (folder == null) throw ClientException(ErrorKind.INVALID, "to send files, pass a directory to start")
        folder.mkdirs()
        val paths = files.map { pathOf(newId()) }
        runCatching { files.zip(paths, ::store) }.onFailure { paths.forEach(File::delete) }.getOrThrow()
    }

    /** After a failure, the next start tries again. */
    suspend fun delete(id: String) = usingFiles(io) { pathOf(id).delete() }

    /** Deletes the copies that a crash has left behind. */
    suspend fun keepOnly(ids: Set<String>) {
        if (folder != null) usingFiles(io) { folder.listFiles()?.filter { it.name !in ids }?.forEach(File::delete) }
    }

    suspend fun wipe() {
        if (folder != null) usingFiles(io) { check(folder.deleteRecursively()) { "cannot delete $folder" } }
    }

    suspend fun put(put: Action.StartPut, shell: Shell) {
        fun report(event: () -> Unit) = shell.update { if (put.isCurrent) event() }
        val path = pathOf(put.file)
        val size = put.attachment.size
        if (usingFiles(io) { !path.isFile || path.length() != size }) {
            return report { put.reply.fail(ClientException(ErrorKind.STORAGE, "$path is missing or damaged")) }
        }
        if (shell.read { !put.isCurrent }) return // it was aborted during the storage write
        val listener = object : PutListener {
            override fun progress(bytes: Long) = report { put.progress(bytes) }

            override fun done(status: Int) {
                running.remove(put)
                report { put.reply.done(status) }
            }
        }
        val request = FilePut(server.resolve(put.link), path, size, put.attachment.contentType, put.link.writeOnce)
        try {
            running[put] = AutoCloseable {} // the PUT may end before `start` returns
            running.replace(put, uploader.start(request, listener))
        } catch (error: Exception) {
            report { put.reply.fail(ClientException(ErrorKind.TRANSFER, "the uploader failed: $error", error)) }
        }
    }

    /** A failure of the application's uploader must not stop the client. */
    fun abort(put: Action.StartPut) {
        runCatching { running.remove(put)?.close() }
    }

    fun abortAll() = running.forEach { (put) -> abort(put) }

    private fun store(file: OutgoingFile, path: File): StoredFile = with(file) {
        path.outputStream().use { copy ->
            open().use { it.copyTo(copy) }
            copy.fd.sync()
        }
        val attachment = Attachment(
            name = name,
            contentType = contentType,
            size = path.length(),
            width = width,
            height = height,
            preview = preview,
        )
        StoredFile(jsonOf("id" to path.name, "attachment" to attachment))
    }
}
