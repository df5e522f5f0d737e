package parley

import okhttp3.Call
import okhttp3.Callback
import okhttp3.OkHttpClient
import okhttp3.Response
import java.io.File
import java.io.IOException

/** An HTTP PUT of [file]. With [writeOnce], it needs the header `If-None-Match: *`. */
class FilePut(val url: String, val file: File, val size: Long, val contentType: String, val writeOnce: Boolean)

/** Replaces the transfer of the outbox's files. It sends each file as one PUT, so its uploads do not resume. */
fun interface Uploader {
    /** Starts one attempt to upload a file of the outbox, without blocking. Closing the result aborts it. */
    fun start(put: FilePut, listener: PutListener): AutoCloseable
}

/** May be called on any thread. */
interface PutListener {
    /** Reports the number of bytes sent so far. */
    fun progress(bytes: Long)

    /** Reports the HTTP status, or 0 without a response. */
    fun done(status: Int)
}

internal class OkHttpUploader(private val http: OkHttpClient) :
    Uploader,
    FileTransport by OkHttpFiles(http) {
    override fun start(put: FilePut, listener: PutListener): AutoCloseable {
        val body = requestBody(put.size) { output ->
            var sent = 0L
            put.file.forEachBlock(BLOCK_BYTES) { bytes, count ->
                output.write(bytes, 0, count)
                sent += count
                listener.progress(sent)
            }
        }
        val request = okhttp3.Request.Builder().url(put.url).put(body)
        for ((name, value) in putHeaders(put.contentType, put.writeOnce)) request.header(name, value)
        val callback = object : Callback {
            override fun onFailure(call: Call, e: IOException) = listener.done(0)
            override fun onResponse(call: Call, response: Response) = listener.done(response.use { it.code })
        }
        val call = http.newCall(request.build()).apply { enqueue(callback) }
        return AutoCloseable(call::cancel)
    }
}
