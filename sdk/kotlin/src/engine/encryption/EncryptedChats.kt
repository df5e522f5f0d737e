package parley.engine

import parley.*

private const val FILE_KEYS_MAX = 10_000

/**
 * What a client with encryption never forgets, whatever the server says: the encrypted chats, and their drafts. A later
 * client without encryption adds no chat, but still refuses plaintext for these.
 */
internal class EncryptedChats(private val context: Context, rows: Json) {
    private val ids = rows.child("encrypted").list<String>("chats").toMutableSet()
    private val peers = rows.child("encrypted").child("peers").toMutableMap() // user ID -> chat ID, or "" if unknown
    private val drafts = rows.child("drafts").toMutableMap() // by chat
    private val fileKeys = mutableMapOf<Pair<Holder, String>, String>() // by message and ref, oldest first; not stored

    val chats: Set<String> get() = ids

    /** Whether the request addresses an encrypted chat, with `chat` or `to`. */
    fun has(frame: Json) = frame.string("chat") in ids || frame.string("to") in peers

    /** The ID of the encrypted chat that the request addresses. */
    fun chatOf(frame: Json) = (peers[frame.string("to")] as? String ?: frame.string("chat")).takeIf { it in ids }

    /** Either argument may be empty. */
    fun add(chat: String, peer: String) {
        if (!context.encrypts) return
        val isNew = chat != "" && ids.add(chat)
        if (isNew && ids.size == 1) context.tellLibrary("loaded") // starts a lazy device
        val hasNewPeer = peer != "" && peers.string(peer) == "" && peers.put(peer, chat) != chat
        if (isNew || hasNewPeer) context.save("encrypted") { jsonOf("chats" to ids.toList(), "peers" to peers) }
    }

    /**
     * Remembers the keys of a decrypted message's files. If a download had to fetch the message again, the server could
     * return a plaintext one with the same `ref`.
     */
    fun addFileKeys(message: Message) {
        for (file in message.attachments.filter { it.key != "" }) {
            val id = Holder(message.chat, message.seq) to file.ref
            if (!message.unverifiedSender || id !in fileKeys) fileKeys[id] = file.key
            if (fileKeys.size > FILE_KEYS_MAX) fileKeys -= fileKeys.keys.first()
        }
    }

    fun fileKey(holder: Holder, ref: String) = fileKeys[holder to ref]

    /** The fields of the chat's state for a draft that stays on the device. */
    fun draftOf(chat: String) = drafts.childOrNull(chat)

    fun setDraft(chat: String, fields: Json?) {
        if (fields == draftOf(chat)) return
        if (fields == null) drafts -= chat else drafts[chat] = fields
        context.save("drafts") { drafts }
        context.changed(chat, row = true)
    }
}
