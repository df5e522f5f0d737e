package parley.engine

private const val SILENCE_MS = 1_000L // minimum wait before the ping
private const val PROBE_MS = 3_000L // minimum wait after the ping
private const val CALM_MS = 60_000L // each timeout doubles the next one, until none has occurred for this long

/**
 * Detects a dead connection sooner than the heartbeat does, with a ping when a request is followed by silence. The edge
 * answers pings itself, so a slow shard or webhook does not cause a reconnect. [transferMs] is the time to allow for
 * data that is ahead of the ping or pong.
 */
internal class Watchdog(
    private val context: Context,
    private val ping: () -> Unit,
    private val transferMs: () -> Long,
    private val onDead: () -> Unit,
) {
    private val alarm: Context.Alarm = context.Alarm { if (hasPinged) timeOut() else probe() }
    private var since = 0L
    private var timeouts = 0
    private var calmAt = 0L
    var hasPinged = false
    var roundTripMs = 0L
    val timeoutMs get() = maxOf(PROBE_MS, 4 * roundTripMs)

    /** Records that a response is outstanding. */
    fun expect() {
        if (alarm.isSet) return
        since = context.now
        alarm.set(maxOf(SILENCE_MS, 2 * roundTripMs))
    }

    fun probe() {
        if (hasPinged) return
        if (context.now >= calmAt) timeouts = 0
        hasPinged = true
        since = context.now
        alarm.set((timeoutMs + transferMs()) shl timeouts)
        ping()
    }

    /** The estimate rises at once, and falls gradually. */
    fun received() {
        val sample = context.now - since
        if (alarm.isSet && sample > 0) roundTripMs = maxOf(sample, (3 * roundTripMs + sample) / 4)
        stop()
    }

    fun stop() {
        hasPinged = false
        alarm.cancel()
    }

    private fun timeOut() {
        timeouts++
        calmAt = context.now + CALM_MS
        onDead()
    }
}
