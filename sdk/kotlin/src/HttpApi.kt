package parley

import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.withTimeout
import okhttp3.OkHttpClient
import parley.engine.*

private const val HTTP_TIMEOUT_MS = 10_000L

/**
 * Sends a user's requests without a session. It keeps its first token, unless the server rejects that. [url] ends with
 * a slash.
 */
internal open class HttpApi(
    private val http: OkHttpClient,
    private val url: String,
    private val user: String,
    private val tenant: TenantRecord,
    private val freshToken: (suspend () -> String)? = null,
    private val token: suspend () -> String,
) {
    @Volatile private var bearer: String? = null

    suspend fun <R> request(request: Request<R>): R = request.readResponse(send(request.type, request.json))

    suspend fun send(type: String, fields: Json): Json {
        if (bearer == null) bearer = failingAs(ErrorKind.NO_TOKEN, token)
        var frame = attempt(type, fields)
        val fresh = freshToken
        if (fresh != null && frame["retry"] == "reauth") {
            bearer = failingAs(ErrorKind.NO_TOKEN, fresh)
            frame = attempt(type, fields)
        }
        if (frame["type"] == "error") throw ServerException(ErrorFrame(frame))
        return frame
    }

    private suspend fun attempt(type: String, fields: Json): Json {
        if (!tenant.trusts(bearer)) {
            throw tenant.refusalOfToken(bearer)
                ?: ClientException(ErrorKind.NO_TOKEN, "the client must first confirm the tenant of this token")
        }
        // With `as`, the server rejects the token of another user.
        val (_, frame) = failingAs(ErrorKind.OFFLINE) { http.post("${url}v1/$type", fields + ("as" to user), bearer) }
        return frame
    }

    private suspend fun <T> failingAs(kind: ErrorKind, work: suspend () -> T): T = try {
        withTimeout(HTTP_TIMEOUT_MS) { work() }
    } catch (error: Exception) {
        currentCoroutineContext().ensureActive()
        throw ClientException(kind, "$error", error)
    }
}
