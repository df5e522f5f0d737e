package parley.engine

import parley.*

private val KINDS = mapOf(
    "message.edit" to EntryKind.EDITED,
    "message.delete" to EntryKind.DELETED,
    "message.react" to EntryKind.REACTED,
)
private val DEFAULTS = setOf<Any?>(null, false, 0L, "")

private val Item.isOn get() = !frame.bool("off")
internal val Item.isOverlaid get() = type in KINDS || type == "message.pin" || stateFields.isNotEmpty()

/** The fields of the chat's state that the request sets. */
internal val Item.stateFields: List<Field>
    get() = when (type) {
        "draft" if frame.string("body").isEmpty() -> listOf("draft" to null, "draft_reply_to" to null)
        "draft" -> listOf("draft" to frame["body"], "draft_reply_to" to frame["reply_to"])
        "chat.pin" -> listOf("pinned" to isOn)
        "chat.archive" -> listOf("archived" to isOn)
        "chat.mute" -> listOf("muted_until_ms" to frame["until_ms"])
        "chat.unread" -> listOf("marked_unread" to isOn, "unread_seq" to frame["seq"].takeIf { isOn })
        "read", "chat.clear" -> listOf("marked_unread" to false, "unread_seq" to null)
        else -> emptyList()
    }.map { (key, value) -> key to value.takeIf { it !in DEFAULTS } }

/** Whether the cache shows the effect of this confirmed item. A reaction in a channel has no entry. */
internal fun Item.isIn(chat: ChatRecord) = when {
    type == "message.react" && chat.summary.channel -> false
    type == "message.pin" && chat.outdated -> false
    stateFields.isEmpty() -> chat.has(checkNotNull(sent).seq) || isUnreportedIn(chat)
    else -> stateFields.all { (key, value) -> value == chat.state?.json?.get(key).takeIf { it !in DEFAULTS } }
}

/** Without cached messages, the device learns only of a chat's `last`, which is never a thread-only reply. */
private fun Item.isUnreportedIn(chat: ChatRecord) = frame.bool("thread_only") && chat.timeline.head == 0L

/**
 * Applies the outbox's changes to the views of one chat. The result is never stored, so a rejected change is rolled
 * back by leaving it out.
 */
internal class Overlay(private val items: List<Item>, private val me: String, confirmedSeq: Long = 0) {
    private val clears: List<Item> = items.filter { it.type == "chat.clear" }

    /** The entries up to this seq are hidden. A queued request deletes nothing, because it can fail. */
    val clearedSeq: Long = clears.fold(confirmedSeq) { seq, item -> maxOf(seq, item.seq) }

    /** The number of messages up to the bound of the queued requests. */
    val clearedCount: Long get() = clears.maxOfOrNull { it.mark.count } ?: 0L

    /** The highest read position. */
    val read get() = items.asReversed().filter { it.type == "read" }.maxByOrNull { it.seq }?.mark

    fun message(cached: Message) = items.fold(cached, ::changed)
    fun shown(cached: Message?): Message? = cached?.takeIf { it.seq > clearedSeq }?.let(::message)
    fun messages(cached: Collection<Message>?): List<Message> = cached.orEmpty().mapNotNull(::shown)

    /** Whether all entries before [seq] are cleared. */
    fun clearsBefore(seq: Long?): Boolean = clearedSeq > 0 && seq != null && seq <= clearedSeq + 1

    /** [last] is the chat's last message. */
    fun page(page: History, request: HistoryRequest, last: Message?): History {
        val start = page.messages.find { it.seq != request.thread }?.seq
            ?: request.before.takeIf { it > 0 }
            ?: last?.takeIf { request.thread == 0L }?.let { it.seq + 1 }
        val isAtStart = !request.isForward && clearsBefore(start)
        return History(messages(page.messages), page.hasMore && !isAtStart, page.cached)
    }

    fun state(cached: ChatState): ChatState {
        if (items.isEmpty() && clearedSeq == 0L) return cached
        val changed = cached.json.patch(*items.flatMap { it.stateFields }.toTypedArray())
        return ChatState(changed.patch("cleared_seq" to clearedSeq.takeIf { it > 0 }))
    }

    fun summary(cached: ChatSummary): ChatSummary {
        val pinned = items.fold(cached.pinned) { seqs, item ->
            when (item.type) {
                "message.pin" -> if (item.isOn) (seqs + item.seq).distinct() else seqs - item.seq
                "message.delete" if !item.frame.bool("for_me") -> seqs - item.seq
                else -> seqs
            }
        }.filter { it > clearedSeq }
        return if (pinned == cached.pinned) cached else ChatSummary(cached.json.patch("pinned" to pinned))
    }

    /** Applies the entry that the server will create. */
    private fun changed(message: Message, item: Item): Message {
        val kind = KINDS[item.type]
        if (kind == null || (message.seq != item.seq && message.quote?.seq != item.seq)) return message
        val frame = item.frame
        if ("metadata_patch" in frame) return message // only the server can write annotations
        if (message.seq == item.seq && (frame["message_id"] ?: message.messageId) != message.messageId) return message
        if (kind == EntryKind.REACTED && message.hasOwnReaction(frame.string("reaction")) == item.isOn) return message
        val keepsText = kind == EntryKind.EDITED && !item.editsText
        if (keepsText && message.seq != item.seq) return message
        val kept = if (keepsText || item.keepsMentions) message.json.filterKeys { it in MENTIONS } else emptyMap()
        val isReadable = message.endToEnd && !message.encrypted
        val sealed = if (isReadable) message.json.filterKeys { it in SEALED } else emptyMap()
        val entry = Message(frame + kept + sealed).patch(
            "kind" to kind,
            "seq" to message.asOf + 1,
            "ref_seq" to item.seq,
            "sender" to me,
            "body" to if (keepsText) message.body else frame["body"],
            "edited_ms" to item.createdMs,
            "unedited" to null,
            *message.metadataAfterEdit(item),
            "users" to listOf(me).takeIf { frame.bool("for_me") },
        )
        return message.after(entry, me)
    }
}
