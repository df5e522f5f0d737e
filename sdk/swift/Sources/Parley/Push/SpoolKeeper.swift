import Foundation

private let pollMs = 1000

/// The client's side of the spool: maintains the account, and moves requests into the outbox.
@MainActor
final class SpoolKeeper {
  let spool: Spool
  private unowned let shell: Shell
  private var account: Spool.Account
  private var cancelPoll: (@MainActor () -> Void)?

  init(_ spool: Spool, _ shell: Shell) throws {
    let (engine, old) = (shell.engine, try spool.readAccount())
    if let old, old.user != engine.context.user {
      throw ParleyError(.wrongUser, "the directory belongs to \(old.user); give each user a separate one")
    }
    self.spool = spool
    self.shell = shell
    let encrypted = Set(engine.cache.all.filter { $0.summary.encrypted }.map { $0.id }).union(old?.encrypted ?? [])
    account = Spool.Account(
      address: shell.address, user: engine.context.user, device: engine.session.device, encrypted: encrypted)
    try spool.write(account)
  }

  /// Records which of the changed chats have become encrypted. After a failure, the chat's next change retries.
  func update(_ changed: Set<String>) {
    var next = account
    next.encrypted.formUnion(changed.filter { shell.engine.cache[$0]?.summary.encrypted == true })
    guard next.encrypted.count > account.encrypted.count else { return }
    do {
      try spool.write(next)
      account = next
    } catch {
      report(error)
    }
  }

  /// Imports the requests, now and then periodically. A file is deleted only after the outbox has stored its request.
  func poll() {
    let imports = Result { try spool.list().map { ($0.file, add($0.frame)) } }
    Task { [shell] in
      do {
        for (file, stored) in try imports.get() {
          try await stored.value()
          try file.remove()
          shell.run { $0.session.shortenBackoff() }  // only now, because a failed import repeats with each poll
        }
      } catch {
        report(error)
      }
      if shell.stopReason == nil {
        cancelPoll = shell.options.clock.schedule(afterMs: pollMs) { [weak self] in self?.poll() }
      }
    }
  }

  func stop() { cancelPoll?() }

  private func add(_ frame: JSONObject) -> Promise<Void> {
    shell.call(hurries: false) { engine, reply in
      engine.outbox.add(frame, shared: frame.type == "send") { reply($0.map { _ in }) }
      reply(.success(()))  // has no effect if a full outbox has failed the call
    }
  }

  private func report(_ error: any Error) { shell.options.log("spool_failed", "\(error)") }
}
