package parley.test

import kotlinx.coroutines.CompletableDeferred
import parley.*
import java.io.ByteArrayOutputStream
import java.io.OutputStream
import java.util.Base64

internal fun base64(bytes: ByteArray): String = Base64.getEncoder().encodeToString(bytes)
internal fun Json.bytes(key: String): ByteArray = Base64.getDecoder().decode(string(key))

/** Reports the requests for files as the effect `http`, and answers them from the command `http`. */
internal class FakeHttp(private val report: (Json) -> Unit) :
    Uploader,
    FileTransport {
    private class Running(val request: FileRequest, val done: (FileResponse) -> Unit) {
        var response = FileResponse(0)
        var output: OutputStream? = null
    }

    private val running = mutableMapOf<Long, Running>()
    private var lastId = 0L

    override suspend fun exchange(request: FileRequest): FileResponse {
        val response = CompletableDeferred<FileResponse>()
        return open(request) { response.complete(it) }.use { response.await() }
    }

    override fun start(put: FilePut, listener: PutListener): AutoCloseable = with(put) {
        val headers = putHeaders(contentType, writeOnce)
        val request = FileRequest("PUT", url, headers, size, { it.write(file.readBytes()) }, listener::progress)
        open(request) { listener.done(it.status) }
    }

    fun receive(command: Json) {
        val one = running[command.long("id")] ?: return
        if ("sent" in command) one.request.onSent(command.long("sent"))
        if ("status" in command) {
            val offset = command.child("headers").string("upload-offset").toLongOrNull()
            one.response = FileResponse(command.long("status").toInt(), offset)
            one.output = one.request.receive(one.response.status)
        }
        one.output?.write(command.bytes("base64"))
        if ("end" !in command) return
        running -= command.long("id")
        one.done(if (command["end"] == "complete") one.response else FileResponse(0))
    }

    private fun open(request: FileRequest, done: (FileResponse) -> Unit): AutoCloseable = with(request) {
        val id = ++lastId
        running[id] = Running(request, done)
        val bytes = ByteArrayOutputStream().also { body?.invoke(it) }.toByteArray()
        val head = jsonOf("is" to "http", "id" to id, "method" to method, "url" to url, "headers" to headers)
        report(head.patch("base64" to base64(bytes)))
        AutoCloseable { if (running.remove(id) != null) report(jsonOf("is" to "http_abort", "id" to id)) }
    }
}
