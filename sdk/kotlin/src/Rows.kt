package parley

/** The layout of the rows. A storage without the row `format` has version 1. */
internal const val FORMAT_VERSION = 1L

/** The rows that the server cannot restore. */
private val IRREPLACEABLE = Regex("format|session|outbox/\\d+|logout/.+")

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

    suspend fun load(): Json = usingStorage {
        val rows = storage.load().mapValues { decode(it.value) }
        val version = rows.child("format").long("version")
        check(version <= FORMAT_VERSION) { "the storage has format $version; this SDK reads up to $FORMAT_VERSION" }
        keys += rows.keys
        wasRebuilt = rows.containsValue(null)
        if (wasRebuilt) withoutCache(rows).also { replace(it) } else rows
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

    private fun withoutCache(rows: Map<String, Json?>): Map<String, Json> = buildMap {
        for ((key, row) in rows) {
            if (row == null) continue
            if (IRREPLACEABLE.matches(key)) put(key, row)
            if (row.child("summary").bool("encrypted")) put(key, jsonOf("summary" to row["summary"]))
        }
    }
}
