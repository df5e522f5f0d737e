// Optional: end-to-end encryption.
import 'dart:convert';

import 'package:flutter_secure_storage/flutter_secure_storage.dart';
import 'package:parley/parley.dart';
import 'package:parley_encryption/parley_encryption.dart';

const secrets = FlutterSecureStorage(
  iOptions: IOSOptions(accessibility: KeychainAccessibility.first_unlock_this_device),
);

Future<List<int>> loadStoreKey(ParleyStorage storage) async {
  if (await secrets.read(key: 'store_key') case final stored?) return base64.decode(stored);
  // A locked Keychain can also return null.
  if (ParleyClient.hasKeyFile(storage)) throw StateError('the store key is locked or lost');
  return createStoreKey();
}

Future<List<int>> createStoreKey() async {
  final key = EncryptionOptions.newStoreKey();
  await secrets.write(key: 'store_key', value: base64.encode(key));
  return key;
}

/// Pass this to `ParleyClient.start` as `encryption`.
EncryptionOptions encryptionFor(ParleyStorage storage) => EncryptionOptions(
  const NativeCrypto(),
  storeKey: () => loadStoreKey(storage),
  onPreviewKeys: (keys) => secrets.write(key: 'preview_keys', value: keys), // null deletes them
);

/// Call it in the foreground, before `setUpKeys`. [confirm] asks the user whether to start as a new device.
Future<void> handleLostStoreKey(ParleyClient client, Future<bool> Function() confirm) async {
  try {
    await client.encryption.loaded();
  } on ParleyException catch (error) {
    final isMissing = await secrets.read(key: 'store_key') == null;
    if (!(isMissing || error.name == 'wrong_store_key') || !await confirm()) rethrow;
    if (await secrets.read(key: 'store_key') == null) await createStoreKey();
    await client.encryption.discardKeyFile();
  }
}

/// Shows the recovery key on the user's first device, and asks for it on later ones.
Future<void> setUpKeys(ParleyClient client, void Function(String) show, Future<String> Function() ask) async {
  if (await client.encryption.loaded() == EncryptionState.locked) return client.encryption.unlock(await ask());
  if (await client.encryption.recoveryKey() case final key?) show(key);
}

Future<void> startSecretChat(ParleyClient client, String user) async {
  final chat = await client.enqueue(ChatCreateRequest(kind: ChatKind.direct, members: [user], encrypted: true));
  await client.send(chat: chat.chat, body: 'The door code is 4711.');
}

String textOf(Chat chat, Message message) => switch (message.undecryptable) {
  null => chat.encrypted && !message.endToEnd ? '${message.body} (not encrypted)' : message.body,
  Undecryptable.locked => 'Unlock this device to read this message.',
  Undecryptable.waiting || Undecryptable.noKey => 'Waiting for the key.',
  Undecryptable.invalid => 'This message cannot be decrypted.',
};

/// Returns the text for a notification, or null to keep the generic one.
Future<String?> previewOf(Map<String, Object?> payload, String directory, Future<String> Function() token) async {
  final previews = PreviewOptions(const NativeCrypto(), keys: () => secrets.read(key: 'preview_keys'));
  try {
    final newest = (await ParleyBackground(directory, token, previews: previews).fetch(payload))?.messages.lastOrNull;
    return newest == null || newest.encrypted ? null : newest.body;
  } on ParleyException {
    return null;
  }
}
