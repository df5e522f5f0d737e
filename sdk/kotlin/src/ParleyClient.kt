package parley

import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.filterIsInstance
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import okhttp3.HttpUrl
import okhttp3.OkHttpClient
import parley.engine.*
import java.io.File
import java.nio.file.Files
import java.util.UUID
import kotlin.random.Random

/**
 * One user's connection, cache and outbox on this device. Any thread may call it. Its suspending functions throw a
 * [ParleyException]. Cancelling one stops the wait, but does not withdraw the request.
 */
class ParleyClient private constructor(
    internal val url: HttpUrl,
    internal val http: OkHttpClient,
    internal val shell: Shell,
    private val logouts: Logouts,
    /** The storage was damaged at this start. The cache is loaded again, but unsent changes may be lost. */
    val storageWasRebuilt: Boolean,
) {
    val user: String = shell.read { context.user }
    val device: String = shell.read { session.device }

    /** The server's limits, features and policies. Null before the first session. */
    val server: Welcome? get() = shell.read { session.welcome }
    val connection: StateFlow<Connection> = shell.Observer { session.connection }.flow

    /** The chat list, in display order. An unchanged row stays the same object. */
    val chats: StateFlow<List<Chat>> = shell.Observer { shown(this.chats.sorted).orEmpty() }.flow

    /** The unsent and rejected messages of all chats, oldest first. */
    val pending: StateFlow<List<PendingMessage>> = shell.Observer {
        shown(outbox.pending + actions.pending).orEmpty()
    }.flow

    /** The other unconfirmed changes, such as edits, and the last 100 rejected ones, oldest first. */
    val changes: StateFlow<List<PendingChange>> = shell.Observer { shown(outbox.changes).orEmpty() }.flow

    /** The presence of the users passed to [watch], by user ID. */
    val presence: StateFlow<Map<String, PersonNow>> = shell.Observer { hints.presence }.flow
    val settings: StateFlow<Settings> = shell.Observer { cache.settings }.flow

    /** The option `threads` is on, and a login has used it. Offer their controls only then. It is known offline. */
    val threadsAvailable: StateFlow<Boolean> = shell.Observer { followed.isAvailable }.flow

    /** The threads that the user follows, the one with the latest reply first. */
    val threads: StateFlow<List<ThreadState>> = shell.Observer { shown(followed.view.list).orEmpty() }.flow

    /** The totals of [threads]. The chats' unread counts exclude them. */
    val threadUnread: StateFlow<ThreadUnread> = shell.Observer {
        shown(followed.view.unread) ?: ThreadUnread(0, 0)
    }.flow

    /** New messages, after they are stored. A channel's subscriber gets its posts only while the channel is open. */
    val messages: Flow<Message> = shell.events.filterIsInstance()

    /** The custom events of the open chats. */
    val chatEvents: Flow<ChatEventSent> = shell.events.filterIsInstance()

    /** The user's keys and devices. */
    val encryption = ClientEncryption(shell)

    fun chat(id: String): Chat? = shell.read { shown(this.chats[id]) }

    // ---- the connection ----

    /** Reconnects after the status `CLOSED`, or skips the backoff. */
    fun connect() = shell.update { session.connect() }

    /** Checks the connection, or reconnects at once. Call it when the network changes. */
    fun networkChanged() = shell.update { session.networkChanged() }

    /**
     * Sends queued messages with each login, instead of first learning which chats have become encrypted. This saves a
     * round trip. Call it only if your app has no encrypted chats, because the server would see the rejected text.
     * It has no effect with the option `encryption`.
     */
    fun sendBeforeSync() = shell.update { sendBeforeSync = true }

    /** Closes the connection until [connect] is called. The cache and the outbox keep working. */
    fun disconnect() = shell.update { session.disconnect() }

    /** Reports that the user sees the app, the default. Checks the connection, or reconnects, also after `replaced`. */
    fun foreground() = shell.update {
        session.setActivity(UserActivity.ACTIVE)
        context.tellLibrary("wake") // a suspension has stopped its timer
    }

    /** Reports that the app is hidden, so that the server sends push notifications. */
    fun background() = shell.update { session.setActivity(UserActivity.INACTIVE) }

    /** Stops the client. Unfinished calls fail with `closed`, but the next client still sends the stored outbox. */
    suspend fun close() = shell.order.inTurn { shell.stop() }

    /**
     * Closes the client, and deletes the user's data including unsent messages and keys. Then tries to end the device's
     * push notifications, with a timeout of 5 s per request.
     */
    suspend fun logout(): LogoutResult = shell.order.inTurn { shell.stopWith(::wipe) }

    private suspend fun wipe(rows: Rows): LogoutResult {
        val own = shell.read { registration.credentials }.patch("url" to socketUrl(url))
        val unfinished = shell.read { registration.logouts } + ("logout/$device" to own)
        listOf(
            runCatching { shell.keeper?.let { usingFiles(shell.files.io) { it.spool.wipe() } } },
            runCatching { shell.keyring?.erase() },
            runCatching { rows.wipe(unfinished) },
            runCatching { shell.files.wipe() },
        ).firstNotNullOfOrNull { it.exceptionOrNull() }?.let { throw it }
        val changed = shell.read {
            outbox.clear()
            actions.clear()
            cache.clear()
            followed.clear()
            context.take().changed
        }
        shell.publish(changed)
        return coroutineScope {
            val api = HttpApi(http, "$url", user, shell.read { session.tenant.record }) { own.string("token") }
            if ("token" in own) launch { shell.keyring?.logOut(api) }
            logouts.finish(unfinished, rows)
        }
    }

    private suspend fun begin() {
        if (storageWasRebuilt) shell.log("storage_rebuilt", "the storage was damaged; unsent changes may be lost")
        shell.update { context.save("format") { jsonOf("version" to FORMAT_VERSION) } }
        // `finishLogout` cannot open the storage while this client has it.
        shell.scope.launch { logouts.finishWhileRunning(shell, socketUrl(url), connection) }
        shell.watchSpool()
    }

    // ---- reading ----

    /** Shows a chat: loads its newest messages, and subscribes to typing, posts and streamed text. Close the result. */
    fun open(chat: String) = open(chat, around = null)

    /** Like the other `open`, but starts at the seq [around], for example of a quote, a search result or a push. */
    fun open(chat: String, around: Long?) = show { ChatScreen(this, chat, around ?: 0, peer = null) }

    /** Shows the direct chat with [user], which need not exist yet. Send its messages with `send(to = user)`. */
    fun openDirect(user: String) = show { ChatScreen(this, "", 0, peer = user) }

    private fun show(screen: Engine.() -> Screen): Conversation =
        shell.read { Conversation(this@ParleyClient, shell, screen()) }.also { shell.update {} }

    /** Returns a page of a chat or of a [thread], by default the newest. Offline, it returns what the cache has. */
    suspend fun history(
        chat: String,
        before: Long? = null,
        after: Long? = null,
        around: Long? = null,
        thread: Long? = null,
        limit: Int = PAGE_SIZE.toInt(),
    ): History {
        require(limit in 1..PAGE_MAX) { "limit is $limit; it must be between 1 and $PAGE_MAX" }
        val request = HistoryRequest(
            chat = chat,
            before = before,
            after = after,
            around = around,
            thread = thread,
            limit = limit.toLong(),
            fromStart = if (after == 0L) true else null,
        )
        return page(request)
    }

    internal suspend fun page(request: HistoryRequest): History = shell.call { reply ->
        fun done(page: History) =
            reply.done(outbox.overlay(request.chat).page(page, request, cache[request.chat]?.last))
        history.page(request, Reply(reply.fail, ::done))
    }

    /**
     * Searches one [chat], or all chats, on the server. Emits each page as it arrives, including empty ones, until the
     * search is complete. It waits while the user is rate limited, and sends no request after a cancellation.
     * With the option `encryption`, an encrypted chat has one page, from [searchLocal].
     */
    fun searchPages(
        query: String,
        chat: String? = null,
        after: String? = null,
        limit: Int? = null,
    ): Flow<SearchResults> = searchPages(query, SearchFilters(), chat, after, limit)

    /** Like the other `searchPages`, but returns only the messages that pass the [filters]. */
    fun searchPages(
        query: String,
        filters: SearchFilters,
        chat: String? = null,
        after: String? = null,
        limit: Int? = null,
    ): Flow<SearchResults> = flow {
        var next = after
        do {
            val page = searchPage(filters.request(query, chat, next, limit))
            // A search can overtake a queued request to clear a chat.
            val kept = page.messages.filter { it.seq > (chat(it.chat)?.clearedSeq ?: 0L) }
            emit(if (kept.size == page.messages.size) page else SearchResults(page.json.patch("messages" to kept)))
            next = page.next
        } while (page.next.isNotEmpty())
    }

    private suspend fun searchPage(request: SearchRequest): SearchResults {
        currentCoroutineContext().ensureActive()
        var call: Call? = null
        try {
            return shell.call {
                if (overtakesConversion(request.frame)) return@call it.fail(plaintextRefused())
                call = session.requests.ask(request, QUERY_TIMEOUT_MS, it.fail, it.done)
            }
        } catch (error: ClientException) {
            if (error.kind != ErrorKind.ENCRYPTION_REQUIRED || !encryption.enabled) throw error
            val limit = request.limit.takeIf { it > 0 } ?: PAGE_SIZE
            return SearchResults(messages = searchCache(request, limit.toInt()))
        } finally {
            shell.update { session.requests.forget(call) }
        }
    }

    /**
     * Requests a page of the listed rooms, in no particular order. Pass its `next` as [after], even if the page is
     * empty.
     */
    suspend fun browse(prefix: String? = null, after: String? = null, limit: Int? = null): ChatPage =
        request(ChatBrowseRequest(prefix = prefix, after = after, limit = limit?.toLong()))

    /** Subscribes to the [presence] of at most 200 users, and replaces the previous list. */
    fun watch(users: Iterable<String>) = shell.update { hints.watch(users.toSet()) }

    /** Updates the unread counts and last posts of the subscribed channels. Each new connection does this too. */
    fun refreshChannels() = shell.update { channels.refresh() }

    // ---- changes, which go through the outbox ----

    /** Sends a message to a [chat], or [to] a user. Returns when the server has stored it. */
    suspend fun send(
        chat: String? = null,
        body: String? = null,
        to: String? = null,
        replyTo: Long? = null,
        mentions: List<String>? = null,
        attachments: List<Attachment>? = null,
        metadata: Json? = null,
        clientMsgId: String? = null,
    ): Sent = send(chat, body, to, replyTo, mentions, attachments, metadata, clientMsgId, emptyList())

    /**
     * Like the other `send`. The outbox copies [files], uploads them, and appends them to [attachments]. If the copy
     * fails, the message is not queued. A storage without a known file needs the `directory` of [start] for the copies.
     */
    suspend fun send(
        chat: String? = null,
        body: String? = null,
        to: String? = null,
        replyTo: Long? = null,
        mentions: List<String>? = null,
        attachments: List<Attachment>? = null,
        metadata: Json? = null,
        clientMsgId: String? = null,
        files: List<OutgoingFile>,
    ): Sent = send(chat, body, to, replyTo, mentions, attachments, metadata, clientMsgId, files, threadOnly = false)

    /** Like the other `send`. With [threadOnly], a reply stays in the thread of [replyTo]. */
    suspend fun send(
        chat: String? = null,
        body: String? = null,
        to: String? = null,
        replyTo: Long? = null,
        mentions: List<String>? = null,
        attachments: List<Attachment>? = null,
        metadata: Json? = null,
        clientMsgId: String? = null,
        files: List<OutgoingFile> = emptyList(),
        threadOnly: Boolean,
    ): Sent = send(chat, body, to, replyTo, mentions, attachments, metadata, clientMsgId, files, threadOnly, null)

    /** Like the other `send`. With [poll], [body] has the question and the options, and [react] votes. */
    suspend fun send(
        chat: String? = null,
        body: String? = null,
        to: String? = null,
        replyTo: Long? = null,
        mentions: List<String>? = null,
        attachments: List<Attachment>? = null,
        metadata: Json? = null,
        clientMsgId: String? = null,
        files: List<OutgoingFile> = emptyList(),
        threadOnly: Boolean = false,
        poll: Poll?,
    ): Sent {
        require((chat == null) != (to == null)) { "pass exactly one of chat and to" }
        val message = SendRequest(
            chat = chat,
            to = to,
            body = body,
            replyTo = replyTo,
            mentions = mentions,
            attachments = attachments,
            metadata = metadata,
            clientMsgId = clientMsgId,
            threadOnly = true.takeIf { threadOnly },
            poll = poll,
        )
        return post(message, files)
    }

    /** [first] runs just before the message enters the outbox. */
    internal suspend fun post(message: SendRequest, files: List<OutgoingFile>, first: Engine.() -> Unit = {}): Sent {
        shell.update { cache.target(message.json)?.let { hints.messageSent(it.id) } }
        return enqueue(message, keepsMentions = false, files.toList(), first = first)
    }

    /**
     * Forwards the message [seq] of the chat [from] to a [chat], or [to] a user. Into or out of an encrypted chat, the
     * client sends a copy, and uploads its files again.
     */
    suspend fun forward(from: String, seq: Long, chat: String? = null, to: String? = null): Sent {
        require((chat == null) != (to == null)) { "pass exactly one of chat and to" }
        return enqueue(SendRequest(chat = chat, to = to, forward = MessageAt(chat = from, seq = seq)))
    }

    /** Permanently encrypts a direct chat, or a group whose history is `FROM_JOIN`. Later messages wait for it. */
    suspend fun encryptChat(chat: String): Sent = enqueue(ChatRulesRequest(chat = chat, encrypted = Toggle.ON))

    /** Removes an unsent or rejected message, or one of [changes], from the outbox. Returns false if it is too late. */
    suspend fun cancel(clientMsgId: String): Boolean =
        amend { outbox.cancel(clientMsgId) || actions.cancel(clientMsgId) }

    /** Queues a rejected message or change again. Returns false if there is none with this ID. */
    suspend fun retry(id: String): Boolean = amend { outbox.retry(id) || actions.retry(id) }

    /** Replaces the text of an unsent or rejected message. Returns false if the server may have it; then use [edit]. */
    suspend fun editPending(clientMsgId: String, body: String): Boolean =
        amend { outbox.editPending(clientMsgId, body) || actions.editPending(clientMsgId, body) }

    /** Replaces the text of a message. Without [mentions], the message keeps its mentions. */
    suspend fun edit(chat: String, seq: Long, body: String, mentions: List<String>? = null): Sent =
        enqueue(MessageEditRequest(chat = chat, seq = seq, body = body, mentions = mentions), mentions == null)

    suspend fun delete(chat: String, seq: Long, forMe: Boolean = false): Sent =
        enqueue(MessageDeleteRequest(chat = chat, seq = seq, forMe = forMe))

    suspend fun react(chat: String, seq: Long, reaction: String, off: Boolean = false): Sent =
        enqueue(MessageReactRequest(chat = chat, seq = seq, reaction = reaction, off = off))

    suspend fun pin(chat: String, seq: Long, off: Boolean = false): Sent =
        enqueue(MessagePinRequest(chat = chat, seq = seq, off = off))

    /** Sets the chat's `state.draft` on all of the user's devices. An empty [body] deletes the draft. */
    suspend fun saveDraft(chat: String, body: String, replyTo: Long? = null) {
        enqueue(DraftRequest(chat = chat, body = body, replyTo = replyTo))
    }

    /** Marks a chat as read up to [seq], by default up to its last message. */
    suspend fun read(chat: String, seq: Long? = null) {
        val known = chat(chat)
        val last = known?.last?.seq ?: 0
        val upTo = seq ?: last
        // Skipping a request without effect lets a collector call this for each update without causing another one.
        if (upTo <= (known?.readSeq ?: 0) && known?.state?.markedUnread != true) return
        if (upTo == 0L && known?.cleared == true) return markUnread(chat, off = true)
        enqueue(ReadRequest(chat = chat, seq = upTo, known = if (known?.channel == true) maxOf(upTo, last) else null))
    }

    /**
     * Sets the chat's `state.markedUnread` on all of the user's devices, or clears it with [off]. [seq] becomes
     * `state.unreadSeq`. No count changes.
     */
    suspend fun markUnread(chat: String, seq: Long? = null, off: Boolean = false) {
        enqueue(ChatUnreadRequest(chat = chat, off = off, seq = seq.takeUnless { off }))
    }

    /**
     * Deletes a chat's messages on all of the user's devices, up to [seq] or else the newest known one. The server
     * keeps them for the other members.
     */
    suspend fun clearChat(chat: String, seq: Long? = null) {
        shell.ensureUsable()
        val upTo = seq ?: shell.read { newestSeq(chat) }
        if (upTo == null) throw ClientException(ErrorKind.NOT_FOUND, "the chat $chat is not loaded; check the ID")
        enqueue(ChatClearRequest(chat = chat, seq = upTo), keepsMentions = false, clearsAll = seq == null)
    }

    /**
     * Returns when the server has confirmed or rejected all unsent changes, including those of push handlers. It skips
     * the backoff, and waits for as long as the device is offline. Call it from a background job. With the option
     * `encryption`, it then tries once to deliver the keys that members have missed.
     */
    suspend fun flush() {
        shell.keeper?.importRequests(shell)
        shell.order.inTurn {} // a file may still be on its way into the outbox
        var waiting: Reply<Unit>? = null
        try {
            shell.call<Unit>(hurries = false) { reply ->
                if (!isFlushed || keyFlush.isNeeded) session.wake()
                flushes += reply.also { waiting = it }
            }
        } finally {
            shell.read { waiting?.let(flushes::remove) }
        }
    }

    // ---- any other request ----

    /** Stores a change in the outbox, and retries it until the server accepts or rejects it, also after a restart. */
    suspend fun <R> enqueue(request: Request<R>): R = enqueue(request, keepsMentions = false)

    /** Sends a request without storing it. Retries for [timeoutMs], and then fails with `offline`. */
    suspend fun <R> request(request: Request<R>, timeoutMs: Long = QUERY_TIMEOUT_MS): R =
        submit(request, timeoutMs, Origin.PLAIN)

    internal suspend fun <R> submit(request: Request<R>, timeoutMs: Long, origin: Origin): R = shell.call { reply ->
        val (frame, calledMs) = outbox.frameOf(request) to context.serverMs
        if (origin == Origin.PLAIN && overtakesConversion(frame)) return@call reply.fail(plaintextRefused())
        val lastItem = session.requests.lastItem
        fun fail(error: ParleyException) {
            outbox.unstoredFailed(frame, lastItem)
            reply.fail(error)
        }
        val confirming = Reply<Json>(::fail) {
            confirmed(frame, it, calledMs)
            reply.done(request.readResponse(it))
        }
        submit(frame, confirming, timeoutMs, origin)
    }

    private suspend fun <R> enqueue(
        request: Request<R>,
        keepsMentions: Boolean,
        files: List<OutgoingFile> = emptyList(),
        clearsAll: Boolean = false,
        first: Engine.() -> Unit = {},
    ): R {
        var copies = emptyList<StoredFile>()
        val copy = suspend {
            shell.ensureUsable() // no copy may appear after a logout
            copies = shell.files.copy(files)
        }
        return shell.order.inTurn(copy.takeIf { files.isNotEmpty() }) {
            val response = shell.call<Json> {
                first()
                outbox.add(request, it, keepsMentions, files = copies, clearsAll = clearsAll)
            }
            request.readResponse(response)
        }
    }

    private suspend fun amend(work: Engine.() -> Boolean): Boolean =
        shell.order.inTurn { shell.call { it.done(work()) } }

    companion object {
        /**
         * Loads the cache and starts connecting, without waiting for the network.
         *
         * [url] is the server's address, such as `https://chat.example.com`. [token] returns a new JWT for [user], and
         * is called again before that one expires. The client closes [storage]. [random] is the source of jitter.
         */
        suspend fun start(
            url: String,
            user: String,
            token: suspend () -> String,
            storage: ParleyStorage,
            cacheLimits: CacheLimits = CacheLimits(),
            http: OkHttpClient = defaultHttp,
            transport: Transport = Transport { address, listener -> OkHttpSocket(http, address, listener) },
            dispatcher: CoroutineDispatcher = Dispatchers.Default,
            clock: ParleyClock = ParleyClock(),
            random: () -> Double = Random::nextDouble,
        ): ParleyClient =
            start(url, user, token, storage, cacheLimits, http, transport, dispatcher, clock, random, directory = null)

        /**
         * Like the other `start`, with more options. [directory] is shared with [ParleyBackground]. With
         * [inBackground], the user is not active until [foreground]. [log] receives diagnostic events, on any thread.
         * The newest messages of the first [prefetchChats] chats are loaded in advance. [ioDispatcher] accesses the
         * directory and the files. With [pendingInList], the rows of [chats] include the unsent messages.
         * [fileCacheBytes] limits the downloaded and sent files that stay on the device. With [encryption], the client
         * reads and writes end-to-end encrypted chats. With [threads], a chat omits its thread-only replies, which
         * [openThread] shows. With [tenant], the storage of another tenant fails with `wrong_user` here, instead of at
         * the first token. After the server has rejected a token, [freshToken] replaces [token] until it has returned
         * one. It must not use a cache.
         */
        suspend fun start(
            url: String,
            user: String,
            token: suspend () -> String,
            storage: ParleyStorage,
            cacheLimits: CacheLimits = CacheLimits(),
            http: OkHttpClient = defaultHttp,
            transport: Transport = Transport { address, listener -> OkHttpSocket(http, address, listener) },
            dispatcher: CoroutineDispatcher = Dispatchers.Default,
            clock: ParleyClock = ParleyClock(),
            random: () -> Double = Random::nextDouble,
            directory: File? = null,
            log: (event: String, detail: String) -> Unit = { _, _ -> },
            inBackground: Boolean = false,
            prefetchChats: Int = 20,
            uploader: Uploader = OkHttpUploader(http),
            ioDispatcher: CoroutineDispatcher = Dispatchers.IO,
            pendingInList: Boolean = false,
            fileCacheBytes: Long = 256L shl 20,
            encryption: EncryptionOptions? = null,
            threads: Boolean = false,
            tenant: String? = null,
            freshToken: (suspend () -> String)? = null,
        ): ParleyClient {
            require(prefetchChats >= 0) { "prefetchChats is $prefetchChats; it must not be negative" }
            require(fileCacheBytes >= 0) { "fileCacheBytes is $fileCacheBytes; it must not be negative" }
            val base = baseUrl(url)
            val isRequired = encryption?.required == true
            val context = Context(user, random, ::newId, encryption != null, isRequired, threads, tenant)
            context.wallMs = clock.wallMs
            val rows = Rows(storage)
            var shell: Shell? = null
            try {
                val stored = withContext(dispatcher) { rows.load() }
                val keyFile = encryption?.let {
                    requireNotNull(it.keyFile ?: rows.sibling("keys")) { "this storage needs the option keyFile" }
                }
                suspend fun folder(name: String) =
                    rows.sibling(name) ?: directory?.resolve("parley-$name") ?: keyFile?.let { File("$it.$name") }
                val (copies, cache) = folder("files") to folder("cache")
                val resumable = uploader as? FileTransport
                val files = DeviceFiles(copies, cache, base, uploader, resumable ?: OkHttpFiles(http), ioDispatcher)
                val bytes = if (cache == null) 0 else fileCacheBytes
                val resumes = resumable != null
                val options = Options(cacheLimits, prefetchChats, pendingInList, bytes, resumes, files::pathOf)
                val engine = withContext(dispatcher) { Engine(context, stored, options) }
                val keeper = directory?.let { usingFiles(ioDispatcher) { SpoolKeeper(Spool(it), engine, "$base") } }
                withContext(dispatcher) { files.reconcile(engine) }
                context.now = clock.elapsedMs
                if (inBackground) engine.session.setActivity(UserActivity.INACTIVE)
                engine.session.connect() // first, so that `connection` never starts as CLOSED
                val connect = { listener: SocketListener -> transport.open(socketUrl(base), listener) }
                val fresh = freshToken ?: token
                val fetch: suspend (Boolean) -> String = { isRejected -> if (isRejected) fresh() else token() }
                shell = Shell(engine, rows, files, clock, dispatcher, connect, fetch, keeper, log, encryption, keyFile)
                val logouts = Logouts(http, transport, clock)
                return ParleyClient(base, http, shell, logouts, rows.wasRebuilt).also { it.begin() }
            } catch (error: Exception) {
                withContext(NonCancellable) { shell?.stop() ?: rows.close() }
                throw error
            }
        }

        /**
         * Whether the key file of [storage], or [keyFile], exists. If it does, a missing store key may only be
         * unavailable, and must not be replaced. The result is also true if the system does not say. It opens neither
         * file.
         */
        fun hasKeyFile(storage: ParleyStorage, keyFile: File? = null): Boolean {
            val file = keyFile ?: (storage as? SqliteStorage)?.file?.let { File("$it.keys") }
            return !Files.notExists(requireNotNull(file) { "this storage needs a keyFile" }.toPath())
        }

        /** Retries the unfinished logouts in [storage], and closes it. */
        suspend fun finishLogout(
            storage: ParleyStorage,
            http: OkHttpClient = defaultHttp,
            transport: Transport = Transport { address, listener -> OkHttpSocket(http, address, listener) },
        ): LogoutResult {
            val rows = Rows(storage)
            try {
                return Logouts(http, transport, ParleyClock()).finish(logoutsIn(rows.load()), rows)
            } finally {
                withContext(NonCancellable) { rows.close() }
            }
        }
    }
}

internal fun newId() = "${UUID.randomUUID()}".replace("-", "")
