import Foundation
import Parley

let storeKey = Data(repeating: 7, count: 32)

/// Reports the steps of the encryption library as effects, so that a test can play the library.
@MainActor
final class FakeCrypto: CryptoLibrary {
  private struct Instance: CryptoInstance {
    let library: FakeCrypto
    let number: Int

    func step(_ input: String) async throws -> String { try await library.step(input, of: number) }
    func close() async { await library.report(["is": "crypto_close", "instance": .int(number)]) }
  }

  private nonisolated static let count = Locked(0)

  /// The Keychain is locked.
  var isLocked = false
  private(set) var previewKeys: String?
  private(set) var keyFile: URL?

  /// One for each call of ``recoveryKey()``.
  private(set) var recoveryKeys: [Promise<String>] = []
  private let report: @MainActor (JSONObject) -> Void
  private var steps: [Int: Promise<String>] = [:]

  init(report: @escaping @MainActor (JSONObject) -> Void) { self.report = report }

  func options(keyFile: URL) -> EncryptionOptions {
    var options = EncryptionOptions(self) { @MainActor in
      if self.isLocked { throw POSIXError(.EACCES) }
      return storeKey
    }
    options.keyFile = keyFile
    self.keyFile = keyFile
    options.onPreviewKeys = { self.previewKeys = $0 }
    return options
  }

  func recoveryKey() async throws -> String {
    let key = Promise<String>()
    recoveryKeys.append(key)
    return try await key.value()
  }

  nonisolated func create() -> any CryptoInstance {
    let number = Self.count.withLock { count in
      count += 1
      return count
    }
    return Instance(library: self, number: number)
  }

  func finishStep(of instance: Int, with output: JSON) { steps.removeValue(forKey: instance)?.succeed("\(output)") }

  private func step(_ input: String, of instance: Int) async throws -> String {
    let output = Promise<String>()
    steps[instance] = output
    report(JSONObject(fields: ["is": "crypto", "instance": instance, "input": JSON(parsing: input)]))
    return try await output.value()
  }
}
