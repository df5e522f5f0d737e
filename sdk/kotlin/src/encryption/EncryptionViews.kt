// What the application sees of end-to-end encryption. The models are views of the library's JSON.
package parley

enum class EncryptionState {
    LOADING,

    /** The device needs the recovery key, the approval of another device, or a reset. */
    LOCKED,
    READY,
}

/**
 * [recovery] is true if the user has a recovery key. [error] says why the device is still loading or locked, or why its
 * key backup fails.
 */
data class EncryptionStatus(val state: EncryptionState, val recovery: Boolean, val error: ParleyException?)

/** Why a message is a placeholder. Except after [INVALID], the views show its content once the key has arrived. */
enum class Undecryptable { WAITING, LOCKED, NO_KEY, INVALID }

/** The message was encrypted. In an encrypted chat, mark all others, because the server could have written them. */
val Message.endToEnd get() = json.bool("end_to_end")

/** Null unless the message is a placeholder. */
val Message.undecryptable get() = if (encrypted) reasonIn(json) ?: Undecryptable.WAITING else null

/** The client cannot prove that one of the sender's approved devices wrote the message. */
val Message.unverifiedSender get() = json.bool("unverified_sender")

/** Why the quote has no text. */
val Quote.undecryptable get() = reasonIn(json)

/** Empty unless the file is encrypted. Read such a file with `download`, because its URL returns ciphertext. */
val Attachment.key get() = json.string("key")

private fun reasonIn(json: Json) = json["undecryptable"]?.let { json.choice("undecryptable", Undecryptable.entries) }

class EncryptionDevice(json: Json) : Model(json) {
    val id get() = json.string("id")

    /** True for this device. */
    val current get() = json.bool("current")

    /** False for a locked device, which receives no keys. */
    val approved get() = json.bool("approved")

    /** When the device last fetched keys, in Unix milliseconds. */
    val usedMs get() = json.long("used_ms")
}

class EncryptionIdentity(json: Json) : Model(json) {
    val user get() = json.string("user")

    /** The user's public key, for comparison. It is empty if the user has no keys. */
    val identity get() = json.string("identity")

    /** `verify` was called for this identity on this device. */
    val verified get() = json.bool("verified")

    /** This identity has replaced a verified one. Messages to the user wait for `verify`. */
    val changed get() = json.bool("changed")
}

/** Call `answerApproval` after [REQUESTED] on a ready device, and after [COMPARE] on both devices. */
enum class ApprovalState { REQUESTED, COMPARE, DONE, CANCELLED }

data class ApprovalEmoji(val symbol: String, val description: String)

/** An emoji comparison between a locked device and a ready one. */
class EncryptionApproval(json: Json) : Model(json) {
    val id get() = json.string("id")
    val state get() = json.choice("state", ApprovalState.entries)
    val emoji get() = json.list<Json>("emoji").map { ApprovalEmoji(it.string("symbol"), it.string("description")) }
}

/** This device is about to give a chat's key to a different set of users. */
class KeyRecipients(json: Json) : Model(json) {
    val chat get() = json.string("chat")
    val added get() = json.list<String>("added")
    val removed get() = json.list<String>("removed")
}

enum class MissedKeysState { WAITING, SENT, DROPPED }

/** The progress of keys that did not reach all devices of [users] before this device sent their messages. */
class MissedKeys(json: Json) : Model(json) {
    val chat get() = json.string("chat")
    val users get() = json.list<String>("users")
    val state get() = json.choice("state", MissedKeysState.entries)
}

/** The key backup drops [count] keys that may be needed, because it is full or a [reset] cannot keep it. */
class DroppedKeys(json: Json) : Model(json) {
    val count get() = json.long("count")

    /** A new device may be unable to read the messages up to these. */
    val chats get() = json.list<Json>("chats").map { MessageAt(it) }
    val reset get() = json.bool("reset")
}
