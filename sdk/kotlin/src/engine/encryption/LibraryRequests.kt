package parley.engine

import parley.*

/** Answers the encryption library's requests, from the cache or from the server. */
internal class LibraryRequests(
    private val session: Session,
    private val cache: Cache,
    private val history: HistoryLoader,
) {
    fun answer(type: String, fields: Json, reply: Reply<Json>) {
        when {
            type == "stored" -> reply.done(jsonOf("messages" to fields.list<Json>("places").mapNotNull(::stored)))
            type == "placeholders" -> reply.done(jsonOf("messages" to cache.all.flatMap(::placeholders)))
            !session.online -> reply.fail(ClientException(ErrorKind.OFFLINE, "the client is not connected"))
            type == "refetch" -> refetch(HistoryRequest(fields), reply)
            else -> session.requests.add(fields.patch("type" to type), reply, QUERY_TIMEOUT_MS, Origin.LIBRARY)
        }
    }

    private fun stored(place: Json) = with(MessageAt(place)) { cache[chat]?.current(seq)?.patch("chat" to chat) }

    private fun placeholders(chat: ChatRecord): List<Json> {
        if (!chat.summary.encrypted) return emptyList()
        return (chat.timeline.all + listOfNotNull(chat.last)).filter(::mayBecomeReadable).distinctBy { it.seq }.map {
            val quote = jsonOf("undecryptable" to it.quote?.undecryptable)
            jsonOf("chat" to chat.id, "seq" to it.seq, "undecryptable" to it.json["undecryptable"], "quote" to quote)
        }
    }

    private fun mayBecomeReadable(message: Message) =
        listOfNotNull(message.undecryptable, message.quote?.undecryptable).any { it != Undecryptable.INVALID }

    private fun refetch(request: HistoryRequest, reply: Reply<Json>) {
        fun done(page: MessagePage) = reply.done(jsonOf("seqs" to page.messages.map { it.seq }))
        history.refetch(request, Reply(reply.fail, ::done))
    }
}
