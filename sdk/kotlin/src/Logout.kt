// A logout leaves a row `logout/DEVICE` until the server has deleted the device's push registration.
package parley

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.cancelChildren
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch

private const val LOGOUT_TIMEOUT_MS = 5000L

/** Whether a logout has ended the device's push notifications. The user's data is deleted in each case. */
enum class LogoutResult {
    DONE,

    /** The server was unreachable. Call [ParleyClient.finishLogout] later. */
    PENDING,

    /** The client has no valid token. Delete the app's push token at the push service instead. */
    DELETE_PUSH_TOKEN,
}

internal class Logouts(stored: Json, private val transport: Transport, private val clock: ParleyClock) {
    @Volatile var rows = stored.keys.filter { it.startsWith("logout/") }.associateWith { stored.child(it) }

    /** Tries each logout once, and returns the worst result. */
    suspend fun finish(storage: Rows): LogoutResult = rows.maxOfOrNull { (key, row) ->
        unregister(row).also { if (it != LogoutResult.PENDING) storage.write(mapOf(key to null)) }
    } ?: LogoutResult.DONE

    /** Opens a short session, because `device.push` needs one. */
    suspend fun unregister(row: Json): LogoutResult = coroutineScope {
        if (row.string("token").isEmpty()) return@coroutineScope LogoutResult.DELETE_PUSH_TOKEN
        val listener = Listener(row)
        val socket = transport.open(row.string("url"), listener)
        launch { for (frame in listener.outgoing) socket.send(encode(frame)) }
        launch {
            clock.sleep(LOGOUT_TIMEOUT_MS)
            listener.result.complete(LogoutResult.PENDING)
        }
        try {
            listener.result.await()
        } finally {
            coroutineContext.cancelChildren()
            socket.close()
        }
    }

    private inner class Listener(private val row: Json) : SocketListener {
        val outgoing = Channel<Json>(Channel.CONFLATED)
        val result = CompletableDeferred<LogoutResult>()

        override fun opened() {
            val hello = HelloRequest(
                token = row.string("token"),
                device = row.string("device"),
                attempt = maxOf(clock.wallMs, row.long("attempt") + 1),
                state = UserActivity.INACTIVE,
            )
            outgoing.trySend(hello.frame.patch("id" to 1))
        }

        override fun received(text: String) = text.split('\n').mapNotNull(::decode).forEach { frame ->
            val isWelcome = frame["type"] == "welcome"
            val isDone = frame["type"] == "done" || frame["name"] == "unsupported"
            when {
                isWelcome && frame["user"] != row["user"] -> result.complete(LogoutResult.DELETE_PUSH_TOKEN)
                isWelcome -> outgoing.trySend(DevicePushRequest().frame.patch("id" to 2))
                isDone && frame.long("id") == 2L -> result.complete(LogoutResult.DONE)
            }
        }

        override fun closed(code: Int, reason: String) {
            result.complete(if (code / 100 == 43) LogoutResult.DELETE_PUSH_TOKEN else LogoutResult.PENDING)
        }
    }
}
