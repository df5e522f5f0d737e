part of '../client.dart';

const _noEncryption = ClientException(ErrorKind.unsupported, 'the client was started without the option encryption');

/// The keys of the user and of this device (docs/clients/phone-encryption.md). The methods wait for the client's first
/// connection. Without the option `encryption`, they fail with `unsupported`.
final class ClientEncryption {
  ClientEncryption._(this._client);

  final ParleyClient _client;
  final _disabled = Computed<EncryptionStatus>(() => (state: EncryptionState.loading, recovery: false, error: null));

  bool get enabled => _client._keyring != null;
  ValueStream<EncryptionStatus> get status => _client._keyring?.status ?? _disabled;

  Stream<EncryptionApproval> get approvals => _client._events();

  /// A user's identity has changed, normally through a reset.
  Stream<EncryptionIdentity> get identityChanges => _client._events();
  Stream<KeyRecipients> get recipients => _client._events();
  Stream<MissedKeys> get missedKeys => _client._events();
  Stream<DroppedKeys> get keysDropped => _client._events();

  /// Completes when the state is no longer `loading`.
  Future<EncryptionState> loaded() async => EncryptionState.values.byName((await _call('loaded'))['state'] as String);

  /// Returns the recovery key if this device generated it.
  Future<String?> recoveryKey() async => (await _call('recovery_key'))['key'] as String?;

  /// Unlocks this device, or fails with `wrong_recovery_key`. Spaces in the key are ignored.
  Future<void> unlock(String key) => _call('unlock', {'key': key});

  /// Replaces the user's identity and recovery key, and locks all other devices. Without [key], it generates one unless
  /// recovery is disabled. Returns the new key. On a locked device, this deletes the key backup; see [keysDropped].
  Future<String?> reset([String? key]) async => (await _call('reset', {'key': ?key}))['key'] as String?;

  /// Deletes the backup keys that are older than 14 days and have no message left. Returns their number.
  Future<int> cleanBackup() async => (await _call('clean_backup'))['count'] as int;

  Future<List<EncryptionDevice>> devices() async =>
      readModels((await _call('devices'))['devices'], EncryptionDevice.fromJson);

  /// Locks a device, which receives no later keys. The ID `evicted` locks all evicted devices.
  Future<void> removeDevice(String id) => _call('remove_device', {'id': id});

  /// Asks the user's other devices to approve this one, if the user has no recovery key. Returns the approval's ID.
  Future<String> requestApproval() async => (await _call('request_approval'))['id'] as String;

  /// Accepts a request, or confirms that the emoji match. False cancels the approval.
  Future<void> answerApproval(String id, {required bool accept}) =>
      _call('answer_approval', {'id': id, 'accept': accept});

  /// Returns the identity of this user, or of a member of one of the user's encrypted chats.
  Future<EncryptionIdentity> identity(String user, {String? chat}) async => EncryptionIdentity.fromJson(
    await _call('identity', {
      'user': user,
      'chats': chat == null ? _chatsWith(user) : [chat],
    }),
  );

  /// Records that [identity] was compared with its owner. Fails with `conflict` if the user has another one.
  Future<void> verify(String user, String identity) =>
      _call('verify', {'user': user, 'identity': identity, 'chats': _chatsWith(user)});

  /// Starts again as a new device, after the store key was lost. Fails with `conflict` if the key file is readable.
  Future<void> discardKeyFile() async => _keyring.discardKeyFile();

  Keyring get _keyring {
    if (_client._refusal case final error?) throw error;
    return _client._keyring ?? (throw _noEncryption);
  }

  Future<Json> _call(String name, [Json args = const {}]) async {
    _client._shell.run(_client._engine.session.shortenBackoff);
    return _keyring.call(name, args);
  }

  /// The encrypted chats that [user] may be in.
  List<String> _chatsWith(String user) => [
    ?_client._engine.cache.encrypted.chatOf({'to': user}),
    for (final chat in _client._engine.chats.sorted)
      if (chat.encrypted && chat.kind == ChatKind.group) chat.id,
  ];
}
