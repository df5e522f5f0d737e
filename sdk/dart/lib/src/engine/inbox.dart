import '../models.g.dart';
import 'context.dart';

const _ackMs = 50;
const _ackQuietMs = 5000;
const _ackEntries = 32;

/// The device's cursor, and when to acknowledge it (docs/reference/protocol.md).
final class Inbox {
  Inbox(this._context, this.cursor, void Function() onAckDue) : _alarm = Alarm(_context, onAckDue);

  final Context _context;
  final Alarm _alarm;
  SyncCursor? cursor;
  int _unacked = 0;
  int _sharesFrom = 0; // from this time on, an ack may accompany a request

  int get next => (cursor?.inboxSeq ?? 0) + 1;
  bool get mustAck => _unacked >= _ackEntries;

  /// Forgets the pending ack, because the cursor in the next `hello` replaces it.
  void forgetAck() {
    _unacked = 0;
    _alarm.cancel();
  }

  void restart(Resync resync) {
    forgetAck();
    _move(resync.era, resync.inboxSeq, 0);
  }

  void advance(Message entry) {
    _move(entry.era, entry.inboxSeq, cursor!.stateSeq);
    _unacked++;
    _alarm.setWithin(_isQuiet(entry) ? _ackQuietMs : _ackMs);
  }

  /// Returns false for changes that the device already has.
  bool advanceState(StateChanges changes) {
    if (changes.era != cursor?.era || changes.stateSeq <= cursor!.stateSeq) return false;
    _move(changes.era, cursor!.inboxSeq, changes.stateSeq);
    return true;
  }

  /// Returns the pending ack. Acks count towards the rate limit, so a burst of requests gets only one.
  AckRequest? takeAck({required bool urgent}) {
    if (_unacked == 0 || (!urgent && _context.now < _sharesFrom)) return null;
    forgetAck();
    _sharesFrom = _context.now + _ackMs;
    return AckRequest(inboxSeq: cursor!.inboxSeq);
  }

  /// A quiet entry causes no receipt or push notification, so its ack can wait for another request.
  bool _isQuiet(Message entry) => switch (entry.kind) {
    EntryKind.text => entry.sender == _context.user,
    EntryKind.edited => !entry.endsStream,
    EntryKind.reacted || EntryKind.pinned => true,
    _ => false,
  };

  void _move(String era, int inboxSeq, int stateSeq) {
    cursor = SyncCursor(era: era, inboxSeq: inboxSeq, stateSeq: stateSeq);
    _context.save('cursor', cursor);
  }
}
