package parley

import kotlinx.coroutines.async
import kotlinx.coroutines.cancelChildren
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.selects.select

/** The client's source of time. A test can override it to run on virtual time. */
open class ParleyClock {
    private val origin = System.nanoTime()

    /** Unix time in milliseconds. */
    open val wallMs get() = System.currentTimeMillis()

    /** Milliseconds on a clock that never jumps and is never negative. */
    open val elapsedMs get() = (System.nanoTime() - origin) / 1_000_000

    open suspend fun sleep(ms: Long) = delay(ms)
}

/** Like `withTimeoutOrNull`, on this clock. */
internal suspend fun <T> ParleyClock.within(ms: Long, work: suspend () -> T): T? = coroutineScope {
    val result = async { work() }
    val timeout = launch { sleep(ms) }
    select<T?> {
        result.onAwait { it }
        timeout.onJoin { null }
    }.also { coroutineContext.cancelChildren() }
}
