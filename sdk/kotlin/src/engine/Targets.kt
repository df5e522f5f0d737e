package parley.engine

import parley.*

/**
 * A restore from backup reuses seqs. A request that names a message therefore also carries the message's ID or, if the
 * cache lacks the message, the era of the cursor. The server rejects a mismatch with `not_found`.
 */
internal fun Json.withTargetIds(cache: Cache, era: String?): Json {
    if (this["cursor_era"] != null) return this
    var lacksId = false
    fun withId(fields: Json, seqKey: String, idKey: String): Json {
        val seq = fields.long(seqKey)
        if (seq == 0L || fields[idKey] != null) return fields
        val chat = cache.target(fields)
        val id = (chat?.last?.takeIf { it.seq == seq } ?: chat?.timeline?.get(seq))?.json?.get("message_id")
        if (id == null) lacksId = true
        return fields.patch(idKey to id)
    }
    var frame = when (string("type")) {
        "send", "draft" -> withId(this, "reply_to", "reply_to_id")
        "thread.follow" -> withId(this, "thread", "message_id")
        in WITH_TARGET -> withId(this, "seq", "message_id")
        else -> this
    }
    childOrNull("forward")?.let { frame = frame.patch("forward" to withId(it, "seq", "message_id")) }
    return if (lacksId) frame.patch("cursor_era" to era) else frame
}
