import 'dart:async';
import 'dart:io';

import 'clock.dart';
import 'encryption/options.dart';
import 'encryption/previews.dart';
import 'engine/chat_list.dart';
import 'engine/decryption.dart';
import 'engine/entries.dart';
import 'engine/push_action.dart';
import 'engine/tenant.dart';
import 'errors.dart';
import 'http_api.dart';
import 'model.dart';
import 'models.g.dart';
import 'spool.dart';

const _fetchMax = 20;
const _fetchThreads = 5;
const _leftForClient = ClientException(ErrorKind.unavailable, 'the client must encrypt this reply');

/// A notification's chat, without `last`, and its newest unread messages in ascending order. With the client's option
/// `threads`, they include the unread replies of up to 5 followed threads.
typedef PushContent = ({ChatSummary chat, List<Message> messages});

/// Acts on push notifications from any isolate or process. It uses neither a session nor the client's storage.
final class ParleyBackground {
  /// [directory] is the one that the app passes to `ParleyClient.start`. [token] is called once per operation.
  /// If the server rejects that token, the request is repeated with one from [freshToken].
  /// With [previews], [fetch] decrypts.
  ParleyBackground(
    String directory,
    FutureOr<String> Function() token, {
    ParleyClock? clock,
    PreviewOptions? previews,
    FutureOr<String> Function()? freshToken,
  }) : _spool = Spool(directory),
       _token = token,
       _freshToken = freshToken,
       _previews = previews,
       _clock = clock ?? ParleyClock();

  final Spool _spool;
  final FutureOr<String> Function() _token;
  final FutureOr<String> Function()? _freshToken;
  final ParleyClock _clock;
  final PreviewOptions? _previews;

  /// Loads what a notification is about, given FCM's `data` or APNs' `userInfo`. Returns null if it names no chat.
  Future<PushContent?> fetch(Map<Object?, Object?> payload) => _use(payload: payload, (api) async {
    final subject = PushSubject(payload, hasThreads: false);
    final chat = await _find(api, subject, subject.chat);
    if (chat == null) return null;
    final page = await api.page(HistoryRequest(chat: chat.chat, limit: _fetchMax, messagesOnly: true, main: true));
    final unread = unreadIn(chat, page, api.account.user);
    final replies = api.account.hasThreads ? await _unreadReplies(api, chat.chat) : const <Message>[];
    // The user's own message can be unread, but causes no notification.
    final found = {
      for (final one in [...unread.messages, ...replies])
        if (one.sender != api.account.user) one.seq: one,
    }.values.toList()..sort((a, b) => a.seq - b.seq);
    final isEncrypted = chat.encrypted || api.account.encrypted.contains(chat.chat);
    final messages = isEncrypted && _previews != null
        ? await previewsOf(_previews, chat.chat, found, api.send)
        : found.map((one) => one.withoutCiphertext(isEncrypted)).toList();
    return (chat: unread.chat, messages: messages);
  });

  /// Like [reply], for the chat of a notification. It also works offline, where that chat cannot be found yet.
  ///
  /// A rejected reply throws, and the client also shows it in `pending`. Calls with one [clientMsgId] are one message.
  /// With the client's option `threads`, the answer to a reply in a followed thread stays in that thread.
  Future<Sent?> replyToPush(Map<Object?, Object?> payload, String body, {String? clientMsgId}) =>
      _use(payload: payload, (api) {
        final id = clientMsgId == null || clientMsgId.isEmpty ? _newMessageId(api) : clientMsgId;
        final action = PushAction.reply(_subjectOf(api, payload), body, id, _clock.wallMs);
        return _deliver(action, keepsRejected: true, (file) async {
          final isKnown = api.secretChats.any((chat) => api.names(action.subject, chat));
          if (isKnown || api.account.requiresEncryption) throw api.noPlaintext;
          final chat = await _chatOf(api, action);
          return _send(api, chat, action.replyIn(chat.chat), file);
        });
      });

  /// Like [markRead], for the chat of a notification. Unless the payload has a `seq`, it covers the messages up to
  /// [receivedMs], which is a Unix time on the device's clock and by default the current one. With the client's
  /// option `threads`, a notification about a reply in a followed thread marks only that thread.
  Future<bool> markPushRead(Map<Object?, Object?> payload, {int? receivedMs}) => _use(payload: payload, (api) async {
    final action = PushAction.read(_subjectOf(api, payload), receivedMs ?? _clock.wallMs);
    final isDone = await _deliver(action, (_) async {
      final (chat, skewMs) = ((await _chatOf(api, action)).chat, api.account.skewMs);
      var next = action.requestIn(chat) ?? action.searchRead(chat, skewMs);
      while (next is HistoryRequest) {
        next = action.searchRead(chat, skewMs, await api.request(next));
      }
      if (next != null) await api.request(next);
      return true;
    });
    return isDone ?? false;
  });

  /// Stores a message, and tries to send it. Returns null if it is left for the client to send, as in an
  /// encrypted chat. [replyToId] is the `messageId` of the message [replyTo], whose seq a restore may reuse.
  Future<Sent?> reply(String chat, String body, {int? replyTo, String? replyToId}) => _use((api) {
    if (api.account.encrypted.contains(chat) && !api.account.encrypts) throw cannotEncrypt;
    final message = SendRequest(
      chat: chat,
      body: body,
      replyTo: replyTo,
      replyToId: replyToId,
      clientMsgId: _newMessageId(api),
    );
    return _deliver(message, (file) async {
      if (api.secretChats.contains(chat) || api.account.requiresEncryption) throw api.noPlaintext;
      return _send(api, await api.request(ChatGetRequest(chat: chat)), message, file);
    });
  });

  /// Marks a chat as read up to [seq]. Returns false if the request is left for the client to send.
  /// [messageId] is the ID of the message [seq], whose seq a restore from backup may reuse.
  Future<bool> markRead(String chat, int seq, {String? messageId}) => _use((api) async {
    final request = ReadRequest(chat: chat, seq: seq, messageId: messageId);
    return await _deliver(request, (_) => api.request(request)) != null;
  });

  String _newMessageId(_Api api) => newMessageId(_clock.wallMs + api.account.skewMs);

  Future<T> _use<T>(Future<T> Function(_Api) work, {Map<Object?, Object?> payload = const {}}) async {
    final http = HttpClient();
    try {
      final account = _spool.readAccount() ?? (throw const ClientException(ErrorKind.closed, 'no user is logged in'));
      if (account.tenant.refusalOfName(payload['tenant']) case final error?) throw error;
      return await work(_Api(http, account, account.tenant.adopting(payload['tenant']), _token, _freshToken));
    } on FileSystemException catch (error) {
      throw storageError(error);
    } finally {
      http.close(force: true);
    }
  }

  /// Most payloads do not name their thread.
  Future<List<Message>> _unreadReplies(_Api api, String chat) async {
    final ThreadList list;
    try {
      list = await api.request(ThreadsRequest(chat: chat, unread: true, limit: _fetchThreads));
    } on ServerException catch (error) {
      if (_isTemporary(error)) rethrow;
      return const []; // the server has no threads
    }
    Future<Iterable<Message>> repliesOf(ThreadState item) async {
      final page = await api.page(HistoryRequest(chat: chat, thread: item.thread, limit: _fetchMax));
      return page.messages.where((one) => one.thread > 0 && isUnread(one, item.readSeq));
    }

    return [for (final replies in await Future.wait(list.threads.map(repliesOf))) ...replies];
  }

  Future<ChatSummary> _chatOf(_Api api, PushAction action) async {
    final PushSubject(:chat) = action.subject;
    final id = chat != null && api.names(action.subject, chat) ? chat : null;
    return await _find(api, action.subject, id) ?? (throw unknownPushChat);
  }

  /// Searches the chat list, unless the [id] is known.
  Future<ChatSummary?> _find(_Api api, PushSubject subject, String? id) async {
    if (id != null) return api.request(ChatGetRequest(chat: id));
    var next = subject.isEmpty ? null : ChatsRequest(limit: _fetchMax);
    while (next != null) {
      final page = await api.request(next);
      for (final chat in page.chats) {
        if (api.names(subject, chat.chat)) return api.request(ChatGetRequest(chat: chat.chat));
      }
      next = pageAfter(page);
    }
    return null;
  }

  /// A running client may send the spooled request too. The server deduplicates it.
  Future<R?> _deliver<R>(Model content, Future<R> Function(File) send, {bool keepsRejected = false}) async {
    final file = _spool.add(content);
    try {
      final response = await send(file);
      _spool.remove(file);
      return response;
    } on ParleyException catch (error) {
      final isKept = _isTemporary(error) || (keepsRejected && error.kind != ErrorKind.wrongUser);
      isKept ? _spool.notify() : _spool.remove(file);
      if (_isTemporary(error)) return null;
      rethrow;
    }
  }

  /// Sends the chat's earlier replies first.
  Future<Sent> _send(_Api api, ChatSummary chat, SendRequest message, File own) async {
    if (chat.encrypted || api.secretChats.contains(chat.chat)) throw api.noPlaintext;
    if (chat.unavailable) throw const ClientException(ErrorKind.offline, 'the chat is unavailable');
    for (final (:file, :content) in _spool.list().where((one) => one.file.path.compareTo(own.path) < 0)) {
      final earlier = switch (content) {
        Request<Object?>() when content.json['chat'] == chat.chat => content,
        PushAction(isReply: true) when api.names(content.subject, chat.chat) => content.replyIn(chat.chat),
        _ => null,
      };
      if (earlier == null) continue;
      try {
        await api.request(earlier);
        _spool.remove(file);
      } on ParleyException catch (error) {
        if (_isTemporary(error)) rethrow; // a rejected message stays, so that the client shows it in `pending`
      }
    }
    try {
      return await api.request(message);
    } on ServerException catch (error) {
      // The chat has been encrypted since its summary was read. The client may have sent the ciphertext already.
      const kinds = {ErrorKind.encryptionRequired, ErrorKind.conflict};
      if (kinds.contains(error.kind) && api.account.encrypts) throw _leftForClient;
      rethrow;
    }
  }
}

PushSubject _subjectOf(_Api api, Map<Object?, Object?> payload) {
  final subject = PushSubject(payload, hasThreads: api.account.hasThreads);
  return subject.isEmpty ? throw const ClientException(ErrorKind.invalid, 'the payload names no chat') : subject;
}

bool _isTemporary(ParleyException error) => error is ServerException
    ? error.frame.retry != Retry.no
    : error != cannotEncrypt && error != unknownPushChat && error.kind != ErrorKind.wrongUser;

final class _Api extends HttpApi {
  _Api(
    HttpClient http,
    this.account,
    TenantRecord tenant,
    FutureOr<String> Function() token,
    FutureOr<String> Function()? freshToken,
  ) : super(http, account.url, account.user, tenant, token, freshToken);

  final SpoolAccount account;

  /// The encrypted chats, and those whose conversion is in the client's outbox.
  Set<String> get secretChats => {...account.encrypted, ...account.converting};

  /// The reason for a reply to an encrypted chat. Only the client can encrypt, because it has the key file.
  ParleyException get noPlaintext => account.encrypts ? _leftForClient : cannotEncrypt;

  Future<MessagePage> page(HistoryRequest history) async {
    final page = await request(history);
    readList<Json>(page.json['messages']).forEach(removeForgedFields);
    return page;
  }

  bool names(PushSubject subject, String chat) => subject.names(chat, (id) => pushHash(account.device, id));
}
