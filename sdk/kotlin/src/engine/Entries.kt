// Pure functions that apply a chat's entries to its messages (docs/reference/derived-state.md). Each returns the same
// object if nothing changes.
package parley.engine

import parley.*

/** Later than any time or seq, and safe to add to one. */
internal const val NEVER = 1L shl 53
private const val QUOTE_BYTES = 200
internal val MENTIONS = setOf("mentions", "mention_all")
private const val TRANSLATIONS = "parley.translations"

/** The fields of a message that the encryption library sets. */
internal val END_TO_END = setOf("end_to_end", "undecryptable", "unverified_sender")

/** What an edit replaces in an encrypted message, because its ciphertext has all of the content. */
internal val SEALED = CIPHERTEXT_FIELDS + "stream" + END_TO_END
private val CHANGES = setOf(EntryKind.UNKNOWN, EntryKind.EDITED, EntryKind.DELETED, EntryKind.REACTED, EntryKind.PINNED)
private val CIPHERTEXT = Regex("""[A-Za-z0-9+/]{43}\.[A-Za-z0-9+/]+""")
private val VARIATION_SELECTOR = Regex("[\ufe0e\ufe0f]")

/** The seq of the last entry that this copy reflects. */
internal val Message.asOf get() = json["as_of"] as? Long ?: seq

/** The copy must be fetched again, because an entry changed it without giving the new content. */
internal val Message.stale get() = json.bool("stale")
internal val Message.isDisplayed get() = kind !in CHANGES
internal val Message.canBeLast
    get() = isDisplayed && kind != EntryKind.ROLE && kind != EntryKind.RULES && !metadataOnly && !threadOnly

/** When the message or its quote disappears. */
internal val Message.deadline get() = minOf(endOf(json), endOf(json.child("quote")))

internal fun Message.adds(user: String) = kind == EntryKind.ADDED && user in users
internal fun Message.readsChatFor(user: String) = kind == EntryKind.TEXT && sender == user && !threadOnly && !keepUnread
internal fun Message.names(user: String) = user == sender || user == quote?.sender || user in users || user in mentions
internal fun Message.hasOwnReaction(reaction: String) = reactions.any { it.mine && it.matches(reaction) }
internal fun Message.patch(vararg fields: Field) = Message(json.patch(*fields))

/** An edit keeps the annotations, which win over keys of its own metadata. A new text removes the translations. */
internal fun Message.metadataAfterEdit(edit: Item): Array<Field> {
    val own = edit.frame.childOrNull("metadata") ?: metadata
    val merged = own + metadata.filterKeys { it in patchedKeys }
    val kept = if (edit.editsText && !endToEnd) merged - TRANSLATIONS else merged
    val keys = patchedKeys.filter { it in kept }
    return arrayOf("metadata" to kept.takeIf { it.isNotEmpty() }, "patched_keys" to keys.takeIf { it.isNotEmpty() })
}

internal fun Message.asDeleted(): Message {
    if (deleted) return this
    val rest = Message(json - DELETED_FIELDS - END_TO_END).patch("deleted" to true)
    return if (kind == EntryKind.RENAMED) rest.patch("off" to true) else rest
}

/** Deletes the message for this user only. */
internal fun Message.asHidden() = if (hidden) this else asDeleted().patch("hidden" to true)

/** Removes the content of the messages up to [clearedSeq]. A plaintext quote stays, because the server sends it. */
internal fun Message.withoutCleared(clearedSeq: Long): Message = when {
    clearedSeq == 0L || hidden -> this
    seq <= clearedSeq -> Message(json.filterKeys { it in POSITION_FIELDS }).patch("kind" to EntryKind.TEXT).asHidden()
    endToEnd && (quote?.seq ?: NEVER) <= clearedSeq -> withQuote("body" to null, "undecryptable" to null)
    else -> this
}

/** An edit can encrypt an older plaintext message. Edits and quotes have no content type, so their form decides. */
internal fun Message.withoutCiphertext(isChatEncrypted: Boolean): Message {
    if (endToEnd) return this
    fun hides(text: String?) = text != null && (encrypted || (isChatEncrypted && CIPHERTEXT.matches(text)))
    val message = if (hides(body)) withoutContent() else this
    return if (hides(quote?.body)) message.withQuote("body" to null) else message
}

internal fun Message.asPlaceholder() = withoutContent().withQuote("body" to null)

internal fun Message.withoutExpired(nowMs: Long) = when {
    deadline > nowMs -> this
    endOf(json) <= nowMs -> asDeleted()
    else -> withoutQuotedText()
}

/** Replaces the reaction counts of a channel's post. They do not say which reactions are the user's own. */
internal fun Message.withCounts(counts: List<Reaction>) =
    patch("reactions" to counts.map { it.json.patch("mine" to hasOwnReaction(it.reaction)) })

/** Applies a later entry of the same chat. */
internal fun Message.after(entry: Message, me: String, hasThreads: Boolean = false): Message {
    // The quote of an encrypted reply is built on the device, and can be older than the page that brought the reply.
    if (asOf >= entry.seq) return if (endToEnd) requoted(entry) else this
    val result = when {
        entry.thread == seq -> counted(entry, hasThreads)
        entry.kind == EntryKind.TEXT -> this
        entry.refSeq == seq -> changed(entry, me)
        else -> requoted(entry)
    }
    return if (result === this) this else result.patch("as_of" to entry.seq)
}

/** Updates a root's summary of its replies. As on the server, only a client with threads gets `last_reply_ms`. */
private fun Message.counted(entry: Message, hasThreads: Boolean) = when (entry.kind) {
    EntryKind.TEXT -> patch("replies" to replies + 1, "last_reply_ms" to entry.tsMs.takeIf { hasThreads })
    EntryKind.DELETED -> patch("deleted_replies" to deletedReplies + 1)
    else -> this
}

private fun Message.changed(entry: Message, me: String) = when {
    entry.kind == EntryKind.DELETED && entry.users.isNotEmpty() -> asHidden()
    deleted || entry.kind == EntryKind.DELETED || entry.deleted -> asDeleted()
    entry.kind == EntryKind.REACTED -> reacted(entry, entry.sender == me)
    entry.kind != EntryKind.EDITED -> this
    entry.lacksTextOf(sender) -> patch("stale" to true)
    else -> edited(entry)
}

/** An encrypted edit proves only that its own sender wrote the text. */
private fun Message.lacksTextOf(author: String) = off || (endToEnd && sender != author)

private fun Message.edited(entry: Message): Message {
    val replaced = if (entry.endsStream) STREAMED_FIELDS else EDITED_FIELDS
    val keys = replaced + if (endToEnd || entry.endToEnd) SEALED else emptySet()
    return Message(json - keys + entry.json.filterKeys { it in keys })
}

private fun Message.reacted(entry: Message, isMine: Boolean): Message {
    val all = reactions.toMutableList()
    if (all.none { it.matches(entry.reaction) }) all += Reaction(reaction = entry.reaction)
    val i = all.indexOfFirst { it.matches(entry.reaction) }
    val count = all[i].count + if (entry.off) -1 else 1
    all[i] = Reaction(reaction = all[i].reaction, count = count, mine = if (isMine) !entry.off else all[i].mine)
    return patch("reactions" to all.filter { it.count > 0 })
}

/**
 * A quote without a sender never changes. A deletion with `users` is only for this user, and keeps the quotes that the
 * server builds.
 */
private fun Message.requoted(entry: Message): Message {
    val old = quote ?: return this
    return when {
        old.seq != entry.refSeq || old.sender.isEmpty() || old.deleted -> this
        entry.users.isNotEmpty() && !endToEnd -> this
        entry.kind == EntryKind.DELETED || entry.deleted -> withoutQuotedText()
        entry.kind != EntryKind.EDITED -> this
        entry.lacksTextOf(old.sender) -> patch("stale" to true)
        entry.endsStream -> withQuote("body" to excerpt(entry.body), "expires_ms" to entry.json["expires_ms"])
        else -> withQuote("body" to excerpt(entry.body), "undecryptable" to entry.json["undecryptable"])
    }
}

private fun Message.withoutContent() = Message(json - CIPHERTEXT_FIELDS).patch("content_type" to ENCRYPTED_TYPE)
private fun Message.withoutQuotedText() =
    patch("quote" to quote?.json?.minus(DELETED_QUOTE_FIELDS)).withQuote("deleted" to true, "undecryptable" to null)
private fun Message.withQuote(vararg fields: Field) = patch("quote" to quote?.json?.patch(*fields))
private fun endOf(part: Json) = part.long("expires_ms").takeIf { it > 0 && !part.bool("deleted") } ?: NEVER

private fun Reaction.matches(other: String) =
    reaction.replace(VARIATION_SELECTOR, "") == other.replace(VARIATION_SELECTOR, "")

private fun excerpt(body: String): String {
    val bytes = body.toByteArray()
    if (bytes.size <= QUOTE_BYTES) return body
    return bytes.decodeToString(0, (QUOTE_BYTES downTo 0).first { bytes[it].toInt() and 0xc0 != 0x80 })
}
