import '../model.dart';
import 'cache.dart';
import 'outbox_item.dart';

/// Whether the request encrypts a chat that other requests can already address.
bool isConversion(Json frame) =>
    frame['encrypted'] == 'on' || (frame['encrypted'] == true && frame['kind'] == 'direct');

/// The open items of the outbox that are about to encrypt a chat.
final class Conversions {
  Conversions(this._cache, this._items);

  final Cache _cache;
  final List<Item> _items;

  bool get isEmpty => _items.isEmpty;

  /// The IDs of their chats, as far as these are known.
  Set<String> get chats => {
    for (final Item(:frame) in _items) ?(frame['chat'] as String? ?? _cache.target({'to': _peerOf(frame)})?.id),
  };

  Conversions before(Item item) => Conversions(_cache, _items.where((it) => it.number < item.number).toList());

  /// Whether one of them is for the chat that [frame] addresses.
  bool cover(Json frame) {
    final chat = _cache.target(frame);
    final (id, peer) = (frame['chat'] ?? chat?.id, frame['to'] ?? chat?.summary.peer);
    return _items.any((it) => (id != null && it.frame['chat'] == id) || (peer != null && _peerOf(it.frame) == peer));
  }

  /// Whether [frame] names a user, and one of them is for a direct chat whose other user is still unknown.
  bool mayCover(Json frame) =>
      frame['to'] != null && _cache.target(frame) == null && _items.any((it) => _cache.lacksPeer(it.frame['chat']));
}

String? _peerOf(Json frame) => switch (frame) {
  {'kind': 'direct', 'members': [final String peer]} => peer,
  _ => null,
};
