package parley

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import parley.engine.*

/** Performs one of the library's requests. */
internal typealias Ask = suspend (type: String, fields: Json) -> Json

/** The server's errors have a code. */
internal fun libraryError(json: Json): ParleyException =
    ErrorFrame(json).let { if (it.code > 0) ServerException(it) else ClientException(it.name, it.message, null) }

/** Runs [work] with an instance of its own, for calls that need no key file. */
internal suspend fun <T> CryptoLibrary.withInstance(ask: Ask, work: suspend (LibraryLoop) -> T): T = coroutineScope {
    val loop = LibraryLoop(this@withInstance, ask)
    val running = launch(start = CoroutineStart.UNDISPATCHED) { loop.run() }
    work(loop).also { running.cancel() }
}

/** For calls that make no requests. */
internal val NO_REQUESTS: Ask = { type, _ -> error("this call must not ask for $type") }

internal suspend fun CryptoLibrary.callOnce(name: String, vararg args: Field): Json =
    withInstance(NO_REQUESTS) { it.call(name, jsonOf(*args)) }

/**
 * Runs the steps of one instance of the library (sdk/crypto/API.md). [onNotice] receives the items
 * that belong to no call: events, the timer and errors. Any thread may start a call.
 */
internal class LibraryLoop(
    private val library: CryptoLibrary,
    private val ask: Ask,
    private val onNotice: (Json) -> Unit = {},
) {
    private val inputs = Channel<Json>(Channel.UNLIMITED)
    private val calls = mutableMapOf<Long, Reply<Json>>() // guarded by itself
    private var lastId = 0L
    private var instance: CryptoInstance? = null

    /** [reply] runs before the step's later items are handled. */
    fun start(name: String, args: Json = emptyMap(), reply: Reply<Json>? = null) {
        val id = reply?.let { synchronized(calls) { (++lastId).also { calls[it] = reply } } }
        if (inputs.trySend(jsonOf("id" to id, "call" to name, "args" to args)).isFailure) failAll(clientClosed())
    }

    suspend fun call(name: String, args: Json): Json {
        val result = CompletableDeferred<Json>()
        start(name, args, Reply({ result.completeExceptionally(it) }) { result.complete(it) })
        return result.await()
    }

    /** Runs until it is cancelled, and then ends when the instance has released its key file. */
    suspend fun run() {
        try {
            coroutineScope {
                for (input in inputs) {
                    val items = withContext(NonCancellable) { step(input) }
                    ensureActive()
                    items.forEach { handleSafely(it) }
                }
            }
        } finally {
            inputs.close()
            failAll(clientClosed())
            withContext(NonCancellable) { runCatching { instance?.close() } }
        }
    }

    /** The library reports its own failures as items, so an exception means that it has not been loaded. */
    private suspend fun step(input: Json): List<Json> = runCatching {
        val output = (instance ?: library.create().also { instance = it }).step(encode(input))
        checkNotNull(decode("""{"items":$output}""")).list<Json>("items")
    }.getOrElse {
        failAll(ClientException(ErrorKind.UNSUPPORTED, "the encryption library does not run: $it", it))
        emptyList()
    }

    /** A decrypted frame can be malformed, which must neither end the loop nor crash the app. */
    private fun CoroutineScope.handleSafely(item: Json) = try {
        handle(item)
    } catch (error: RuntimeException) {
        onNotice(jsonOf("error" to ErrorFrame(name = "malformed", message = error.javaClass.name)))
    }

    private fun CoroutineScope.handle(item: Json) {
        val id = item["id"] as? Long ?: return onNotice(item)
        if ("ask" in item) {
            launch(start = CoroutineStart.UNDISPATCHED) { inputs.trySend(jsonOf("id" to id, outcomeOf(item))) }
            return
        }
        val reply = synchronized(calls) { calls.remove(id) } ?: return
        if ("error" in item) reply.fail(libraryError(item.child("error"))) else reply.done(item.child("result"))
    }

    private suspend fun outcomeOf(request: Json): Field = try {
        "reply" to ask(request.string("ask"), request.child("fields"))
    } catch (error: Exception) {
        "failed" to ((error as? ServerException)?.frame ?: ErrorFrame(name = "offline", message = "$error"))
    }

    private fun failAll(error: ParleyException) =
        synchronized(calls) { calls.values.toList().also { calls.clear() } }.forEach { it.fail(error) }
}
