package parley.engine

import parley.*

internal const val TRANSFER_RETRY_MS = 1_000L // doubles with each failure
private const val RETRIES_MAX = 7 // without progress on one connection, which shows that the network is not the cause
private val TEMPORARY = setOf(0, 408, 409, 423, 425, 429)

/** The status 0 stands for no complete response. */
internal fun isTemporary(status: Int) = status in TEMPORARY || status >= 500

internal fun transferFailed(what: String, status: Int) =
    ClientException(ErrorKind.TRANSFER, "the $what ended with ${if (status == 0) "no response" else "status $status"}")

/** The link of a single PUT is reused, because each one counts towards the quota. */
internal val FileLink.isSinglePut get() = !resumable && partSize == 0L

/** Decides what follows each attempt to upload one file. */
internal class UploadAttempts {
    sealed interface Next
    object Done : Next
    class Again(val pauseMs: Long) : Next

    /** With [canContinue], the stored bytes are still of use. */
    class Failed(val error: ParleyException, val canContinue: Boolean) : Next

    private var storedBytes = 0L
    private var hasUnconfirmedPart = false
    var failures = 0

    /** Records how much the file storage has at the start of an attempt. */
    fun stored(bytes: Long) {
        if (bytes > storedBytes) {
            failures = 0
            hasUnconfirmedPart = false
        }
        storedBytes = bytes
    }

    fun after(link: FileLink, status: Int, serverMs: Long): Next {
        val isPart = link.partSize > 0
        val isSuccess = status / 100 == 2 || (status == 412 && link.writeOnce)
        if (isSuccess && !isPart) return Done
        if (isSuccess && !hasUnconfirmedPart) return Again(0).also { hasUnconfirmedPart = true }
        val needsLink = (isPart && (isSuccess || status == 404)) || (status == 403 && link.untilMs <= serverMs)
        val canContinue = needsLink || isTemporary(status)
        if (canContinue && failures < RETRIES_MAX) return Again(TRANSFER_RETRY_MS shl failures++)
        return Failed(transferFailed("upload", status), canContinue)
    }
}
