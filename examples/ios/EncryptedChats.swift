// Optional: end-to-end encryption.
import Foundation
import Parley
import ParleyEncryption

struct StoreKeyUnavailable: Error {}

/// Set this as `options.encryption` before `ParleyClient.start`.
func encryptionOptions(for storage: SQLiteStorage) -> EncryptionOptions {
  var options = EncryptionOptions(NativeCrypto()) {
    if let key = try Keychain.read("store_key") { return key }
    if try ParleyClient.hasKeyFile(storage) { throw StoreKeyUnavailable() }
    let key = EncryptionOptions.newStoreKey()
    try Keychain.add("store_key", key)
    return key
  }
  options.onPreviewKeys = { keys in try? Keychain.write("preview_keys", keys.map { Data($0.utf8) }) }
  return options
}

/// Call it in the foreground, before `setUpKeys`. `confirm` asks the user whether to start as a new device.
@MainActor
func handleLostStoreKey(_ client: ParleyClient, confirm: @MainActor () async -> Bool) async throws {
  do {
    try await client.encryption.loaded()
  } catch let error as ParleyError {
    let isMissing = try Keychain.read("store_key") == nil
    guard isMissing || error.name == "wrong_store_key", await confirm() else { throw error }
    if isMissing { try Keychain.add("store_key", EncryptionOptions.newStoreKey()) }
    try await client.encryption.discardKeyFile()
  }
}

/// Shows the recovery key on the user's first device, and asks for it on later ones.
@MainActor
func setUpKeys(_ client: ParleyClient, show: (String) -> Void, ask: @MainActor () async -> String) async throws {
  if try await client.encryption.loaded() == .locked { return try await client.encryption.unlock(ask()) }
  if let key = try await client.encryption.recoveryKey() { show(key) }
}

@MainActor
func startSecretChat(_ client: ParleyClient, with user: String) async throws {
  let created = try await client.enqueue(ChatCreateRequest(kind: .direct, members: [user], encrypted: true))
  try await client.send("The door code is 4711.", to: .chat(created.chat))
}

func text(of message: Message, in chat: Chat) -> String {
  switch message.undecryptable {
  case nil: chat.encrypted && !message.endToEnd ? "\(message.body) (not encrypted)" : message.body
  case .locked: "Unlock this device to read this message."
  case .waiting, .noKey: "Waiting for the key."
  case .invalid: "This message cannot be decrypted."
  }
}

/// Use this as `background` in the extension. A placeholder has no `body`, so its notification stays generic.
func backgroundWithPreviews() -> ParleyBackground {
  let previews = PreviewOptions(NativeCrypto()) {
    try Keychain.read("preview_keys").map { String(decoding: $0, as: UTF8.self) }
  }
  return ParleyBackground(directory: Folders.shared, previews: previews, token: fetchChatToken)
}
