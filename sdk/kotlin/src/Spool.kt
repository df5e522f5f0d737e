package parley

import parley.engine.*
import java.io.File
import java.io.IOException
import java.nio.file.Files
import java.nio.file.StandardCopyOption

private const val SPOOL_MAX = 1000

internal data class SpoolAccount(val url: String, val user: String, val device: String, val encrypted: Set<String>)

/**
 * The files that a client shares with push handlers. The client writes the account, and handlers add one file per
 * request. Each file appears by a rename, so that no lock is needed. The calls block.
 */
internal class Spool(directory: File) {
    private val folder = File(directory, "parley-spool")
    private val accountFile = File(folder, "account.json")

    /** Null before the first client, and after a logout. */
    fun readAccount() = read(accountFile)?.let {
        SpoolAccount(it.string("url"), it.string("user"), it.string("device"), it.list<String>("encrypted").toSet())
    }

    fun writeAccount(account: SpoolAccount) = with(account) {
        folder.mkdirs()
        write(accountFile, jsonOf("url" to url, "user" to user, "device" to device, "encrypted" to encrypted.toList()))
    }

    fun add(request: Request<*>): File {
        val files = files()
        if (files.size >= SPOOL_MAX) {
            throw ClientException(ErrorKind.OUTBOX_FULL, "the spool already has $SPOOL_MAX requests")
        }
        val last = files.lastOrNull()?.name?.substringBefore('.')?.toLongOrNull() ?: 0
        val number = "${last + 1}".padStart(12, '0')
        return File(folder, "$number.${newId()}.request").also { write(it, request.frame) }
    }

    /** The readable requests, oldest first. */
    fun list(): List<Pair<File, Request<*>>> = files().mapNotNull { file ->
        val frame = read(file).orEmpty()
        when (frame["type"]) {
            "send" -> file to SendRequest(frame - "type")
            "read" -> file to ReadRequest(frame - "type")
            else -> null
        }
    }

    fun wipe() = check(folder.deleteRecursively()) { "cannot delete $folder" }

    private fun files() = folder.listFiles().orEmpty().filter { it.extension == "request" }.sorted()

    private fun read(file: File) = try {
        decode(file.readText())
    } catch (error: IOException) {
        if (file.exists()) throw error else null
    }

    private fun write(file: File, json: Json) {
        val partial = File("$file.partial")
        partial.outputStream().use {
            it.write(encodeFrame(json).toByteArray())
            it.fd.sync()
        }
        partial.moveTo(file)
    }
}

internal fun File.moveTo(target: File) {
    Files.move(toPath(), target.toPath(), StandardCopyOption.ATOMIC_MOVE)
}
