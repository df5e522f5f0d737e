package parley

import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.mapNotNull
import kotlinx.coroutines.withTimeoutOrNull

/** The chat of a notification. [seq] is the message's, if the payload has it. */
data class PushTarget(val chat: String, val seq: Long?)

/** Registers this device with its FCM token. Call it at each start, and when the token changes. */
suspend fun ParleyClient.registerPush(token: String) {
    enqueue(DevicePushRequest(platform = PushPlatform.FCM, token = token))
}

suspend fun ParleyClient.unregisterPush() {
    enqueue(DevicePushRequest())
}

/**
 * Finds the chat of a notification, given FCM's `data`. Returns null if there is none. A hashed chat ID that is not in
 * the cache belongs to a new chat, so this waits up to [timeoutMs] for it to arrive.
 */
suspend fun ParleyClient.resolvePush(payload: Json, timeoutMs: Long = 10_000): PushTarget? {
    if (connection.value.status == ConnectionStatus.OFFLINE) connect() // a push shows that the network is back
    val chat = payload.string("chat_id").ifEmpty {
        val hash = payload.string("chat").ifEmpty { return null }
        fun find(all: List<Chat>) = all.find { pushHash(device, it.id) == hash }?.id
        find(chats.value) ?: withTimeoutOrNull(timeoutMs) { chats.mapNotNull(::find).first() } ?: return null
    }
    return PushTarget(chat, "${payload["seq"]}".toLongOrNull())
}

internal fun pushHash(device: String, chat: String) =
    okio.Buffer().writeUtf8("$device\u0000$chat").sha256().hex().take(32)
