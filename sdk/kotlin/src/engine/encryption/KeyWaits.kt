package parley.engine

import parley.*

private const val PATIENCE_MS = 10_000L
private val KEYS_MISSING = setOf("locked", "no_keys", "identity_changed")

/**
 * Decides, for one pass over the outbox, which items may pass those that wait for keys. Such a wait can last for days,
 * so only the items with a common topic keep their order. The [alarm] causes the next pass.
 */
internal class KeyWaits(private val now: Long, private val alarm: Context.Alarm, private val isLive: Boolean) {
    /** By lane: the topics of the waiting items, and of those that must follow them. */
    private val held = mutableMapOf<Any, MutableSet<Any>>()

    /** Whether [item] must follow an earlier one that waits. */
    fun holds(lane: Any, item: Item): Boolean {
        val topics = held[lane] ?: return false
        if (item.topics.none { it in topics }) return false
        topics.addAll(item.topics)
        return true
    }

    /** Whether later items may pass [item]: it lacks keys, or its encryption has taken too long while connected. */
    fun admits(lane: Any, item: Item): Boolean {
        item.stallsAt = if (isLive && item.needsKeys) minOf(item.stallsAt, now + PATIENCE_MS) else NEVER
        if (item.call != null) return false
        if (item.delay?.name !in KEYS_MISSING && item.stallsAt > now) {
            if (item.stallsAt != NEVER) alarm.setWithin(item.stallsAt - now)
            return false
        }
        held.getOrPut(lane) { mutableSetOf() }.addAll(item.topics)
        return true
    }
}

/**
 * A waiting message must not reach a member who was added later, or outlive its timer. A deletion makes the earlier
 * changes of its message moot.
 */
private val Item.topics: List<Any>
    get() {
        val users = (frame.list<Any>("members") + listOfNotNull(frame["user"])).map { "user $it" }
        val endsTimer = frame.bool("no_disappear") || frame["disappear_s"] == 0L
        return when {
            isAmongMessages -> listOf("messages")
            type == "message.delete" && !frame.bool("for_me") -> emptyList()
            type == "chat.rules" -> if (endsTimer) listOf(type, "messages") else listOf(type)
            type == "chat.add" -> users + "messages"
            seq > 0 -> listOf(seq)
            else -> users
        }
    }
