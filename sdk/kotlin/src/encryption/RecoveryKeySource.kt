package parley

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.selects.select

private const val TIMEOUT_MS = 30_000L

/**
 * Calls the application's `recoveryKey`. The library's later calls wait for the answer, so each request has a timeout.
 * A late result answers the next request, because the callback may be waiting for the user.
 */
internal class RecoveryKeySource(
    private val callback: suspend () -> String,
    private val scope: CoroutineScope,
    private val clock: ParleyClock,
) {
    /** The first result of the calls since the last answer. */
    @Volatile private var first = CompletableDeferred<String>()

    suspend fun fetch(): String {
        val result = first
        if (!result.isCompleted) call(result)?.let { throw ClientException(ErrorKind.OFFLINE, it) }
        first = CompletableDeferred()
        return result.await()
    }

    /** Returns null once there is a [result], or else the problem. */
    private suspend fun call(result: CompletableDeferred<String>): String? {
        val problem = CompletableDeferred<String>()
        scope.launch {
            runCatching { result.complete(callback()) }
                .onFailure { problem.complete("the recoveryKey callback has failed: $it") }
        }
        val timer = scope.launch {
            clock.sleep(TIMEOUT_MS)
            problem.complete("the recoveryKey callback has not returned")
        }
        return select<String?> {
            result.onAwait { null }
            problem.onAwait { it }
        }.also { timer.cancel() }
    }
}
