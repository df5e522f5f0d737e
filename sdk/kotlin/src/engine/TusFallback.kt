package parley.engine

// The failed requests without progress after which a PUT follows. More patience is due if it repeats stored bytes.
private const val FAILURES_IF_EMPTY = 2
private const val FAILURES_IF_BEGUN = 4
private const val FAILURES_IF_BUSY = 6

private const val DONE = "{\"type\":\"done\"" // the start of the edge's response to a PUT

/** Returns true if the status of a response without a valid offset suggests that a proxy blocks tus. */
internal fun isTusRefusal(status: Int) = status == 501 || !(isTemporary(status) || status == 413)

/**
 * Decides when a single PUT replaces tus, which a proxy may block. The rule is the same in all SDKs
 * (docs/guides/files.md). A decision lasts for one attempt, so an upload still resumes if the PUT fails too.
 * Only the running attempt uses this object.
 */
internal class TusFallback {
    private val storedOffset = StoredOffset()
    private var storedBytes = 0L
    private var failures = 0
    private var lastStatus = 0
    private var isDueToRefusal = false

    /** Forgets the failures, which tus has not caused. */
    fun reset() {
        failures = 0
        lastStatus = 0
    }

    /** Returns true if a PUT replaces the PATCH from this offset. */
    fun isDueAt(offset: Long): Boolean {
        if (storedOffset.growsTo(offset)) reset()
        storedBytes = offset
        isDueToRefusal = false
        return takeFailures(isEmpty = offset == 0L)
    }

    /** Returns true if a PUT follows this failed request. For a HEAD, the edge must be known to be reachable. */
    fun isDueAfter(status: Int, isHead: Boolean): Boolean {
        val wasRefused = isTusRefusal(lastStatus)
        lastStatus = status
        failures++
        isDueToRefusal = isTusRefusal(status)
        if (isDueToRefusal) return wasRefused || (!isHead && storedBytes == 0L)
        return isHead && takeFailures(isEmpty = false) // only the next HEAD shows what a PATCH has stored
    }

    /**
     * Returns the status that ends the attempt after the PUT. A firewall can respond with 200 too, and the PUT's error
     * is final only if tus was refused.
     */
    fun statusOfPut(status: Int, body: String): Int {
        if (status / 100 == 2) return if (body.startsWith(DONE)) status else 0
        return if (isDueToRefusal || isTemporary(status)) status else 0
    }

    private fun takeFailures(isEmpty: Boolean): Boolean {
        val isBusy = lastStatus != 0 && lastStatus != 409
        val limit = if (isBusy) FAILURES_IF_BUSY else FAILURES_IF_BEGUN
        if (failures < if (isEmpty) FAILURES_IF_EMPTY else limit) return false
        failures = 0
        return true
    }
}
