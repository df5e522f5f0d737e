package parley

import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancelChildren
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.channels.SendChannel
import kotlinx.coroutines.channels.awaitClose
import kotlinx.coroutines.completeWith
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.buffer
import kotlinx.coroutines.flow.callbackFlow
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import parley.engine.*
import java.io.File

/**
 * Does the engine's I/O. One lock guards the engine and this class, and is never held during I/O. Events that occur
 * during a storage write share the next write.
 */
internal class Shell(
    private val engine: Engine,
    private val storage: Rows,
    val files: DeviceFiles,
    val clock: ParleyClock,
    val dispatcher: CoroutineDispatcher,
    private val connect: (SocketListener) -> ParleySocket,
    private val token: suspend (isRejected: Boolean) -> String,
    val keeper: SpoolKeeper?,
    private val logHook: (String, String) -> Unit,
    encryption: EncryptionOptions?,
    keyFile: File?,
) {
    val scope = CoroutineScope(SupervisorJob() + dispatcher)
    val order = CallOrder(dispatcher)
    val downloads = Downloads(this)
    val keyring = encryption?.let { Keyring(this, it, checkNotNull(keyFile)) }
    val encryptedFiles = encryption?.let { EncryptedFiles(this, it.library) }
    private val uploads = Uploads(this)
    private val wakeups = Channel<Unit>(Channel.CONFLATED)
    private val calls = mutableSetOf<CompletableDeferred<*>>()
    private val listeners = mutableSetOf<SendChannel<Model>>()
    private val observers = mutableSetOf<Observer<*>>()
    private var socket: ParleySocket? = null
    private var timer: Job? = null
    private var stopReason: ParleyException? = null
    private var wasRefused = false
    private var logged: Connection? = null
    private var last: (suspend (Rows) -> Unit)? = null
    private val loop = scope.launch { serve() }

    /** Each collector has its own queue, so a slow one neither loses events nor delays the client. */
    val events: Flow<Model> = callbackFlow<Model> {
        read { if (stopReason == null) listeners.add(channel) else channel.close() }
        awaitClose { read { listeners.remove(channel) } }
    }.buffer(Channel.UNLIMITED)

    /** Recomputes a value after each step for whose changed chats [isAffected] is true. */
    inner class Observer<T>(val isAffected: (Set<String>) -> Boolean = { true }, private val compute: Engine.() -> T) {
        private val state = MutableStateFlow(read(compute))
        val flow = state.asStateFlow()

        init {
            read { observers.add(this@Observer) }
        }

        fun publish() {
            state.value = read(compute)
        }

        fun remove() = read { observers.remove(this@Observer) }
    }

    fun <T> read(work: Engine.() -> T): T = synchronized(engine) {
        engine.context.now = clock.elapsedMs
        engine.context.wallMs = clock.wallMs
        engine.work()
    }

    fun ensureRunning(): Unit = throw read { stopReason } ?: return

    /** Like [ensureRunning], but also throws after a token of another tenant. */
    fun ensureUsable(): Unit = throw read { stopReason ?: session.tenant.refusal } ?: return

    /** A scope for work that must end before the storage closes. */
    fun childScope() = CoroutineScope(dispatcher + SupervisorJob(scope.coroutineContext[Job]))

    /** Waits for work of a [childScope], and fails with the reason if the shell stops first. */
    suspend fun <T> await(work: Deferred<T>): T = try {
        work.await()
    } catch (error: CancellationException) {
        currentCoroutineContext().ensureActive()
        ensureRunning()
        throw error
    }

    /** Lets any thread complete a reply of the engine. */
    fun <T> updating(reply: Reply<T>) = Reply<T>({ update { reply.fail(it) } }) { update { reply.done(it) } }

    /** Passes an event or call to the engine, and schedules a step. Does nothing once the shell is stopping. */
    fun update(work: Engine.() -> Unit) {
        read { if (stopReason == null) work() }
        wakeups.trySend(Unit)
    }

    /**
     * Like [update], for work with a result. The result is delivered after its effects are stored. With [hurries], the
     * work does not wait for the long backoff of the background.
     */
    suspend fun <T> call(hurries: Boolean = true, work: Engine.(Reply<T>) -> Unit): T {
        val result = CompletableDeferred<T>()
        fun later(deliver: () -> Unit) = engine.context.act(Action.Complete(deliver))
        fun fail(error: ParleyException) = later {
            log("call_failed", error.name)
            result.completeExceptionally(error)
        }
        fun done(value: T) {
            engine.session.tenant.refusal?.let { return fail(it) } // the value may come from the cache
            later { result.complete(value) }
        }
        read {
            ensureUsable()
            if (hurries) session.shortenBackoff()
            work(Reply(::fail, ::done))
            calls.add(result)
        }
        wakeups.trySend(Unit)
        try {
            return result.await()
        } finally {
            read { calls.remove(result) }
        }
    }

    suspend fun stop() {
        halt(null)
        loop.join()
    }

    /** Stops the shell, and runs [work] after the last step, while the storage is still open. */
    suspend fun <T> stopWith(work: suspend (Rows) -> T): T {
        val result = CompletableDeferred<T>()
        read {
            ensureRunning()
            last = { rows -> result.completeWith(runCatching { work(rows) }) }
            halt(null)
        }
        loop.join()
        return result.await()
    }

    /** A failure of the application's hook must not stop the client. */
    fun log(event: String, detail: String) {
        val _ = runCatching { logHook(event, detail) }
    }

    /** Imports the spool, now and until the shell stops. */
    suspend fun watchSpool() {
        if (keeper == null) return
        keeper.importRequests(this)
        scope.launch { keeper.watch(this@Shell) }
    }

    private fun halt(cause: ParleyException?) {
        update {
            session.disconnect(cause)
            stopReason = cause ?: clientClosed()
        }
        wakeups.close()
    }

    /** A failed write stops the client, because it must neither acknowledge nor send what it has not stored. */
    private suspend fun serve() {
        try {
            keyring?.start()
            while (wakeups.receiveCatching().isSuccess) advance()
        } catch (error: ParleyException) {
            halt(error)
        } finally {
            release()
        }
    }

    private suspend fun advance() {
        val output = read { step() }
        if (output.rows.isNotEmpty()) storage.write(output.rows)
        keeper?.update(this, output.changed)
        publish(output.changed)
        output.actions.forEach { execute(it) }
        timer?.cancel()
        val due = read { context.due } ?: return
        timer = scope.launch {
            clock.sleep(maxOf(0, due - clock.elapsedMs))
            wakeups.trySend(Unit)
        }
    }

    private suspend fun release() {
        halt(null)
        socket?.close()
        uploads.stop()
        encryptedFiles?.stop()
        downloads.stop()
        keyring?.stop()
        publish(emptySet())
        read { calls.toList() }.forEach { it.completeExceptionally(checkNotNull(stopReason)) }
        read { listeners.toList() }.forEach { it.close() }
        last?.invoke(storage)
        val _ = runCatching { storage.close() } // every successful write is already durable
        scope.coroutineContext.cancelChildren()
    }

    fun publish(changed: Set<String>) {
        val connection = read { session.connection }
        if (connection != logged) {
            val status = if (connection.live) "live" else connection.status.name.lowercase()
            log("connection", status + connection.error?.let { ", $it" }.orEmpty())
        }
        logged = connection
        val isRefused = read { session.tenant.refusal != null }
        read { observers.filter { isRefused != wasRefused || it.isAffected(changed) } }.forEach { it.publish() }
        wasRefused = isRefused
    }

    private suspend fun execute(action: Action) {
        when (action) {
            is Action.FetchToken -> scope.launch { fetchToken() }
            is Action.OpenSocket -> socket = connect(Listener(action.number))
            is Action.CloseSocket -> socket.also { socket = null }?.close()
            is Action.ImportSpool -> keeper?.wake()
            is Action.SendText -> socket?.send(action.text)
            is Action.Emit -> read { listeners.toList() }.forEach { it.trySend(action.event) }
            is Action.Complete -> action.deliver()
            is Action.StartPut -> uploads.start(action)
            is Action.AbortPut -> uploads.abort(action.put)
            is Action.DeleteFile -> files.delete(action.file)
            is Action.CacheFile -> files.moveToCache(action.file)
            is Action.DeleteCached -> downloads.delete(action.file)
            is Action.CallLibrary -> keyring?.execute(action)
            is Action.EncryptCopy -> encryptedFiles?.encryptCopy(action)
            is Action.CopyAttachments -> encryptedFiles?.copyAttachments(action)
            is Action.Log -> log(action.event, action.detail)
        }
    }

    private suspend fun fetchToken() {
        val isRejected = read { session.isTokenRejected }
        val result = runCatching { token(isRejected) }
        update { result.fold(session::tokenGiven, session::tokenFailed) }
    }

    private inner class Listener(private val number: Int) : InflatingListener {
        override fun opened() = ifCurrent { it.opened(inflates = false) }
        override fun openedInflating() = ifCurrent { it.opened(inflates = true) }
        override fun received(text: String) = ifCurrent { it.received(text) }
        override fun closed(code: Int, reason: String) = ifCurrent { it.closed(code, reason) }
        private fun ifCurrent(work: (Session) -> Unit) = update { if (session.socket == number) work(session) }
    }
}

internal suspend fun <T> usingStorage(work: suspend () -> T): T = coroutineScope {
    try {
        work()
    } catch (error: Exception) {
        ensureActive()
        throw ClientException(ErrorKind.STORAGE, "$error", error)
    }
}

/** Runs blocking file I/O. */
internal suspend fun <T> usingFiles(io: CoroutineDispatcher = Dispatchers.IO, work: () -> T): T =
    withContext(io) { locally(ErrorKind.STORAGE, work) }
