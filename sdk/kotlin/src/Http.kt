// Helpers that work with OkHttp 3 to 5.
package parley

import kotlinx.coroutines.CompletableDeferred
import okhttp3.Call
import okhttp3.Callback
import okhttp3.HttpUrl
import okhttp3.MediaType
import okhttp3.OkHttpClient
import okhttp3.RequestBody
import okhttp3.Response
import okio.BufferedSink
import parley.engine.encodeFrame
import java.io.IOException
import java.io.OutputStream

internal fun socketUrl(base: HttpUrl) = "${base.resolve("v1/ws")}".replaceFirst("http", "ws")

internal fun baseUrl(text: String): HttpUrl {
    val base = text.replace(Regex("^ws"), "http").trimEnd('/').removeSuffix("/v1/ws") + "/"
    val url = runCatching { okhttp3.Request.Builder().url(base).build().url }.getOrNull() // OkHttp 3 lacks `toHttpUrl`
    return requireNotNull(url) { "url is \"$text\"; it must be an address such as https://chat.example.com" }
}

/** Set its type as a header, because OkHttp 3 lacks `toMediaType`. */
internal fun requestBody(size: Long, canRepeat: Boolean = true, write: (OutputStream) -> Unit) =
    object : RequestBody() {
        override fun contentType(): MediaType? = null
        override fun contentLength() = size
        override fun isOneShot() = !canRepeat

        // OkHttp treats any other exception as a crash of its own thread.
        override fun writeTo(sink: BufferedSink) {
            runCatching { write(sink.outputStream()) }.onFailure { throw IOException(it) }
        }
    }

/** Calls the HTTP API, and returns the status and the frame, which can be an error. */
internal suspend fun OkHttpClient.post(url: String, fields: Json, bearer: String?): Pair<Int, Json> {
    val bytes = encodeFrame(fields).toByteArray()
    val post = okhttp3.Request.Builder().url(url).post(requestBody(bytes.size.toLong()) { it.write(bytes) })
        .header("Content-Type", "application/json")
    if (bearer != null) post.header("Authorization", "Bearer $bearer")
    return exchange(post) {
        val frame = decode(it.body?.string().orEmpty()).orEmpty()
        // A proxy's error can be JSON too, and must not count as a success.
        val isFrame = if (it.isSuccessful) "type" in frame else frame["type"] == "error"
        check(isFrame) { "the response with status ${it.code} is not a frame" }
        it.code to frame
    }
}

/** [consume] runs on OkHttp's thread. Any failure becomes the error `transfer`. */
internal suspend fun <T> OkHttpClient.exchange(request: okhttp3.Request.Builder, consume: (Response) -> T): T {
    val result = CompletableDeferred<Result<T>>()
    val callback = object : Callback {
        override fun onFailure(call: Call, e: IOException) {
            result.complete(Result.failure(e))
        }

        override fun onResponse(call: Call, response: Response) {
            result.complete(runCatching { response.use(consume) })
        }
    }
    val call = newCall(request.build()).apply { enqueue(callback) }
    try {
        return result.await().getOrElse { throw ClientException(ErrorKind.TRANSFER, it.message ?: "$it", it) }
    } finally {
        if (!result.isCompleted) call.cancel()
    }
}
