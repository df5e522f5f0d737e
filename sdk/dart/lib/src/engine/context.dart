// What the parts of the engine share instead of doing I/O: the time, timers, and the output of the current step.
import 'dart:convert';
import 'dart:math';

import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import 'outbox_item.dart';

sealed class Action {}

final class FetchToken extends Action {}

final class OpenSocket extends Action {
  OpenSocket(this.number);
  final int number;
}

final class CloseSocket extends Action {}

final class SendText extends Action {
  SendText(this.text);
  final String text;
}

/// Passes a new [Message] or a [ChatEventSent] to the application.
final class Emit extends Action {
  Emit(this.event);
  final Model event;
}

/// `status` is 0 without a response. `offset` is the header `Upload-Offset`. `body` is the start of the body, if the
/// edge has accepted a PUT.
typedef PutResult = ({int status, int? offset, String body});

/// Starts an HTTP request for the upload of a stored file. Its body is the [range] of the file's bytes.
final class StartPut extends Action {
  StartPut(this.file, this.attachment, this.link, this.method, this.headers, this.range, this.progress, this.reply);
  final String file;
  final Attachment attachment;
  final FileLink link;
  final String method;
  final Map<String, String> headers;
  final (int start, int end)? range;
  final void Function(int bytes) progress;
  final Reply<PutResult> reply;
}

final class AbortPut extends Action {
  AbortPut(this.put);
  final StartPut put;
}

final class DeleteFile extends Action {
  DeleteFile(this.file);
  final String file;
}

/// Starts a call of the encryption library.
final class CallLibrary extends Action {
  CallLibrary(this.name, [this.args = const {}, this.reply]);
  final String name;
  final Json args;
  final Reply<Json>? reply;
}

sealed class FileAction extends Action {}

/// Writes the ciphertext of a stored file to another one.
final class EncryptCopy extends FileAction {
  EncryptCopy(this.file, this.reply);
  final String file;
  final Reply<SealedCopy> reply;
}

/// Downloads and decrypts the files of a message that the user forwards.
final class CopyAttachments extends FileAction {
  CopyAttachments(this.message, this.reply);
  final Message message;
  final Reply<List<StoredFile>> reply;
}

final class Log extends Action {
  Log(this.event, this.detail);
  final String event, detail;
}

/// The caller must store `rows` before it executes `actions`. This one rule ensures that an entry is stored before its
/// ack, and an outbox item before its request. A null row is deleted. `changed` has the IDs of the changed chats.
typedef Output = ({Map<String, String?> rows, List<Action> actions, Set<String> changed});

typedef Reply<T> = ({void Function(T) done, void Function(ParleyException) fail});

final class Context {
  Context(
    this.user,
    this.random,
    this.newId, {
    required this.resumesUploads,
    this.encrypts = false,
    this.requiresEncryption = false,
    this.hasThreads = false,
    this.tenant,
  });

  final String user;
  final double Function() random;
  final String Function() newId;

  /// False if the application's uploader can only send a whole file.
  final bool resumesUploads;

  /// The client has the option `encryption`, and that option's `isRequired`.
  final bool encrypts, requiresEncryption;

  /// The client has the option `threads`.
  final bool hasThreads;

  /// The client's option `tenant`.
  final String? tenant;

  /// Monotonic time in milliseconds, for timers.
  int now = 0;

  /// Unix time in milliseconds according to the device, and the server's time minus that.
  int wallMs = 0, skewMs = 0;
  int get serverMs => wallMs + skewMs;

  final _alarms = <Alarm>{};
  var _rows = <String, Object?>{};
  var _actions = <Action>[];
  var _changed = <String>{};

  /// The chats that the cache must index again, and those whose row in the chat list must be built again.
  final unindexed = <String>{}, changedRows = <String>{};

  /// The chats that have changed in this step.
  Iterable<String> get changedChats => _changed;

  /// [value] is encoded at the end of the step, so it may still change. Null deletes the row.
  void save(String key, Object? value) => _rows[key] = value;
  void act(Action action) => _actions.add(action);

  /// Without [row], the change concerns only the chat's conversation.
  void changed(String chat, {bool row = false}) {
    _changed.add(chat);
    unindexed.add(chat);
    if (row) changedRows.add(chat);
  }

  Output take() {
    final rows = _rows.map((key, value) => MapEntry(key, value == null ? null : jsonEncode(value)));
    final output = (rows: rows, actions: _actions, changed: _changed);
    _rows = {};
    _actions = [];
    _changed = {};
    return output;
  }

  /// Exponential backoff with full jitter, in milliseconds. Attempts count from 0.
  int backoff(int attempt) => (random() * min(10000, 200 << min(attempt, 6))).floor();

  /// The time of the next alarm.
  int? get due => _alarms.isEmpty ? null : _alarms.map((alarm) => alarm._at).reduce(min);

  void fireAlarms() {
    for (final alarm in _alarms.toList()) {
      if (alarm._at <= now && _alarms.remove(alarm)) alarm._onDue?.call();
    }
  }
}

/// A timer on the engine's clock. Without a callback, it only causes a step.
final class Alarm {
  Alarm(this._context, [this._onDue]);

  final Context _context;
  final void Function()? _onDue;
  int _at = 0;

  bool get isSet => _context._alarms.contains(this);

  void set(int delayMs) {
    _at = _context.now + delayMs;
    _context._alarms.add(this);
  }

  /// Like [set], but keeps an earlier time.
  void setWithin(int delayMs) {
    if (!isSet || _context.now + delayMs < _at) set(delayMs);
  }

  void cancel() => _context._alarms.remove(this);
}
