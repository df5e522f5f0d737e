// What the application sees of end-to-end encryption. The models are views of the library's JSON.
import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';

enum EncryptionState {
  loading,

  /// The device needs the recovery key, the approval of another device, or a reset.
  locked,
  ready,
}

/// `recovery` is true if the user has a recovery key. `error` says why the device is still loading or locked, or why
/// its key backup fails.
typedef EncryptionStatus = ({EncryptionState state, bool recovery, ParleyException? error});

/// Why a message is a placeholder. Except after [invalid], the views show its content once the key has arrived.
enum Undecryptable { waiting, locked, noKey, invalid }

extension EndToEndMessage on Message {
  /// The message was encrypted. In an encrypted chat, mark all others, because the server could have written them.
  bool get endToEnd => json['end_to_end'] == true;

  /// Null unless the message is a placeholder.
  Undecryptable? get undecryptable => encrypted ? _reasonIn(json) ?? Undecryptable.waiting : null;

  /// The client cannot prove that one of the sender's approved devices wrote the message.
  bool get unverifiedSender => json['unverified_sender'] == true;
}

extension EndToEndQuote on Quote {
  /// Why the quote has no text.
  Undecryptable? get undecryptable => _reasonIn(json);
}

extension EndToEndAttachment on Attachment {
  /// Empty unless the file is encrypted. Read such a file with `download`, because its URL returns ciphertext.
  String get key => json['key'] as String? ?? '';
}

Undecryptable? _reasonIn(Json json) => switch (json['undecryptable']) {
  null => null,
  'no_key' => Undecryptable.noKey,
  final name => Undecryptable.values.asNameMap()[name] ?? Undecryptable.invalid,
};

final class EncryptionDevice extends Model {
  const EncryptionDevice.fromJson(super.json);

  String get id => json['id'] as String;

  /// True for this device.
  bool get current => json['current'] == true;

  /// False for a locked device, which receives no keys.
  bool get approved => json['approved'] == true;

  /// When the device last fetched keys, in Unix milliseconds.
  int get usedMs => json['used_ms'] as int? ?? 0;
}

final class EncryptionIdentity extends Model {
  const EncryptionIdentity.fromJson(super.json);

  String get user => json['user'] as String;

  /// The user's public key, for comparison. It is empty if the user has no keys.
  String get identity => json['identity'] as String? ?? '';

  /// `verify` was called for this identity on this device.
  bool get verified => json['verified'] == true;

  /// This identity has replaced a verified one. Messages to the user wait for `verify`.
  bool get changed => json['changed'] == true;
}

/// Call `answerApproval` after [requested] on a ready device, and after [compare] on both devices.
enum ApprovalState { requested, compare, done, cancelled }

/// An emoji comparison between a locked device and a ready one.
final class EncryptionApproval extends Model {
  const EncryptionApproval.fromJson(super.json);

  String get id => json['id'] as String;
  ApprovalState get state => ApprovalState.values.byName(json['state'] as String);
  List<({String symbol, String description})> get emoji =>
      readModels(json['emoji'], (it) => (symbol: it['symbol'] as String, description: it['description'] as String));
}

/// This device is about to give a chat's key to a different set of users.
final class KeyRecipients extends Model {
  const KeyRecipients.fromJson(super.json);

  String get chat => json['chat'] as String;
  List<String> get added => readList(json['added']);
  List<String> get removed => readList(json['removed']);
}

enum MissedKeysState { waiting, sent, dropped }

/// The progress of keys that did not reach all devices of [users] before this device sent their messages.
final class MissedKeys extends Model {
  const MissedKeys.fromJson(super.json);

  String get chat => json['chat'] as String;
  List<String> get users => readList(json['users']);
  MissedKeysState get state => MissedKeysState.values.byName(json['state'] as String);
}

/// The key backup drops [count] keys that may be needed, because it is full or a [reset] cannot keep it.
final class DroppedKeys extends Model {
  const DroppedKeys.fromJson(super.json);

  int get count => json['count'] as int? ?? 0;

  /// A new device may be unable to read the messages up to these.
  List<MessageAt> get chats => readModels(json['chats'], MessageAt.fromJson);
  bool get reset => json['reset'] == true;
}
