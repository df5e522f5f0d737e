// Checks with the real library of what the shared tests do not cover. Prints one JSON line for each.
package parley.crypto.test

import com.google.gson.Gson
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.withTimeout
import parley.*
import parley.crypto.NativeCrypto
import java.io.ByteArrayOutputStream
import java.io.File
import java.net.URI

private suspend fun test(name: String, body: suspend () -> Unit) {
    val failure = runCatching { withTimeout(60_000) { body() } }.exceptionOrNull()
    println(Gson().toJson(mapOf("name" to name, "error" to failure?.stackTraceToString())))
}

private suspend fun fails(name: String, work: suspend () -> Unit) {
    val error = runCatching { work() }.exceptionOrNull()
    check((error as? ParleyException)?.name == name) { "expected $name, but got $error" }
}

suspend fun main(arguments: Array<String>) {
    val (url, token) = arguments
    val key = EncryptionOptions.newStoreKey()
    val folder = System.getProperty("java.library.path")
    suspend fun start(library: CryptoLibrary = NativeCrypto(folder), storeKey: ByteArray? = key): ParleyClient {
        val options = EncryptionOptions(library, { checkNotNull(storeKey) })
        return ParleyClient.start(url, "cat", { token }, SqliteStorage("cat.db"), encryption = options)
    }
    val first = start()
    val chat = first.enqueue(ChatCreateRequest(name = "Notes", encrypted = true)).chat
    checkUploads(first, chat)
    test("close releases the key file, and another store key does not open it") {
        first.close()
        fails("closed") { first.encryption.devices() }
        val wrong = start(storeKey = EncryptionOptions.newStoreKey())
        fails("wrong_store_key") { wrong.encryption.loaded() }
        wrong.close()
        val second = start()
        check(second.encryption.loaded() == EncryptionState.READY)
        second.close()
    }
    test("the key file cannot be discarded while the store key is unavailable") {
        val client = start(storeKey = null)
        fails("locked") { client.encryption.discardKeyFile() }
        client.close()
        check(File("cat.db.keys").exists())
    }
    test("without the native library, plain chats work, and a logout still erases the keys") {
        val client = start(NativeCrypto("missing.so"))
        check(client.encryption.status.first { it.error != null }.error?.kind == ErrorKind.UNSUPPORTED)
        client.send(to = "bob", body = "plain")
        check(File("cat.db.keys").exists())
        client.logout()
        check(!File("cat.db.keys").exists())
    }
}

private suspend fun checkUploads(client: ParleyClient, chat: String) {
    val bytes = "a secret file".toByteArray()
    val size = bytes.size.toLong()
    test("upload encrypts a file, which cannot be sent to a plain chat") {
        val file = client.upload(size, chat, name = "a.txt") { bytes.inputStream() }
        val seq = client.send(chat, attachments = listOf(file)).seq
        val output = ByteArrayOutputStream().also { client.download(chat, seq, file.ref, it) }
        check(output.toByteArray().contentEquals(bytes))
        val stored = URI(client.fileUrl(chat, seq, file.ref)).toURL().readBytes()
        check(stored.size == bytes.size && !stored.contentEquals(bytes))
        fails("invalid") { client.send(to = "bob", attachments = listOf(file)) }
    }
    test("upload leaves a picture unencrypted, refuses a large file, and keeps no copy") {
        check(client.upload(size, chat, encrypt = false) { bytes.inputStream() }.key.isEmpty())
        val large = ByteArray((25 shl 20) + 1)
        fails("too_big") { client.upload(large.size.toLong(), chat) { large.inputStream() } }
        check(File("cat.db.files").list().orEmpty().isEmpty())
    }
}
