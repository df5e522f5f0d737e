private let piecesMax = 256  // a dropped piece leaves a gap, which a reload fills

/// Appends live pieces to streamed messages (docs/reference/streams.md).
final class Streams {
  private let cache: Cache
  private let history: HistoryLoader
  private var pieces: [StreamPiece] = []  // they wait for their message, or for its reload
  private var reloading: Set<MessageAt> = []

  init(_ cache: Cache, _ history: HistoryLoader) {
    self.cache = cache
    self.history = history
  }

  func add(_ piece: StreamPiece) {
    if pieces.count == piecesMax { pieces.removeFirst() }
    pieces.append(piece)
    step()
  }

  /// Fetches the text that was streamed while the chat was not in focus.
  func catchUp(_ chat: String) {
    for message in cache.record(chat).timeline.all where message.stream == .open {
      reload(MessageAt(chat: chat, seq: message.seq))
    }
  }

  func clear() { pieces = [] }
  func step() { pieces = pieces.filter { !consume($0) } }

  /// Returns false if the piece has to wait.
  private func consume(_ piece: StreamPiece) -> Bool {
    let timeline = cache.record(piece.chat).timeline
    let place = MessageAt(chat: piece.chat, seq: piece.seq)
    guard let message = timeline[piece.seq], !reloading.contains(place) else { return false }
    guard message.stream == .open, piece.index > message.pieces else { return true }
    if piece.reload || piece.index > message.pieces + 1 {
      reload(place)
    } else {
      // Pieces are not written to storage, because a restarted client reloads an open stream anyway.
      let metadata = piece.json["metadata"] ?? message.json["metadata"]
      timeline.show(message.patched(["body": message.body + piece.text, "pieces": piece.index, "metadata": metadata]))
    }
    return true
  }

  private func reload(_ place: MessageAt) {
    if reloading.insert(place).inserted { history.reload(place.chat, place.seq) { self.reloading.remove(place) } }
  }
}
