enum KeychainAccessibility { unlocked, first_unlock_this_device }

class IOSOptions {
  const IOSOptions({KeychainAccessibility? accessibility});
}

final keychain = <String, String?>{};

class FlutterSecureStorage {
  const FlutterSecureStorage({IOSOptions iOptions = const IOSOptions()});

  Future<String?> read({required String key}) async => keychain[key];
  Future<void> write({required String key, required String? value}) async => keychain[key] = value;
}
