package parley

/** A key-value store for one user on one device. Only one client may use it at a time. Its calls never overlap. */
interface ParleyStorage {
    /** Returns all rows. The client calls it once, first. */
    suspend fun load(): Map<String, String>

    /** Stores all of [rows] or none, and returns when they would survive a power failure. Null deletes a row. */
    suspend fun write(rows: Map<String, String?>)

    suspend fun close() {}
}

/** Keeps the rows only as long as this object exists. */
class MemoryStorage : ParleyStorage {
    private val stored = mutableMapOf<String, String>()

    override suspend fun load() = stored.toMap()

    override suspend fun write(rows: Map<String, String?>) {
        for ((key, value) in rows) if (value == null) stored -= key else stored[key] = value
    }
}

/** The cache keeps the newest [messages] messages of [chats] pinned or recent chats. Open chats are not limited. */
data class CacheLimits(val chats: Int = 100, val messages: Int = 200) {
    init {
        require(chats > 0 && messages > 0) { "the cache limits must be at least 1" }
    }
}
