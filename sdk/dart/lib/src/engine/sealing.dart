import 'dart:math';

import '../encryption/types.dart';
import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import 'cache.dart';
import 'context.dart';
import 'entries.dart';
import 'history.dart';
import 'message_fields.g.dart';
import 'outbox_item.dart';
import 'overlay.dart';
import 'requests.dart';
import 'session.dart';

const _pauseMs = 1000; // doubles with each failure
const _pauseMaxMs = 60000;
const _reportMax = 4000; // code points
const _copied = ['body', 'content_type', 'metadata'];
const _temporary = {
  ...{'offline', 'busy', 'unavailable', 'rate_limited', 'disk_full', 'crashed', 'closed', 'wrong_user'},
  ...{'stale_keys', 'stale_device', 'locked', 'waiting', 'no_keys', 'identity_changed'},
};
const _notEncrypted = ClientException(
  ErrorKind.encryptionRequired,
  'the chat is not encrypted; call encryptChat first',
);

/// How a [Sealing] ends: the item must start `again`, `send` this frame, or is `kept` on the device.
typedef Sealed = ({
  void Function() again,
  void Function(Json frame) send,
  void Function() kept,
  void Function(ParleyException) fail,
});

/// One step on the way from an outbox item, which holds plaintext, to its request for an encrypted chat.
final class Sealing {
  /// [_confirmed] has the edits that the server has accepted. [_onDelay] reports a change of the item's `delay`.
  Sealing(
    this._context,
    this._session,
    this._cache,
    this._history,
    this._item,
    this._confirmed,
    this._onDelay,
    this._end,
  );

  final Context _context;
  final Session _session;
  final Cache _cache;
  final HistoryLoader _history;
  final Item _item;
  final Overlay _confirmed;
  final void Function() _onDelay;
  final Sealed _end;
  late final _pause = Alarm(_context, _end.again);
  Call? _call;
  bool _isStopped = false;

  Json get _frame => _item.frame;

  void start() {
    if (!_context.encrypts) return _end.fail(cannotEncrypt);
    switch (_item.type) {
      case 'draft':
        _keepDraft();
      case 'report':
        _find(_frame, (message) => _end.send({..._frame, if (message?.endToEnd == true) 'text': _excerptOf(message!)}));
      case 'chat.leave':
        void leave(Object? _) => _isStopped ? null : _end.send(_frame);
        _context.act(CallLibrary('flush', {'chat': _frame['chat']}, (done: leave, fail: leave)));
      default:
        _withDestination(_item.type == 'send' ? _send : _edit);
    }
  }

  /// Waits as after a temporary failure, and then starts again.
  void pause([int atLeastMs = 0]) =>
      _pause.set(max(atLeastMs, min(_pauseMaxMs, _pauseMs << min(_item.sealFailures++, 6))));

  /// Ends a pause.
  void resume() => _pause.isSet ? _end.again() : null;

  void stop() {
    _isStopped = true;
    _pause.cancel();
    _session.requests.forget(_call);
  }

  /// An empty draft has no content, and removes one that the server has from before the conversion.
  void _keepDraft() {
    final (chat, isEmpty) = ('${_frame['chat']}', (_frame['body'] ?? '') == '');
    _cache.encrypted.setDraft(chat, isEmpty ? null : _item.stateFields);
    isEmpty && (_cache[chat]?.state?.draft ?? '') != '' ? _end.send(DraftRequest(chat: chat).frame) : _end.kept();
  }

  /// [next] receives null only for a forward out of encryption.
  void _withDestination(void Function(String? chat) next) {
    final (chat, to) = (_cache.encrypted.chatOf(_frame), _frame['to'] as String? ?? '');
    if (!_item.secret && !_context.requiresEncryption && !_cache.isEncrypted(_frame)) return next(null);
    if (to.isEmpty) return chat == null ? _end.fail(_notEncrypted) : next(chat);
    // A deleted direct chat has no keys to query until it has started again.
    if (chat != null && _cache[chat]?.last?.chatDeleted != true) return next(chat);
    final request = ChatCreateRequest(
      kind: ChatKind.direct,
      members: [to],
      encrypted: chat == null ? true : null,
      clientMsgId: newMessageId(_context.serverMs),
    );
    void created(Sent sent) {
      _cache.markEncrypted(sent.chat, to);
      next(sent.chat);
    }

    void fail(ParleyException error) => _failed(error.kind == ErrorKind.conflict ? _notEncrypted : error);
    _call = _session.requests.ask(request, created, fail);
  }

  void _send(String? chat) {
    if (_frame['forward'] case final Json source) return _copy(source, isEncrypted: chat != null);
    if (_item.files.where((file) => file.sealed == null).firstOrNull case final file?) return _encryptFile(file);
    _encrypt(chat!, _item.frameWithFiles);
  }

  void _edit(String? chat) => _readable(_frame, (stored) {
    final edited = _confirmed.message(stored);
    final kept = {'mentions': edited.json['mentions'], 'mention_all': edited.json['mention_all']};
    _encrypt(chat!, writeFields({..._frame, if (_item.keepsMentions) ...kept}), edited);
  });

  /// The server cannot forward into or out of encryption. The copy is stored, because a retry must have the same files.
  void _copy(Json source, {required bool isEncrypted}) {
    final SendRequest(:body, :attachments, :contentType) = SendRequest.fromJson(_frame);
    if (body.isNotEmpty || attachments.isNotEmpty || contentType.isNotEmpty || _item.files.isNotEmpty) {
      return _end.fail(const ClientException(ErrorKind.invalid, 'a forward cannot have a body, type or files'));
    }
    _readable(source, (message) {
      if (message.expiresMs > 0) {
        return _end.fail(const ClientException(ErrorKind.denied, 'a disappearing message cannot be forwarded'));
      }
      void copied(List<StoredFile> files) {
        if (_isStopped) return files.map((file) => DeleteFile(file.id)).forEach(_context.act);
        final external = message.attachments.where(isExternal).toList();
        _item.files.addAll(files);
        _item.frame = writeFields({
          for (final key in _copied) key: message.json[key],
          ..._frame,
          'forward': null,
          if (external.isNotEmpty) 'attachments': external,
          if (isEncrypted) 'forwarded': message.forwarded ?? _originOf(message),
        });
        _end.again();
      }

      _context.act(CopyAttachments(message.patch({'chat': source['chat']}), (done: copied, fail: _failed)));
    });
  }

  /// The file may have been uploaded before the chat was converted.
  void _encryptFile(StoredFile file) {
    void done(SealedCopy copy) {
      if (_isStopped) return _context.act(DeleteFile(copy.id));
      file
        ..sealed = copy
        ..setRef(null);
      _end.again();
    }

    _context.act(EncryptCopy(file.id, (done: done, fail: _failed)));
  }

  void _encrypt(String chat, Json frame, [Message? edited]) {
    void done(Json result) {
      if (_isStopped) return;
      _setDelay(null);
      _end.send({...result['fields'] as Json, 'type': _item.type});
    }

    final args = {
      'chat': chat,
      'fields': {...frame}..remove('type'),
      'edited': ?edited,
    };
    _item.needsKeys = true;
    _context.act(CallLibrary('encrypt', args, (done: done, fail: _failed)));
  }

  void _find(Json place, void Function(Message?) next) {
    final MessageAt(:chat, :seq) = MessageAt.fromJson(place);
    void done(Message? message) {
      if (_isStopped) return;
      next((place['message_id'] ?? message?.messageId) == message?.messageId ? message : null);
    }

    _history.find(chat, seq, (done: done, fail: _failed));
  }

  void _readable(Json place, void Function(Message) next) => _find(place, (message) {
    if (message == null || message.kind != EntryKind.text || message.deleted) {
      return _end.fail(ClientException(ErrorKind.notFound, 'the chat has no message ${place['seq']}'));
    }
    final reason = message.undecryptable;
    if (reason == null) return next(message);
    _item.needsKeys = true;
    final name = reason == Undecryptable.noKey ? 'invalid' : reason.name;
    _failed(ClientException.named(name, 'this device cannot decrypt the message ${message.seq}'));
  });

  void _failed(ParleyException error) {
    if (_isStopped) return;
    final afterMs = error is ServerException ? error.frame.afterMs : 0;
    if (afterMs == 0 && !_temporary.contains(error.name)) return _end.fail(error);
    _setDelay(error);
    pause(afterMs);
  }

  void _setDelay(ParleyException? error) {
    if (error?.name == _item.delay?.name) return;
    _item.delay = error;
    _onDelay();
  }
}

String _excerptOf(Message message) => String.fromCharCodes(message.body.runes.take(_reportMax));

Forwarded _originOf(Message message) =>
    Forwarded.fromJson(writeFields({for (final key in originFields) key: message.json[key]}));
