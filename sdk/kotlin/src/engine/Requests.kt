package parley.engine

import parley.*
import kotlin.math.ceil

internal const val QUERY_TIMEOUT_MS = 30_000L
private const val RESEND_MS = 30_000L // after no response, or an error with `retry: later`
private const val POST_MS = 5_000L // a post that its channel's limit rejects is not retried beyond this age
private const val WINDOW = 64 // requests in flight
private const val PAUSE_MAX_MS = 60_000L // a longer delay is a daily quota, which does not affect other requests
private const val COST_BYTES = 4096.0 // the rate limit counts this many bytes as one message
private const val RATE_SHARE = 0.9 // the rest of the rate limit is for acks and hints
private const val ACK_BYTES = 64 // room for an ack in the same WebSocket message
private const val EARLY_WINDOW = 8 // requests in flight before `welcome` has announced the limits
private const val EARLY_BYTES = 16_384 // an edge rejects much larger frames until it has verified the token
private const val SLOW_BYTES_PER_MS = 4 // the slowest uplink to allow for
private const val DOWNLOAD_MS = 10_000L // for a large response, whose progress a WebSocket does not report
private const val FEW_CHATS = 4 // `heads` for more chats has a large response
private val NOT_EXECUTED = setOf("out_of_order", "busy", "rate_limited", "disk_full")

/** Finds NULs and lone surrogates in JSON, which the server rejects. Group 1 skips backslashes and whole pairs. */
private val UNPARSABLE = Regex("""(\\\\|[\x{10000}-\x{10ffff}])|\\u0000|\p{Cs}""")

internal fun encodeFrame(frame: Json) = UNPARSABLE.replace(encode(frame)) { it.groups[1]?.value ?: "\ufffd" }

/** Decides before each attempt whether a frame may leave the device. */
internal interface Gate {
    fun mustWait(frame: Json): Boolean
    fun refusal(frame: Json): ParleyException?

    /** Whether a request that bypasses the outbox would overtake the conversion of its chat. */
    fun overtakesConversion(frame: Json): Boolean
}

/** Only the first kind of request passes the [Gate]. */
internal enum class Origin {
    PLAIN,

    /** The frame has no plaintext, although its type has content. */
    SEALED,

    /** A request of the encryption library. It fails with its connection, and its response is not decrypted. */
    LIBRARY,
}

/** A request that has no final response yet. */
internal class Call(val id: Long, val frame: Json, val reply: Reply<Json>, val deadline: Long, val origin: Origin) {
    val text = encodeFrame(frame.patch("id" to id))
    val bytes = text.toByteArray().size + ACK_BYTES
    var inFlight = false
    var rulesChanged = false // since the last attempt
    var nextAt = 0L
    var tries = 0
    var lastItem = 0L

    /** When the application made the request, which may have waited in the outbox since. */
    var createdAt = 0L

    /** The outbox's requests have no timeout. The clock's origin may be negative. */
    val bypassesOutbox = deadline < NEVER / 2 && origin == Origin.PLAIN

    /** Whether the server may have executed the request. Null before the first attempt. */
    var inDoubt: Boolean? = null

    /** The last temporary error. */
    var delay: ErrorFrame? = null

    /** Such a message fails instead of being retried, because its predecessor may be rejected. */
    val follows = frame["predecessor"] != null

    /** The request's field that an older server would ignore. */
    val newField = when {
        !(frame["changed"] as? List<*>).isNullOrEmpty() -> "changed"
        frame.bool("forget") -> "forget"
        "ban_id" in frame -> "ban_id"
        else -> null
    }
    val feature = if (newField == "changed") "forget" else newField
    val isSlow = frame["type"] in SLOW_RESPONSE || (frame["chats"] as? List<*>).orEmpty().size > FEW_CHATS
}

/** Retries, timeouts and pacing. After a reconnect, requests are resent in their original order. */
internal class Requests(
    private val context: Context,
    val gate: Gate,
    private val write: (String) -> Unit,
    private val onReauth: () -> Unit,
) {
    private val alarm = context.Alarm()
    private val calls = mutableMapOf<Long, Call>()
    private var limits: Limits? = null // null while offline
    private var isEarly = false // between `hello` and `welcome`
    private var features: List<String>? = null // of this session's `welcome`
    private var lastId = 0L
    private val pauses = mutableMapOf<String?, Long>() // the end of each pause, by request type, or null for all types
    private var refilledAt = 0.0 // when the server's token bucket is full again

    val awaitsResponse get() = calls.values.any { it.inFlight }

    /** The unfinished requests that bypass the outbox. */
    val unstored get() = calls.values.filter { it.bypassesOutbox }

    /** The number of the outbox's newest item, which a new request follows. */
    var lastItem = 0L

    fun newId() = ++lastId

    /** Without a timeout, retries until there is a final response. */
    fun add(frame: Json, reply: Reply<Json>, timeoutMs: Long = NEVER, origin: Origin = Origin.PLAIN) =
        Call(newId(), frame, reply, context.now + minOf(timeoutMs, NEVER), origin).also {
            it.lastItem = lastItem
            it.createdAt = context.now
            calls[it.id] = it
        }

    fun <R> ask(request: Request<R>, timeoutMs: Long = NEVER, fail: (ParleyException) -> Unit = {}, done: (R) -> Unit) =
        add(request.frame, Reply(fail) { done(request.readResponse(it)) }, timeoutMs)

    operator fun get(id: Long) = calls[id]
    fun forget(call: Call?) = call != null && calls.remove(call.id) != null

    fun start(welcome: Welcome) {
        limits = welcome.limits ?: Limits()
        features = welcome.features
        isEarly = false
    }

    /** Lets a few small requests follow `hello`. */
    fun startEarly() {
        limits = Limits()
        isEarly = true
    }

    /** How long the requests in flight and their responses may occupy a slow link. */
    fun transferMs(isCatchingUp: Boolean): Long {
        val sent = calls.values.filter { it.inFlight }
        val isDownloading = isCatchingUp || sent.any { it.isSlow }
        return sent.sumOf { it.bytes } / SLOW_BYTES_PER_MS + if (isDownloading) DOWNLOAD_MS else 0L
    }

    fun stop() {
        limits = null
        features = null
        pauses.clear()
        calls.values.removeAll { it.frame["type"] == "refresh" } // the next `hello` has the newest token
        for (call in calls.values.toList()) {
            call.inFlight = false
            call.nextAt = 0
            val endsWithSocket = call.follows || call.origin == Origin.LIBRARY
            if (endsWithSocket) fail(call, ClientException(ErrorKind.OFFLINE, "the connection was lost"))
        }
    }

    /** Returns false if [frame] does not respond to a pending request. */
    fun respond(frame: Json): Boolean {
        val call = calls[frame.long("id")] ?: return false
        if (frame["type"] == "error") {
            rejected(call, ErrorFrame(frame))
        } else {
            forget(call)
            call.reply.done(frame)
        }
        return true
    }

    /** Retries the messages that wait for a chat's slow mode, which may no longer apply to the user. */
    fun endSlowMode(chat: String) = calls.values.filter { it.frame["chat"] == chat }.forEach {
        it.rulesChanged = true
        if (!it.inFlight && it.delay?.chatLimit == "slow_mode") it.nextAt = 0
    }

    /** Fails the request that exceeded a proxy's size limit, because it would close the next connection too. */
    fun failLargest() {
        val largest = calls.values.filter { it.inFlight }.maxByOrNull { it.bytes } ?: return
        fail(largest, ClientException(ErrorKind.TOO_BIG, "the request is too large for the server or a proxy"))
    }

    /** Fails or sends the requests that are due, and sets the alarm for the others. */
    fun step() {
        alarm.cancel()
        for (call in calls.values.toList()) {
            if (call.nextAt <= context.now) call.inFlight = false
            if (call.deadline < NEVER) wakeAt(call.deadline)
            fail(call, problemOf(call) ?: continue)
            alarm.set(0) // the failure may release other work
        }
        limits?.let(::sendDue)
    }

    private fun sendDue(limits: Limits) {
        var free = (if (isEarly) EARLY_WINDOW else WINDOW) - calls.values.count { it.inFlight }
        for (call in calls.values) {
            if (call.nextAt <= context.now) {
                if (free == 0 || (call.origin == Origin.PLAIN && gate.mustWait(call.frame))) continue
                val pauseEnd = pauses[call.frame.string("type")]
                if (pauseEnd != null && pauseEnd > context.now) {
                    wakeAt(pauseEnd)
                    continue
                }
                if (isEarly && (call.bytes > EARLY_BYTES || call.follows || call.newField != null)) return
                if (!admit(call, limits)) return // later requests wait too, to preserve the order
                free--
                call.tries++
                call.inFlight = true
                call.rulesChanged = false
                call.inDoubt = true
                call.nextAt = context.now + RESEND_MS
                write(call.text)
            }
            wakeAt(call.nextAt)
        }
    }

    /** Charges the request to an estimate of the server's token bucket. Returns false if it has to wait. */
    private fun admit(call: Call, limits: Limits): Boolean {
        val messageMs = if (limits.rate == 0L) 0.0 else 1000 / (limits.rate * RATE_SHARE)
        val cost = maxOf(1.0, call.bytes / COST_BYTES)
        val burstMs = maxOf(0.0, limits.burst * RATE_SHARE - cost) * messageMs
        val at = maxOf(pauses[null] ?: 0L, ceil(refilledAt - burstMs).toLong())
        if (at > context.now) wakeAt(at) else refilledAt = maxOf(refilledAt, context.now.toDouble()) + cost * messageMs
        return at <= context.now
    }

    private fun problemOf(call: Call): ParleyException? {
        val limit = limits?.frameBytes ?: 0
        val size = call.bytes
        return when {
            call.deadline <= context.now -> ClientException(ErrorKind.OFFLINE, "the server did not respond in time")

            call.inFlight -> null

            call.bypassesOutbox && gate.overtakesConversion(call.frame) -> plaintextRefused()

            limit in 1..<size -> ClientException(ErrorKind.TOO_BIG, "the request has $size bytes; the limit is $limit")

            call.feature != null && features?.contains(call.feature) == false -> ClientException(
                ErrorKind.UNSUPPORTED,
                "the server does not support the field ${call.newField}; upgrade it, and run `parley cluster finalize`",
            )

            call.origin == Origin.PLAIN -> gate.refusal(call.frame)

            else -> null
        }
    }

    private fun rejected(call: Call, error: ErrorFrame) {
        if (isEarly && error.name == "hello_first") return // `hello` has failed; the next connection retries
        // A subscriber does not learn that slow mode has ended, unless the channel is open.
        val afterMs = if (error.chatLimit == "slow_mode") minOf(RESEND_MS, error.afterMs) else error.afterMs
        val earliest = context.now + if (error.retry == Retry.LATER) RESEND_MS else afterMs
        call.nextAt = earliest + context.backoff(call.tries)
        val isFinal = error.retry == Retry.NO || error.retry == Retry.RESYNC || call.frame["type"] == "refresh"
        val isLate = error.chatLimit == "channel_posts" && call.nextAt > call.createdAt + POST_MS
        if (isFinal || isLate || call.nextAt > call.deadline) return fail(call, ServerException(error))
        call.inFlight = false
        if (error.chatLimit == "slow_mode" && call.rulesChanged) call.nextAt = 0
        call.delay = error
        call.inDoubt = error.chatLimit != "slow_mode" // the server detects a duplicate before it applies slow mode
        if (error.retry == Retry.REAUTH) onReauth()
        val isPause = error.name == "busy" || (error.name == "rate_limited" && error.chatLimit.isEmpty())
        val scope = call.frame.string("type").takeIf { error.name == "busy" && it in LOW_PRIORITY }
        if (isPause && error.afterMs <= PAUSE_MAX_MS) pauses[scope] = maxOf(pauses[scope] ?: 0L, earliest)
        if (!call.follows) return
        call.inDoubt = call.tries > 1 || error.name !in NOT_EXECUTED
        fail(call, ServerException(error))
    }

    private fun fail(call: Call, error: ParleyException) {
        if (forget(call)) call.reply.fail(error)
    }

    private fun wakeAt(time: Long) = alarm.setWithin(time - context.now)
}
