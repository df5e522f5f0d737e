// Optional: stores the secrets of EncryptedChats.swift.
import Foundation
import Security

/// Secrets that are readable after the first unlock, and never leave the device.
enum Keychain {
  struct Failure: Error { let status: OSStatus }

  /// Returns nil if it finds no such item, and throws for any other failure.
  static func read(_ name: String) throws -> Data? {
    var value: CFTypeRef?
    let status = SecItemCopyMatching(item(name, [kSecReturnData: true]), &value)
    guard status == errSecSuccess || status == errSecItemNotFound else { throw Failure(status: status) }
    return value as? Data
  }

  /// Nil deletes the item.
  static func write(_ name: String, _ value: Data?) throws {
    _ = SecItemDelete(item(name, [:]))
    if let value { try add(name, value) }
  }

  /// Throws if the item exists.
  static func add(_ name: String, _ value: Data) throws {
    let access = kSecAttrAccessibleAfterFirstUnlockThisDeviceOnly
    let status = SecItemAdd(item(name, [kSecValueData: value, kSecAttrAccessible: access]), nil)
    guard status == errSecSuccess else { throw Failure(status: status) }
  }

  private static func item(_ name: String, _ details: [CFString: Any]) -> CFDictionary {
    var item = details
    item[kSecClass] = kSecClassGenericPassword
    item[kSecAttrAccount] = name
    item[kSecAttrAccessGroup] = "group.com.example"
    return item as CFDictionary
  }
}
