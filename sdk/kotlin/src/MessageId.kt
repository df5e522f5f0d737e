package parley

import java.security.SecureRandom

private const val BASE32 = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
private val secureRandom = SecureRandom()

/** A ULID for `client_msg_id`. The server needs no deduplication hash for a cold message whose ID has its time. */
internal fun newMessageId(serverMs: Long): String = buildString {
    for (shift in 45 downTo 0 step 5) append(BASE32[(serverMs shr shift).toInt() and 31])
    for (byte in ByteArray(16).also(secureRandom::nextBytes)) append(BASE32[byte.toInt() and 31])
}
