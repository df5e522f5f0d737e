import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'context.dart';
import 'entries.dart';
import 'requests.dart';
import 'session.dart';

const _heldMax = 2000;
const _ordered = {'message', 'state', 'live', 'resync', 'posts'};
const _membership = {'added', 'removed', 'left'};

/// An entry within a frame, and the chat in which it will be shown.
typedef _Entry = ({Json json, Object? chat});

/// Removes the fields that only the encryption library may set, from an entry that the server has sent.
void removeForgedFields(Json entry) {
  endToEndFields.forEach(entry.remove);
  if (entry['quote'] case final Json quote) quote.remove('undecryptable');
  for (final file in _objectsIn(entry['attachments'])) {
    file.remove('key');
  }
}

Iterable<Json> _objectsIn(Object? list) => list is List<Object?> ? list.whereType() : const [];

/// The copies of messages in a list of reports. They are never decrypted.
Iterable<Json> _reportedIn(Json frame) => [
  for (final report in _objectsIn(frame['reports'])) ...[
    if (report['message'] case final Json message) message,
    for (final reporter in _objectsIn(report['reporters'])) ..._objectsIn(reporter['versions']),
  ],
];

/// Stands between the socket and the session. It holds frames until their entries are decrypted, so that the other
/// parts, the storage and the acks deal only with readable messages and placeholders.
final class Decryption {
  Decryption(this._context, this._session, this._cache);

  final Context _context;
  final Session _session;
  final Cache _cache;
  var _held = <({Json frame, List<_Entry> secret, Call? request})>[];
  bool _isRunning = false;

  void add(Json frame) {
    final request = _session.requests[frame['id']];
    if (request?.isForLibrary == true && _session.requests.respond(frame)) return; // `decrypt` may be waiting for it
    final entries = _entriesIn(frame, request?.chat);
    [for (final entry in entries) entry.json, ..._reportedIn(frame)].forEach(removeForgedFields);
    if (!_context.encrypts) return _session.handle(frame);
    _notice(frame);
    final secret = entries.where(_isSecret).toList();
    final isOrdered = entries.isNotEmpty || _ordered.contains(frame['type']);
    if (secret.isEmpty && (_held.isEmpty || !isOrdered)) return _session.handle(frame);
    if (_held.length == _heldMax) return _session.reconnect();
    _held.add((frame: frame, secret: secret, request: request));
    _session.isBehind = true;
  }

  /// The next session starts from the cursor, and repeats the requests.
  void lost() {
    _held = [];
    _isRunning = _session.isBehind = false;
  }

  void step() {
    if (_isRunning || _held.isEmpty) return;
    _isRunning = true;
    final (held, count) = (_held, _held.length);
    final entries = [for (final one in held) ...one.secret];
    void finish(List<Json> results) {
      if (held != _held) return;
      for (final (i, entry) in entries.indexed) {
        _replace(entry.json, Message.fromJson(results[i]));
      }
      _release(count);
    }

    final sealed = [
      for (final (:json, :chat) in entries) Message.fromJson(json).patch({'chat': chat}),
    ];
    void fail(ParleyException _) => finish([for (final one in sealed) one.withoutCiphertext(true).json]);
    _context.act(
      CallLibrary('decrypt', {'entries': sealed}, (done: (result) => finish(readList(result['entries'])), fail: fail)),
    );
  }

  /// Handles the first [count] frames, and the following ones that need no decryption.
  void _release(int count) {
    final held = _held;
    final frames = held.indexed.takeWhile((it) => it.$1 < count || it.$2.secret.isEmpty).toList();
    _held = held.sublist(frames.length);
    _isRunning = false;
    _session.isBehind = _held.isNotEmpty;
    final socket = _session.socket;
    for (final (_, one) in frames.takeWhile((_) => _session.socket == socket)) {
      // The entries were decrypted for the chat of that request, and no other chat may show them.
      if (_session.requests[one.frame['id']] == one.request) _session.handle(one.frame);
    }
  }

  void _replace(Json entry, Message result) {
    final isEndToEnd = result.json['end_to_end'] == true;
    if (isEndToEnd && !result.encrypted) _mark(result.chat);
    if (isEndToEnd) _cache.encrypted.addFileKeys(result);
    entry
      ..clear()
      ..addAll(result.json);
    if (isEndToEnd) entry.remove('stream'); // or the server could append text
  }

  List<_Entry> _entriesIn(Json frame, Object? requestedChat) => [
    // A notice has no seq, and no content.
    if (frame['type'] == 'message' && (frame['seq'] ?? 0) != 0) (json: frame, chat: frame['chat']),
    for (final one in _objectsIn(frame['messages'])) (json: one, chat: requestedChat ?? frame['chat'] ?? one['chat']),
    for (final summary in _summariesIn(frame))
      if (summary['last'] case final Json last) (json: last, chat: summary['chat']),
  ];

  /// A caller reads its response whatever the frame's type is, so that type must not decide.
  Iterable<Json> _summariesIn(Json frame) => [
    if (frame['type'] != 'state') ..._objectsIn(frame['chats']),
    if (frame['type'] == 'chat' || frame['last'] != null) frame,
  ];

  bool _isSecret(_Entry entry) => _isKnown(entry.chat) || entry.json['content_type'] == encryptedContentType;
  bool _isKnown(Object? chat) => _cache.encrypted.chats.contains(chat);

  /// Acts on a frame as soon as it arrives, because it may have to wait behind a missing key.
  void _notice(Json frame) {
    final (type, chat, kind) = (frame['type'], frame['chat'], frame['kind']);
    if (frame['chat_encrypted'] == true) _mark('$chat');
    final isEntry = type == 'message' && _isKnown(chat);
    if (isEntry && frame['chat_encrypted'] != true && (kind == 'created' || kind == 'added')) _convertAgain('$chat');
    for (final summary in _summariesIn(frame).map(ChatSummary.fromJson)) {
      if (summary.encrypted) {
        _mark(summary.chat, summary.peer);
      } else if (_isKnown(summary.chat) && !summary.unavailable && summary.role != Role.none) {
        _convertAgain(summary.chat);
      }
    }
    if (type == 'resync' || (type == 'state' && frame['keys'] == true) || (isEntry && _membership.contains(kind))) {
      _context.act(CallLibrary('received', {'type': type, 'chat': ?chat, 'kind': ?kind, 'keys': ?frame['keys']}));
    }
  }

  void _mark(String chat, [String peer = '']) => _cache.markEncrypted(chat, peer);

  /// A restore has undone the conversion, and a new device would send plaintext.
  void _convertAgain(String chat) => _context.act(CallLibrary('convert_again', {'chat': chat}));
}
