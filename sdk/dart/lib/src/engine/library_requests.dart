import '../encryption/types.dart';
import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import 'cache.dart';
import 'context.dart';
import 'entries.dart';
import 'history.dart';
import 'requests.dart';
import 'session.dart';

const _offline = ClientException(ErrorKind.offline, 'the client is not connected');

/// Answers the encryption library's requests, from the cache or from the server.
final class LibraryRequests {
  LibraryRequests(this._session, this._cache, this._history);

  final Session _session;
  final Cache _cache;
  final HistoryLoader _history;

  void answer(String type, Json fields, Reply<Json> reply) {
    if (type == 'stored') return reply.done({'messages': _stored(readModels(fields['places'], MessageAt.fromJson))});
    if (type == 'placeholders') return reply.done({'messages': _placeholders()});
    if (!_session.online) return reply.fail(_offline);
    if (type == 'refetch') return _refetch(HistoryRequest.fromJson(fields), reply);
    _session.requests.add({...fields, 'type': type}, reply, timeoutMs: queryTimeoutMs, origin: Origin.library);
  }

  List<Message> _stored(List<MessageAt> places) => [
    for (final MessageAt(:chat, :seq) in places) ?_cache[chat]?.current(seq)?.patch({'chat': chat}),
  ];

  List<Json> _placeholders() => [
    for (final chat in _cache.all.where((chat) => chat.summary.encrypted))
      for (final message in [?chat.last, ...chat.timeline.all].where(_mayBecomeReadable))
        {
          'chat': chat.id,
          'seq': message.seq,
          'undecryptable': ?message.json['undecryptable'],
          'quote': {'undecryptable': ?message.quote?.json['undecryptable']},
        },
  ];

  bool _mayBecomeReadable(Message message) =>
      [?message.undecryptable, ?message.quote?.undecryptable].any((reason) => reason != Undecryptable.invalid);

  void _refetch(HistoryRequest request, Reply<Json> reply) {
    void done(MessagePage page) => reply.done({'seqs': page.messages.map((one) => one.seq).toList()});
    _history.refetch(request, (done: done, fail: reply.fail));
  }
}
