package parley.engine

import parley.*

/** The last part of `flush`: lets the encryption library deliver the keys that members have missed. */
internal class KeyFlush(private val context: Context, private val session: Session, private val cache: Cache) {
    private class Attempt(var hasEnded: Boolean = false)

    private var attempt: Attempt? = null
    val isNeeded get() = context.encrypts && cache.encrypted.chats.isNotEmpty()

    /** The library would give up just before the connection is ready. */
    private val isConnecting
        get() = with(session.connection) { !live && (status == ConnectionStatus.CONNECTING || session.online) }

    /** Returns true when the library is done. [isDue] means that a flush waits, and that the outbox is idle. */
    fun step(isDue: Boolean): Boolean {
        val isDone = isDue && (attempt?.hasEnded == true || !isNeeded)
        if (isDone || !isDue) {
            attempt = null
        } else if (attempt == null && !isConnecting) {
            val current = Attempt().also { attempt = it }
            val end = { _: Any -> current.hasEnded = true }
            context.act(Action.CallLibrary("flush_keys", emptyMap(), Reply(end, end)))
        }
        return isDone
    }
}
