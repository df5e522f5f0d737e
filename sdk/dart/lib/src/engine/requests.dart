import 'dart:convert';
import 'dart:math';

import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import 'context.dart';
import 'request_traits.g.dart';

const queryTimeoutMs = 30000;
const _resendMs = 30000; // after no response, or an error with `retry: later`
const _postMs = 5000; // a post that its channel's limit rejects is not retried beyond this age
const _window = 64; // requests in flight
const _pauseMaxMs = 60000; // a longer delay is a daily quota, which does not affect other requests
const _costBytes = 4096; // the rate limit counts this many bytes as one message
const _rateShare = 0.9; // the rest of the rate limit is for acks and hints
const _ackBytes = 64; // room for an ack in the same WebSocket message
const _earlyWindow = 8; // requests in flight before `welcome` has announced the limits
const _earlyBytes = 16384; // an edge rejects much larger frames until it has verified the token
const _slowBytesPerMs = 4; // the slowest uplink to allow for
const _downloadMs = 10000; // the time to allow for a large response, whose progress a WebSocket does not report
const _fewChats = 4; // `heads` for more chats has a large response
const _notExecuted = {'out_of_order', 'busy', 'rate_limited', 'disk_full'};

/// Decides before each attempt whether a frame may leave the device.
abstract interface class Gate {
  bool mustWait(Json frame);
  ParleyException? refusal(Json frame);

  /// Whether a request that bypasses the outbox would overtake the conversion of its chat.
  bool overtakesConversion(Json frame);
}

/// Only the first kind passes the [Gate].
enum Origin {
  plain,

  /// The frame has no plaintext, although its type has content.
  sealed,

  /// A request of the encryption library. It fails with its connection, and its response is not decrypted.
  library,
}

/// A request that has no final response yet.
final class Call {
  Call._(this._id, this._frame, this._reply, this._deadline, this._origin, this._createdAt)
    : _text = encodeFrame({..._frame, 'id': _id});

  final int _id;
  final Json _frame;
  final String _text;
  final Reply<Json> _reply;
  final int? _deadline;
  final Origin _origin;
  final int _createdAt;
  late final _bytes = utf8.encode(_text).length + _ackBytes;
  bool _inFlight = false;
  bool _rulesChanged = false; // since the last attempt
  int _nextAt = 0;
  int tries = 0;
  int _lastItem = 0;

  /// Whether the server may have executed the request. Null before the first attempt.
  bool? inDoubt;

  /// The last temporary error.
  ErrorFrame? delay;

  /// The outbox's requests have no timeout.
  bool get _bypassesOutbox => _deadline != null && _origin == Origin.plain;
  bool get isForLibrary => _origin == Origin.library;

  /// Null if the request names no chat.
  Object? get chat => _frame['chat'] == '' ? null : _frame['chat'];

  /// Such a message fails instead of being retried, because its predecessor may be rejected.
  bool get _follows => _frame['predecessor'] != null;

  /// The request's field that an older server would ignore.
  String? get _newField => switch (_frame) {
    {'changed': [_, ...]} => 'changed',
    {'forget': true} => 'forget',
    {'ban_id': String()} => 'ban_id',
    _ => null,
  };
  String? get _feature => _newField == 'changed' ? 'forget' : _newField;
  bool get _isSlow => slowResponse.contains(_frame['type']) || (_frame['chats'] as List? ?? []).length > _fewChats;
}

/// Retries, timeouts and pacing. After a reconnect, requests are resent in their original order.
final class Requests {
  Requests(this._context, this._gate, this._write, this._onReauth) : _alarm = Alarm(_context);

  final Context _context;
  final Gate _gate;
  final void Function(String line) _write;
  final void Function() _onReauth;
  final Alarm _alarm;
  final _calls = <int, Call>{};
  Limits? _limits; // null while offline
  bool _isEarly = false; // between `hello` and `welcome`
  List<String>? _features; // of this session's `welcome`
  int _lastId = 0;
  final _pauses = <Object?, int>{}; // the end of each pause, by request type, or null for all types
  double _refilledAt = 0; // when the server's token bucket is full again

  /// The number of the outbox's newest item, which a new request follows.
  int lastItem = 0;

  int newId() => ++_lastId;

  /// Without a timeout, retries until there is a final response. [createdMs] is the server's time of the user's call.
  Call add(Json frame, Reply<Json> reply, {int? timeoutMs, Origin origin = Origin.plain, int? createdMs}) {
    final ageMs = createdMs == null ? 0 : max(0, _context.serverMs - createdMs);
    final deadline = timeoutMs == null ? null : _context.now + timeoutMs;
    final call = Call._(newId(), frame, reply, deadline, origin, _context.now - ageMs);
    call._lastItem = lastItem;
    return _calls[call._id] = call;
  }

  Call ask<R>(
    Request<R> request,
    void Function(R) done,
    void Function(ParleyException) fail, {
    int? timeoutMs,
    Origin origin = Origin.plain,
  }) => add(
    request.frame,
    (done: (response) => done(request.readResponse(response)), fail: fail),
    timeoutMs: timeoutMs,
    origin: origin,
  );

  Call? operator [](Object? id) => _calls[id];

  void forget(Call? call) => _calls.remove(call?._id);

  /// Lets a few small requests follow `hello`.
  void startEarly() {
    _limits = Limits();
    _isEarly = true;
  }

  void start(Welcome welcome) {
    _limits = welcome.limits ?? Limits();
    _features = welcome.features;
    _isEarly = false;
  }

  /// The unfinished requests that bypass the outbox.
  Iterable<(int lastItem, Json frame)> get unstored =>
      _calls.values.where((call) => call._bypassesOutbox).map((call) => (call._lastItem, call._frame));

  bool get awaitsResponse => _calls.values.any((call) => call._inFlight);

  /// How long the requests in flight and their responses may occupy a slow link.
  int transferMs({required bool isCatchingUp}) {
    final sent = _calls.values.where((call) => call._inFlight);
    final isDownloading = isCatchingUp || sent.any((call) => call._isSlow);
    return sent.fold(isDownloading ? _downloadMs : 0, (ms, call) => ms + call._bytes ~/ _slowBytesPerMs);
  }

  void stop() {
    _limits = null;
    _features = null;
    _pauses.clear();
    _calls.removeWhere((_, call) => call._frame['type'] == 'refresh'); // the next `hello` has the newest token
    for (final call in _calls.values.toList()) {
      call._inFlight = false;
      call._nextAt = 0;
      if (call._follows || call.isForLibrary)
        _fail(call, const ClientException(ErrorKind.offline, 'the connection was lost'));
    }
  }

  /// Returns false if [frame] does not respond to a pending request.
  bool respond(Json frame) {
    final call = _calls[frame['id']];
    if (call == null) return false;
    if (frame['type'] == 'error') {
      _rejected(call, ErrorFrame.fromJson(frame));
    } else {
      forget(call);
      call._reply.done(frame);
    }
    return true;
  }

  /// Retries the messages that wait for a chat's slow mode, which may no longer apply to the user.
  void endSlowMode(String chat) {
    for (final call in _calls.values.where((call) => call._frame['chat'] == chat)) {
      call._rulesChanged = true;
      if (!call._inFlight && call.delay?.chatLimit == 'slow_mode') call._nextAt = 0;
    }
  }

  /// Fails the request that exceeded a proxy's size limit, because it would close the next connection too.
  void failLargest() {
    final sent = _calls.values.where((call) => call._inFlight);
    if (sent.isEmpty) return;
    const error = ClientException(ErrorKind.tooBig, 'the request is too large for the server or a proxy');
    _fail(sent.reduce((a, b) => a._bytes >= b._bytes ? a : b), error);
  }

  /// Fails or sends the requests that are due, and sets the alarm for the others.
  void step() {
    _alarm.cancel();
    for (final call in _calls.values.toList()) {
      if (_problemOf(call) case final error?) {
        _fail(call, error);
        _alarm.set(0); // the failure may release other work
      } else if (call._deadline case final deadline?) {
        _wakeAt(deadline);
      }
      if (call._nextAt <= _context.now) call._inFlight = false;
    }
    if (_limits case final limits?) _sendDue(limits);
  }

  void _sendDue(Limits limits) {
    var free = (_isEarly ? _earlyWindow : _window) - _calls.values.where((call) => call._inFlight).length;
    for (final call in _calls.values) {
      if (call._nextAt <= _context.now) {
        if (free == 0 || (call._origin == Origin.plain && _gate.mustWait(call._frame))) continue;
        if (_pauses[call._frame['type']] case final end? when end > _context.now) {
          _wakeAt(end);
          continue;
        }
        if (_isEarly && (call._bytes > _earlyBytes || call._follows || call._newField != null)) return;
        if (!_admit(call, limits)) return; // later requests wait too, to preserve the order
        free--;
        call.tries++;
        call._inFlight = true;
        call._rulesChanged = false;
        call.inDoubt = true;
        call._nextAt = _context.now + _resendMs;
        _write(call._text);
      }
      _wakeAt(call._nextAt);
    }
  }

  /// Charges the request to an estimate of the server's token bucket. Returns false if it has to wait.
  bool _admit(Call call, Limits limits) {
    final messageMs = limits.rate == 0 ? 0 : 1000 / (limits.rate * _rateShare);
    final cost = max(1, call._bytes / _costBytes);
    final at = max(_pauses[null] ?? 0, (_refilledAt - max(0, limits.burst * _rateShare - cost) * messageMs).ceil());
    if (at > _context.now) {
      _wakeAt(at);
      return false;
    }
    _refilledAt = max(_refilledAt, _context.now.toDouble()) + cost * messageMs;
    return true;
  }

  ParleyException? _problemOf(Call call) {
    if (call._deadline case final deadline? when deadline <= _context.now) {
      return const ClientException(ErrorKind.offline, 'the server did not respond in time');
    }
    if (call._inFlight && call._nextAt > _context.now) return null;
    if (call._bypassesOutbox && _gate.overtakesConversion(call._frame)) return plaintextRefused;
    if (_limits?.frameBytes case final limit? when limit > 0 && call._bytes > limit) {
      return ClientException(ErrorKind.tooBig, 'the request has ${call._bytes} bytes; the limit is $limit');
    }
    if (call._newField case final field? when _features?.contains(call._feature) == false) {
      final message = 'the server does not support the field $field; upgrade it, and run `parley cluster finalize`';
      return ClientException(ErrorKind.unsupported, message);
    }
    return call._origin == Origin.plain ? _gate.refusal(call._frame) : null;
  }

  void _rejected(Call call, ErrorFrame error) {
    if (_isEarly && error.name == 'hello_first') return; // `hello` has failed; the next connection retries
    // A subscriber does not learn that slow mode has ended, unless the channel is open.
    final afterMs = error.chatLimit == 'slow_mode' ? min(_resendMs, error.afterMs) : error.afterMs;
    final earliest = _context.now + (error.retry == Retry.later ? _resendMs : afterMs);
    final nextAt = earliest + _context.backoff(call.tries);
    final isFinal = error.retry == Retry.no || error.retry == Retry.resync || call._frame['type'] == 'refresh';
    final isLate = error.chatLimit == 'channel_posts' && nextAt > call._createdAt + _postMs;
    if (isFinal || isLate || nextAt > (call._deadline ?? nextAt)) return _fail(call, ServerException(error));
    call._inFlight = false;
    call._nextAt = error.chatLimit == 'slow_mode' && call._rulesChanged ? 0 : nextAt;
    call.delay = error;
    call.inDoubt = error.chatLimit != 'slow_mode'; // the server detects a duplicate before it applies slow mode
    if (error.retry == Retry.reauth) _onReauth();
    final isPause = error.name == 'busy' || (error.name == 'rate_limited' && error.chatLimit.isEmpty);
    final scope = error.name == 'busy' && lowPriority.contains(call._frame['type']) ? call._frame['type'] : null;
    if (isPause && error.afterMs <= _pauseMaxMs) _pauses[scope] = max(_pauses[scope] ?? 0, earliest);
    if (!call._follows) return;
    call.inDoubt = call.tries > 1 || !_notExecuted.contains(error.name);
    _fail(call, ServerException(error));
  }

  void _fail(Call call, ParleyException error) {
    if (_calls.remove(call._id) != null) call._reply.fail(error);
  }

  void _wakeAt(int time) => _alarm.setWithin(time - _context.now);
}

final _unparsable = RegExp(r'(\\\\)|\\u(?:0000|d[89a-f]..)');

/// Replaces NULs and lone surrogates, because the server rejects a frame that has one.
String encodeFrame(Json frame) => jsonEncode(frame).replaceAllMapped(_unparsable, (match) => match[1] ?? '\ufffd');
