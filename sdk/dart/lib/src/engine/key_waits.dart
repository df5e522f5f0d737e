import '../model.dart';
import 'context.dart';
import 'outbox_item.dart';

const _patienceMs = 10000;
const _keysMissing = {'locked', 'no_keys', 'identity_changed'};

/// Decides, for one pass over the outbox, which items may pass those that wait for keys. Such a wait can last for days,
/// so only the items with a common topic keep their order.
final class KeyWaits {
  /// The [_alarm] causes the next pass.
  KeyWaits(this._now, this._alarm, {required bool isLive}) : _isLive = isLive;

  final int _now;
  final Alarm _alarm;
  final bool _isLive;
  final _held = <Object, Set<Object>>{}; // by lane: the topics of the waiting items, and of those that must follow them

  /// Whether [item] must follow an earlier one that waits.
  bool holds(Object lane, Item item) {
    final held = _held[lane];
    if (held == null || !_topicsOf(item).any(held.contains)) return false;
    held.addAll(_topicsOf(item));
    return true;
  }

  /// Whether later items may pass [item], because it lacks keys, or its encryption has taken too long while connected.
  bool admits(Object lane, Item item) {
    final end = item.stallsAt = _isLive && item.needsKeys ? item.stallsAt ?? _now + _patienceMs : null;
    if (item.call != null) return false;
    if (!_keysMissing.contains(item.delay?.name)) {
      if (end == null) return false;
      if (end > _now) {
        _alarm.setWithin(end - _now);
        return false;
      }
    }
    (_held[lane] ??= {}).addAll(_topicsOf(item));
    return true;
  }
}

/// A waiting message must not reach a member who was added later, or outlive its timer. A deletion makes the earlier
/// changes of its message moot.
List<Object> _topicsOf(Item item) {
  final frame = item.frame;
  final users = [...readList<Object?>(frame['members']), ?frame['user']].map((user) => 'user $user');
  return switch (item.type) {
    _ when item.isAmongMessages => ['messages'],
    'message.delete' when frame['for_me'] != true => [],
    'chat.rules' => [item.type, if (frame['no_disappear'] == true || frame['disappear_s'] == 0) 'messages'],
    'chat.add' => [...users, 'messages'],
    _ => item.seq > 0 ? [item.seq] : [...users],
  };
}
