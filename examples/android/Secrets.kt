// Optional: end-to-end encryption, with secrets that a key of the Keystore encrypts.
import android.content.Context
import android.security.keystore.KeyGenParameterSpec
import android.security.keystore.KeyProperties
import android.util.AtomicFile
import kotlinx.coroutines.*
import kotlinx.coroutines.sync.*
import parley.*
import parley.crypto.NativeCrypto
import java.io.File
import java.security.Key
import java.security.KeyStore
import javax.crypto.AEADBadTagException
import javax.crypto.Cipher
import javax.crypto.KeyGenerator
import javax.crypto.spec.GCMParameterSpec

/** Create one for the app. */
class Secrets(private val context: Context) {
    private val lock = Mutex()

    /** Pass this to `ParleyClient.start` as `encryption`. */
    fun encryptionFor(storage: ParleyStorage) = EncryptionOptions(
        NativeCrypto(),
        storeKey = {
            access {
                if (!ParleyClient.hasKeyFile(storage)) createMissingStoreKey()
                checkNotNull(read("store_key")) { "the store key is lost" } // never use a key that was not stored
            }
        },
        onPreviewKeys = { keys -> access { write("preview_keys", keys?.toByteArray()) } },
    )

    /** Call it in the foreground, before `setUpKeys`. [confirm] asks the user whether to start as a new device. */
    suspend fun handleLostStoreKey(client: ParleyClient, confirm: suspend () -> Boolean) {
        try {
            client.encryption.loaded()
        } catch (error: ParleyException) {
            val isMissing = access { read("store_key") == null }
            if (!(isMissing || error.name == "wrong_store_key") || !confirm()) throw error
            access { createMissingStoreKey() }
            client.encryption.discardKeyFile()
        }
    }

    /** Pass this to `ParleyBackground` as `previews`. */
    val previews = PreviewOptions(NativeCrypto()) { access { read("preview_keys")?.decodeToString() } }

    /** Call it after `logout`. */
    suspend fun deleteStoreKey() = access { write("store_key", null) }

    private suspend fun <T> access(work: () -> T) = lock.withLock { withContext(Dispatchers.IO) { work() } }
    private fun file(name: String) = AtomicFile(File(context.noBackupFilesDir, name))
    private fun cipher() = Cipher.getInstance("AES/GCM/NoPadding")

    private fun createMissingStoreKey() {
        if (read("store_key") == null) write("store_key", EncryptionOptions.newStoreKey())
    }

    /** Returns null if there is no such secret, or if the Keystore has lost its key. It throws for other failures. */
    private fun read(name: String): ByteArray? {
        val bytes = file(name).takeIf { it.baseFile.exists() }?.readFully() ?: return null
        val cipher = cipher().apply { init(Cipher.DECRYPT_MODE, key(), GCMParameterSpec(128, bytes, 0, 12)) }
        return try {
            cipher.doFinal(bytes, 12, bytes.size - 12)
        } catch (_: AEADBadTagException) {
            null
        }
    }

    private fun write(name: String, secret: ByteArray?) {
        if (secret == null) return file(name).delete()
        val cipher = cipher().apply { init(Cipher.ENCRYPT_MODE, key()) }
        val bytes = cipher.iv + cipher.doFinal(secret)
        file(name).run { finishWrite(startWrite().apply { write(bytes) }) }
    }

    private fun key(): Key {
        KeyStore.getInstance("AndroidKeyStore").apply { load(null) }.getKey("parley", null)?.let { return it }
        val spec = KeyGenParameterSpec.Builder("parley", KeyProperties.PURPOSE_ENCRYPT or KeyProperties.PURPOSE_DECRYPT)
            .setBlockModes(KeyProperties.BLOCK_MODE_GCM)
            .setEncryptionPaddings(KeyProperties.ENCRYPTION_PADDING_NONE)
        return KeyGenerator.getInstance("AES", "AndroidKeyStore").apply { init(spec.build()) }.generateKey()
    }
}

/** Shows the recovery key on the user's first device, and asks for it on later ones. */
suspend fun setUpKeys(client: ParleyClient, show: (String) -> Unit, ask: suspend () -> String) {
    if (client.encryption.loaded() == EncryptionState.LOCKED) return client.encryption.unlock(ask())
    client.encryption.recoveryKey()?.let(show)
}

suspend fun startSecretChat(client: ParleyClient, user: String) {
    val created = client.enqueue(ChatCreateRequest(kind = ChatKind.DIRECT, members = listOf(user), encrypted = true))
    client.send(created.chat, "The door code is 4711.")
}

fun textOf(chat: Chat, message: Message) = when (message.undecryptable) {
    null -> if (chat.encrypted && !message.endToEnd) "${message.body} (not encrypted)" else message.body
    Undecryptable.LOCKED -> "Unlock this device to read this message."
    Undecryptable.WAITING, Undecryptable.NO_KEY -> "Waiting for the key."
    Undecryptable.INVALID -> "This message cannot be decrypted."
}

/** Call it in `onMessageReceived`, which runs on a worker thread. Returns null to keep the generic text. */
fun previewOf(handler: ParleyBackground, data: Map<String, String>): String? = runBlocking {
    val content = withTimeoutOrNull(8_000) { runCatching { handler.fetch(data) }.getOrNull() }
    content?.messages?.lastOrNull()?.takeUnless { it.encrypted }?.body
}
