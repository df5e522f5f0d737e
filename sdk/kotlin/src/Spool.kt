package parley

import parley.engine.*
import java.io.File
import java.io.IOException
import java.nio.file.Files
import java.nio.file.StandardCopyOption
import java.util.concurrent.ConcurrentHashMap

private const val SPOOL_MAX = 1000
private val EXTENSIONS = setOf("request", "action")

/** The running clients of this process, by the folder of their spool. */
private val WATCHERS = ConcurrentHashMap<File, () -> Unit>()

internal data class SpoolAccount(
    val url: String,
    val user: String,
    val device: String,
    val encrypted: Set<String>,
    val skewMs: Long,
    val encrypts: Boolean,
    val requiresEncryption: Boolean,
    val hasThreads: Boolean,
    val converting: Set<String>,
    val tenant: TenantRecord,
) {
    /** The encrypted chats, and those whose conversion is in the client's outbox. */
    val secretChats get() = encrypted + converting
}

/**
 * The files that a client shares with push handlers. The client writes the account, and handlers add one file per
 * [Request] or [PushAction]. Each file appears by a rename, so that no lock is needed. The calls block.
 */
internal class Spool(directory: File) {
    private val folder = File(directory, "parley-spool").absoluteFile
    private val accountFile = File(folder, "account.json")

    /** Null before the first client, and after a logout. */
    fun readAccount() = read(accountFile)?.let {
        val (url, user, device) = listOf("url", "user", "device").map(it::string)
        val (encrypted, converting) = listOf("encrypted", "converting").map { key -> it.list<String>(key).toSet() }
        val (encrypts, required, hasThreads) = listOf("encrypts", "required", "threads").map(it::bool)
        val (skewMs, tenant) = it.long("skew_ms") to TenantRecord(it.child("owner"))
        SpoolAccount(url, user, device, encrypted, skewMs, encrypts, required, hasThreads, converting, tenant)
    }

    fun writeAccount(account: SpoolAccount) = with(account) {
        folder.mkdirs()
        val login =
            jsonOf("url" to url, "user" to user, "device" to device, "skew_ms" to skewMs, "owner" to tenant.json)
        val options = jsonOf("encrypts" to encrypts, "required" to requiresEncryption, "threads" to hasThreads)
        write(
            accountFile,
            login.patch("encrypted" to encrypted.toList(), "converting" to converting.toList()) + options,
        )
    }

    fun add(work: Model): File {
        val files = files()
        if (files.size >= SPOOL_MAX) {
            throw ClientException(ErrorKind.OUTBOX_FULL, "the spool already has $SPOOL_MAX requests")
        }
        val last = files.lastOrNull()?.name?.substringBefore('.')?.toLongOrNull() ?: 0
        val number = "${last + 1}".padStart(12, '0')
        // Release 1.1.0 ignores an action because of its extension.
        val (extension, json) = if (work is Request<*>) "request" to work.frame else "action" to work.json
        return File(folder, "$number.${newId()}.$extension").also { write(it, json) }
    }

    /** Wakes the client, if it runs in this process. */
    fun signal() = WATCHERS[folder]?.invoke()

    fun watch(onSignal: () -> Unit): AutoCloseable {
        WATCHERS[folder] = onSignal
        return AutoCloseable { WATCHERS.remove(folder, onSignal) }
    }

    /** The readable requests and actions, oldest first. */
    fun list(): List<Pair<File, Model>> = files().mapNotNull { file ->
        val frame = read(file).orEmpty()
        when {
            frame["type"] != "send" && frame["type"] != "read" -> null
            file.extension == "action" -> file to PushAction(frame)
            frame["type"] == "send" -> file to SendRequest(frame - "type")
            else -> file to ReadRequest(frame - "type")
        }
    }

    fun wipe() = check(folder.deleteRecursively()) { "cannot delete $folder" }

    private fun files() = folder.listFiles().orEmpty().filter { it.extension in EXTENSIONS }.sorted()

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
