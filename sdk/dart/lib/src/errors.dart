import 'models.g.dart';

/// Why a call failed, or why the connection ended.
sealed class ParleyException implements Exception {
  const ParleyException();

  /// A stable identifier, such as `denied` or `offline`.
  String get name;

  /// An explanation for developers. Its wording may change.
  String get message;

  /// True if a logout or `account.delete` has ended the token. The client keeps its data until `logout`.
  bool get loggedOut => switch (this) {
    ServerException(:final frame) => frame.loggedOut,
    ClientException() => false,
  };

  /// The [name] as an enum value.
  ErrorKind get kind {
    final plain = name.replaceAll('_', '');
    return ErrorKind.values.firstWhere((kind) => kind.name.toLowerCase() == plain, orElse: () => ErrorKind.unknown);
  }

  @override
  String toString() => '$name: $message';
}

/// The server rejected a request or the session.
final class ServerException extends ParleyException {
  const ServerException(this.frame);

  /// The server's response, with the error's code and retry delay.
  final ErrorFrame frame;

  @override
  String get name => frame.name;
  @override
  String get message => frame.message;
}

/// The SDK detected the failure itself.
final class ClientException extends ParleyException {
  const ClientException(ErrorKind this._kind, this.message) : _name = null;

  /// An error of the encryption library, such as `locked`. Most of those have the [kind] `unknown`.
  const ClientException.named(String this._name, this.message) : _kind = null;

  final ErrorKind? _kind;
  final String? _name;
  @override
  final String message;

  @override
  ErrorKind get kind => _kind ?? super.kind;
  @override
  String get name => _name ?? kind.name.replaceAllMapped(RegExp('[A-Z]'), (letter) => '_${letter[0]!.toLowerCase()}');
}

/// The token callback throws this if the user must log in again. The client then stays closed with the error
/// `no_token` until `connect` is called, and keeps its data. It retries after any other exception.
final class SessionEnded implements Exception {
  const SessionEnded();

  @override
  String toString() => 'the token callback has ended the session';
}

const cannotEncrypt = ClientException(
  ErrorKind.encryptionRequired,
  'the chat is encrypted, and the client was started without the option encryption',
);

const plaintextRefused = ClientException(ErrorKind.encryptionRequired, 'this request would reveal plaintext');

ParleyException storageError(Object error) =>
    error is ParleyException ? error : ClientException(ErrorKind.storage, '$error');

/// The server's errors (docs/reference/errors.md), followed by those of the SDK.
enum ErrorKind {
  /// An error of a newer server, or of the encryption library.
  unknown,
  malformed,
  unknownType,
  tooBig,
  invalid,
  textTooLong,
  helloFirst,
  helloTwice,
  ackBeyond,
  unauthorized,
  tokenExpired,
  notFound,
  denied,
  replaced,
  noSuchUser,
  refused,
  banned,
  conflict,
  tooManyMembers,
  tooManyChats,
  unsupported,
  staleKeys,
  encryptionRequired,
  rateLimited,
  busy,
  unavailable,
  diskFull,
  resync,

  /// The server is unreachable, or did not respond in time.
  offline,

  /// The client or its connection was closed.
  closed,

  /// The token callback failed.
  noToken,

  /// The token or the storage belongs to another user.
  wrongUser,
  outboxFull,
  cancelled,

  /// The storage could not be read or written.
  storage,

  /// An upload or download failed.
  transfer,
}
