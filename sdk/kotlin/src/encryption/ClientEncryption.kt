package parley

import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.filterIsInstance

/**
 * The keys of the user and of this device (docs/clients/phone-encryption.md). The methods wait for the client's first
 * connection. Without the option `encryption`, they fail with `unsupported`.
 */
class ClientEncryption internal constructor(private val shell: Shell) {
    val enabled: Boolean = shell.keyring != null
    val status: StateFlow<EncryptionStatus> = (shell.keyring?.status ?: MutableStateFlow(LOADING)).asStateFlow()
    val approvals: Flow<EncryptionApproval> = shell.events.filterIsInstance()

    /** A user's identity has changed, normally through a reset. */
    val identityChanges: Flow<EncryptionIdentity> = shell.events.filterIsInstance()
    val recipients: Flow<KeyRecipients> = shell.events.filterIsInstance()
    val missedKeys: Flow<MissedKeys> = shell.events.filterIsInstance()
    val keysDropped: Flow<DroppedKeys> = shell.events.filterIsInstance()

    /** Returns when the state is no longer `LOADING`. */
    suspend fun loaded(): EncryptionState = call("loaded").choice("state", EncryptionState.entries)

    /** Returns the recovery key if this device generated it. */
    suspend fun recoveryKey(): String? = call("recovery_key")["key"] as? String

    /** Unlocks this device, or fails with `wrong_recovery_key`. Spaces in the key are ignored. */
    suspend fun unlock(key: String) {
        call("unlock", "key" to key)
    }

    /**
     * Replaces the user's identity and recovery key, and locks all other devices. Without [key], it generates one
     * unless recovery is disabled. Returns the new key. On a locked device, this deletes the backup; see [keysDropped].
     */
    suspend fun reset(key: String? = null): String? = call("reset", "key" to key)["key"] as? String

    /** Deletes the backup keys that are older than 14 days and have no message left. Returns their number. */
    suspend fun cleanBackup(): Int = call("clean_backup").long("count").toInt()

    suspend fun devices(): List<EncryptionDevice> = call("devices").list<Json>("devices").map(::EncryptionDevice)

    /** Locks a device, which receives no later keys. The ID `evicted` locks all evicted devices. */
    suspend fun removeDevice(id: String) {
        call("remove_device", "id" to id)
    }

    /** Asks the user's other devices to approve this one, for a user without a recovery key. Returns an ID. */
    suspend fun requestApproval(): String = call("request_approval").string("id")

    /** Accepts a request, or confirms that the emoji match. False cancels the approval. */
    suspend fun answerApproval(id: String, accept: Boolean) {
        call("answer_approval", "id" to id, "accept" to accept)
    }

    /** Returns the identity of this user, or of a member of one of the user's encrypted chats. */
    suspend fun identity(user: String, chat: String? = null): EncryptionIdentity =
        EncryptionIdentity(call("identity", "user" to user, "chats" to (chat?.let { listOf(it) } ?: chatsWith(user))))

    /** Records that [identity] was compared with its owner. Fails with `conflict` if the user has another one. */
    suspend fun verify(user: String, identity: String) {
        call("verify", "user" to user, "identity" to identity, "chats" to chatsWith(user))
    }

    /** Starts as a new device, after the store key was lost. Fails with `conflict` if the key file is readable. */
    suspend fun discardKeyFile(): Unit = keyring.discardKeyFile()

    private val keyring: Keyring
        get() {
            shell.read { session.tenant.refusal }?.let { throw it }
            return shell.keyring ?: throw ClientException(ErrorKind.UNSUPPORTED, "start needs the option encryption")
        }

    private suspend fun call(name: String, vararg args: Field): Json {
        shell.update { session.shortenBackoff() }
        return keyring.call(name, jsonOf(*args))
    }

    /** The encrypted chats that [user] may be in. */
    private fun chatsWith(user: String) = shell.read {
        val groups = chats.sorted.filter { it.encrypted && it.kind == ChatKind.GROUP }
        listOfNotNull(cache.encrypted.chatOf(jsonOf("to" to user))) + groups.map { it.id }
    }
}
