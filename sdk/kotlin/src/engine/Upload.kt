package parley.engine

import parley.*

private const val RETRY_MS = 1_000L // doubles with each failure
private const val RETRIES_MAX = 7 // on one connection, which shows that the network is not the cause
private const val DELAY_MAX_MS = 60_000L // a longer delay is the daily quota, which must not hold back the chat
private val TEMPORARY = setOf(0, 408, 429)

/** Uploads one [file] of a [message]: requests a link, and repeats the PUT until it has a final status. */
internal class Upload(
    private val context: Context,
    private val session: Session,
    private val message: Json,
    private val file: StoredFile,
    private val reply: Reply<Unit>,
    private val onProgress: () -> Unit,
) {
    private val gate = session.requests.gate
    private val pause = context.Alarm()
    private var call: Call? = null
    private var link = FileLink() // it is reused, because each link counts towards the quota
    private var put: Action.StartPut? = null
    private var failures = 0
    private var socket = session.socket
    private val hasLink get() = link.untilMs > context.serverMs

    fun step() {
        if (socket != session.socket) {
            socket = session.socket
            failures = 0
            pause.cancel()
        }
        gate.refusal(message)?.let { return reply.fail(it) }
        call?.delay?.let { if (it.afterMs > DELAY_MAX_MS) return reply.fail(ServerException(it)) }
        if (call != null || put != null || pause.isSet) return
        if (!hasLink) return requestLink()
        if (!session.live || gate.mustWait(message)) return
        put = Action.StartPut(file.id, file.attachment, link, ::setProgress, Reply(reply.fail, ::ended))
            .also(context::act)
    }

    fun stop() {
        session.requests.forget(call)
        pause.cancel()
        put?.let { context.act(Action.AbortPut(it)) }
        endPut()
    }

    private fun requestLink() {
        val request = UploadRequest(
            chat = message["chat"] as? String,
            to = message["to"] as? String,
            contentType = file.attachment.contentType,
            size = file.attachment.size,
        )
        call = session.requests.ask(request, fail = reply.fail) {
            call = null
            file.refMs = context.serverMs
            link = it
            if (!hasLink) reply.fail(ClientException(ErrorKind.TRANSFER, "the new link has expired; check the clock"))
        }
    }

    private fun setProgress(bytes: Long) {
        file.progress = bytes
        onProgress()
    }

    private fun endPut() {
        put?.isCurrent = false
        put = null
        setProgress(0)
    }

    private fun ended(status: Int) {
        endPut()
        val isTemporary = status in TEMPORARY || status >= 500 || (status == 403 && !hasLink)
        if (status / 100 == 2 || (status == 412 && link.writeOnce)) {
            file.setRef(link.ref)
            reply.done(Unit)
        } else if (isTemporary && failures < RETRIES_MAX) {
            pause.set(RETRY_MS shl failures++)
        } else {
            val cause = if (status == 0) "no response" else "status $status"
            reply.fail(ClientException(ErrorKind.TRANSFER, "the upload ended with $cause"))
        }
    }
}
