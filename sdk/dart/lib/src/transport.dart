import 'dart:io';

import 'inflate.dart';

/// A socket that fails to open reports `closed` with the code 1006.
typedef SocketListener = ({
  void Function() opened,
  void Function(String text) received,
  void Function(int code, String reason) closed,
});

/// Starts to open a WebSocket with the subprotocol `parley.v1.json`.
typedef Transport = ParleySocket Function(Uri url, SocketListener listener);

abstract interface class ParleySocket {
  void send(String text);

  /// Closes the socket, or stops opening it. The client ignores later events.
  void close();
}

/// The default [Transport], on the WebSocket of `dart:io`. Only this one receives compressed messages.
final class IoSocket implements ParleySocket {
  IoSocket(Uri url, SocketListener listener) {
    _run(url, listener);
  }

  final _http = HttpClient();
  WebSocket? _socket;
  bool _isClosed = false;

  @override
  void send(String text) {
    if (_socket?.readyState == WebSocket.open) _socket!.add(text);
  }

  @override
  void close() {
    _isClosed = true;
    _http.close(force: true);
    _socket?.close(WebSocketStatus.normalClosure).ignore();
  }

  Future<void> _run(Uri url, SocketListener listener) async {
    try {
      final socket = _socket = await WebSocket.connect('$url', protocols: ['parley.v1.json'], customClient: _http);
      socket.done.ignore(); // a failed write also ends the stream below
      _isClosed ? close() : listener.opened();
      await for (final message in socket) {
        listener.received(message is String ? message : inflate(message as List<int>));
      }
      listener.closed(socket.closeCode ?? WebSocketStatus.abnormalClosure, socket.closeReason ?? '');
    } catch (error) {
      listener.closed(WebSocketStatus.abnormalClosure, '$error');
    } finally {
      close();
    }
  }
}
