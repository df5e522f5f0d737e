package parley.engine

import parley.*

private const val PAUSE_MS = 1_000L // doubles with each failure
private const val PAUSE_MAX_MS = 60_000L
private const val REPORT_MAX = 4000 // code points
private val COPIED = setOf("body", "content_type", "metadata")
private val TEMPORARY = setOf(
    "offline", "busy", "unavailable", "rate_limited", "disk_full", "crashed", "closed", "wrong_user",
    "stale_keys", "stale_device", "locked", "waiting", "no_keys", "identity_changed",
)

private fun notEncrypted() =
    ClientException(ErrorKind.ENCRYPTION_REQUIRED, "the chat is not encrypted; call encryptChat first")

/** A file in the application's own storage. */
private val Attachment.isExternal get() = key == "" && (ref.startsWith("https:") || ref.startsWith("http:"))

/**
 * One step on the way from an outbox item, which holds plaintext, to its request for an encrypted chat. [confirmed] has
 * the edits that the server has accepted.
 */
internal class Sealing(
    private val context: Context,
    private val session: Session,
    private val cache: Cache,
    private val history: HistoryLoader,
    private val item: Item,
    private val confirmed: Overlay,
    private val owner: Owner,
) {
    interface Owner {
        /** The item must be stored, and start again. */
        fun again()
        fun send(frame: Json)

        /** The item is complete without a request. */
        fun keep()
        fun fail(error: ParleyException)
        fun delayChanged()
    }

    private val alarm = context.Alarm(owner::again)
    private var call: Call? = null
    private var isStopped = false
    private val frame get() = item.frame

    fun start() {
        if (!context.encrypts) return owner.fail(cannotEncrypt())
        when (item.type) {
            "draft" -> keepDraft()
            "report" -> find(frame, ::report)
            "chat.leave" -> leave()
            "send" -> withDestination(::send)
            else -> withDestination { edit(checkNotNull(it)) }
        }
    }

    /** Waits as after a temporary failure, and then starts again. */
    fun pause(atLeastMs: Long = 0) =
        alarm.set(maxOf(atLeastMs, minOf(PAUSE_MAX_MS, PAUSE_MS shl minOf(item.sealFailures++, 6))))

    /** Ends a pause. */
    fun resume() {
        if (alarm.isSet) owner.again()
    }

    fun stop() {
        isStopped = true
        alarm.cancel()
        session.requests.forget(call)
    }

    /** An empty draft has no content, and removes one that the server has from before the conversion. */
    private fun keepDraft() {
        val (chat, isEmpty) = frame.string("chat") to frame.string("body").isEmpty()
        cache.encrypted.setDraft(chat, if (isEmpty) null else jsonOf(*item.stateFields.toTypedArray()))
        val isOnServer = cache[chat]?.state?.draft.orEmpty() != ""
        if (isEmpty && isOnServer) owner.send(DraftRequest(chat = chat).frame) else owner.keep()
    }

    /** A moderator cannot read the message, so the report has its text. */
    private fun report(message: Message?) {
        val body = message?.takeIf { it.endToEnd }?.body ?: return owner.send(frame)
        val end = body.offsetByCodePoints(0, minOf(REPORT_MAX, body.codePointCount(0, body.length)))
        owner.send(frame.patch("text" to body.take(end)))
    }

    private fun leave() {
        val next = { _: Any -> if (!isStopped) owner.send(frame) }
        context.act(Action.CallLibrary("flush", jsonOf("chat" to frame["chat"]), Reply(next, next)))
    }

    /** [next] receives null only for a forward out of encryption. */
    private fun withDestination(next: (chat: String?) -> Unit) {
        if (!item.secret && !context.requiresEncryption && !cache.isEncrypted(frame)) return next(null)
        val (chat, to) = cache.encrypted.chatOf(frame) to frame.string("to")
        if (to == "") return if (chat == null) owner.fail(notEncrypted()) else next(chat)
        // A deleted direct chat has no keys to query until it has started again.
        if (chat != null && cache[chat]?.last?.chatDeleted != true) return next(chat)
        val request = ChatCreateRequest(
            clientMsgId = newMessageId(context.serverMs),
            kind = ChatKind.DIRECT,
            members = listOf(to),
            encrypted = true.takeIf { chat == null },
        )
        fun fail(error: ParleyException) = failed(if (error.kind == ErrorKind.CONFLICT) notEncrypted() else error)
        call = session.requests.ask(request, fail = ::fail) {
            cache.markEncrypted(it.chat, to)
            next(it.chat)
        }
    }

    private fun send(chat: String?) {
        frame.childOrNull("forward")?.let { return forward(it, isEncrypted = chat != null) }
        item.files.find { it.sealed == null }?.let { return encryptFile(it) }
        encrypt(checkNotNull(chat), item.frameWithFiles(), edited = null)
    }

    private fun edit(chat: String) = findReadable(frame) { stored ->
        val edited = confirmed.message(stored)
        encrypt(chat, if (item.keepsMentions) frame + edited.json.filterKeys { it in MENTIONS } else frame, edited)
    }

    /** The server cannot forward into or out of encryption. */
    private fun forward(source: Json, isEncrypted: Boolean) {
        val hasContent = with(SendRequest(frame)) { body != "" || contentType != "" || attachments.isNotEmpty() }
        if (hasContent) return owner.fail(ClientException(ErrorKind.INVALID, "a forward has no body, type or files"))
        findReadable(source) { message ->
            if (message.expiresMs == 0L) return@findReadable copy(source.string("chat"), message, isEncrypted)
            owner.fail(ClientException(ErrorKind.DENIED, "a disappearing message cannot be forwarded"))
        }
    }

    /** The copy is stored, because a retry must have the same files. */
    private fun copy(chat: String, message: Message, isEncrypted: Boolean) {
        val (external, uploaded) = message.attachments.partition { it.isExternal }
        val origin = message.forwarded ?: Forwarded(message.json.filterKeys { it in ORIGIN_FIELDS })
        fun copied(files: List<StoredFile>) {
            if (isStopped) return files.forEach { context.act(Action.DeleteFile(it.id)) }
            item.files = files
            item.frame = (message.json.filterKeys { it in COPIED } + frame).patch(
                "forward" to null,
                "attachments" to external.ifEmpty { null },
                "forwarded" to origin.takeIf { isEncrypted },
            )
            owner.again()
        }
        context.act(Action.CopyAttachments(Holder(chat, message.seq), uploaded, Reply(::failed, ::copied)))
    }

    private fun encryptFile(file: StoredFile) {
        fun done(copy: SealedCopy) {
            if (isStopped) return context.act(Action.DeleteFile(copy.id))
            file.sealed = copy
            file.setRef(null) // the plaintext may have been uploaded before the chat was converted
            owner.again()
        }
        context.act(Action.EncryptCopy(file.id, Reply(::failed, ::done)))
    }

    private fun encrypt(chat: String, plaintext: Json, edited: Message?) {
        fun done(result: Json) {
            if (isStopped) return
            setDelay(null)
            owner.send(result.child("fields").patch("type" to item.type))
        }
        val args = jsonOf("chat" to chat, "fields" to plaintext - "type", "edited" to edited)
        item.needsKeys = true
        context.act(Action.CallLibrary("encrypt", args, Reply(::failed, ::done)))
    }

    private fun find(place: Json, next: (Message?) -> Unit) {
        fun done(message: Message?) {
            if (!isStopped) next(message?.takeIf { (place["message_id"] ?: it.messageId) == it.messageId })
        }
        history.find(place.string("chat"), place.long("seq"), Reply(::failed, ::done))
    }

    private fun findReadable(place: Json, next: (Message) -> Unit) = find(place) { message ->
        if (message == null || message.kind != EntryKind.TEXT || message.deleted) {
            return@find owner.fail(ClientException(ErrorKind.NOT_FOUND, "the chat has no message ${place["seq"]}"))
        }
        val reason = message.undecryptable ?: return@find next(message)
        item.needsKeys = true
        val name = if (reason == Undecryptable.NO_KEY) "invalid" else reason.name.lowercase()
        failed(ClientException(name, "this device cannot decrypt the message ${message.seq}", null))
    }

    private fun failed(error: ParleyException) {
        if (isStopped) return
        val afterMs = (error as? ServerException)?.frame?.afterMs ?: 0
        if (afterMs == 0L && error.name !in TEMPORARY) return owner.fail(error)
        setDelay(error)
        pause(afterMs)
    }

    private fun setDelay(error: ParleyException?) {
        if (error?.name == item.delay?.name) return
        item.delay = error
        owner.delayChanged()
    }
}
