package parley.engine

import parley.*

private val FEATURES = listOf("state", "edits", "requests", "channels", "events", "streams", "previews", "backlog")
private const val REQUIRED_FEATURE = "remove_reactions" // the newest feature that every supported server has
private const val TOO_OLD = "the server is too old for this SDK; upgrade it to 2.0.0 or later, and finalize the upgrade"
private const val TOKEN_MS = 30_000L // timeout of the token callback
private const val WELCOME_MS = 10_000L
private const val DISK_FULL_MS = 120_000L // a server with a full disk delays `welcome` until there is space
private const val STEADY_MS = 5_000L // a session that lasts this long resets the backoff
private const val REFRESH_MS = 60_000L // a token is replaced this long before it expires
private const val QUIET_MS = 25_000L // a ping follows this much silence; shorter intervals keep a phone's radio awake
private const val PONG_MS = 10_000L
private const val DOUBT_MS = 5_000L // after this much silence, a woken app is not live until the server responds
private const val DEAD_MS = 40_000L // the heartbeat allows less silence, so the app was suspended
private const val QUICK_RETRIES = 6 // in the background, the long backoff starts after this many failures
private const val IDLE_MIN_MS = 20_000L
private const val IDLE_MAX_MS = 300_000L

/** Whether the storage is new, or its last client was of a release before 1.2. */
internal fun isFromEarlierRelease(rows: Json) = !rows.child("session").bool("uses_secret")

/**
 * The connection: login, reconnecting with backoff, heartbeats and token refresh. [onFrame] receives each frame, and
 * passes it to [handle] once it is decrypted. [onEvent] receives the server's events. Inbox entries and state changes
 * arrive once, and in order.
 */
internal class Session(
    private val context: Context,
    rows: Json,
    gate: Gate,
    private val onFrame: (Json) -> Unit,
    private val onEvent: (Json) -> Unit,
    private val onLost: () -> Unit,
) {
    private enum class Phase { CLOSED, TOKEN, OPENING, GREETING, ONLINE, WAITING }

    private val inbox = Inbox(context, rows.childOrNull("cursor")?.let { SyncCursor(it) }, ::flushAck)
    private val deadline = context.Alarm(::timeOut)
    private val heartbeat = context.Alarm(::ping)
    private val refresh = context.Alarm(::fetchNextToken)
    private val watchdog: Watchdog =
        Watchdog(context, { send(PingRequest()) }, { requests.transferMs(isCatchingUp = !live) }, ::timeOut)
    private var phase = Phase.CLOSED
    private var error: ParleyException? = null
    private var lastBan: ParleyException? = null // set if a ban has ended the last connection; a retry does not end it
    private var helloToken: String? = null
    private var welcomedToken: String? = null
    private var wasReplaced = false
    private var helloAt = 0L
    private var failures = 0
    private var onlineSince = 0L
    private var notBefore = 0L // the earliest time to reconnect, as requested by the server
    private var missing = 0L // the inbox entry that the last pong announced, if it has not arrived
    private var receivedAt = 0L
    private var receivedWallMs = 0L
    private var isInDoubt = false
    private val activity get() = if (context.isActive) UserActivity.ACTIVE else UserActivity.INACTIVE
    private val hasSocket get() = phase in Phase.OPENING..Phase.ONLINE

    val device = rows.child("session").string("device").ifEmpty(context.newId)
    val tenant = Tenant(context, rows)
    val requests = Requests(context, gate, ::writeRequest) { refresh.setWithin(context.backoff(5)) }

    /** Identifies the last `hello`. */
    var attempt = rows.child("session").long("attempt")
        private set

    /** The number of the current socket. The caller must discard the events of earlier ones. */
    var socket = 0
    var welcome: Welcome? = null
    var live = false

    /** Frames have arrived that have not reached [handle]. */
    var isBehind = false

    /** The server has rejected a token since the last one was given. */
    var isTokenRejected = false
        private set
    var token: String? = null
        private set
    val era get() = inbox.cursor?.era
    val online get() = phase == Phase.ONLINE
    val isDown get() = phase == Phase.WAITING || phase == Phase.CLOSED
    val connection
        get() = when (phase) {
            Phase.ONLINE -> Connection(ConnectionStatus.ONLINE, live && !isInDoubt, null)
            Phase.CLOSED -> Connection(ConnectionStatus.CLOSED, false, error)
            Phase.WAITING -> Connection(ConnectionStatus.OFFLINE, false, error)
            else -> Connection(ConnectionStatus.CONNECTING, false, error ?: lastBan)
        }

    /** The connection's error, if it says that the user is banned. */
    val ban get() = connection.error?.takeIf { it.kind == ErrorKind.BANNED }

    /** What a later session needs to delete this device's push registration. */
    val credentials
        get() = jsonOf("user" to context.user, "device" to device, "attempt" to attempt)
            .patch("token" to token.takeIf(tenant::trusts), "owner" to tenant.record.json)

    init {
        val owner = rows.child("session")["user"] ?: context.user
        if (owner != context.user) {
            throw ClientException(ErrorKind.WRONG_USER, "the storage belongs to $owner; give each user a separate one")
        }
        context.skewMs = rows.child("session").long("skew")
        save()
    }

    // ---- calls from the application ----

    fun connect() = if (phase == Phase.CLOSED) begin() else hurry()

    fun networkChanged() {
        context.act(Action.ImportSpool)
        when {
            online -> watchdog.probe()
            hasSocket -> deadline.setWithin(watchdog.timeoutMs)
            else -> hurry()
        }
    }

    /** Skips the backoff, or checks that the socket has survived a suspension of the app. */
    fun wake() {
        context.act(Action.ImportSpool)
        if (!online) return hurry()
        // The monotonic clock stops while a phone sleeps.
        val silenceMs = maxOf(context.now - receivedAt, context.wallMs - receivedWallMs)
        if (silenceMs > DEAD_MS) {
            retry(ClientException(ErrorKind.OFFLINE, "the connection has been silent for ${silenceMs / 1000} s"))
            return hurry()
        }
        if (silenceMs >= DOUBT_MS) isInDoubt = true
        watchdog.probe()
        planRefresh()
    }

    fun disconnect(cause: ParleyException? = null) {
        flushAck()
        leave(Phase.CLOSED, cause)
    }

    fun setActivity(next: UserActivity) {
        flushAck() // only an active device's ack prevents a push notification
        if (next != activity) send(StateRequest(state = next))
        context.isActive = next == UserActivity.ACTIVE
        if (!context.isActive) return
        if (wasReplaced) connect() else wake()
    }

    /** A call from the application does not wait for the long backoff of the background. */
    fun shortenBackoff() {
        if (phase != Phase.WAITING || activity == UserActivity.ACTIVE || failures <= QUICK_RETRIES) return
        deadline.setWithin(maxOf(0, notBefore - context.now) + context.backoff(failures))
    }

    /** Sends a request without an ID or retries, if the session is online. */
    fun send(request: Request<*>) {
        if (online) write(encode(request.frame))
    }

    // ---- events ----

    fun tokenGiven(next: String) {
        tenant.checkToken(next)?.let { return refuse(it) }
        token = next
        isTokenRejected = false
        if (phase == Phase.TOKEN) open()
        if (!online) return
        if (!tenant.trusts(next)) return reconnect() // only `welcome` can confirm its tenant
        planRefresh()
        requests.ask(RefreshRequest(token = next), fail = ::tokenFailed) {}
    }

    fun tokenFailed(cause: Throwable) {
        tenant.isFirstToken = false
        if (cause is SessionEnded) return disconnect(ClientException(ErrorKind.NO_TOKEN, cause.message, cause))
        if (phase == Phase.TOKEN) retry(ClientException(ErrorKind.NO_TOKEN, "$cause", cause))
        if (online) refresh.setWithin(context.backoff(6))
    }

    fun opened(inflates: Boolean) {
        phase = Phase.GREETING
        attempt = maxOf(context.wallMs, attempt + 1)
        save()
        val hello = HelloRequest(
            token = token,
            device = device,
            cursor = inbox.cursor,
            features = FEATURES + listOfNotNull("threads".takeIf { context.hasThreads }, "deflate".takeIf { inflates }),
            client = "parley-kotlin",
            attempt = attempt,
            state = activity,
        )
        write(encode(hello.frame.patch("id" to requests.newId())))
        helloAt = context.now
        helloToken = token
        if (!tenant.trusts(token)) return
        // With another user's token, the requests would run as that user before `welcome` reveals the mistake.
        val isSameUser = inbox.cursor != null && claimsOf(token)["sub"] == context.user
        if (isSameUser || token == welcomedToken) requests.startEarly()
    }

    fun closed(code: Int, reason: String) {
        val cause = error ?: ClientException(ErrorKind.CLOSED, "the connection closed with code $code $reason".trim())
        if (code / 100 == 40) return leave(Phase.CLOSED, cause, replaced = code == 4001)
        if (code / 100 == 43) token = null
        if (code / 100 == 43 && cause.kind != ErrorKind.BANNED) isTokenRejected = true
        if (code == 1009) requests.failLargest()
        retry(cause, atOnce = code / 100 == 42)
    }

    fun received(text: String) {
        receivedAt = context.now
        receivedWallMs = context.wallMs
        isInDoubt = false
        for (line in text.split('\n')) {
            if (line.isEmpty() || !hasSocket) continue
            val frame = decode(line)
                ?: return retry(ClientException(ErrorKind.MALFORMED, "a frame is not a JSON object"))
            // The watchdog's pongs can be too close together to show that an entry is lost.
            val endsProbe = watchdog.hasPinged && frame["type"] == "pong" && frame["id"] == null
            watchdog.received()
            if (!endsProbe) onFrame(frame)
            if (online && frame["type"] != "pong" && requests.awaitsResponse) watchdog.expect()
        }
        if (!online) return
        deadline.cancel()
        heartbeat.set(welcome?.heartbeatMs?.takeIf { it in 1..QUIET_MS } ?: QUIET_MS)
    }

    /** Replaces the socket, and continues from the cursor. */
    fun reconnect() = retry(null)

    fun handle(frame: Json) {
        if (frame["retry"] == "reauth") isTokenRejected = true
        when (frame["type"]) {
            "welcome" -> welcomed(Welcome(frame))
            "resync" -> resync(Resync(frame))
            "message" -> receive(Message(frame))
            "state" -> if (inbox.advanceState(StateChanges(frame))) onEvent(frame)
            "live" -> goLive(frame)
            "reconnect" -> postpone(Reconnect(frame))
            "pong" -> if (!requests.respond(frame)) checkHead(Pong(frame).inboxHead)
            "error" -> if (!requests.respond(frame) || ErrorFrame(frame).loggedOut) noteError(ErrorFrame(frame))
            else -> if (!requests.respond(frame)) onEvent(frame)
        }
    }

    // ---- connecting ----

    private fun begin() {
        error = null
        context.act(Action.ImportSpool)
        if (token != null && (tokenLeftMs() ?: 1) > 0) return open()
        phase = Phase.TOKEN
        deadline.set(TOKEN_MS)
        context.act(Action.FetchToken)
    }

    private fun open() {
        phase = Phase.OPENING
        deadline.set(WELCOME_MS)
        context.act(Action.OpenSocket(socket))
    }

    /** Skips the backoff, or checks the socket. */
    private fun hurry() {
        if (online) {
            ping()
            planRefresh()
        } else if (phase == Phase.WAITING && context.now >= notBefore) {
            failures = 0
            begin()
        }
    }

    private fun welcomed(frame: Welcome) {
        if (REQUIRED_FEATURE !in frame.features) return refuse(ClientException(ErrorKind.UNSUPPORTED, TOO_OLD))
        if (frame.user != context.user) {
            val message = "the token is for ${frame.user}, not ${context.user}"
            return refuse(ClientException(ErrorKind.WRONG_USER, message))
        }
        tenant.checkWelcome(frame, helloToken)?.let { return refuse(it) }
        welcome = frame
        welcomedToken = helloToken
        watchdog.roundTripMs = context.now - helloAt
        phase = Phase.ONLINE
        error = null
        onlineSince = context.now
        if (frame.serverTimeMs > 0) context.skewMs = frame.serverTimeMs - context.wallMs
        save()
        planRefresh()
        send(StateRequest(state = activity)) // the activity in `hello` does not suppress push notifications
        requests.start(frame)
        onEvent(frame.json)
    }

    private fun refuse(cause: ParleyException) {
        token = null
        disconnect(cause)
        tenant.isFirstToken = false
    }

    private fun goLive(frame: Json) {
        live = true
        onEvent(frame)
        context.act(Action.ImportSpool)
    }

    private fun leave(next: Phase, cause: ParleyException?, replaced: Boolean = false) {
        wasReplaced = replaced
        if (hasSocket) context.act(Action.CloseSocket)
        socket++
        phase = next
        error = cause
        lastBan = ban
        live = false
        missing = 0
        listOf(deadline, heartbeat, refresh).forEach { it.cancel() }
        watchdog.stop()
        inbox.forgetAck()
        requests.stop()
        onLost()
    }

    private fun retry(cause: ParleyException?, atOnce: Boolean = false) {
        if (online && context.now - onlineSince >= STEADY_MS) failures = 0
        leave(Phase.WAITING, cause)
        val pause = if (atOnce && failures == 0) 0 else backoff()
        failures++
        deadline.set(maxOf(0, notBefore - context.now) + pause)
    }

    /** The long backoff has little jitter, so that an hour has at most 30 attempts. */
    private fun backoff(): Long {
        if (activity == UserActivity.ACTIVE || failures < QUICK_RETRIES) return context.backoff(failures)
        val longest = minOf(IDLE_MAX_MS, IDLE_MIN_MS shl minOf(failures - QUICK_RETRIES, 4))
        return (longest * (3 + context.random()) / 4).toLong()
    }

    private fun timeOut() {
        if (phase == Phase.WAITING) return begin()
        if (phase == Phase.TOKEN) tenant.isFirstToken = false
        if (phase == Phase.TOKEN) return retry(ClientException(ErrorKind.NO_TOKEN, "the token callback timed out"))
        retry(error ?: ClientException(ErrorKind.OFFLINE, "the server does not respond"))
    }

    private fun postpone(frame: Reconnect) {
        notBefore = context.now + frame.afterMs + (context.random() * frame.jitterMs).toLong()
    }

    /** Records why `hello` failed, or why the server is about to close the connection. */
    private fun noteError(frame: ErrorFrame) {
        if (online && frame.retry != Retry.REAUTH && frame.name != "replaced" && frame.name != "banned") return
        error = ServerException(frame)
        if (frame.retry == Retry.LATER) deadline.set(DISK_FULL_MS)
    }

    private fun save() = context.save("session") {
        jsonOf("user" to context.user, "device" to device, "attempt" to attempt, "skew" to context.skewMs)
            .patch("uses_secret" to true) // an earlier release drops this field
    }

    // ---- the token ----

    /** Null if the token is not a JWT with an expiry time. */
    private fun tokenLeftMs(): Long? =
        (claimsOf(token)["exp"] as? Number)?.let { (it.toDouble() * 1000).toLong() - context.serverMs }

    private fun planRefresh() {
        val left = tokenLeftMs() ?: return refresh.cancel()
        refresh.set(maxOf(left - REFRESH_MS, left / 2, 1000))
    }

    private fun fetchNextToken() {
        refresh.set(TOKEN_MS) // in case the callback never completes
        context.act(Action.FetchToken)
    }

    // ---- the inbox and heartbeats ----

    private fun resync(frame: Resync) {
        inbox.restart(frame)
        onEvent(frame.json)
    }

    private fun receive(entry: Message) {
        if (entry.era != inbox.cursor?.era || entry.inboxSeq < inbox.next) return
        if (entry.inboxSeq > inbox.next) return retry(null) // the next session starts with the missing entry
        onEvent(entry.json)
        inbox.advance(entry)
        if (inbox.mustAck) flushAck()
    }

    /** An entry that two consecutive pongs announce is no longer in flight, but lost. */
    private fun checkHead(head: Long) {
        val announced = if (live && !isBehind && head >= inbox.next) inbox.next else 0
        if (announced > 0 && announced == missing) retry(null) else missing = announced
    }

    private fun ping() {
        send(PingRequest())
        deadline.setWithin(PONG_MS)
        context.act(Action.ImportSpool)
    }

    private fun flushAck() {
        inbox.takeAck(urgent = true)?.let(::send)
    }

    private fun writeRequest(line: String) {
        write(line)
        if (online) watchdog.expect()
    }

    private fun write(line: String) {
        val ack = inbox.takeAck(urgent = false)
        context.act(Action.SendText(if (ack == null) line else "${encode(ack.frame)}\n$line"))
    }
}
