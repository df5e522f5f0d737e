import '../errors.dart';
import '../models.g.dart';
import 'context.dart';
import 'outbox_item.dart';
import 'requests.dart';
import 'session.dart';

const _retryMs = 1000; // doubles with each failure
const _retriesMax = 7; // on one connection, which shows that the network is not the cause
const _delayMaxMs = 60000; // a longer delay is the daily quota, which must not hold back the chat's messages

/// Uploads one file of a message: requests a link, and repeats the PUT until it has a final status.
final class Upload {
  Upload(this._context, this._session, this._gate, this._item, this._onProgress, this._reply) : _file = _item.nextFile!;

  final Context _context;
  final Session _session;
  final Gate _gate;
  final Item _item;
  final StoredFile _file;
  final void Function() _onProgress;
  final Reply<void> _reply;
  late final _pause = Alarm(_context);
  Call? _call;
  FileLink? _link; // it is reused, because each link counts towards the quota
  StartPut? _put;
  int _failures = 0, _socket = 0;

  bool get _hasLink => (_link?.untilMs ?? 0) > _context.serverMs;

  void step() {
    if (_socket != _session.socket) {
      _socket = _session.socket;
      _failures = 0;
      _pause.cancel();
    }
    if (_gate.refusal(_item.frame) case final error?) return _reply.fail(error);
    if (_call?.delay case final delay? when delay.afterMs > _delayMaxMs) return _reply.fail(ServerException(delay));
    if (_call != null || _put != null || _pause.isSet) return;
    if (!_hasLink) return _requestLink();
    if (_session.live && !_gate.mustWait(_item.frame)) _startPut();
  }

  void stop() {
    _session.requests.forget(_call);
    _pause.cancel();
    if (_put case final put?) _context.act(AbortPut(put));
    _put = null;
    _file.progress = 0;
  }

  void _requestLink() {
    final request = UploadRequest(
      chat: _item.frame['chat'] as String?,
      to: _item.frame['to'] as String?,
      contentType: _file.attachment.contentType,
      size: _file.attachment.size,
    );
    _call = _session.requests.ask(request, (link) {
      _call = null;
      _file.refMs = _context.serverMs;
      _link = link;
      if (!_hasLink)
        _reply.fail(const ClientException(ErrorKind.transfer, 'the new link has expired; check the clock'));
    }, _reply.fail);
  }

  void _startPut() {
    late final StartPut put;
    void Function(T) ifCurrent<T>(void Function(T) work) =>
        (value) => _put == put ? work(value) : null;
    final Reply<int> reply = (done: ifCurrent(_ended), fail: ifCurrent(_reply.fail));
    _context.act(_put = put = StartPut(_file.id, _file.attachment, _link!, ifCurrent(_setProgress), reply));
  }

  void _setProgress(int bytes) {
    _file.progress = bytes;
    _onProgress();
  }

  void _ended(int status) {
    _put = null;
    _setProgress(0);
    final isTemporary = const {0, 408, 429}.contains(status) || status >= 500 || (status == 403 && !_hasLink);
    if (status ~/ 100 == 2 || (status == 412 && _link!.writeOnce)) {
      _file.setRef(_link!.ref);
      _reply.done(null);
    } else if (isTemporary && _failures < _retriesMax) {
      _pause.set(_retryMs << _failures++);
    } else {
      final cause = status == 0 ? 'no response' : 'status $status';
      _reply.fail(ClientException(ErrorKind.transfer, 'the upload ended with $cause'));
    }
  }
}
