package parley

import java.io.File
import java.security.SecureRandom

/** The native library that encrypts. The artifact `parley-encryption` implements it as `NativeCrypto`. */
fun interface CryptoLibrary {
    fun create(): CryptoInstance
}

/** One instance of the library (sdk/crypto/API.md). Its calls never overlap. */
interface CryptoInstance {
    /** Passes one JSON input, and returns the JSON array of outputs. It must not block the calling thread. */
    suspend fun step(input: String): String

    suspend fun close()
}

/** Turns on end-to-end encryption in [ParleyClient.start]. The callbacks run on the client's dispatcher. */
class EncryptionOptions(
    val library: CryptoLibrary,
    /** Returns the 32 bytes that encrypt the key file. Throw while they are unavailable; the client asks again. */
    val storeKey: suspend () -> ByteArray,
    /** By default, the file of the [SqliteStorage] with the suffix `.keys`. Any other storage needs it. */
    val keyFile: File? = null,
    /** Fetches the user's recovery key from your backend. Without it, the user's first device generates one. */
    val recoveryKey: (suspend () -> String)? = null,
    /** If false, a new user gets no recovery key. Each further device then needs an approval, and gets no history. */
    val recovery: Boolean = true,
    /** Never sends plaintext. New direct chats are encrypted, and other chats fail with `encryption_required`. */
    val required: Boolean = false,
    /** Creates no keys until the user has an encrypted chat, or the app calls a method of [ClientEncryption]. */
    val lazy: Boolean = false,
    /** Stores the keys for [PreviewOptions], or deletes them if they are null. Protect them like the [storeKey]. */
    val onPreviewKeys: (suspend (keys: String?) -> Unit)? = null,
) {
    /**
     * Continues each chat's session after a restart. A restored key file may then reuse message keys.
     * Set it before [ParleyClient.start].
     */
    var keepSessions: Boolean = false

    companion object {
        /** Returns a random key for [storeKey]. */
        fun newStoreKey() = ByteArray(32).also(SecureRandom()::nextBytes)
    }
}

/** Lets [ParleyBackground.fetch] decrypt messages. [keys] returns what [EncryptionOptions.onPreviewKeys] has stored. */
class PreviewOptions(val library: CryptoLibrary, val keys: suspend () -> String?)
