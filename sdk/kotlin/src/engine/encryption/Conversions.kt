package parley.engine

import parley.*

/** Whether the request encrypts a chat that other requests can already address. */
internal fun isConversion(frame: Json) =
    frame["encrypted"] == "on" || (frame["encrypted"] == true && frame["kind"] == "direct")

/** Whether [chat] is a direct chat whose other user is unknown. */
internal fun Cache.lacksPeer(chat: String) = chat.startsWith("d:") && this[chat]?.summary?.peer.isNullOrEmpty()

/** The open items of the outbox that are about to encrypt a chat. */
internal class Conversions(private val cache: Cache, private val items: List<Item>) {
    val isEmpty get() = items.isEmpty()

    /** The IDs of their chats, as far as these are known. */
    val chats: Set<String>
        get() = items.mapNotNull { it.frame["chat"] as? String ?: cache.target(jsonOf("to" to peerOf(it)))?.id }.toSet()

    fun before(item: Item) = Conversions(cache, items.filter { it.number < item.number })

    /** Whether one of them is for the chat that [frame] addresses. */
    fun cover(frame: Json): Boolean {
        val chat = cache.target(frame)
        val id = frame.string("chat").ifEmpty { chat?.id }
        val peer = frame.string("to").ifEmpty { chat?.summary?.peer }
        return items.any { (id != null && it.frame["chat"] == id) || (peer != null && peerOf(it) == peer) }
    }

    /** Whether [frame] names a user, and one of them is for a direct chat whose other user is still unknown. */
    fun mayCover(frame: Json) =
        "to" in frame && cache.target(frame) == null && items.any { cache.lacksPeer(it.frame.string("chat")) }

    private fun peerOf(item: Item) = item.frame.list<String>("members").singleOrNull()
}
