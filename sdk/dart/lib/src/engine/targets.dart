import '../model.dart';
import 'cache.dart';
import 'chat_record.dart';
import 'request_traits.g.dart';

/// A restore from backup reuses seqs. A request that names a message therefore also carries the message's ID or, if the
/// cache lacks the message, the era of the cursor. The server rejects a mismatch with `not_found`.
Json withTargetIds(Json frame, Cache cache, String? era) {
  if (frame['cursor_era'] != null) return frame;
  var lacksId = false;
  Json withId(Json fields, ChatRecord? chat, String seqKey, String idKey) {
    final seq = fields[seqKey];
    if (seq is! int || seq == 0 || fields[idKey] != null) return fields;
    final id = (chat?.last?.seq == seq ? chat?.last : chat?.timeline[seq])?.json['message_id'];
    lacksId |= id == null;
    return {...fields, idKey: ?id};
  }

  var result = switch (frame['type']) {
    'send' || 'draft' => withId(frame, cache.target(frame), 'reply_to', 'reply_to_id'),
    'thread.follow' => withId(frame, cache.target(frame), 'thread', 'message_id'),
    final type when withTarget.contains(type) => withId(frame, cache.target(frame), 'seq', 'message_id'),
    _ => frame,
  };
  if (frame['forward'] case final Json source) {
    result = {...result, 'forward': withId(source, cache.target(source), 'seq', 'message_id')};
  }
  return lacksId ? {...result, 'cursor_era': ?era} : result;
}
