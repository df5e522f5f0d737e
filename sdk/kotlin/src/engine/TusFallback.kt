package parley.engine

// The failed requests without progress after which a PUT follows. More patience is due if it repeats stored bytes.
private const val FAILURES_IF_EMPTY = 2
private const val FAILURES_IF_BEGUN = 4
private const val FAILURES_IF_BUSY = 6

/** Returns true if the status of a response without a valid offset suggests that a proxy blocks tus. */
internal fun isTusRefusal(status: Int) = status == 501 || !(isTemporary(status) || status == 413)

/**
 * Decides when a single PUT replaces tus, which a proxy may block. The rule is the same in all SDKs
 * (docs/guides/files.md). A decision lasts for one attempt, so an upload still resumes if the PUT fails too.
 * Only the running attempt uses this object.
 */
internal class TusFallback {
    private var storedBytes = 0L
    private var failures = 0
    private var lastStatus = 0

    /** Forgets the failures, which tus has not caused. */
    fun reset() {
        failures = 0
        lastStatus = 0
    }

    /** Returns true if a PUT replaces the PATCH from this offset. */
    fun isDueAt(offset: Long): Boolean {
        if (offset > storedBytes) reset()
        storedBytes = offset
        return takeFailures(isEmpty = offset == 0L)
    }

    /** Returns true if a PUT follows this failed request. For a HEAD, the edge must be known to be reachable. */
    fun isDueAfter(status: Int, isHead: Boolean): Boolean {
        val wasRefused = isTusRefusal(lastStatus)
        lastStatus = status
        failures++
        if (isTusRefusal(status)) return wasRefused || (!isHead && storedBytes == 0L)
        return isHead && takeFailures(isEmpty = false) // only the next HEAD shows what a PATCH has stored
    }

    private fun takeFailures(isEmpty: Boolean): Boolean {
        val isBusy = lastStatus != 0 && lastStatus != 409
        val limit = if (isBusy) FAILURES_IF_BUSY else FAILURES_IF_BEGUN
        if (failures < if (isEmpty) FAILURES_IF_EMPTY else limit) return false
        failures = 0
        return true
    }
}
