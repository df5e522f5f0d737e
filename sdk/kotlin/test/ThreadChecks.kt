// Checks of threads that the conformance suite does not reach.
package parley.test

import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitAll
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flowOf
import parley.*
import kotlin.test.assertEquals
import kotlin.test.assertNull

private suspend fun ParleyClient.newRoot() =
    send(enqueue(ChatCreateRequest(name = "Threads", members = listOf("ann"))).chat, "root")

/** Sends the texts from 1 to [count] to the chat of [root]. */
private suspend fun ParleyClient.sendNumbers(root: Sent, count: Int, threadOnly: Boolean): List<Sent> = coroutineScope {
    val replyTo = root.seq.takeIf { threadOnly }
    List(count) {
        async(start = CoroutineStart.UNDISPATCHED) {
            send(root.chat, "${it + 1}", replyTo = replyTo, threadOnly = threadOnly)
        }
    }.awaitAll()
}

private fun History.describe() = messages.joinToString { it.body } to hasMore

internal suspend fun checkThreads(url: String, token: String, bob: ParleyClient) {
    suspend fun start(limits: CacheLimits = CacheLimits()) =
        ParleyClient.start(url, "ann", { token }, MemoryStorage(), limits, prefetchChats = 0, threads = true)
            .apply { connection.first { it.live } }
    test("a busy thread does not displace the timeline, and a followed root stays in the cache") {
        val ann = start(CacheLimits(messages = 8))
        val root = bob.newRoot()
        ann.followThread(root.chat, root.seq)
        bob.sendNumbers(root, 10, threadOnly = false)
        bob.sendNumbers(root, 20, threadOnly = true)
        bob.send(root.chat, "last")
        ann.chats.first { ann.chat(root.chat)?.last?.body == "last" }
        ann.disconnect()
        ann.connection.first { it.status == ConnectionStatus.CLOSED }
        assertEquals("9, 10, last" to true, ann.history(root.chat).describe())
        assertEquals("root, 17, 18, 19, 20" to true, ann.history(root.chat, thread = root.seq).describe())
        ann.close()
    }
    test("a thread opens around a reply, and pages in both directions") {
        val root = bob.newRoot()
        val replies = bob.sendNumbers(root, 110, threadOnly = true)
        bob.sendNumbers(root, 60, threadOnly = false)
        val ann = start()
        val screen = ann.openThread(root.chat, root.seq, around = replies[54].seq)
        val first = screen.view.first { !it.loading && it.root != null }
        assertEquals(Triple(50, true, true), Triple(first.messages.size, first.hasMore, first.hasNewer))
        assertEquals(1, first.messages.count { it.body == "55" })
        screen.loadNewer()
        screen.send("111")
        screen.view.first { it.messages.last().body == "111" && !it.hasNewer }
        screen.loadOlder()
        assertEquals(List(111) { "${it + 1}" }, screen.view.first { !it.hasMore }.messages.map { it.body })
        ann.close()
    }
    test("an unfollow does not overtake a reply that waits for slow mode") {
        val root = bob.newRoot()
        bob.enqueue(ChatRulesRequest(chat = root.chat, slowS = 1))
        val ann = start()
        val screen = ann.openThread(root.chat, root.seq)
        for (text in listOf("1", "2")) withoutWaiting { screen.send(text) }
        ann.followThread(root.chat, root.seq, off = true)
        assertNull(ann.pending.value.find { !it.sent })
        ann.close()
    }
    test("a new member can answer in a thread that began before they joined") {
        val root = bob.send(bob.enqueue(ChatCreateRequest(name = "Late", history = HistoryRule.FROM_JOIN)).chat, "root")
        bob.enqueue(ChatAddRequest(chat = root.chat, members = listOf("ann")))
        bob.sendNumbers(root, 1, threadOnly = true)
        val ann = start()
        val screen = ann.openThread(root.chat, root.seq)
        screen.view.first { !it.loading && it.messages.isNotEmpty() }
        screen.send("2")
        val view = screen.view.first { it.messages.size == 2 }
        assertEquals(null to true, view.root to view.messages.last().threadOnly)
        ann.close()
    }
    test("a streamed reply stays in its thread") {
        val root = bob.newRoot()
        val ann = start()
        ann.sendStream(flowOf("text"), root.chat, replyTo = root.seq, threadOnly = true)
        val reply = ann.request(HistoryRequest(chat = root.chat, thread = root.seq)).messages.last()
        assertEquals("text" to true, reply.body to reply.threadOnly)
        ann.close()
    }
}
