// Pure functions on the followed threads. The server counts; a device only hides what its user has read.
import 'dart:math';

import '../model.dart';
import '../models.g.dart';

typedef ThreadKey = (String chat, int thread);
typedef ThreadItems = Map<ThreadKey, ThreadState>;

extension ThreadItem on ThreadState {
  ThreadKey get key => (chat, thread);

  ThreadState readUpTo(int seq) {
    final position = min(lastSeq, max(readSeq, seq));
    if (position == readSeq && (position < lastSeq || unread + mentions == 0)) return this;
    return ThreadState.fromJson(
      writeFields({
        ...json,
        'read_seq': position,
        if (position == lastSeq) ...{'unread': null, 'mentions': null},
      }),
    );
  }
}

/// The server's order.
int latestFirst(ThreadState a, ThreadState b) {
  if (a.lastMs != b.lastMs) return b.lastMs - a.lastMs;
  return a.chat == b.chat ? b.thread - a.thread : a.chat.compareTo(b.chat);
}

bool changesThreads(Json request) =>
    const {'thread.read', 'thread.follow', 'read.all', 'chat.clear'}.contains(request['type']);

/// Returns the items with the effect that one of the user's requests has on the server. [calledMs] is the time of the
/// call on the server's clock.
ThreadItems afterRequest(ThreadItems items, Json request, int calledMs) {
  if (request['type'] == 'read.all') {
    return items.map((key, item) => MapEntry(key, item.lastMs <= calledMs ? item.readUpTo(item.lastSeq) : item));
  }
  final Message(:chat, :thread, :seq, :off) = Message.fromJson(request);
  if (request['type'] == 'chat.clear') {
    return {...items}..removeWhere((_, item) => item.chat == chat && item.lastSeq <= seq);
  }
  final key = (chat, thread);
  if (request['type'] == 'thread.read') return {...items, key: ?items[key]?.readUpTo(seq)};
  if (off) return {...items}..remove(key);
  final followed = ThreadState(
    chat: chat,
    thread: thread,
    following: true,
    lastSeq: thread,
    lastMs: calledMs,
    readSeq: thread,
  );
  return {key: followed, ...items};
}
