import '../encryption/types.dart';
import '../models.g.dart';
import 'cache.dart';
import 'entries.dart';
import 'history.dart';

const _piecesMax = 256; // a dropped piece leaves a gap, which a reload fills

typedef _Place = (String chat, int seq);

/// Appends live pieces to streamed messages (docs/reference/streams.md).
final class Streams {
  Streams(this._cache, this._history);

  final Cache _cache;
  final HistoryLoader _history;
  var _pieces = <StreamPiece>[]; // they wait for their message, or for its reload
  final _reloading = <_Place>{};

  void add(StreamPiece piece) {
    if (_pieces.length == _piecesMax) _pieces.removeAt(0);
    _pieces.add(piece);
    step();
  }

  /// Fetches the text that was streamed while the chat was not in focus.
  void catchUp(String chat) {
    for (final message in _cache.record(chat).timeline.all) {
      if (message.stream == StreamState.open) _reload((chat, message.seq));
    }
  }

  void clear() => _pieces = [];

  void step() => _pieces = _pieces.where((piece) => !_consume(piece)).toList();

  /// Returns false if the piece has to wait.
  bool _consume(StreamPiece piece) {
    final chat = _cache.record(piece.chat);
    final message = chat.timeline[piece.seq];
    if (message == null || _reloading.contains((chat.id, piece.seq))) return false;
    if (message.stream != StreamState.open || message.endToEnd || piece.index <= message.pieces) return true;
    if (piece.reload || piece.index > message.pieces + 1) {
      _reload((chat.id, piece.seq));
    } else {
      // Pieces are not written to storage, because a restarted client reloads an open stream anyway.
      final metadata = piece.json['metadata'] ?? message.json['metadata'];
      final changes = {'body': message.body + piece.text, 'pieces': piece.index, 'metadata': metadata};
      chat.timeline.show(message.patch(changes));
    }
    return true;
  }

  void _reload(_Place place) {
    if (_reloading.add(place)) _history.reload(place.$1, place.$2, () => _reloading.remove(place));
  }
}
