package parley.engine

import parley.*

private const val ACTIONS_MAX = 1000

/**
 * Stores the actions on notifications until they can enter the outbox. That needs their chat to be listed, so that the
 * gate knows whether it is encrypted.
 */
internal class PushActions(
    private val context: Context,
    private val session: Session,
    private val cache: Cache,
    private val outbox: Outbox,
    rows: Json,
) {
    private class Waiting(val number: Long, var action: PushAction) {
        var isAsking = false

        /** The socket on which the server was last asked for the chat. */
        var askedOn: Int? = null
    }

    private val waiting = rows.keys.filter { it.startsWith("action/") }
        .map { Waiting(it.substringAfter('/').toLong(), PushAction(rows.child(it))) }
        .sortedBy { it.number }
        .toMutableList()
    private val hashes = mutableMapOf<String, String>()
    private val open get() = waiting.filter { it.action.error == null && !it.isAsking }

    val isIdle get() = waiting.all { it.action.error != null }
    val pending
        get() = waiting.map { it.action }.filter { it.isReply }
            .map { PendingMessage(it.message(null), null, false, it.error, it.atMs + context.skewMs, emptyList()) }

    /** Returns the ID of the chat, if it is in the chat list. */
    fun find(subject: Subject) = cache.all.find { it.listed && subject.names(it.id, ::hashOf) }?.id

    fun add(action: PushAction, reply: Reply<Unit>) {
        if (action.isReply && waiting.any { it.action.id == action.id }) return reply.done(Unit)
        if (waiting.size >= ACTIONS_MAX) {
            return reply.fail(ClientException(ErrorKind.OUTBOX_FULL, "$ACTIONS_MAX actions wait for their chats"))
        }
        waiting += Waiting((waiting.lastOrNull()?.number ?: 0) + 1, action).also { change(it) }
        step(isListComplete = false) // the action precedes the application's next call
        reply.done(Unit)
    }

    fun cancel(id: String) = amend(id, ::remove)
    fun retry(id: String) = amend(id) { change(it, "error" to null) }
    fun editPending(id: String, body: String) = amend(id) { change(it, "body" to body) }
    fun clear() = waiting.toList().forEach(::remove)

    fun step(isListComplete: Boolean) {
        val unknown = mutableListOf<Waiting>()
        for (one in open) {
            val chat = find(one.action.subject)
            val mark = chat?.let(one.action::readMark)
            val refusal = session.tenant.record.refusalOfName(one.action.subject.tenant)
            when {
                refusal != null -> reject(one, ErrorFrame(name = refusal.name, message = refusal.message))
                chat == null -> if (one.askedOn != session.socket) unknown += one
                one.action.isReply -> move(one, one.action.message(chat))
                mark != null -> move(one, mark)
                session.live && !outbox.isFull -> findRead(one, chat, before = null)
            }
        }
        if (unknown.isNotEmpty() && session.live && isListComplete) rejectForeign(unknown)
    }

    private fun hashOf(chat: String) = hashes.getOrPut(chat) { pushHash(session.device, chat) }

    private fun move(one: Waiting, request: Request<*>) {
        if (outbox.isFull) return
        outbox.add(request, Reply {}, shared = true, createdMs = one.action.atMs + context.skewMs)
        remove(one)
    }

    /** Later messages stay unread, because the user has not seen them. */
    private fun findRead(one: Waiting, chat: String, before: Long?) {
        one.isAsking = true
        session.requests.ask(messagesBefore(chat, before), fail = { reject(one) }) { page ->
            one.isAsking = false
            val read = page.readUntil(chat, one.action.atMs + context.skewMs)
            when {
                read != null -> move(one, read)
                page.continuesBefore != null -> findRead(one, chat, page.continuesBefore)
                else -> remove(one)
            }
        }
    }

    /** If the inbox lags behind a notification, the chat is among the server's newest, and its action keeps waiting. */
    private fun rejectForeign(unknown: List<Waiting>) {
        unknown.forEach { it.askedOn = session.socket }
        val socket = session.socket
        session.requests.ask(ChatsRequest(limit = PUSH_PAGE), QUERY_TIMEOUT_MS) { page ->
            for (one in open.filter { it in unknown && it.askedOn == socket }) {
                val subject = one.action.subject
                if (page.chats.none { subject.names(it.chat, ::hashOf) } && find(subject) == null) reject(one)
            }
        }
    }

    private fun reject(one: Waiting, error: ErrorFrame = noSuchChat().frame) {
        one.askedOn = null
        if (one.action.isReply) return change(one, "error" to error)
        context.act(Action.Log("push_unresolved", "a read mark names none of the user's chats"))
        remove(one)
    }

    /** Only a rejected reply can be changed, because the handler may have sent any other. */
    private fun amend(id: String, work: (Waiting) -> Unit) =
        waiting.find { it.action.id == id && it.action.error != null }?.also(work) != null

    private fun change(one: Waiting, vararg fields: Field) {
        one.action = PushAction(one.action.json.patch(*fields))
        context.save("action/${one.number}") { one.action.json }
    }

    private fun remove(one: Waiting) {
        waiting -= one
        context.save("action/${one.number}") { null }
    }
}
