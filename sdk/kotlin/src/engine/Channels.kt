package parley.engine

import parley.*

/** Keeps a subscriber's copy of a channel in step with its log (docs/reference/channel-posts.md). */
internal class Channels(
    private val requests: Requests,
    private val cache: Cache,
    private val applyEntry: (Message) -> Unit,
) {
    /** The channels whose gap is being filled, with the live entries that wait behind the gap. */
    private val waiting = mutableMapOf<ChatRecord, MutableList<Message>>()

    fun applyPosts(posts: Posts) {
        val chat = cache.record(posts.chat)
        if (posts.ended || !chat.summary.channel) chat.outdate()
        if (!posts.ended && !chat.summary.channel) chat.patch("channel" to true)
        if (posts.memberCount > 0) chat.patch("member_count" to posts.memberCount)
        if (posts.memberCount > 0 && chat.role == Role.NONE && chat.last == null) chat.outdate() // access has returned
        chat.applyRestriction(posts.restriction)
        if (chat.readsLog) {
            chat.newest = maxOf(chat.newest, posts.lastSeq)
            // A post's reply count already includes the replies that follow it in this event.
            val entries = posts.messages.map { if (it.replies > 0) it.patch("as_of" to posts.lastSeq) else it }
            append(chat, entries)
            fillGap(chat)
            waiting[chat]?.takeIf { it.size < PAGE_MAX }?.addAll(entries)
        }
        for (counts in posts.reactions) {
            val post = chat.timeline[counts.seq] ?: continue
            if (!post.deleted) chat.timeline.put(post.withCounts(counts.reactions))
        }
        chat.refreshLast()
    }

    /** Fetches the exact unread counts. A subscriber is not notified of every post. */
    fun refresh() = cache.all.forEach { if (it.readsLog && it.role != Role.NONE) it.outdate() }

    fun step() = cache.where(Subset.LAGGING).forEach(::fillGap)

    private fun append(chat: ChatRecord, entries: List<Message>) = entries.forEach {
        if (chat.timeline.head == 0L || it.seq == chat.timeline.head + 1) applyEntry(it.patch("chat" to chat.id))
    }

    private fun fillGap(chat: ChatRecord) {
        val head = chat.timeline.head
        if (head == 0L || head >= chat.newest || !chat.readsLog || chat in waiting) return
        val generation = chat.timeline.generation
        val newest = chat.newest
        waiting[chat] = mutableListOf()
        fun finish(page: MessagePage?) {
            val behind = waiting.remove(chat).orEmpty()
            if (chat.timeline.generation != generation) return
            if (chat.newest == newest) chat.newest = 0
            // Starting again is cheaper than replaying more than one page.
            if (page == null || page.hasMore || page.messages.firstOrNull()?.seq != head + 1) return chat.invalidate()
            append(chat, page.messages.map { it.patch("as_of" to page.lastSeq) } + behind)
        }

        // Without a response, the copy is kept for offline use.
        lateinit var call: Call
        fun failed(error: ParleyException) {
            if (error is ClientException && call.delay == null) waiting -= chat else finish(null)
        }
        val request = HistoryRequest(chat = chat.id, after = head, limit = PAGE_MAX)
        call = requests.ask(request, QUERY_TIMEOUT_MS, ::failed, ::finish)
    }
}
