package parley

import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import parley.engine.*

private const val NEWEST_MS = 10_000L
private const val OLDER_MS = 2_000L // in total, and including the newest message

/** Decrypts the unread [messages] of an encrypted chat, newest first. The others become placeholders. */
internal suspend fun PreviewOptions.decrypt(
    chat: String,
    messages: List<Message>,
    ask: Ask,
    clock: ParleyClock,
): List<Message> {
    val previews = messages.mapTo(ArrayList()) { it.asPlaceholder() }
    val start = clock.elapsedMs
    try {
        val secrets = keys() ?: return previews
        library.withInstance(ask) { loop ->
            for ((i, message) in messages.withIndex().reversed()) {
                val leftMs = if (i == messages.lastIndex) NEWEST_MS else start + OLDER_MS - clock.elapsedMs
                if (leftMs <= 0) break
                val args = jsonOf("keys" to secrets, "chat" to chat, "seq" to message.seq, "entry" to message)
                val result = clock.within(leftMs) { loop.call("preview", args) } ?: break
                Message(result.child("entry")).let { if (it.endToEnd) previews[i] = it }
            }
        }
    } catch (_: Exception) {
        currentCoroutineContext().ensureActive() // otherwise, the notification keeps its generic text
    }
    return previews
}
