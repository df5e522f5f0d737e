package parley.engine

import parley.*

private const val FOLLOWER_LENGTH = 4096 // a follower counts once more for each such length of text
internal const val CIPHERTEXT_TYPE = "application/octet-stream"
private val REPLACEABLE = setOf("read", "thread.read", "draft", "device.push")

/** A request in the outbox. */
internal class Item(val number: Long, row: Json, nowMs: Long) {
    var frame = row.child("frame")
    val type = frame.string("type")
    val id = frame["client_msg_id"] as? String
    var seq = frame.long("seq")
    val mark = ReadMark(seq, row.long("read_count"))
    val createdMs = row["created_ms"] as? Long ?: nowMs
    var files = row.list<Json>("files").map(::StoredFile)
    val replies = mutableListOf<Reply<Json>>()

    /** A push handler has this request too, and may send it at any time. */
    val shared = row.bool("shared")

    /** For a clear whose caller gave no seq: the cursor's era at the time of the call. */
    val clearEra = row["clear_era"] as? String

    /** The item was queued behind a conversion of its chat. It must not leave as plaintext, even if that fails. */
    var secret = row.bool("secret")

    /** The last attempt took the path for encrypted chats. */
    var isSealed = false

    /** The server has rejected its ciphertext as `invalid` once. */
    var isDoubted = false
    var sealFailures = 0

    /** Why the item cannot be encrypted yet. */
    var delay: ParleyException? = null

    /** The item has come to the point at which it needs keys. */
    var needsKeys = false

    /** When other items stop waiting for its encryption. */
    var stallsAt = NEVER

    /** An edit that still needs the message's current mentions, because the server would otherwise remove them. */
    var keepsMentions = row.bool("keeps_mentions")
    var inDoubt = row.bool("in_doubt")
    var started = false
    var follows = false
    var followable = false
    var returns = 0
    var call: Call? = null
    var sent = row.childOrNull("sent")?.let { Sent(it) }
    var error: ParleyException? = row.childOrNull("error")?.let { ServerException(ErrorFrame(it)) }

    /** When a confirmed change stops waiting for the cache. */
    var settlesAt = NEVER

    /** The application's name for the item. */
    val handle get() = id ?: "change-$number"
    val isOpen get() = sent == null && error == null
    val editsText get() = type == "message.edit" && frame["body"] != null && !frame.bool("metadata_only")
    val isRead get() = type == "read" || type == "thread.read"
    val endsChat get() = type == "chat.leave" || type == "chat.delete"
    val isChange get() = type != "send" && !isRead

    /** A reply follows its thread, so even slow mode must not reorder it with a request to follow or unfollow. */
    val isAmongMessages get() = type == "send" || type == "thread.follow"

    /** The server has not executed the request, and is not about to. */
    val isRevocable get() = sent == null && (error != null || !(inDoubt || (shared && !isRead)))
    val origin get() = if (isSealed) Origin.SEALED else Origin.PLAIN
    val weight get() = 1 + frame.string("body").length / FOLLOWER_LENGTH
    val nextFile get() = files.find { it.attachment.ref.isEmpty() }

    fun frameWithFiles(): Json {
        if (files.isEmpty()) return frame
        val own = files.map { it.attachment.json.patch("key" to it.sealed?.key) }
        return frame.patch("attachments" to frame.list<Json>("attachments") + own)
    }

    fun toJson() = jsonOf(
        "frame" to frame,
        "created_ms" to createdMs,
        "read_count" to mark.count,
        "keeps_mentions" to keepsMentions,
        "in_doubt" to inDoubt,
        "shared" to shared,
        "secret" to secret,
        "clear_era" to clearEra,
        "files" to files.map { it.toJson() },
        "sent" to sent,
        "error" to error?.let { (it as? ServerException)?.frame ?: ErrorFrame(name = it.name, message = it.message) },
    )

    fun hasTargetOf(other: Item) = frame["chat"] == other.frame["chat"] && frame["to"] == other.frame["to"]

    fun supersedes(old: Item): Boolean {
        if (type !in REPLACEABLE || old.type != type || !hasTargetOf(old)) return false
        return old.frame["thread"] == frame["thread"] && old.isRevocable && old.seq <= seq
    }

    fun fail(cause: ParleyException) {
        replies.forEach { it.fail(cause) }
        replies.clear()
    }
}

/**
 * Returns the items that would take the source away from an earlier forward, and the clears behind a leave. They wait
 * only for earlier items, so there is no deadlock.
 */
internal fun waitingAmong(open: List<Item>): Set<Item> {
    val needed = mutableSetOf<String>() // chats, and messages as "chat seq"
    val waiting = mutableSetOf<Item>()
    for (item in open) {
        val chat = item.frame.string("chat")
        if (item.type == "message.delete" && "$chat ${item.seq}" in needed) waiting += item
        val removesMany = item.type == "chat.clear" || item.endsChat || "ban_id" in item.frame
        if (removesMany && chat in needed) waiting += item
        if (item.endsChat) needed += chat
        val source = item.frame.childOrNull("forward") ?: continue
        needed += source.string("chat")
        needed += "${source.string("chat")} ${source.long("seq")}"
    }
    return waiting
}

/** The file that has the ciphertext of a [StoredFile], and is of the same size. */
internal class SealedCopy(val id: String, val key: String)

/** The device's copy of a pending message's file. Its attachment has a `ref` once it is uploaded. */
internal class StoredFile(row: Json) {
    val id = row.string("id")
    var attachment = Attachment(row.child("attachment"))
    var sealed = row.childOrNull("sealed")?.let { SealedCopy(it.string("id"), it.string("key")) }
    val ids get() = setOf(id, uploadId)
    val uploadId get() = sealed?.id ?: id

    /** The type and size of the file [uploadId]. */
    val upload
        get() = if (sealed == null) attachment else Attachment(contentType = CIPHERTEXT_TYPE, size = attachment.size)

    /** The ref of the unfinished upload. */
    var begun = row["begun"] as? String

    /** When the server first issued the ref. */
    var refMs = row.long("ref_ms")
    var progress = 0L
    val sentBytes get() = if (attachment.ref.isEmpty()) progress else attachment.size

    fun setRef(ref: String?) {
        attachment = Attachment(attachment.json.patch("ref" to ref))
        begun = null
    }

    fun toJson() = jsonOf("id" to id, "attachment" to attachment, "ref_ms" to refMs, "begun" to begun)
        .patch("sealed" to sealed?.let { jsonOf("id" to it.id, "key" to it.key) })
}
