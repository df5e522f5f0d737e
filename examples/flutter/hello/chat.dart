// Starts a client that encrypts everything.
import 'dart:convert';

import 'package:flutter_secure_storage/flutter_secure_storage.dart';
import 'package:parley/parley.dart';
import 'package:parley_encryption/parley_encryption.dart';
import 'package:path_provider/path_provider.dart';

const secrets = FlutterSecureStorage(
  iOptions: IOSOptions(accessibility: KeychainAccessibility.first_unlock_this_device),
);

Future<List<int>> loadStoreKey(ParleyStorage storage) async {
  if (await secrets.read(key: 'store_key') case final stored?) return base64.decode(stored);
  if (ParleyClient.hasKeyFile(storage)) throw StateError('the Keychain is locked, or has lost the store key');
  final key = EncryptionOptions.newStoreKey();
  await secrets.write(key: 'store_key', value: base64.encode(key));
  return key;
}

Future<ParleyClient> startClient(String url, String user, String token) async {
  final storage = SqliteStorage('${(await getApplicationSupportDirectory()).path}/parley.db');
  return ParleyClient.start(
    url: url,
    user: user,
    token: () => token, // a real app fetches a new token from its backend here
    storage: storage,
    encryption: EncryptionOptions(
      const NativeCrypto(),
      storeKey: () => loadStoreKey(storage),
      isRequired: true, // encrypts new direct chats, and never sends plaintext
    ),
  );
}
