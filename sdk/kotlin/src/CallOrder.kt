package parley

import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Job
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.async

/** Keeps the order of the application's calls while a file is being copied. */
internal class CallOrder(dispatcher: CoroutineDispatcher) {
    private val scope = CoroutineScope(SupervisorJob() + dispatcher) // cancelling a caller withdraws nothing
    private var last: Job? = null

    /** Starts [work] after [prepare], and after all earlier work has started. */
    suspend fun <T> inTurn(prepare: (suspend () -> Unit)? = null, work: suspend () -> T): T {
        val started = synchronized(this) {
            val earlier = last?.takeUnless { it.isCompleted }
            if (earlier == null && prepare == null) return@synchronized null
            scope.async {
                earlier?.join()
                prepare?.invoke()
                scope.async(start = CoroutineStart.UNDISPATCHED) { work() }
            }.also { last = it }
        }
        return if (started == null) work() else started.await().await()
    }
}
