/// The last part of `flush`: lets the encryption library deliver the keys that members have missed.
final class KeyFlush {
  private final class Attempt { var hasEnded = false }

  private let session: Session
  private let cache: Cache
  private let cipher: Cipher?
  private var attempt: Attempt?

  init(_ session: Session, _ cache: Cache, _ cipher: Cipher?) {
    self.session = session
    self.cache = cache
    self.cipher = cipher
  }

  /// Returns true when the library is done. `isDue` means that a flush waits, and that the outbox is idle.
  func step(isDue: Bool) -> Bool {
    guard isDue, let cipher, !cache.encrypted.chats.isEmpty, attempt?.hasEnded != true else {
      attempt = nil
      return isDue
    }
    if attempt == nil, !isConnecting {
      let current = Attempt()
      attempt = current
      cipher.notify("flush_keys") { _ in current.hasEnded = true }
    }
    return false
  }

  /// The library would give up just before the connection is ready.
  private var isConnecting: Bool {
    !session.connection.live && (session.connection.status == .connecting || session.online)
  }
}
