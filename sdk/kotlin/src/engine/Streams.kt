package parley.engine

import parley.*

private const val PIECES_MAX = 256 // a dropped piece leaves a gap, which a reload fills

/** Appends live pieces to streamed messages (docs/reference/streams.md). */
internal class Streams(private val cache: Cache, private val history: HistoryLoader) {
    private val pieces = mutableListOf<StreamPiece>() // they wait for their message, or for its reload
    private val reloading = mutableSetOf<Pair<String, Long>>()

    fun add(piece: StreamPiece) {
        if (pieces.size == PIECES_MAX) pieces.removeAt(0)
        pieces += piece
        step()
    }

    /** Fetches the text that was streamed while the chat was not in focus. */
    fun catchUp(chat: String) {
        cache.record(chat).timeline.all.filter { it.stream == StreamState.OPEN }.forEach { reload(chat, it.seq) }
    }

    fun clear() = pieces.clear()

    fun step() {
        pieces.removeAll(::consume)
    }

    /** Returns false if the piece has to wait. */
    private fun consume(piece: StreamPiece): Boolean {
        val timeline = cache.record(piece.chat).timeline
        val message = timeline[piece.seq]
        if (message == null || (piece.chat to piece.seq) in reloading) return false
        if (message.stream != StreamState.OPEN || message.endToEnd || piece.index <= message.pieces) return true
        if (piece.reload || piece.index > message.pieces + 1) {
            reload(piece.chat, piece.seq)
        } else {
            // Pieces are not written to storage, because a restarted client reloads an open stream anyway.
            val grown = message.patch("body" to message.body + piece.text, "pieces" to piece.index)
            timeline.show(grown.patch("metadata" to (piece.json["metadata"] ?: message.json["metadata"])))
        }
        return true
    }

    private fun reload(chat: String, seq: Long) {
        if (reloading.add(chat to seq)) history.reload(chat, seq) { reloading -= chat to seq }
    }
}
