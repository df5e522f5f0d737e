package parley.engine

import parley.*

internal fun notOnDevice() = ClientException(ErrorKind.OFFLINE, "the file is not on this device")

/** Requests the URLs of uncached files. Offline, a screen should show a placeholder at once. */
internal class DownloadLinks(private val session: Session) {
    private val calls = mutableMapOf<Reply<FileLink>, Call>()

    fun request(holder: Holder, ref: String, reply: Reply<FileLink>) {
        val request = DownloadRequest(chat = holder.chat, seq = holder.seq, ref = ref)
        fun failed(error: ParleyException) {
            calls -= reply
            reply.fail(error)
        }
        val timeoutMs = if (session.online) QUERY_TIMEOUT_MS else CONNECTING_MS
        calls[reply] = session.requests.ask(request, timeoutMs, ::failed) {
            calls -= reply
            reply.done(it)
        }
    }

    fun step() {
        if (!session.isDown) return
        for (call in calls.values.toList()) {
            session.requests.forget(call)
            call.reply.fail(notOnDevice())
        }
    }
}
