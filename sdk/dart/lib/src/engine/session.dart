import 'dart:convert';
import 'dart:math';

import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'context.dart';
import 'inbox.dart';
import 'requests.dart';
import 'tenant.dart';
import 'watchdog.dart';

const _features = ['state', 'edits', 'requests', 'channels', 'events', 'streams', 'previews', 'backlog'];
const _requiredFeature = 'remove_reactions'; // the newest feature that every supported server has
const _tokenMs = 30000; // timeout of the token callback
const _welcomeMs = 10000;
const _diskFullMs = 120000; // a server with a full disk delays `welcome` until there is space
const _steadyMs = 5000; // a session that lasts this long resets the backoff
const _refreshMs = 60000; // a token is replaced this long before it expires
const _quietMs = 25000; // a ping follows this much silence; shorter intervals keep a phone's radio awake
const _pongMs = 10000;
const _doubtMs = 5000; // after this much silence, a connection that is being checked is not reported as live
const _deadMs = 40000; // the heartbeat allows less silence, so the app has been suspended
const _quickRetries = 6; // in the background, the long backoff starts after this many failures
const _idleMinMs = 20000, _idleMaxMs = 300000;
const _noResponse = ClientException(ErrorKind.offline, 'the server does not respond');
const _tooOld = ClientException(
  ErrorKind.unsupported,
  'the server is too old for this SDK; upgrade it to 2.0.0 or later, and finalize the upgrade',
);

enum _Phase { closed, token, opening, greeting, online, waiting }

/// The connection: login, reconnecting with backoff, heartbeats and token refresh.
///
///     closed -> token -> opening -> greeting -> online
///                 ^                               |
///                 +----------- waiting <----------+
final class Session {
  Session(
    this._context,
    Json rows, {
    required Gate gate,
    required this.onFrame,
    required this.onEvent,
    required this.onLost,
  }) : device = rows['device'] as String? ?? _context.newId(),
       tenant = Tenant(_context, rows),
       _attempt = rows['attempt'] as int? ?? 0 {
    _inbox = Inbox(_context, readModel(rows['cursor'], SyncCursor.fromJson), _flushAck);
    requests = Requests(_context, gate, _writeRequest, () => _refresh.setWithin(_context.backoff(5)));
    _context.skewMs = rows['skew'] as int? ?? 0;
    _context.save('device', device);
  }

  final Context _context;
  final String device;
  final Tenant tenant;

  /// Receives each frame, and passes it to [handle] once it is decrypted.
  final void Function(Json frame) onFrame;

  /// Receives the server's events. Inbox entries and state changes arrive once, and in order.
  final void Function(Json frame) onEvent;
  final void Function() onLost;
  late final Requests requests;
  late final Inbox _inbox;
  late final _deadline = Alarm(_context, _deadlinePassed);
  late final _heartbeat = Alarm(_context, _ping);
  late final _refresh = Alarm(_context, _fetchNextToken);
  late final Watchdog _watchdog = Watchdog(
    _context,
    () => send(PingRequest()),
    () => requests.transferMs(isCatchingUp: !live),
    () => _retry(_noResponse),
  );

  /// The number of the current socket. The caller must discard the events of earlier ones.
  int socket = 0;
  Welcome? welcome;
  bool live = false;

  /// Frames have arrived that have not reached [handle].
  bool isBehind = false;

  /// The server has rejected a token since the last one was given.
  bool isTokenRejected = false;
  String? get era => _inbox.cursor?.era;
  var _phase = _Phase.closed;
  var _activity = UserActivity.active;
  ParleyException? _error;
  ParleyException? _lastBan; // set if a ban has ended the last connection, because a retry does not end a ban
  String? _token;
  String? _helloToken, _welcomedToken;
  bool _wasReplaced = false;
  bool _isInDoubt = false;
  var _received = (now: 0, wallMs: 0);
  int _helloAt = 0;
  int _attempt;
  int _failures = 0;
  int _onlineSince = 0;
  int _notBefore = 0; // the earliest time to reconnect, as requested by the server
  int _missing = 0; // the inbox entry that the last pong announced, if it has not arrived

  int get attempt => _attempt;
  bool get online => _phase == _Phase.online;
  bool get isActive => _activity == UserActivity.active;
  bool get isDown => _phase == _Phase.waiting || _phase == _Phase.closed;
  bool get _hasSocket => _phase == _Phase.opening || _phase == _Phase.greeting || online;

  /// What a later session needs to delete this device's push registration.
  Json get credentials => {
    'user': _context.user,
    'device': device,
    'token': tenant.trusts(_token) ? _token : null,
    'attempt': _attempt,
    'owner': tenant.record.json,
  };

  Connection get connection => switch (_phase) {
    _Phase.online => (status: ConnectionStatus.online, live: live && !_isInDoubt, error: null),
    _Phase.closed => (status: ConnectionStatus.closed, live: false, error: _error),
    _Phase.waiting => (status: ConnectionStatus.offline, live: false, error: _error),
    _ => (status: ConnectionStatus.connecting, live: false, error: _error ?? _lastBan),
  };

  /// The connection's error, if it says that the user is banned.
  ParleyException? get ban => connection.error?.kind == ErrorKind.banned ? connection.error : null;

  // ---- calls from the application ----

  void connect() => _phase == _Phase.closed ? _begin() : hurry();

  void networkChanged() {
    if (online) return _watchdog.probe();
    _hasSocket ? _deadline.setWithin(_watchdog.timeoutMs) : hurry();
  }

  void disconnect([ParleyException? error]) {
    _flushAck();
    _leave(_Phase.closed, error);
  }

  void setActivity(UserActivity activity) {
    _flushAck(); // only an active device's ack prevents a push notification
    if (activity != _activity) send(StateRequest(state: activity));
    _activity = activity;
    if (isActive) _wasReplaced ? connect() : hurry();
  }

  /// Skips the backoff, or checks the socket.
  void hurry() {
    if (_phase != _Phase.waiting || _context.now < _notBefore) return checkSocket();
    _failures = 0;
    _begin();
  }

  /// Probes or replaces a socket that may not have survived a suspension.
  void checkSocket() {
    if (!online) return;
    // The monotonic clock stops while a phone sleeps.
    final silenceMs = max(_context.now - _received.now, _context.wallMs - _received.wallMs);
    if (silenceMs > _deadMs) {
      _failures = 0;
      return _retry(null, atOnce: true);
    }
    _isInDoubt |= silenceMs >= _doubtMs;
    _watchdog.probe();
    _planRefresh();
  }

  /// A call from the application does not wait for the long backoff of the background.
  void shortenBackoff() {
    if (_phase != _Phase.waiting || isActive || _failures <= _quickRetries) return;
    _deadline.setWithin(max<int>(0, _notBefore - _context.now) + _context.backoff(_failures));
  }

  /// Sends a request without an ID or retries, if the session is online.
  void send(Request<Object?> request) {
    if (online) _write(jsonEncode(request.frame));
  }

  // ---- events ----

  void tokenGiven(String token) {
    if (tenant.checkToken(token) case final error?) return _refuse(error);
    _token = token;
    isTokenRejected = false;
    if (_phase == _Phase.token) _open();
    if (!online) return;
    if (!tenant.trusts(token)) return reconnect(); // only `welcome` can confirm its tenant
    _planRefresh();
    requests.ask(RefreshRequest(token: token), (_) {}, (_) => tokenFailed('the server did not accept the token'));
  }

  void tokenFailed(String message) {
    tenant.isFirstToken = false;
    if (_phase == _Phase.token) _retry(ClientException(ErrorKind.noToken, message));
    if (online) _refresh.setWithin(_context.backoff(6));
  }

  void opened({required bool inflates}) {
    _phase = _Phase.greeting;
    _attempt = max(_context.wallMs, _attempt + 1);
    _context.save('attempt', _attempt);
    final hello = HelloRequest(
      token: _token,
      device: device,
      cursor: _inbox.cursor,
      features: [..._features, if (_context.hasThreads) 'threads', if (inflates) 'deflate'],
      client: 'parley-dart',
      attempt: _attempt,
      state: _activity,
    );
    _write(jsonEncode({...hello.frame, 'id': requests.newId()}));
    _helloAt = _context.now;
    _helloToken = _token;
    if (!tenant.trusts(_token)) return;
    // With another user's token, the requests would run as that user before `welcome` reveals the mistake.
    if (_token == _welcomedToken || (_inbox.cursor != null && _claims['sub'] == _context.user)) requests.startEarly();
  }

  void closed(int code, String reason) {
    final error = _error ?? ClientException(ErrorKind.closed, 'the connection closed with code $code $reason'.trim());
    if (code ~/ 100 == 40) return _leave(_Phase.closed, error, wasReplaced: code == 4001);
    if (code ~/ 100 == 43) _token = null;
    if (code ~/ 100 == 43 && error.kind != ErrorKind.banned) isTokenRejected = true;
    if (code == 1009) requests.failLargest();
    _retry(error, atOnce: code ~/ 100 == 42);
  }

  void received(String text) {
    _received = (now: _context.now, wallMs: _context.wallMs);
    _isInDoubt = false;
    for (final line in text.split('\n')) {
      if (line.isEmpty || !_hasSocket) continue;
      final frame = _parse(line);
      if (frame == null) return _retry(const ClientException(ErrorKind.malformed, 'a frame is not a JSON object'));
      // The watchdog's pongs can be too close together to show that an entry is lost.
      final endsProbe = _watchdog.hasPinged && frame['type'] == 'pong' && frame['id'] == null;
      _watchdog.received();
      if (!endsProbe) onFrame(frame);
      if (online && frame['type'] != 'pong' && requests.awaitsResponse) _watchdog.expect();
    }
    if (!online) return;
    _deadline.cancel();
    _heartbeat.set(_heartbeatMs);
  }

  /// Replaces the socket, and continues from the cursor.
  void reconnect() => _retry(null);

  void handle(Json frame) {
    switch (frame['type']) {
      case 'welcome':
        _welcome(Welcome.fromJson(frame));
      case 'resync':
        _inbox.restart(Resync.fromJson(frame));
        onEvent(frame);
      case 'message':
        _entry(Message.fromJson(frame));
      case 'state':
        if (_inbox.advanceState(StateChanges.fromJson(frame))) onEvent(frame);
      case 'live':
        live = true;
        onEvent(frame);
      case 'reconnect':
        final Reconnect(:afterMs, :jitterMs) = Reconnect.fromJson(frame);
        _notBefore = _context.now + afterMs + (_context.random() * jitterMs).floor();
      case 'pong':
        if (!requests.respond(frame)) _checkHead(Pong.fromJson(frame).inboxHead);
      case 'error':
        final error = ErrorFrame.fromJson(frame);
        if (error.retry == Retry.reauth) isTokenRejected = true;
        if (!requests.respond(frame) || error.loggedOut) _sessionError(error);
      default:
        if (!requests.respond(frame)) onEvent(frame);
    }
  }

  // ---- connecting ----

  void _deadlinePassed() => switch (_phase) {
    _Phase.waiting => _begin(),
    _Phase.token => tokenFailed('the token callback timed out'),
    _ => _retry(_error ?? _noResponse),
  };

  void _begin() {
    if (_token != null && (_tokenLeftMs ?? 1) > 0) return _open();
    _phase = _Phase.token;
    _error = null;
    _deadline.set(_tokenMs);
    _context.act(FetchToken());
  }

  void _open() {
    _phase = _Phase.opening;
    _error = null;
    _deadline.set(_welcomeMs);
    _context.act(OpenSocket(socket));
  }

  void _welcome(Welcome frame) {
    if (!frame.features.contains(_requiredFeature)) return _refuse(_tooOld);
    if (frame.user != _context.user) {
      return _refuse(ClientException(ErrorKind.wrongUser, 'the token is for ${frame.user}, not ${_context.user}'));
    }
    if (tenant.checkWelcome(frame, _helloToken) case final error?) return _refuse(error);
    welcome = frame;
    _welcomedToken = _helloToken;
    _watchdog.roundTripMs = _context.now - _helloAt;
    _phase = _Phase.online;
    _error = null;
    _onlineSince = _context.now;
    if (frame.serverTimeMs > 0) _context.save('skew', _context.skewMs = frame.serverTimeMs - _context.wallMs);
    _planRefresh();
    send(StateRequest(state: _activity)); // the activity in `hello` does not suppress push notifications
    requests.start(frame);
    onEvent(frame.json);
  }

  void _refuse(ParleyException error) {
    _token = null;
    disconnect(error);
    tenant.isFirstToken = false;
  }

  void _leave(_Phase phase, ParleyException? error, {bool wasReplaced = false}) {
    _wasReplaced = wasReplaced;
    if (_hasSocket) _context.act(CloseSocket());
    socket++;
    _phase = phase;
    _error = error;
    _lastBan = ban;
    live = false;
    _missing = 0;
    for (final alarm in [_deadline, _heartbeat, _refresh]) {
      alarm.cancel();
    }
    _watchdog.stop();
    _inbox.forgetAck();
    requests.stop();
    onLost();
  }

  void _retry(ParleyException? error, {bool atOnce = false}) {
    if (online && _context.now - _onlineSince >= _steadyMs) _failures = 0;
    _leave(_Phase.waiting, error);
    final pause = atOnce && _failures == 0 ? 0 : _backoff();
    _failures++;
    _deadline.set(max<int>(0, _notBefore - _context.now) + pause);
  }

  /// The long backoff has little jitter, so that an hour has at most 30 attempts.
  int _backoff() {
    if (isActive || _failures < _quickRetries) return _context.backoff(_failures);
    return min(_idleMaxMs, _idleMinMs << min(_failures - _quickRetries, 4)) * (3 + _context.random()) ~/ 4;
  }

  /// Records why `hello` failed, or why the server is about to close the connection.
  void _sessionError(ErrorFrame frame) {
    if (online && frame.retry != Retry.reauth && frame.name != 'replaced' && frame.name != 'banned') return;
    _error = ServerException(frame);
    if (frame.retry == Retry.later) _deadline.set(_diskFullMs);
  }

  // ---- the token ----

  /// Null if the token is not a JWT with an expiry time.
  int? get _tokenLeftMs {
    final expiry = _claims['exp'];
    return expiry is num ? (expiry * 1000).floor() - _context.serverMs : null;
  }

  Json get _claims => claimsOf(_token);

  void _planRefresh() {
    final left = _tokenLeftMs;
    left == null ? _refresh.cancel() : _refresh.set([left - _refreshMs, left ~/ 2, 1000].reduce(max));
  }

  void _fetchNextToken() {
    _refresh.set(_tokenMs); // in case the callback never completes
    _context.act(FetchToken());
  }

  // ---- the inbox and heartbeats ----

  void _entry(Message entry) {
    if (entry.era != _inbox.cursor?.era || entry.inboxSeq < _inbox.next) return;
    if (entry.inboxSeq > _inbox.next) return _retry(null); // the next session starts with the missing entry
    onEvent(entry.json);
    _inbox.advance(entry);
    if (_inbox.mustAck) _flushAck();
  }

  /// An entry that two consecutive pongs announce is no longer in flight, but lost.
  void _checkHead(int head) {
    final missing = live && !isBehind && head >= _inbox.next ? _inbox.next : 0;
    if (missing > 0 && missing == _missing) return _retry(null);
    _missing = missing;
  }

  int get _heartbeatMs => welcome!.heartbeatMs > 0 ? min(_quietMs, welcome!.heartbeatMs) : _quietMs;

  void _ping() {
    send(PingRequest());
    _deadline.setWithin(_pongMs);
  }

  void _flushAck() {
    if (_inbox.takeAck(urgent: true) case final ack?) send(ack);
  }

  void _writeRequest(String line) {
    _write(line);
    if (online) _watchdog.expect();
  }

  void _write(String line) {
    final ack = _inbox.takeAck(urgent: false);
    _context.act(SendText(ack == null ? line : '${jsonEncode(ack.frame)}\n$line'));
  }
}

Json? _parse(String text) {
  final value = tryDecode(text);
  return value is Json ? value : null;
}
