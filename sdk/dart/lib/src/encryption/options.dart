import 'dart:async';
import 'dart:math';

/// The native library that encrypts. The package `parley_encryption` implements it as `NativeCrypto`.
abstract interface class CryptoLibrary {
  CryptoInstance create();
}

/// One instance of the library (sdk/crypto/API.md). Its calls never overlap.
abstract interface class CryptoInstance {
  /// Passes one JSON input, and returns the JSON array of outputs. It must not block the calling isolate.
  Future<String> step(String input);

  Future<void> close();
}

/// Turns on end-to-end encryption in `ParleyClient.start`.
final class EncryptionOptions {
  const EncryptionOptions(
    this.library, {
    required this.storeKey,
    this.keyFile,
    this.recoveryKey,
    this.recovery = true,
    this.isRequired = false,
    this.lazy = false,
    this.keepSessions = false,
    this.onPreviewKeys,
  });

  /// Returns a random key for [storeKey].
  static List<int> newStoreKey() {
    final random = Random.secure();
    return List.generate(32, (_) => random.nextInt(256));
  }

  final CryptoLibrary library;

  /// Returns the 32 bytes that encrypt the key file. Throw while the Keychain is locked; the client asks again.
  final FutureOr<List<int>> Function() storeKey;

  /// By default, the path of the `SqliteStorage` with the suffix `.keys`. Any other storage needs it.
  final String? keyFile;

  /// Fetches the user's recovery key from your backend. Without it, the user's first device generates one.
  final FutureOr<String> Function()? recoveryKey;

  /// If false, a new user gets no recovery key. Each further device then needs an approval, and gets no history.
  final bool recovery;

  /// Never sends plaintext. New direct chats are encrypted, and other chats fail with `encryption_required`.
  final bool isRequired;

  /// Creates no keys until the user has an encrypted chat, or the app calls a method of `client.encryption`.
  final bool lazy;

  /// Continues each chat's session after a restart. A restored key file may then reuse message keys.
  final bool keepSessions;

  /// Stores the keys for [PreviewOptions], or deletes them if they are null. Protect them like the [storeKey].
  final FutureOr<void> Function(String? keys)? onPreviewKeys;
}

/// Lets `ParleyBackground.fetch` decrypt messages.
final class PreviewOptions {
  const PreviewOptions(this.library, {required this.keys});

  final CryptoLibrary library;

  /// Returns what [EncryptionOptions.onPreviewKeys] has stored.
  final FutureOr<String?> Function() keys;
}
