import Foundation

/// Turns on end-to-end encryption (docs/clients/phone-encryption.md).
public struct EncryptionOptions: Sendable {
  /// The file with the device's keys. With ``SQLiteStorage``, it defaults to that file's path plus `.keys`. Keep it
  /// out of backups, and outside app groups, because iOS terminates a suspended app that holds a lock there.
  public var keyFile: URL?

  /// Fetches the user's recovery key from your backend. Without it, the user's first device generates one.
  public var recoveryKey: (@Sendable () async throws -> String)?

  /// If false, the user has no recovery key, and a new device must be approved by another one.
  public var recovery = true

  /// The client never sends plaintext, even to a chat that is not encrypted.
  public var required = false

  /// The device creates its keys only when the user has an encrypted chat, or a call needs them.
  public var lazy = false

  /// Continues each chat's session after a restart. A restored key file may then reuse message keys.
  public var keepSessions = false

  /// Receives what ``PreviewOptions`` needs. Store it in the shared Keychain, or delete it there if it is nil.
  public var onPreviewKeys: (@MainActor (String?) -> Void)?

  let library: any CryptoLibrary
  let storeKey: @Sendable () async throws -> Data

  /// `storeKey` returns the 32 bytes that protect the key file. It must throw while the Keychain is locked, and the
  /// client then calls it again later.
  public init(_ library: any CryptoLibrary, storeKey: @escaping @Sendable () async throws -> Data) {
    self.library = library
    self.storeKey = storeKey
  }

  public static func newStoreKey() -> Data { Data((0..<32).map { _ in UInt8.random(in: 0...255) }) }
}

/// Lets ``ParleyBackground`` decrypt messages, without opening the key file.
public struct PreviewOptions: Sendable {
  let library: any CryptoLibrary
  let keys: @Sendable () async throws -> String?

  /// `keys` returns what ``EncryptionOptions/onPreviewKeys`` has stored.
  public init(_ library: any CryptoLibrary, keys: @escaping @Sendable () async throws -> String?) {
    self.library = library
    self.keys = keys
  }
}
