// The driver's part of the capability `encryption`.
package parley.test

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.launch
import parley.*
import java.io.File
import java.util.concurrent.CopyOnWriteArrayList

private val STORE_KEY = ByteArray(32) { 7 }
private var instances = 0L

/** Reports each step as an effect, and takes its output from the command `crypto`. */
class FakeCrypto(private val report: (Json) -> Unit) : CryptoLibrary {
    private val steps = mutableMapOf<Long, CompletableDeferred<String>>()
    var isStoreKeyLocked = false
    var previewKeys: String? = null
    var keyFile: File? = null

    /** One for each call of the callback `recoveryKey`. */
    private val recoveryKeys = mutableListOf<CompletableDeferred<String>>()

    override fun create() = object : CryptoInstance {
        private val number = ++instances

        override suspend fun step(input: String): String {
            report(jsonOf("is" to "crypto", "instance" to number, "input" to decode(input)))
            return CompletableDeferred<String>().also { steps[number] = it }.await()
        }

        override suspend fun close() = report(jsonOf("is" to "crypto_close", "instance" to number))
    }

    fun receive(command: Json) {
        steps.remove(command.long("instance"))?.complete(encode(command.list<Json>("output")))
    }

    fun giveRecoveryKey(args: Json) = recoveryKeys[args.long("index").toInt()].complete(args.string("key"))

    /** [start] is the driver's command. */
    fun optionsFor(start: Json): EncryptionOptions? {
        if ("encryption" !in start.list<String>("needs") || start["encryption"] == false) return null
        isStoreKeyLocked = start.bool("store_key_locked")
        keyFile = File(start.string("directory"), "keys")
        val recoveryKey = suspend { CompletableDeferred<String>().also { recoveryKeys.add(it) }.await() }
        return EncryptionOptions(
            this,
            storeKey = { STORE_KEY.also { check(!isStoreKeyLocked) { "the Keystore is locked" } } },
            keyFile = keyFile,
            recoveryKey = recoveryKey.takeIf { start.bool("asks_for_recovery_key") },
            required = start.bool("required"),
            onPreviewKeys = { previewKeys = it },
        ).apply { keepSessions = start.bool("keep_sessions") }
    }
}

/** Needs `parley-encryption` on the class path, which is built after this file. */
internal class LiveEncryption(libraryPath: String, keys: File) {
    private val library = Class.forName("parley.crypto.NativeCrypto").getConstructor(String::class.java)
        .newInstance(libraryPath) as CryptoLibrary
    val options = EncryptionOptions(library, { STORE_KEY }, onPreviewKeys = { keys.writeText(it.orEmpty()) })
    val previews = PreviewOptions(library) { keys.readText().ifEmpty { null } }
}

/** Executes the call `encryption`, and records the events. */
internal class EncryptionApp(private val encryption: ClientEncryption, private val scope: CoroutineScope) {
    private val events = CopyOnWriteArrayList<Json>()

    init {
        with(encryption) {
            record("identity", identityChanges) { it.describe() }
            record("recipients", recipients) { jsonOf("chat" to it.chat, "added" to it.added, "removed" to it.removed) }
            record("missed_keys", missedKeys) { jsonOf("chat" to it.chat, "users" to it.users, "state" to it.state) }
            record("approval", approvals) { it.describe() }
            record("keys_dropped", keysDropped) { it.describe() }
        }
    }

    fun view() = with(encryption.status.value) {
        val status = jsonOf("state" to state, "recovery" to recovery, "error" to error?.name)
        jsonOf("encryption" to status, "encryption_events" to events.toList())
    }

    suspend fun call(args: Json): Json = with(encryption) {
        when (val name = args.string("name")) {
            "loaded" -> return jsonOf("state" to loaded())
            "recovery_key" -> return jsonOf("key" to recoveryKey())
            "unlock" -> unlock(args.string("key"))
            "reset" -> return jsonOf("key" to reset(args["key"] as String?))
            "clean_backup" -> return jsonOf("count" to cleanBackup())
            "devices" -> return jsonOf("devices" to devices().map { it.describe() })
            "remove_device" -> removeDevice(args.string("id"))
            "request_approval" -> return jsonOf("id" to requestApproval())
            "answer_approval" -> answerApproval(args.string("id"), args.bool("accept"))
            "identity" -> return identity(args.string("user")).describe()
            "verify" -> verify(args.string("user"), args.string("identity"))
            "discard_key_file" -> discardKeyFile()
            else -> error("unknown method $name")
        }
        jsonOf()
    }

    private fun <T> record(event: String, flow: Flow<T>, describe: (T) -> Json) =
        scope.launch { flow.collect { events.add(describe(it).patch("event" to event)) } }
}

private fun EncryptionIdentity.describe() =
    jsonOf("user" to user, "identity" to identity, "verified" to verified, "changed" to changed)

private fun DroppedKeys.describe() = jsonOf("count" to count, "chats" to chats, "reset" to reset)

private fun EncryptionDevice.describe() =
    jsonOf("id" to id, "current" to current, "approved" to approved, "used_ms" to usedMs)

private fun EncryptionApproval.describe(): Json {
    val symbols = emoji.map { jsonOf("symbol" to it.symbol, "description" to it.description) }
    return jsonOf("id" to id, "state" to state, "emoji" to symbols)
}
