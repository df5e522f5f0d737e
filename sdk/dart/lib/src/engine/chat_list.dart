import 'dart:math';

import '../model.dart';
import '../models.g.dart';
import 'cache.dart';
import 'chat_record.dart';
import 'context.dart';
import 'requests.dart';

const _burstMs = 20; // the entries that arrive within this time cause one request
const _unavailableMs = 2000;
const _delayMaxMs = 60000;
const _pageMax = 100;
const _pages = 5; // the server may join this many pages into one response

/// Fetches summaries: the rest of the list after a resync, and those of outdated chats.
final class ChatListLoader {
  ChatListLoader(this._context, this._requests, this._cache, Json rows)
    : _rest = readModel(rows['listing'], ChatsRequest.fromJson);

  final Context _context;
  final Requests _requests;
  final Cache _cache;
  late final _alarm = Alarm(_context, _refresh);
  ChatsRequest? _rest; // the next page after a resync
  Call? _call;
  int _rounds = 0; // consecutive refreshes that left a chat outdated
  int _revisions = 0; // the sum of the outdated chats' revisions when the alarm was set

  bool get isComplete => _rest == null;

  void restart(ChatList first) {
    _requests.forget(_call);
    _call = null;
    _alarm.cancel();
    _rounds = 0;
    for (final summary in first.chats) {
      _cache.record(summary.chat).applySummary(summary);
    }
    _continueAfter(first);
  }

  void step() {
    if (_call != null) return;
    if (_rest case final page?) {
      if (!_alarm.isSet) _fetch(page, _continueAfter);
      return;
    }
    final outdated = _cache.where(Subset.outdated);
    final available = outdated.where((chat) => !chat.summary.unavailable);
    final revisions = available.fold(0, (sum, chat) => sum + chat.revision);
    // A new change must not wait for the backoff of an unavailable chat.
    if (outdated.isEmpty || revisions > _revisions) _rounds = min(_rounds, outdated.isEmpty ? 0 : 4);
    _revisions = revisions;
    if (outdated.isEmpty) return;
    _alarm.setWithin(min(_delayMaxMs, (available.isEmpty ? _unavailableMs : _burstMs) << min(_rounds, 12)));
  }

  void _continueAfter(ChatList page) => _context.save('listing', _rest = pageAfter(page));

  void _refresh() {
    if (_call != null || _rest != null) return;
    _rounds++;
    _fetchHeads({for (final chat in _cache.where(Subset.outdated)) chat: chat.revision}, {});
  }

  void _fetchHeads(_Wanted wanted, _Wanted omitted) {
    if (wanted.isEmpty) return _scan(ChatsRequest(), omitted);
    final batch = Map.fromEntries(wanted.entries.take(_pageMax));
    _fetch(HeadsRequest(chats: [for (final chat in batch.keys) chat.id]), (page) {
      for (final MapEntry(key: chat, value: revision) in _without(batch, page).entries) {
        chat.readsLog ? _markAbsent({chat: revision}) : omitted[chat] = revision;
      }
      _fetchHeads(Map.fromEntries(wanted.entries.skip(_pageMax)), omitted);
    });
  }

  /// Searches the list for chats that `heads` has omitted, such as a channel that the user can no longer read.
  void _scan(ChatsRequest? request, _Wanted wanted) {
    if (request == null || wanted.isEmpty) return _markAbsent(wanted);
    _fetch(request, (page) => _scan(pageAfter(page), _without(wanted, page)));
  }

  _Wanted _without(_Wanted wanted, ChatList page) {
    final found = {for (final summary in page.chats) summary.chat};
    return {...wanted}..removeWhere((chat, _) => found.contains(chat.id));
  }

  void _markAbsent(_Wanted wanted) {
    for (final MapEntry(key: chat, value: revision) in wanted.entries) {
      if (chat.revision == revision) chat.applyAbsence();
    }
  }

  void _fetch(Request<ChatList> request, void Function(ChatList) done) {
    final chats = request is HeadsRequest ? request.chats.map(_cache.record) : _cache.all;
    final before = {for (final chat in chats) chat: (chat.revision, chat.applied)};
    void apply(ChatList page) {
      _call = null;
      for (final summary in page.chats) {
        final chat = _cache.record(summary.chat);
        final (revision, applied) = before[chat] ?? (0, 0);
        if (chat.listed && !chat.outdated) continue;
        if (chat.revision == revision) {
          chat.applySummary(summary, isBehind: chat.applied != applied);
        } else {
          chat.applyObsolete(summary);
        }
      }
      done(page);
    }

    _call = _requests.ask(request, apply, (_) {
      _call = null;
      _alarm.set(_delayMaxMs);
    });
  }
}

/// Outdated chats, with their revisions at the start of a refresh.
typedef _Wanted = Map<ChatRecord, int>;

ChatsRequest? pageAfter(ChatList page) {
  if (!page.hasMore || page.chats.isEmpty) return null;
  return ChatsRequest(
    before: page.chats.last.inboxSeq,
    pageToken: page.json['next_page_token'] as String?,
    limit: _pageMax,
    pages: _pages,
  );
}
