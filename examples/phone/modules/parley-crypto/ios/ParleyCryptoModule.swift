import CParleyCrypto
import ExpoModulesCore

/// The module that `nativeEncryption` needs. It has never been built.
public final class ParleyCryptoModule: Module {
  /// A step blocks on the disk, so it must not run on the queue that Expo's modules share. Only this one uses `cores`.
  private let queue = DispatchQueue(label: "parley.crypto")
  private var cores: [Int: UnsafeMutableRawPointer] = [:]
  private var lastHandle = 0

  public func definition() -> ModuleDefinition {
    Name("ParleyCrypto")

    AsyncFunction("create") { () throws -> Int in
      guard let core = parley_crypto_new() else {
        throw Exception(name: "Refused", description: "the system has refused the resources for an instance")
      }
      self.lastHandle += 1
      self.cores[self.lastHandle] = core
      return self.lastHandle
    }
    .runOnQueue(queue)

    AsyncFunction("step") { (handle: Int, input: String) throws -> String in
      guard let core = self.cores[handle], let output = parley_crypto_step(core, input) else {
        throw Exception(name: "Closed", description: "the instance is closed")
      }
      defer { parley_crypto_free(output) }
      return String(cString: output)
    }
    .runOnQueue(queue)

    AsyncFunction("close") { (handle: Int) in
      parley_crypto_close(self.cores.removeValue(forKey: handle))
    }
    .runOnQueue(queue)

    // After a reload of the JavaScript, an open instance would keep the key file locked.
    OnDestroy {
      self.queue.sync {
        for core in self.cores.values { parley_crypto_close(core) }
        self.cores.removeAll()
      }
    }
  }
}
