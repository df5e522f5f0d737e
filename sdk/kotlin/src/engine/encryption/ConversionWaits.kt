package parley.engine

import parley.*

/** The uploads outside the outbox that wait until the conversion of their chat has succeeded or failed. */
internal class ConversionWaits(private val context: Context, private val gate: Gate) {
    private class Wait(val frame: Json, val deadline: Long, val reply: Reply<Unit>)

    private val alarm = context.Alarm()
    private var waits = emptyList<Wait>()

    fun add(frame: Json, reply: Reply<Unit>) {
        waits = waits + Wait(frame, context.now + QUERY_TIMEOUT_MS, reply)
    }

    fun step() {
        val (held, released) = waits.partition { gate.overtakesConversion(it.frame) }
        val (late, rest) = held.partition { it.deadline <= context.now }
        waits = rest
        for (wait in released) wait.reply.done(Unit)
        for (wait in rest) alarm.setWithin(wait.deadline - context.now)
        for (wait in late) {
            wait.reply.fail(ClientException(ErrorKind.OFFLINE, "the server did not convert the chat in time"))
        }
    }
}
