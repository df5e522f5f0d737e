package parley.test

import kotlinx.coroutines.CancellableContinuation
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.suspendCancellableCoroutine
import parley.*
import java.io.File
import kotlin.coroutines.CoroutineContext
import kotlin.coroutines.resume

/** The surroundings of one client: virtual time, a fake socket, and a storage that logs its writes. */
class World(override var wallMs: Long, earlier: List<Map<String, String?>>) : ParleyClock() {
    private val tasks = ArrayDeque<Runnable>()
    private val sleepers = mutableMapOf<CancellableContinuation<Unit>, Long>()
    private val dispatcher = object : CoroutineDispatcher() {
        override fun dispatch(context: CoroutineContext, block: Runnable) = tasks.addLast(block)
    }
    private val socket = object : ParleySocket {
        override fun send(text: String) = report("send", "text" to text)
        override fun close() = if (listener != null) report("close") else Unit
    }
    private val storage = object : ParleyStorage {
        override suspend fun load() = MemoryStorage().apply { earlier.forEach { write(it) } }.load()

        override suspend fun write(rows: Map<String, String?>) {
            sleep(0)
            writes += rows
            report("write", "size" to rows.values.sumOf { it.orEmpty().length.toLong() })
        }
    }

    val scope = CoroutineScope(dispatcher)
    val writes = earlier.toMutableList()
    val effects = mutableListOf<Json>()
    var token = CompletableDeferred<String>()
    var listener: SocketListener? = null
    internal val http = FakeHttp(effects::add)
    val crypto = FakeCrypto(effects::add)
    lateinit var put: PutListener
    override var elapsedMs = wallMs

    /** How often the time has advanced to a timer. */
    var wakeups = 0

    override suspend fun sleep(ms: Long) = suspendCancellableCoroutine<Unit> { sleeper ->
        sleepers[sleeper] = elapsedMs + ms
        sleeper.invokeOnCancellation { sleepers -= sleeper }
    }

    /** [command] is the driver's `start`. */
    suspend fun start(command: Json, storage: ParleyStorage = this.storage) = ParleyClient.start(
        "http://parley.test",
        command.string("user"),
        { fetchToken(rejected = false) },
        storage,
        transport = { _, next -> open(next) },
        dispatcher = dispatcher,
        clock = this,
        random = (command["random"] as Number)::toDouble,
        directory = (command["directory"] as String?)?.let(::File),
        inBackground = command.bool("in_background"),
        prefetchChats = if ("prefetch" in command.list<String>("needs")) 20 else 0,
        uploader = if ("resume" in command.list<String>("needs")) http else Uploader(::upload),
        ioDispatcher = dispatcher,
        pendingInList = "pending_list" in command.list<String>("needs"),
        fileCacheBytes = command["file_cache_bytes"] as Long? ?: 1_000_000,
        encryption = crypto.optionsFor(command),
        threads = command.bool("threads"),
        tenant = command["tenant"] as String?,
        freshToken = { fetchToken(rejected = true) },
    )

    /** A push handler that is always offline. */
    fun handler(directory: File) =
        ParleyBackground(directory, { error("no network") }, defaultHttp, this, dispatcher, previews = null)

    /** Advances the time, and returns when the client is idle. */
    fun advance(ms: Long) {
        val end = elapsedMs + ms
        while (true) {
            while (tasks.isNotEmpty()) tasks.removeFirst().run()
            val (sleeper, at) = sleepers.minByOrNull { it.value }?.takeIf { it.value <= end } ?: break
            sleepers -= sleeper
            if (at > elapsedMs) wakeups++
            moveTo(at)
            sleeper.resume(Unit)
        }
        moveTo(end)
    }

    private fun moveTo(time: Long) {
        wallMs += time - elapsedMs
        elapsedMs = time
    }

    private suspend fun fetchToken(rejected: Boolean): String {
        report("token", "rejected" to rejected)
        token = CompletableDeferred()
        return token.await()
    }

    private fun open(next: SocketListener): ParleySocket {
        report("open")
        listener = next
        return socket
    }

    private fun upload(request: FilePut, next: PutListener) = with(request) {
        report("put", "url" to url, "content_type" to contentType, "write_once" to writeOnce, "text" to file.readText())
        put = next
        AutoCloseable { report("abort") }
    }

    private fun report(effect: String, vararg fields: Field) {
        effects += jsonOf("is" to effect, *fields)
    }
}
