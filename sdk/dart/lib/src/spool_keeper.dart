import 'dart:convert';

import 'engine/push_action.dart';
import 'errors.dart';
import 'model.dart';
import 'shell.dart';
import 'spool.dart';
import 'views.dart';

const _pollMs = 1000; // Dart cannot watch a directory on iOS
const _skewMs = 500; // a smaller change of the server's clock is not worth a write

/// The client's side of the spool: maintains the account, and moves requests into the outbox. In the background, it has
/// no timer, and polls only when the client wakes up for another reason.
final class SpoolKeeper {
  SpoolKeeper(this.spool, this._shell, this._url) {
    final (engine, old) = (_shell.engine, spool.readAccount());
    if (old != null && old.user != engine.context.user) {
      throw ClientException(ErrorKind.wrongUser, 'the directory belongs to ${old.user}; give each user a separate one');
    }
    if (old != null) engine.session.tenant.share(old.tenant);
    _write({
      ...?old?.encrypted,
      ...engine.cache.encrypted.chats,
      ...engine.cache.all.map((chat) => chat.id).where(_isNew),
    });
    spool.listen(poll);
  }

  final Spool spool;
  final Shell _shell;
  final Uri _url;
  final _importing = <String>{};
  SpoolAccount? _account;
  Connection? _connection;
  void Function()? _cancelPoll;

  /// Call it after each step, with the IDs of the [changed] chats.
  void update(Set<String> changed) {
    final session = _shell.engine.session;
    if (session.connection != _connection || session.isActive != (_cancelPoll != null)) poll();
    _connection = session.connection;
    final found = changed.followedBy(_account!.converting).where(_isNew).toList();
    final isSkewed = session.online && (_shell.engine.context.skewMs - _account!.skewMs).abs() >= _skewMs;
    final (converting, written) = (_shell.engine.outbox.conversions.chats, _account!.converting);
    final hasNews = found.isNotEmpty || isSkewed || jsonEncode(session.tenant.record) != jsonEncode(_account!.tenant);
    if (!hasNews && converting.length == written.length && converting.containsAll(written)) return;
    try {
      _write({..._account!.encrypted, ...found});
    } on Exception catch (error) {
      _shell.log('spool_failed', '$error'); // the chat's next change retries
    }
  }

  /// Imports the requests. A file is deleted only after the client has stored its request.
  Future<void> poll() async {
    _cancelPoll?.call();
    if (_shell.stopReason != null) return;
    _cancelPoll = _shell.engine.session.isActive ? _shell.clock.schedule(_pollMs, poll) : null;
    if (_shell.obstacle != null) return;
    try {
      await Future.wait(spool.list().where((one) => _importing.add(one.file.path)).map(_import));
    } on Exception catch (error) {
      _shell.log('spool_failed', '$error');
    }
  }

  void stop() {
    _cancelPoll?.call();
    spool.unlisten(poll);
  }

  bool _isNew(String chat) =>
      _shell.engine.cache[chat]?.summary.encrypted == true && _account?.encrypted.contains(chat) != true;

  void _write(Set<String> encrypted) {
    final (context, device) = (_shell.engine.context, _shell.engine.session.device);
    final account = (
      url: _url,
      user: context.user,
      device: device,
      tenant: _shell.engine.session.tenant.record,
      skewMs: context.skewMs,
      encrypted: encrypted,
      converting: _shell.engine.outbox.conversions.chats,
      encrypts: context.encrypts,
      requiresEncryption: context.requiresEncryption,
      hasThreads: context.hasThreads,
    );
    spool.writeAccount(account);
    _account = account;
  }

  Future<void> _import(Spooled spooled) async {
    final engine = _shell.engine;
    try {
      await _shell.call<void>(hurries: false, (reply) {
        engine.session.tenant.save(); // it may be known only from the directory
        switch (spooled.content) {
          case final Request<Object?> request:
            engine.outbox.add(request, (done: (_) {}, fail: reply.fail), shared: true);
          case final PushAction action when !engine.pushActions.add(action):
            reply.fail(const ClientException(ErrorKind.outboxFull, 'too many actions are waiting for their chats'));
        }
        reply.done(null); // has no effect after a failure
      });
      spool.remove(spooled.file);
    } finally {
      _importing.remove(spooled.file.path);
    }
    // Only now, because a failed import repeats with each poll.
    _shell.run(engine.session.shortenBackoff);
    _shell.run(engine.session.checkSocket);
  }
}
