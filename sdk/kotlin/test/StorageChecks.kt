// Checks of the lock and the repair of a storage. They need no server, and write files into the working directory.
package parley.test

import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import parley.*
import parley.android.AndroidDatabase
import java.io.File
import java.util.concurrent.CopyOnWriteArrayList
import kotlin.test.assertEquals
import kotlin.test.assertFalse
import kotlin.test.assertSame
import kotlin.test.assertTrue

/** Called by robolectric/OnAndroid.java. The lock is held for longer than Android itself waits. */
fun checkOnAndroid() = runBlocking { StorageChecks(holdMs = 4000, ::AndroidDatabase).run() }

internal suspend fun withoutWaiting(call: suspend () -> Unit) = coroutineScope {
    launch(start = CoroutineStart.UNDISPATCHED) { call() }.cancel()
}

internal suspend fun ParleyClient.queue(body: String) = withoutWaiting { send(to = "bob", body = body) }

/** [holdMs] is how long a client has to wait for the lock. */
internal class StorageChecks(private val holdMs: Long, private val open: (File) -> SqlDatabase) {
    private val logged = CopyOnWriteArrayList<String>()

    suspend fun run() {
        checkRows()
        checkDecoding()
        checkLock()
        checkDamage()
    }

    private fun sqlite(name: String) = SqliteStorage(File("$name.db"), open)

    /** The client gets no token, so it never connects. */
    private suspend fun start(name: String, storage: ParleyStorage = sqlite(name)) = ParleyClient.start(
        "http://parley.test",
        "ann",
        { awaitCancellation() },
        storage,
        log = { event, detail -> logged.add("$name $event $detail") },
    )

    private suspend fun checkRows() {
        test("many rows and a large one survive, and a deleted one leaves no trace") {
            val rows =
                List(3000) { "$it" to "\u00e9".repeat(500) }.toMap() + ("it's" to "a\ud83d\ude00".repeat(700_000))
            val storage = sqlite("rows").apply { load() }
            storage.write(rows + ("gone" to "canary"))
            storage.write(mapOf("gone" to null))
            assertFalse(File(".").walk().any { it.name.startsWith("rows.db") && "canary" in it.readText() })
            storage.close()
            assertTrue(rows == storage.load())
            storage.close()
        }
    }

    private suspend fun checkDecoding() {
        test("the chat list needs no message row, and keeps its unchanged rows") {
            val storage = sqlite("lazy").apply { load() }
            storage.write(rowsOf(chats = 2, messages = 3) + ("message/g:0/2" to "damaged"))
            start("list", storage).close()
            assertFalse(logged.any { it.startsWith("list message_damaged") || it.startsWith("list storage_rebuilt") })
            val client = start("lazy")
            val top = client.chats.value.first()
            val view = client.open("g:0").view.value
            assertEquals(listOf(3L) to true, view.messages.map { it.seq } to view.hasMore)
            withoutWaiting { client.enqueue(ChatPinRequest(chat = "g:1")) }
            assertSame(top, client.chats.first { it[0].id == "g:1" }[1])
            client.close()
            assertTrue("lazy message_damaged message/g:0/2" in logged)
        }
        test("a row of the wrong shape counts as damage") {
            val rows = mapOf(
                "cursor" to """{"era":[]}""",
                "outbox/1" to """{"frame":7}""",
                "outbox/x" to """{"frame":{"type":"send"}}""",
                "chat/g:a" to """{"listed":true,"last":{"seq":1,"reactions":[7]}}""",
            )
            for ((key, row) in rows) {
                val storage = MemoryStorage().apply { write(mapOf(key to row)) }
                assertEquals(listOf(true, false), List(2) { start(key, storage).apply { close() }.storageWasRebuilt })
            }
        }
    }

    private suspend fun checkLock() {
        test("a file has one client at a time, and the next one gets its outbox") {
            val storage = sqlite("lock")
            val first = start("lock", storage)
            val impatient = SqliteStorage {
                val database = open(File("lock.db"))
                object : SqlDatabase by database {
                    override fun query(sql: String) = database.query(sql.replace("timeout = 10000", "timeout = 1"))
                }
            }
            fails(ErrorKind.STORAGE) { start("lock", storage) }
            fails(ErrorKind.STORAGE) { start("lock", impatient) }
            launch {
                delay(holdMs)
                first.queue("kept")
                first.close()
            }
            assertEquals("kept", start("lock").apply { close() }.pending.value.single().request.body)
        }
        test("the format is stored, and a newer one is left untouched") {
            val storage = MemoryStorage()
            start("format", storage).close()
            assertEquals("""{"version":1}""", storage.load()["format"])
            storage.write(mapOf("format" to """{"version":2}""", "new" to "not JSON"))
            fails(ErrorKind.STORAGE) { start("format", storage) }
            assertEquals("not JSON", storage.load()["new"])
        }
    }

    private fun indexPage() =
        open(File("index.db")).use { it.query("SELECT rootpage FROM sqlite_master WHERE type = 'index'")[0][0].toInt() }

    // Pages have 4,096 bytes. The last one belongs to the filler.
    private fun damage(name: String, bytes: ByteArray) = when (name) {
        "header" -> bytes.apply { fill(7, 0, 100) }
        "index" -> bytes.apply { indexPage().let { fill(7, 4096 * (it - 1), 4096 * it) } }
        "end" -> bytes.copyOf(bytes.size - 4096)
        else -> bytes.apply { set(toString(Charsets.ISO_8859_1).indexOf("{\"filler"), -1) }
    }

    private suspend fun checkDamage() = listOf("header", "index", "end", "row").forEach { name ->
        test("a database with a damaged $name is rebuilt and reported") {
            val first = start(name)
            first.queue("kept")
            first.close()
            with(sqlite(name)) {
                write(mapOf("chat/g:e" to """{"summary":{"encrypted":true}}"""))
                write(mapOf("filler" to encode(jsonOf("filler" to "x".repeat(20000)))))
                close()
            }
            with(File("$name.db")) { writeBytes(damage(name, readBytes())) }

            assertTrue(start(name).apply { close() }.storageWasRebuilt)
            assertTrue(logged.any { it.startsWith("$name storage_rebuilt") })
            // As if the process had died between the two renames of the repair.
            if (name == "index") File("$name.db").moveTo(File("$name.db.rebuilt"))
            val third = start(name)
            if (name != "header") {
                assertEquals(first.device to "kept", third.device to third.pending.value.single().request.body)
                fails(ErrorKind.ENCRYPTION_REQUIRED) { third.send("g:e", "secret") }
                assertTrue("$name call_failed encryption_required" in logged)
            }
            val copy = File("$name.db.rebuilt").apply { createNewFile() } // as if a repair had been interrupted
            third.logout()
            assertFalse(copy.exists())
            assertFalse(third.storageWasRebuilt || File("$name.db.damaged").exists())
        }
    }
}
