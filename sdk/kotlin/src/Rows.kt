package parley

import parley.engine.*
import java.io.File

/** The layout of the rows. A storage without the row `format` has version 1. */
internal const val FORMAT_VERSION = 1L

/** The rows that the server cannot restore. */
private val IRREPLACEABLE = Regex("format|session|tenant|push|encrypted|drafts|(outbox|action)/\\d+|logout/.+")

/** A storage while a client uses it: checks the format, repairs damage, and knows the keys that a logout deletes. */
internal class Rows(private val storage: ParleyStorage) {
    private val sqlite = storage as? SqliteStorage
    private val keys = mutableSetOf<String>()
    var wasRebuilt = false

    init {
        // The file's lock does not separate two clients that share a connection.
        if (sqlite?.inUse?.getAndSet(true) == true) {
            throw ClientException(ErrorKind.STORAGE, "another client uses this storage")
        }
    }

    /** A file or folder next to the storage, if that is a known file. */
    suspend fun sibling(name: String) = sqlite?.file?.takeIf { usingFiles { it.isFile } }?.let { File("$it.$name") }

    /** The rows of messages remain text, which their timeline decodes when it is first used. */
    suspend fun load(): Json = usingStorage {
        val texts = storage.load()
        val rows = texts.mapValues { (key, text) -> if (key.startsWith("message/")) text else decodeRow(key, text) }
        val version = rows.child("format").long("version")
        check(version <= FORMAT_VERSION) { "the storage has format $version; this SDK reads up to $FORMAT_VERSION" }
        keys += rows.keys
        wasRebuilt = rows.containsValue(null)
        if (wasRebuilt) withoutCache(texts).also { replace(it) } else rows
    }

    suspend fun write(rows: Map<String, String?>) {
        usingStorage { storage.write(rows) }
        for ((key, value) in rows) if (value == null) keys -= key else keys += key
    }

    /** Deletes all of the user's data, and stores [rest] instead. */
    suspend fun wipe(rest: Map<String, Json>) {
        replace(rest)
        if (sqlite != null) usingFiles { sqlite.deleteCopies() }
    }

    suspend fun close() {
        try {
            storage.close()
        } finally {
            sqlite?.inUse?.set(false)
        }
    }

    private suspend fun replace(rows: Map<String, Json>) =
        write(keys.associateWith { null } + rows.mapValues { encode(it.value) })

    private fun withoutCache(texts: Map<String, String>): Map<String, Json> = buildMap {
        for ((key, text) in texts) {
            if (IRREPLACEABLE.matches(key)) decodeRow(key, text)?.let { put(key, it) }
            if (!key.startsWith("chat/")) continue
            val old = ChatSummary(decode(text).orEmpty().child("summary"))
            val kept = ChatSummary(chat = key.substringAfter('/'), kind = old.kind, peer = old.peer, encrypted = true)
            if (old.encrypted) put(key, jsonOf("summary" to kept))
        }
    }
}
