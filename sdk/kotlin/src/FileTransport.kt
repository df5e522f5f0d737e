package parley

import okhttp3.OkHttpClient
import java.io.OutputStream

/** [body] writes [size] bytes. [receive] gets the response's status, and returns where its body goes, if anywhere. */
internal class FileRequest(
    val method: String,
    val url: String,
    val headers: Map<String, String>,
    val size: Long = 0,
    val body: ((OutputStream) -> Unit)? = null,
    val onSent: (Long) -> Unit = {},
    val receive: (Int) -> OutputStream? = { null },
)

/** [status] is 0 without a complete response. [offset] is the header `Upload-Offset`. */
internal class FileResponse(val status: Int, val offset: Long? = null)

/** The default [Uploader] implements this too, and an application's does not. Only the default one can resume. */
internal interface FileTransport {
    /** Runs one HTTP request. Throws only a [ParleyException] of the request's callbacks, which may block. */
    suspend fun exchange(request: FileRequest): FileResponse
}

internal class OkHttpFiles(http: OkHttpClient) : FileTransport {
    // An HTTP cache would report an old offset, and keep deleted files.
    private val uncached by lazy { http.newBuilder().cache(null).build() }

    override suspend fun exchange(request: FileRequest): FileResponse {
        val body = request.body?.let { write ->
            requestBody(request.size, canRepeat = request.method != "PATCH") { write(Counter(it, request.onSent)) }
        }
        return try {
            val builder = okhttp3.Request.Builder().url(request.url).method(request.method, body)
            for ((name, value) in request.headers + ("Accept-Encoding" to "identity")) builder.header(name, value)
            uncached.exchange(builder) { response ->
                request.receive(response.code)?.let { response.body?.byteStream()?.copyTo(it, BLOCK_BYTES) }
                val offset = response.header("Upload-Offset", null) // OkHttp 3 has no default arguments
                FileResponse(response.code, offset?.toLongOrNull())
            }
        } catch (error: IllegalArgumentException) {
            throw ClientException(ErrorKind.TRANSFER, "the URL or the content type is invalid", error)
        } catch (error: ClientException) {
            generateSequence(error.cause) { it.cause }.find { it is ParleyException }?.let { throw it }
            FileResponse(0)
        }
    }
}

private class Counter(private val output: OutputStream, private val onSent: (Long) -> Unit) : BlockStream() {
    private var sent = 0L

    override fun write(bytes: ByteArray, offset: Int, count: Int) {
        output.write(bytes, offset, count)
        sent += count
        onSent(sent)
    }
}

internal const val BLOCK_BYTES = 65_536

internal abstract class BlockStream : OutputStream() {
    override fun write(byte: Int) = write(byteArrayOf(byte.toByte()), 0, 1)
    abstract override fun write(bytes: ByteArray, offset: Int, count: Int)
}

/** Marks a failure as one of this device, which another attempt would not cure. */
internal inline fun <T> locally(kind: ErrorKind, work: () -> T): T = try {
    work()
} catch (error: Exception) {
    throw error as? ParleyException ?: ClientException(kind, "$error", error)
}
