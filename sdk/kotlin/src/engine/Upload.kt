package parley.engine

import parley.*

private const val DELAY_MAX_MS = 60_000L // a longer delay is the daily quota, which must not hold back the chat

/**
 * Uploads one [file] of a [message]: requests a link, and sends what the file storage lacks, until that is nothing.
 * [onChange] must store the file's state.
 */
internal class Upload(
    private val context: Context,
    private val session: Session,
    private val message: Json,
    private val file: StoredFile,
    private val origin: Origin,
    private val resumes: Boolean,
    private val reply: Reply<Unit>,
    private val onChange: () -> Unit,
    private val onProgress: () -> Unit,
) {
    private val gate = session.requests.gate
    private val pause = context.Alarm()
    private val attempts = UploadAttempts()
    private val fallback = TusFallback()
    private var call: Call? = null
    private var link = FileLink()
    private var isNew = false
    private var put: Action.StartPut? = null
    private var socket = session.socket
    private val hasLink get() = link.untilMs > context.serverMs

    fun step() {
        if (socket != session.socket) {
            socket = session.socket
            attempts.failures = 0
            pause.cancel()
        }
        if (origin == Origin.PLAIN) gate.refusal(message)?.let { return reply.fail(it) }
        call?.delay?.let { if (it.afterMs > DELAY_MAX_MS) return reply.fail(ServerException(it)) }
        if (call != null || put != null || pause.isSet) return
        if (!hasLink) return requestLink()
        if (!session.live || gate.mustWait(message)) return
        val result = Reply(reply.fail, ::ended)
        put = Action.StartPut(file.uploadId, file.upload, link, isNew, fallback, ::stored, ::progress, result)
            .also(context::act)
    }

    fun stop() {
        session.requests.forget(call)
        pause.cancel()
        put?.let { context.act(Action.AbortPut(it)) }
        endPut()
        progress(0)
    }

    private fun requestLink() {
        val request = UploadRequest(
            chat = message["chat"] as? String,
            to = message["to"] as? String,
            contentType = file.upload.contentType,
            size = file.attachment.size,
            resumable = true.takeIf { resumes },
            ref = file.begun.takeIf { resumes },
        )
        call = session.requests.add(request.frame, Reply(reply.fail) { linked(FileLink(it)) }, origin = origin)
    }

    private fun linked(next: FileLink) {
        call = null
        link = next
        isNew = next.ref != file.begun
        if (isNew) {
            file.begun = next.ref
            file.refMs = context.serverMs
            onChange()
        }
        if (next.complete) return finish()
        if (!hasLink) reply.fail(ClientException(ErrorKind.TRANSFER, "the new link has expired; check the clock"))
    }

    private fun stored(bytes: Long) {
        attempts.stored(bytes)
        progress(bytes)
    }

    private fun progress(bytes: Long) {
        file.progress = bytes
        onProgress()
    }

    private fun endPut() {
        put?.isCurrent = false
        put = null
    }

    private fun ended(status: Int) {
        endPut()
        val next = attempts.after(link, status, context.serverMs)
        if (link.isSinglePut) progress(0) else link = FileLink()
        when (next) {
            is UploadAttempts.Done -> finish()

            is UploadAttempts.Again -> pause.set(next.pauseMs)

            is UploadAttempts.Failed -> {
                if (!next.canContinue) file.begun = null
                reply.fail(next.error)
            }
        }
    }

    private fun finish() {
        file.setRef(file.begun)
        reply.done(Unit)
    }
}
