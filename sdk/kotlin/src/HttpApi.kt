package parley

import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.withTimeout
import okhttp3.OkHttpClient

private const val HTTP_TIMEOUT_MS = 10_000L

/** Sends a user's requests without a session. It keeps the first token that it gets. [url] ends with a slash. */
internal open class HttpApi(
    private val http: OkHttpClient,
    private val url: String,
    private val user: String,
    private val token: suspend () -> String,
) {
    @Volatile private var bearer: String? = null

    suspend fun <R> request(request: Request<R>): R = request.readResponse(send(request.type, request.json))

    suspend fun send(type: String, fields: Json): Json {
        val frame = try {
            if (bearer == null) bearer = withTimeout(HTTP_TIMEOUT_MS) { token() }
            // With `as`, the server rejects the token of another user.
            withTimeout(HTTP_TIMEOUT_MS) { http.post("${url}v1/$type", fields.patch("as" to user), bearer).second }
        } catch (error: Exception) {
            currentCoroutineContext().ensureActive()
            throw ClientException(if (bearer == null) ErrorKind.NO_TOKEN else ErrorKind.OFFLINE, "$error", error)
        }
        if (frame["type"] == "error") throw ServerException(ErrorFrame(frame))
        return frame
    }
}
