// Checks of the outbox that need real files, or more steps than a scenario can have.
package parley.test

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.flow.first
import parley.*
import parley.metadata.*
import java.io.ByteArrayOutputStream
import java.io.File
import java.io.IOException
import java.util.concurrent.CopyOnWriteArrayList
import java.util.concurrent.CountDownLatch
import kotlin.random.Random
import kotlin.test.assertContentEquals
import kotlin.test.assertEquals
import kotlin.test.assertFalse
import kotlin.test.assertTrue

private val BYTES = Random(2).nextBytes(300_000)
private val PHOTO = OutgoingFile("image/png", "a.png") { BYTES.inputStream() }
private val COPIES = File("files.db.files")

private suspend fun ParleyClient.queue(file: OutgoingFile) = withoutWaiting { send(to = "bob", files = listOf(file)) }

internal suspend fun checkFiles(
    start: suspend (ParleyStorage) -> ParleyClient,
    bob: ParleyClient,
    screen: Conversation,
) {
    suspend fun offline() = start(SqliteStorage("files.db")).apply { disconnect() }
    test("a file that is queued offline keeps its place, survives a restart, and leaves no copy") {
        val first = offline()
        val mayCopy = CountDownLatch(1)
        first.queue(OutgoingFile("image/png") { BYTES.inputStream().also { mayCopy.await() } })
        first.queue("after the photo")
        withoutWaiting { first.close() }
        mayCopy.countDown()
        first.close()
        assertContentEquals(BYTES, first.pending.value.first().files.single().path.readBytes())
        File(COPIES, "left by a crash").createNewFile()
        val second = start(SqliteStorage("files.db"))
        val text = screen.shows { it.body == "after the photo" }
        val photo = screen.shows { it.seq == text.seq - 1 }
        val output = ByteArrayOutputStream()
        bob.download(screen.chat, photo.seq, photo.attachments.single().ref, output)
        assertContentEquals(BYTES, output.toByteArray())
        second.pending.first { it.isEmpty() }
        second.close()
        assertEquals(emptyList(), COPIES.list()?.toList())
    }
    test("an unreadable file or a lost copy is reported, and a logout deletes the copies") {
        fails(ErrorKind.INVALID) { bob.send(screen.chat, files = listOf(PHOTO)) } // it has no directory
        val client = offline()
        val unreadable = OutgoingFile("image/png") { error("no permission") }
        fails(ErrorKind.STORAGE) { client.send(screen.chat, files = listOf(PHOTO, unreadable)) }
        assertEquals(emptyList(), COPIES.list()?.toList())
        client.queue(PHOTO)
        client.pending.first { it.isNotEmpty() }.single().files.single().path.writeText("cut")
        client.connect()
        client.pending.first { it.single().error?.kind == ErrorKind.STORAGE }
        client.logout()
        fails(ErrorKind.CLOSED) { client.send(screen.chat, files = listOf(PHOTO)) }
        assertFalse(COPIES.exists())
    }
    test("the default uploader reports its progress") {
        val size = BYTES.size.toLong()
        val link = bob.request(UploadRequest(chat = screen.chat, contentType = "image/png", size = size))
        val file = File("photo").apply { writeBytes(BYTES) }
        val listener = object : PutListener {
            val steps = mutableListOf<Long>()
            val status = CompletableDeferred<Int>()
            override fun progress(bytes: Long) = steps.plusAssign(bytes)
            override fun done(status: Int) = check(this.status.complete(status))
        }
        OkHttpUploader(
            bob.http,
        ).start(FilePut(bob.url.resolve(link), file, size, "image/png", link.writeOnce), listener)
        assertEquals(2, listener.status.await() / 100)
        assertTrue(listener.steps.first() < size && listener.steps.last() == size)
    }
}

internal suspend fun checkResuming(url: String, token: String, chat: String) {
    test("a direct upload continues after the stored bytes") {
        val offsets = CopyOnWriteArrayList<String>()
        val http = defaultHttp.newBuilder().addInterceptor { chain ->
            val request = chain.request()
            request.header("Upload-Offset")?.let(offsets::add)
            if (request.header("Upload-Offset") != "0") return@addInterceptor chain.proceed(request)
            chain.proceed(request.newBuilder().patch(requestBody(1000) { it.write(BYTES, 0, 1000) }).build()).close()
            throw IOException("a tunnel")
        }.build()
        val client = ParleyClient.start(url, "ann", { token }, MemoryStorage(), http = http)
        val file = client.upload(BYTES.size.toLong(), chat) { BYTES.inputStream() }
        val output = ByteArrayOutputStream()
        client.download(chat, client.send(chat, attachments = listOf(file)).seq, file.ref, output)
        assertContentEquals(BYTES, output.toByteArray())
        assertEquals(listOf("0", "1000"), offsets)
        client.close()
    }
    test("an uncached download passes on each byte once, also if the server starts again") {
        val output = ByteArrayOutputStream()
        with(StreamSink(output, 6)) {
            write("abc".toByteArray())
            restart()
            for (piece in listOf("ab", "cde", "f")) write(piece.toByteArray())
        }
        assertEquals("abcdef", "$output")
    }
}

internal suspend fun checkPadding() = test("a padded JPEG and a video with a vendor's trailer lose their metadata") {
    fun clean(text: String) = File("clean").also { copyWithoutMetadata(bytesOf(text).inputStream(), it) }
        .readText(Charsets.ISO_8859_1)
    val zeros = "\u0000\u0000\u0000"
    val (start, end) = "\u00ff\u00d8" to "\u00ff\u00d9"
    assertEquals(start + end, clean("$start\u00ff\u00fe\u0000\u0005GPS$zeros$end"))
    val video = "$zeros\u0008mdat"
    assertEquals("$video$zeros\u0000free$zeros", clean(video + "trailer GPS"))
}

internal suspend fun checkRejections(client: ParleyClient) = test("only the newest 100 rejected changes are kept") {
    for (seq in 1L..101) fails(ErrorKind.NOT_FOUND) { client.delete("g:none", seq) }
    assertEquals((2L..101).toList(), client.changes.value.map { it.frame["seq"] })
}
