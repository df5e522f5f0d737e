package parley.engine

import parley.*

internal sealed interface Action {
    object FetchToken : Action
    class OpenSocket(val number: Int) : Action
    object CloseSocket : Action

    /** The process is awake anyway, so this is a cheap time to look for the requests of push handlers. */
    object ImportSpool : Action
    class SendText(val text: String) : Action

    /** Passes a new [Message] or a [ChatEventSent] to the application. */
    class Emit(val event: Model) : Action

    /** Delivers the result of a call. */
    class Complete(val deliver: () -> Unit) : Action

    /** One attempt to upload a file. [reply] gets the HTTP status. The caller reports only while [isCurrent]. */
    class StartPut(
        val file: String,
        val attachment: Attachment,
        val link: FileLink,
        val isNew: Boolean,
        val fallback: TusFallback,
        val stored: (Long) -> Unit,
        val progress: (Long) -> Unit,
        val reply: Reply<Int>,
    ) : Action {
        var isCurrent = true
    }

    class AbortPut(val put: StartPut) : Action
    class DeleteFile(val file: String) : Action

    /** Moves a copy of the outbox into the file cache. */
    class CacheFile(val file: String) : Action
    class DeleteCached(val file: CachedFile) : Action

    /** Starts a call of the encryption library. */
    class CallLibrary(val name: String, val args: Json, val reply: Reply<Json>?) : Action

    /** Writes the ciphertext of a copy of the outbox to another file. */
    class EncryptCopy(val file: String, val reply: Reply<SealedCopy>) : Action

    /** Downloads and decrypts the files of a message that the user forwards. */
    class CopyAttachments(val holder: Holder, val files: List<Attachment>, val reply: Reply<List<StoredFile>>) : Action
    class Log(val event: String, val detail: String) : Action
}

/** Empties the set. Unlike with `clear`, the cost does not depend on how large the set once was. */
internal inline fun <T> MutableSet<T>.drain(work: (T) -> Unit) {
    while (isNotEmpty()) work(first().also(::remove))
}

/**
 * The caller must store [rows] before it executes [actions]. This one rule ensures that an entry is stored before its
 * ack, and an outbox item before its request. A null row is deleted. [changed] has the IDs of the changed chats.
 */
internal class Output(val rows: Map<String, String?>, val actions: List<Action>, val changed: Set<String>)

internal class Reply<in T>(val fail: (ParleyException) -> Unit = {}, val done: (T) -> Unit)

/** What the parts of the engine share instead of doing I/O: the time, timers, and the output of the current step. */
internal class Context(
    val user: String,
    val random: () -> Double,
    val newId: () -> String,
    /** The client has the option `encryption`. */
    val encrypts: Boolean,
    val requiresEncryption: Boolean,
    /** The client has the option `threads`. */
    val hasThreads: Boolean,
    /** The client's option `tenant`. */
    val tenant: String?,
) {
    /** Monotonic time in milliseconds, for timers. */
    var now = 0L

    /** Unix time in milliseconds according to the device. */
    var wallMs = 0L
    var skewMs = 0L
    val serverMs get() = wallMs + skewMs

    /** The user sees the app. Otherwise, nothing may poll. */
    var isActive = true

    private val alarms = mutableMapOf<Alarm, Long>()
    private var rows = mutableMapOf<String, () -> Json?>()
    private val actions = mutableListOf<Action>()

    /** The chats that have changed in this step. */
    var changed = mutableSetOf<String>()
        private set

    /** The chats that the cache must index again. */
    val unindexed = mutableSetOf<String>()

    /** The chats whose row in the chat list must be built again. */
    val changedRows = mutableSetOf<String>()

    /** The time of the next alarm. */
    val due get() = alarms.values.minOrNull()

    /** [row] is evaluated once, at the end of the step. Null deletes the row. */
    fun save(key: String, row: () -> Json?) = rows.set(key, row)
    fun act(action: Action) = actions.plusAssign(action)

    /** Calls the encryption library, if there is one, and ignores the outcome. */
    fun tellLibrary(name: String, vararg args: Field) {
        if (encrypts) act(Action.CallLibrary(name, jsonOf(*args), null))
    }

    /** Without [row], the change concerns only the chat's conversation. */
    fun changed(chat: String, row: Boolean = false) {
        changed += chat
        unindexed += chat
        if (row) changedRows += chat
    }

    fun take(): Output {
        val output = Output(rows.mapValues { (_, row) -> row()?.let(::encode) }, actions.toList(), changed)
        rows = mutableMapOf()
        actions.clear()
        changed = mutableSetOf()
        return output
    }

    /** Exponential backoff with full jitter, in milliseconds. Attempts count from 0. */
    fun backoff(attempt: Int) = (random() * minOf(10_000, 200 shl minOf(attempt, 6))).toLong()

    fun fireAlarms() = alarms.keys.toList().forEach { it.fireIfDue() }

    /** A timer on the engine's clock. Without a callback, it only causes a step. */
    inner class Alarm(private val onDue: () -> Unit = {}) {
        val isSet get() = this in alarms

        fun set(delayMs: Long) = alarms.set(this, now + delayMs)

        /** Like [set], but keeps an earlier time. */
        fun setWithin(delayMs: Long) = alarms.set(this, minOf(now + delayMs, alarms[this] ?: NEVER))
        fun cancel() = alarms.minusAssign(this)

        fun fireIfDue() {
            if ((alarms[this] ?: NEVER) > now) return
            cancel()
            onDue()
        }
    }
}
