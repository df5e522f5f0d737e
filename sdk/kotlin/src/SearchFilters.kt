package parley

/** Narrows a search. With a filter, the query may be empty. */
data class SearchFilters(
    /** Only the messages of this user. */
    val sender: String? = null,
    /** Only messages from this time on, in Unix milliseconds. */
    val since: Long? = null,
    /** Only messages before this time, in Unix milliseconds. */
    val until: Long? = null,
    /** Only messages with an attachment. */
    val hasFile: Boolean = false,
    /** Omits the messages that have any of these words or quoted phrases. */
    val exclude: String? = null,
) {
    internal fun request(query: String, chat: String?, after: String? = null, limit: Int? = null) = SearchRequest(
        query = query,
        chat = chat,
        after = after,
        limit = limit?.toLong(),
        sender = sender,
        sinceMs = since,
        untilMs = until,
        hasFile = true.takeIf { hasFile },
        exclude = exclude,
    )
}

internal val SearchRequest.isNarrowed get() = sender.isNotEmpty() || sinceMs != 0L || untilMs != 0L || hasFile
