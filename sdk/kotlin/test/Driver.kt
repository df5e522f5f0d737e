// The driver for the conformance suite (sdk/conformance/README.md). It drives the client through its public API.
package parley.test

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.launchIn
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import parley.*
import java.io.ByteArrayOutputStream
import java.io.File
import java.io.IOException

private val CAPABILITIES = listOf(
    "changes", "files", "pending", "prefetch", "around", "direct", "phone", "search",
    "push_actions", "push_secret", "suspension", "pending_list", "offline_threads", "resume", "file_cache", "photos",
    "encryption", "threads", "search_filters", "active_threads", "thread_roots", "unread_seq", "phone_encryption",
    "clear", "polls", "browse", "changed_fields",
)

fun main(arguments: Array<String>) {
    val commands = System.`in`.bufferedReader().lineSequence().map { checkNotNull(decode(it)) }
    if (arguments.isEmpty()) return simulate(commands)
    if (arguments[0] == "finish_logout") {
        return println(runBlocking { ParleyClient.finishLogout(SqliteStorage(arguments[3])) }.word)
    }
    val (_, url, user, token, path) = arguments
    runBlocking(Dispatchers.IO) {
        val shared = File("$path.shared")
        val live = arguments.getOrNull(5)?.let { LiveEncryption(it, File("$path.preview")) }
        val client = ParleyClient.start(
            url,
            user,
            { token },
            SqliteStorage(path),
            directory = shared,
            encryption = live?.options,
            threads = !System.getenv("PARLEY_THREADS").isNullOrEmpty(),
        )
        val fresh = System.getenv("PARLEY_FRESH_TOKEN") ?: token
        val handler = ParleyBackground(shared, { token }, previews = live?.previews, freshToken = { fresh })
        val app = App(client, this, handler, null) { println(encode(listOf(it))) }
        app.storage = SqliteStorage(path)
        commands.forEach(app::execute)
        client.close()
    }
}

private val LogoutResult.word
    get() = if (this == LogoutResult.DELETE_PUSH_TOKEN) "deletePushToken" else name.lowercase()

private fun simulate(commands: Sequence<Json>) {
    var world = World(0, emptyList())
    lateinit var app: App
    fun start(command: Json) {
        val writes = world.writes.take(command.long("writes").toInt())
        world = World(command.long("now_ms"), writes.map { if (command.bool("without_tenant")) it - "tenant" else it })
        val handler = (command["directory"] as String?)?.let { world.handler(File(it)) }
        world.scope.launch {
            try {
                app = App(world.start(command), world.scope, handler, world, world.effects::add)
            } catch (error: ParleyException) {
                world.effects.add(jsonOf("is" to "start_failed", "error" to error.name))
            }
        }
    }
    for (command in commands) {
        when (command["do"]) {
            "start" -> start(command)
            "token" if command.bool("ended") -> world.token.completeExceptionally(SessionEnded())
            "token" if "error" in command -> world.token.completeExceptionally(IOException(command.string("error")))
            "token" -> world.token.complete(command.string("token"))
            "opened" -> world.listener?.opened()
            "receive" -> world.listener?.received(command.string("text"))
            "closed" -> world.listener.also { world.listener = null }?.closed(command.long("code").toInt(), "")
            "tick" -> world.advance(command.long("ms"))
            "suspend" -> world.wallMs += command.long("ms")
            "http" -> world.http.receive(command)
            "crypto" -> world.crypto.receive(command)
            "put_progress" -> world.put.progress(command.long("bytes"))
            "put_done" -> world.put.done(command.long("status").toInt())
            else -> app.execute(command)
        }
        world.advance(0)
        println(encode(world.effects))
        world.effects.clear()
    }
}

/** Executes `call` and `view`. */
private class App(
    val client: ParleyClient,
    val scope: CoroutineScope,
    val handler: ParleyBackground?,
    val world: World?,
    val report: (Json) -> Unit,
) {
    var storage: ParleyStorage = MemoryStorage()
    private var conversation: Conversation? = null
    private val encryption = EncryptionApp(client.encryption, scope)
    private var search: Job? = null
    private var rootWatch: Job? = null
    private var watchedRoot: Message? = null
    private val searchPages = mutableListOf<SearchResults>()

    fun execute(command: Json) {
        if (command["do"] == "view") return report(jsonOf("is" to "view", "value" to view()))
        scope.launch(start = CoroutineStart.UNDISPATCHED) {
            val outcome = try {
                "value" to call(command.string("method"), command.child("args"))
            } catch (error: ParleyException) {
                "error" to error.name
            }
            report(jsonOf("is" to "result", "id" to command["id"], outcome))
        }
    }

    private suspend fun call(method: String, args: Json): Json? = with(Message(args)) {
        when (method) {
            "send" -> return send(SendRequest(args)).json
            "history" -> return history(args).let { jsonOf("messages" to it.messages, "has_more" to it.hasMore) }
            "cancel" -> client.cancel(clientMsgId)
            "edit" -> client.edit(chat, seq, body)
            "edit_metadata" -> client.enqueue(MessageEditRequest(args))
            "delete" -> client.delete(chat, seq, args.bool("for_me"))
            "react" -> client.react(chat, seq, reaction, off)
            "read" -> client.read(chat, seq)
            "read_all" -> client.enqueue(ReadAllRequest())
            "reply_in_thread" -> return replyInThread(args).json
            "follow_thread" -> client.followThread(chat, thread, off)
            "read_thread" -> client.readThread(chat, thread, args["seq"] as Long?)
            "thread_root" -> return jsonOf("root" to client.threadRoot(chat, thread)?.json.orEmpty())
            "watch_root" -> watchRoot(chat, thread)
            "hold_roots" -> args.list<String>("chats").forEach { client.watchThreadRoot(it, 1).launchIn(scope) }
            "active_threads" -> return jsonOf("threads" to client.activeThreads(chat, args.limit))
            "clear_chat" -> client.clearChat(chat, args["seq"] as Long?)
            "browse" -> return client.browse(args["prefix"] as String?, args["after"] as String?, args.limit).json
            "set_listed" -> client.enqueue(ChatRulesRequest(chat = chat, listed = if (off) Toggle.OFF else Toggle.ON))
            "save_settings" -> client.enqueue(SettingsRequest(args))
            "set_status" -> client.enqueue(StatusRequest(args))
            "set_audience" -> client.enqueue(AudienceRequest(args))
            "set_card" -> client.enqueue(CardSetRequest(args))
            "mark_unread" -> client.markUnread(chat, args["seq"] as Long?, off)
            "pin" -> client.pin(chat, seq, off)
            "pin_chat" -> client.enqueue(ChatPinRequest(args))
            "draft" -> client.saveDraft(chat, body, args["reply_to"] as Long?)
            "retry" -> client.retry(clientMsgId)
            "edit_pending" -> client.editPending(clientMsgId, body)
            "cancel_change" -> client.cancel(client.changes.value[args.long("index").toInt()].id)
            "retry_change" -> client.retry(client.changes.value[args.long("index").toInt()].id)
            "push_reply", "push_read", "push_fetch", "resolve_push" -> return push(method, args)
            "register_push" -> client.enqueue(DevicePushRequest(args.patch("platform" to PushPlatform.APNS)))
            "download" -> return download(DownloadRequest(args))
            "clear_file_cache" -> client.clearFileCache()
            "logout" -> return jsonOf("result" to client.logout().word)
            "encryption" -> return encryption.call(args)
            "unlock_store_key" -> world?.crypto?.isStoreKeyLocked = false
            "create_chat" -> return client.enqueue(ChatCreateRequest(args)).json
            "upload" -> args.string("text").toByteArray().run { client.upload(size.toLong(), chat) { inputStream() } }
            "encrypt_chat" if "unstored" in args -> client.request(ChatRulesRequest(chat = chat, encrypted = Toggle.ON))
            "encrypt_chat" -> return client.encryptChat(chat).json
            "forward" -> return forward(args).json
            "report" -> client.enqueue(ReportRequest(args))
            "reports" -> return client.request(ReportsRequest()).json
            "leave" -> client.enqueue(ChatLeaveRequest(args))
            "delete_chat" -> client.enqueue(ChatDeleteRequest(args))
            "add_members" -> client.enqueue(ChatAddRequest(args))
            "remove_members" -> client.enqueue(ChatRemoveRequest(args))
            "ban" -> client.enqueue(ChatBanRequest(args))
            "end_timer" -> client.enqueue(ChatRulesRequest(chat = chat, noDisappear = true))
            "flush" -> client.flush()
            "has_key_file" -> return jsonOf("exists" to ParleyClient.hasKeyFile(storage, world?.crypto?.keyFile))
            "give_recovery_key" -> world?.crypto?.giveRecoveryKey(args)
            "stream" -> client.sendStream(flowOf(args.string("text")), chat)
            "search_local" -> return searchLocal(SearchRequest(args))
            "search" -> search(args)
            "cancel_search" -> search?.cancel()
            "open" -> open(args)
            "load_older" -> conversation?.loadOlder()
            "load_newer" -> conversation?.loadNewer()
            "typing" -> conversation?.typing()
            "watch" -> client.watch(users)
            "network_changed" -> client.networkChanged()
            "send_before_sync" -> client.sendBeforeSync()
            "foreground" -> client.foreground()
            "background" -> client.background()
            "connect" -> client.connect()
            else -> error("unknown method $method")
        }
        jsonOf()
    }

    private suspend fun push(method: String, args: Json): Json? = with(checkNotNull(handler)) {
        val payload = args.child("payload")
        when (method) {
            "push_reply" if "chat" in args -> reply(args.string("chat"), args.string("body"))?.json
            "push_reply" -> reply(payload, args.string("body"), args["client_msg_id"] as String?)?.json
            "push_read" -> jsonOf("done" to markRead(payload, args["received_ms"] as Long?))
            "push_fetch" -> fetch(payload)?.let { jsonOf("chat" to it.chat, "messages" to it.messages) }
            else -> client.resolvePush(payload)?.run { jsonOf("chat" to chat, "seq" to seq, "thread" to thread) }
        }
    }

    private suspend fun send(args: SendRequest) = with(args) {
        if (poll != null) return@with client.send(chat, body, poll = poll)
        val files = json.list<Json>("files").map(::outgoing)
        client.send(chat.ifEmpty { null }, body, to.ifEmpty { null }, replyTo, mentions, null, null, clientMsgId, files)
    }

    private suspend fun replyInThread(args: Json): Sent {
        val screen = client.openThread(args.string("chat"), args.long("thread")).apply { close() }
        return screen.send(args.string("body"), args.bool("also_to_chat"))
    }

    private fun watchRoot(chat: String, thread: Long) {
        rootWatch?.cancel()
        if (thread > 0) rootWatch = scope.launch { client.watchThreadRoot(chat, thread).collect { watchedRoot = it } }
    }

    private suspend fun forward(args: Json) =
        client.forward(args.string("from"), args.long("seq"), args["chat"] as String?, args["to"] as String?)

    private suspend fun searchLocal(args: SearchRequest) =
        jsonOf("messages" to client.searchLocal(args.query, args.json.filters, args.chat.ifEmpty { null }))

    private suspend fun download(args: DownloadRequest): Json {
        val output = ByteArrayOutputStream().also { client.download(args.chat, args.seq, args.ref, it) }
        return jsonOf("base64" to base64(output.toByteArray()))
    }

    private suspend fun search(args: Json) {
        search = currentCoroutineContext()[Job]
        val (chat, after) = Pair(args["chat"] as String?, args["after"] as String?)
        client.searchPages(args.string("query"), args.filters, chat, after, args.limit)
            .collect { searchPages.add(it) }
    }

    private suspend fun history(args: Json) = client.history(
        args.string("chat"),
        args["before"] as Long?,
        thread = args["thread"] as Long?,
        limit = args.limit ?: 50,
    )

    private fun open(args: Json) {
        conversation?.close()
        conversation = when {
            "to" in args -> client.openDirect(args.string("to"))
            args.string("chat").isEmpty() -> null
            "thread" in args -> client.openThread(args.string("chat"), args.long("thread"), args["around"] as Long?)
            else -> client.open(args.string("chat"), args["around"] as Long?)
        }
    }

    private fun view() = jsonOf(
        "capabilities" to CAPABILITIES,
        "live" to client.connection.value.live,
        "policies" to client.server?.policies,
        "wakeups" to world?.wakeups,
        "preview_keys" to world?.crypto?.previewKeys,
        "search_pages" to searchPages,
        "connection" to client.connection.value.status,
        "connection_error" to client.connection.value.error?.name,
        "logged_out" to client.connection.value.error?.loggedOut,
        "chats" to client.chats.value.map { it.describe() },
        "pending" to client.pending.value.map { it.describe() },
        "changes" to client.changes.value.map { jsonOf("type" to it.type, "error" to it.error?.name) },
        "threads_available" to client.threadsAvailable.value,
        "watched_root" to watchedRoot?.json.orEmpty(),
        "threads" to client.threads.value,
        "thread_unread" to client.threadUnread.value.run { jsonOf("threads" to threads, "mentions" to mentions) },
        "online" to client.presence.value.values.filter { it.state == PresenceState.ONLINE }.map { it.user },
    ) + encryption.view() + conversation?.view?.value?.describe().orEmpty()
}

private val Json.limit get() = (this["limit"] as Long?)?.toInt()

private val Json.filters
    get() = SearchFilters(
        sender = this["sender"] as String?,
        since = this["since_ms"] as Long?,
        until = this["until_ms"] as Long?,
        hasFile = bool("has_file"),
        exclude = this["exclude"] as String?,
    )

private fun outgoing(file: Json): OutgoingFile = OutgoingFile(
    file.string("content_type"),
    file.string("name"),
    file["width"] as Long?,
    file["height"] as Long?,
    stripMetadata = file["strip_metadata"] as Boolean? ?: OutgoingFile("") { "".byteInputStream() }.stripMetadata,
    thumbnail = file.childOrNull("thumbnail")?.let(::outgoing),
) { if ("base64" in file) file.bytes("base64").inputStream() else file.string("text").byteInputStream() }

private fun ConversationView.describe() = jsonOf(
    "messages" to messages,
    "root" to root?.json.orEmpty(),
    "typing" to typing,
    "has_more" to hasMore,
    "has_newer" to hasNewer,
    "loading" to loading,
    "open_pending" to pending.map { it.describe() },
)

private fun PendingMessage.describe() = request.json.patch(
    "error" to error?.name,
    "delay" to delay?.name,
    "created_ms" to createdMs,
    "files" to files.map { it.attachment.json.patch("sent_bytes" to it.sentBytes) },
)

private fun Chat.describe() = jsonOf(
    "chat" to id, "title" to title, "role" to role, "channel" to channel, "encrypted" to encrypted,
    "member_count" to memberCount, "unread" to unread, "mentions" to mentions, "read_seq" to readSeq,
    "others_delivered_seq" to state.othersDeliveredSeq, "others_read_seq" to state.othersReadSeq,
    "pinned_messages" to pinnedMessages, "metadata" to metadata, "last" to last,
    "pinned" to state.pinned, "draft" to state.draft, "draft_reply_to" to state.draftReplyTo,
    "marked_unread" to state.markedUnread, "unread_seq" to state.unreadSeq,
    "cleared_seq" to clearedSeq, "cleared" to cleared,
    "peer" to peer, "pending" to pending?.describe(), "failed" to failed, "rules" to rules,
)
