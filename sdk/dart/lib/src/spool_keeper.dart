import 'errors.dart';
import 'models.g.dart';
import 'shell.dart';
import 'spool.dart';

const _pollMs = 1000; // Dart cannot watch a directory on iOS

/// The client's side of the spool: maintains the account, and moves requests into the outbox.
final class SpoolKeeper {
  SpoolKeeper(this.spool, this._shell, Uri url)
    : _account = (url: url, user: _shell.engine.context.user, device: _shell.engine.session.device, encrypted: {}) {
    final old = spool.readAccount();
    if (old != null && old.user != _account.user) {
      throw ClientException(ErrorKind.wrongUser, 'the directory belongs to ${old.user}; give each user a separate one');
    }
    _account.encrypted.addAll([...?old?.encrypted, ..._shell.engine.cache.all.map((chat) => chat.id).where(_isNew)]);
    spool.writeAccount(_account);
  }

  final Spool spool;
  final Shell _shell;
  final SpoolAccount _account;
  void Function()? _cancelPoll;

  /// Records which of the [changed] chats have become encrypted.
  void update(Set<String> changed) {
    final found = changed.where(_isNew).toList();
    if (found.isEmpty) return;
    try {
      spool.writeAccount(_account..encrypted.addAll(found));
    } on Exception catch (error) {
      _account.encrypted.removeAll(found); // the chat's next change retries
      _shell.log('spool_failed', '$error');
    }
  }

  /// Imports the requests, now and then periodically. A file is deleted only after the outbox has stored its request.
  Future<void> poll() async {
    try {
      await Future.wait(spool.list().map(_import));
    } on Exception catch (error) {
      _shell.log('spool_failed', '$error');
    }
    if (_shell.stopReason == null) _cancelPoll = _shell.clock.schedule(_pollMs, poll);
  }

  void stop() => _cancelPoll?.call();

  bool _isNew(String chat) =>
      _shell.engine.cache[chat]?.summary.encrypted == true && !_account.encrypted.contains(chat);

  Future<void> _import(Spooled spooled) async {
    await _shell.call<void>(hurries: false, (reply) {
      _shell.engine.outbox.add(spooled.request, (
        done: (_) {},
        fail: reply.fail,
      ), shared: spooled.request is SendRequest);
      reply.done(null); // has no effect if a full outbox has failed the call
    });
    spool.remove(spooled.file);
    _shell.run(_shell.engine.session.shortenBackoff); // only now, because a failed import repeats with each poll
  }
}
