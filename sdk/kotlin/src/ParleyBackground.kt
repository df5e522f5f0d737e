package parley

import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.Dispatchers
import okhttp3.OkHttpClient
import parley.engine.*
import java.io.File

private const val FETCH_MAX = 20L
private const val FETCH_THREADS = 5L
private val LEFT_FOR_CLIENT = setOf(ErrorKind.ENCRYPTION_REQUIRED, ErrorKind.CONFLICT)
private val REFUSALS = setOf(ErrorKind.ENCRYPTION_REQUIRED, ErrorKind.WRONG_USER)

/**
 * A notification's chat, without `last`, and its newest unread messages in ascending order. With the client's option
 * `threads`, they include the unread replies of up to 5 followed threads.
 */
data class PushContent(val chat: ChatSummary, val messages: List<Message>)

/**
 * Acts on push notifications from any thread or process. It uses neither a session nor the client's storage.
 * `directory` is the one that the app passes to [ParleyClient.start]. [token] is called once per operation. If
 * the server rejects that token, the request is repeated with one from [freshToken].
 */
class ParleyBackground
internal constructor(
    directory: File,
    private val token: suspend () -> String,
    private val http: OkHttpClient,
    private val clock: ParleyClock,
    private val io: CoroutineDispatcher,
    private val previews: PreviewOptions?,
    private val freshToken: (suspend () -> String)? = null,
) {
    constructor(
        directory: File,
        token: suspend () -> String,
        http: OkHttpClient = defaultHttp,
        freshToken: (suspend () -> String)? = null,
    ) : this(directory, token, http, ParleyClock(), Dispatchers.IO, null, freshToken)

    /** With [previews], [fetch] decrypts. */
    constructor(
        directory: File,
        token: suspend () -> String,
        http: OkHttpClient = defaultHttp,
        previews: PreviewOptions?,
        freshToken: (suspend () -> String)? = null,
    ) : this(directory, token, http, ParleyClock(), Dispatchers.IO, previews, freshToken)

    private val spool = Spool(directory)

    /** Loads what a notification is about, given FCM's `data`. Returns null if it names no chat. */
    suspend fun fetch(payload: Json): PushContent? {
        val api = api(payload)
        val subject = Subject(payload, api.account.hasThreads)
        val chat = when {
            subject.chat != "" -> api.request(ChatGetRequest(chat = subject.chat))
            subject.hash != "" -> search(api, subject.hash) ?: return null
            else -> return null
        }
        // Over HTTP, a page has thread-only replies even if the client has no threads.
        val page = api.request(HistoryRequest(chat = chat.chat, limit = FETCH_MAX, messagesOnly = true, main = true))
        val (summary, inChat) = unreadIn(chat, page, api.account.user)
        val replies = if (api.account.hasThreads) unreadReplies(api, chat.chat) else emptyList()
        // The user's own message can be unread, but causes no notification.
        val others = (inChat + replies).filter { it.sender != api.account.user }
        val unread = others.distinctBy { it.seq }.sortedBy { it.seq }.map { Message(it.json.withoutForgedFields()) }
        val isEncrypted = chat.encrypted || chat.chat in api.account.encrypted
        val decrypted = previews?.takeIf { isEncrypted }?.decrypt(chat.chat, unread, api::send, clock)
        return PushContent(summary, decrypted ?: unread.map { it.withoutCiphertext(isEncrypted) })
    }

    /**
     * Stores a reply to a notification, given FCM's `data`, and tries to send it. Returns null if it is left for the
     * client to send, as in an encrypted chat. If it is rejected, this throws, and the client shows it in `pending`.
     * With the client's option `threads`, the answer to a reply in a followed thread stays in that thread.
     */
    suspend fun reply(payload: Json, body: String, clientMsgId: String? = null): Sent? {
        val api = api(payload)
        val id = clientMsgId.orEmpty().ifEmpty { newMessageId(api) }
        val action = actionOn(api, payload, "send", clock.wallMs, "body" to body, "client_msg_id" to id)
        return deliver(api, action, keepsRejected = true) { file ->
            if (api.account.secretChats.any { action.subject.names(it, api::hashOf) }) throw cannotEncrypt()
            send(api, action.message(chatOf(api, action.subject)), file)
        }
    }

    /**
     * Marks the messages of a notification as read, given FCM's `data`. Those are the ones up to its `seq`, or else up
     * to the device's time [receivedMs], by default now. Returns false if the request is left for the client to send.
     * With the client's option `threads`, a notification about a reply in a followed thread marks only that thread.
     */
    suspend fun markRead(payload: Json, receivedMs: Long? = null): Boolean {
        val api = api(payload)
        val action = actionOn(api, payload, "read", receivedMs ?: clock.wallMs)
        return deliver(api, action) {
            val chat = chatOf(api, action.subject)
            val read: Request<*>? = action.readMark(chat)
                ?: findRead(api, chat, receivedMs?.plus(api.account.skewMs) ?: NEVER)
            if (read != null) api.request(read)
        } != null
    }

    /** Stores a message, and tries to send it. Returns null if it is left for the client to send. */
    suspend fun reply(chat: String, body: String, replyTo: Long? = null): Sent? = reply(chat, body, replyTo, null)

    /** The same, with the `messageId` of the message [replyTo], whose seq a restore from backup may reuse. */
    suspend fun reply(chat: String, body: String, replyTo: Long?, replyToId: String?): Sent? {
        val api = api()
        if (chat in api.account.encrypted && !api.account.encrypts) throw cannotEncrypt()
        val id = newMessageId(api)
        val message = SendRequest(chat = chat, body = body, replyTo = replyTo, replyToId = replyToId, clientMsgId = id)
        return deliver(api, message) { send(api, message, it) }
    }

    /** Marks a chat as read up to [seq]. Returns false if the request is left for the client to send. */
    suspend fun markRead(chat: String, seq: Long): Boolean = markRead(chat, seq, null)

    /** The same, with the ID of the message [seq], whose seq a restore from backup may reuse. */
    suspend fun markRead(chat: String, seq: Long, messageId: String?): Boolean {
        val api = api()
        val request = ReadRequest(chat = chat, seq = seq, messageId = messageId)
        return deliver(api, request) { api.request(request) } != null
    }

    private suspend fun api(payload: Json = emptyMap()): Api {
        val account = usingFiles(io) { spool.readAccount() }
            ?: throw ClientException(ErrorKind.CLOSED, "no user is logged in")
        account.tenant.refusalOfName(tenantIn(payload))?.let { throw it }
        return Api(account.copy(tenant = account.tenant.adopting(tenantIn(payload))))
    }

    private fun newMessageId(api: Api): String = newMessageId(clock.wallMs + api.account.skewMs)

    private fun actionOn(api: Api, payload: Json, type: String, atMs: Long, vararg fields: Field): PushAction {
        val subject = Subject(payload, api.account.hasThreads)
        return PushAction(jsonOf("type" to type, "push" to subject.toJson(), "at_ms" to atMs, *fields))
    }

    /** Most payloads do not name their thread. */
    private suspend fun unreadReplies(api: Api, chat: String): List<Message> {
        val items = try {
            api.request(ThreadsRequest(chat = chat, unread = true, limit = FETCH_THREADS)).threads
        } catch (error: ServerException) {
            if (error.isTemporary) throw error
            return emptyList() // the server has no threads
        }
        return items.flatMap { item ->
            val page = api.request(HistoryRequest(chat = chat, thread = item.thread, limit = FETCH_MAX))
            page.messages.filter { it.thread > 0 && it.isUnreadAfter(item.readSeq) }
        }
    }

    private suspend fun chatOf(api: Api, subject: Subject): String =
        subject.chat.takeIf { subject.names(it, api::hashOf) } ?: search(api, subject.hash)?.chat ?: throw noSuchChat()

    private suspend fun search(api: Api, hash: String): ChatSummary? {
        var next = ChatsRequest(limit = FETCH_MAX)
        while (true) {
            val page = api.request(next)
            page.chats.find { api.hashOf(it.chat) == hash }?.let { return it }
            next = pageAfter(page) ?: return null
        }
    }

    private suspend fun findRead(api: Api, chat: String, serverMs: Long): ReadRequest? {
        var before: Long? = null
        while (true) {
            val page = api.request(messagesBefore(chat, before))
            page.readUntil(chat, serverMs)?.let { return it }
            before = page.continuesBefore ?: return null
        }
    }

    /** A running client may send the spooled request too. The server deduplicates it. */
    private suspend fun <R> deliver(
        api: Api,
        work: Model,
        keepsRejected: Boolean = false,
        send: suspend (File) -> R,
    ): R? {
        try {
            val file = usingFiles(io) { spool.add(work) }
            try {
                return send(file).also { usingFiles(io) { file.delete() } }
            } catch (error: ParleyException) {
                // Only the client can encrypt, because it has the key file. After a conflict, it has done so already.
                val needsClient = error.kind in LEFT_FOR_CLIENT && api.account.encrypts
                if (error.isTemporary || needsClient) return null
                if (!keepsRejected || error.kind == ErrorKind.WRONG_USER) usingFiles(io) { file.delete() }
                throw error
            }
        } finally {
            spool.signal()
        }
    }

    private suspend fun send(api: Api, message: SendRequest, file: File): Sent {
        if (api.account.requiresEncryption || message.chat in api.account.secretChats) throw cannotEncrypt()
        val summary = api.request(ChatGetRequest(chat = message.chat))
        if (summary.encrypted) throw cannotEncrypt()
        if (summary.unavailable) throw ClientException(ErrorKind.OFFLINE, "the chat is unavailable")
        sendEarlier(api, message.chat, file)
        return api.request(message)
    }

    private suspend fun sendEarlier(api: Api, chat: String, own: File) {
        for ((file, work) in usingFiles(io) { spool.list() }.filter { (file) -> file < own }) {
            val request: Request<*> = when (work) {
                is PushAction if work.isReply && work.subject.names(chat, api::hashOf) -> work.message(chat)
                is Request<*> if work.json["chat"] == chat -> work
                else -> continue
            }
            try {
                api.request(request)
                usingFiles(io) { file.delete() }
            } catch (error: ParleyException) {
                if (error.isTemporary) throw error // a rejected message stays, so that the client shows it in `pending`
            }
        }
    }

    private inner class Api(val account: SpoolAccount) :
        HttpApi(http, account.url, account.user, account.tenant, freshToken, token) {
        fun hashOf(chat: String) = pushHash(account.device, chat)
    }
}

/** Applies the unread rule of docs/reference/derived-state.md to a chat's newest messages. */
private fun unreadIn(chat: ChatSummary, page: MessagePage, me: String): PushContent {
    val newest = page.messages
    val own = newest.findLast { it.readsChatFor(me) || it.adds(me) }
    val position = if (chat.role == Role.NONE) NEVER else maxOf(chat.readSeq, own?.seq ?: 0)
    val unread = newest.filter { it.isUnreadAfter(position) }
    val isComplete = !page.hasMore || newest.any { it.seq <= position }
    val summary = chat.json.patch("last" to null, "unread" to if (isComplete) unread.size.toLong() else chat.unread)
    return PushContent(ChatSummary(summary), unread)
}

/** An imported message has no `count`. */
private fun Message.isUnreadAfter(position: Long) =
    kind == EntryKind.TEXT && seq > position && !deleted && !silent && (count > 0 || threadOnly)

private val ParleyException.isTemporary
    get() = if (this is ServerException) frame.retry != Retry.NO else kind !in REFUSALS
