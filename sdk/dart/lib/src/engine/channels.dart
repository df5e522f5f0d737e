import 'dart:math';

import '../errors.dart';
import '../models.g.dart';
import 'cache.dart';
import 'chat_record.dart';
import 'entries.dart';
import 'history.dart';
import 'requests.dart';

/// Keeps a subscriber's copy of a channel in step with its log (docs/reference/channel-posts.md).
final class Channels {
  Channels(this._requests, this._cache, this._apply);

  final Requests _requests;
  final Cache _cache;
  final void Function(Message entry) _apply;

  /// The channels whose gap is being filled, with the live entries that wait behind the gap.
  final _waiting = <ChatRecord, List<Message>>{};

  void applyPosts(Posts posts) {
    final chat = _cache.record(posts.chat);
    if (posts.ended || !chat.summary.channel) chat.outdate();
    if (!posts.ended && !chat.summary.channel) chat.patch({'channel': true});
    if (posts.memberCount > 0) chat.patch({'member_count': posts.memberCount});
    if (posts.memberCount > 0 && chat.role == Role.none && chat.last == null) chat.outdate(); // access has returned
    chat.applyRestriction(posts.restriction);
    if (chat.readsLog) {
      chat.newest = max(chat.newest, posts.lastSeq);
      // A post's reply count already includes the replies that follow it in this event.
      final entries = posts.messages.map((one) => one.replies > 0 ? one.patch({'as_of': posts.lastSeq}) : one);
      _append(chat, entries);
      _fillGap(chat);
      if (_waiting[chat] case final waiting? when waiting.length < pageMax) waiting.addAll(entries);
    }
    for (final PostReactions(:seq, :reactions) in posts.reactions) {
      if (chat.timeline[seq] case final post? when !post.deleted) chat.timeline.put(post.withCounts(reactions));
    }
    chat.refreshLast();
  }

  /// Fetches the exact unread counts. A subscriber is not notified of every post.
  void refresh() {
    for (final chat in _cache.all) {
      if (chat.readsLog && chat.role != Role.none) chat.outdate();
    }
  }

  void step() => _cache.where(Subset.lagging).forEach(_fillGap);

  void _append(ChatRecord chat, Iterable<Message> entries) {
    for (final entry in entries) {
      if (chat.timeline.head == 0 || entry.seq == chat.timeline.head + 1) _apply(entry.patch({'chat': chat.id}));
    }
  }

  void _fillGap(ChatRecord chat) {
    final head = chat.timeline.head;
    if (head == 0 || head >= chat.newest || !chat.readsLog || _waiting.containsKey(chat)) return;
    final generation = chat.timeline.generation;
    final newest = chat.newest;
    _waiting[chat] = [];
    void finish(MessagePage? page) {
      final waiting = _waiting.remove(chat)!;
      if (chat.timeline.generation != generation) return;
      if (chat.newest == newest) chat.newest = 0;
      // Starting again is cheaper than replaying more than one page.
      if (page == null || page.hasMore || page.messages.firstOrNull?.seq != head + 1) return chat.invalidate();
      _append(chat, [
        ...page.messages.map((entry) => entry.patch({'as_of': page.lastSeq})),
        ...waiting,
      ]);
    }

    late final Call call;
    call = _requests.ask(HistoryRequest(chat: chat.id, after: head, limit: pageMax), finish, (error) {
      // Without a response, the copy is kept for offline use.
      error is ClientException && call.delay == null ? _waiting.remove(chat) : finish(null);
    }, timeoutMs: queryTimeoutMs);
  }
}
