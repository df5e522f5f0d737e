package parley

import kotlinx.coroutines.CoroutineDispatcher
import okhttp3.HttpUrl
import parley.engine.*
import parley.metadata.copyWithoutMetadata
import java.io.File
import java.io.FileOutputStream

/** The folders with the copies of the pending messages' files and with the file cache, and the way to the server. */
internal class DeviceFiles(
    private val outbox: File?,
    private val cache: File?,
    val server: HttpUrl,
    val uploader: Uploader,
    val transport: FileTransport,
    val io: CoroutineDispatcher,
) {
    fun pathOf(id: String) = File(outbox, id)
    fun cachePathOf(id: String) = File(cache, id)

    /** Copies all of [files] or none. */
    suspend fun copy(files: List<OutgoingFile>): List<StoredFile> = usingFiles(io) {
        if (outbox == null) throw ClientException(ErrorKind.INVALID, "to send files, pass a directory to start")
        outbox.mkdirs()
        val all = files.flatMap { it.withThumbnail() }
        val paths = all.map { pathOf(newId()) }
        runCatching { all.zip(paths, ::store) }.onFailure { paths.forEach(File::delete) }.getOrThrow()
    }

    /** After a failure, the next start tries again. */
    suspend fun delete(id: String) = usingFiles(io) { pathOf(id).delete() }

    /** After a failure, the file is downloaded when it is needed. */
    suspend fun moveToCache(id: String) = usingFiles(io) {
        cache?.mkdirs()
        pathOf(id).renameTo(cachePathOf(id)) || pathOf(id).delete()
    }

    /** Deletes the files that a crash has left behind, and tells the file cache which ones exist. */
    suspend fun reconcile(engine: Engine) {
        keepOnly(outbox, engine.outbox.fileIds)
        engine.fileCache.start(keepOnly(cache, engine.fileCache.ids))
    }

    suspend fun wipe() = listOfNotNull(outbox, cache).forEach { folder ->
        usingFiles(io) { check(folder.deleteRecursively()) { "cannot delete $folder" } }
    }

    /** Returns the lengths of the remaining files. */
    suspend fun keepOnly(folder: File?, ids: Set<String>): Map<String, Long> = usingFiles(io) {
        val (kept, others) = folder?.listFiles().orEmpty().partition { it.name in ids }
        others.forEach(File::delete)
        kept.associate { it.name to it.length() }
    }

    private fun store(file: OutgoingFile, path: File): StoredFile = with(file) {
        open().use { input ->
            if (stripMetadata) copyWithoutMetadata(input, path) else path.outputStream().use { input.copyTo(it) }
        }
        FileOutputStream(path, true).use { it.fd.sync() }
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
