import Foundation

private let pollMs = 1000
private let skewToleranceMs = 500  // each login measures a slightly different value

/// The client's side of the spool: maintains the account, and moves requests into the engine.
///
/// It polls only in the foreground. In the background, the shell calls `importRequests` whenever it is awake anyway.
@MainActor
final class SpoolKeeper {
  private static var running: [String: SpoolKeeper] = [:]  // by folder

  let spool: Spool
  private unowned let shell: Shell
  private var account: Spool.Account
  private var cancelPoll: (@MainActor () -> Void)?
  private var importing: Task<Void, Never>?
  private var mustRepeat = false

  /// Lets the client import at once what a handler in the same process has left in the spool.
  static func signal(_ spool: Spool) { running[spool.folder.path]?.importRequests() }

  init(_ spool: Spool, _ shell: Shell) throws {
    let (engine, old) = (shell.engine, try spool.readAccount())
    if let old, old.user != engine.context.user {
      throw ParleyError(.wrongUser, "the directory belongs to \(old.user); give each user a separate one")
    }
    if let old { try engine.session.tenant.share(old.tenant) }
    self.spool = spool
    self.shell = shell
    let encrypted = Set(engine.cache.all.filter { $0.summary.encrypted }.map { $0.id })
      .union(old?.encrypted ?? []).union(engine.cache.encrypted.chats)
    account = Spool.Account(
      address: shell.address, user: engine.context.user, device: engine.session.device, encrypted: encrypted,
      skewMs: engine.context.skewMs, encrypts: engine.cipher != nil, isRequired: engine.cipher?.isRequired == true,
      hasThreads: engine.context.hasThreads, converting: engine.outbox.conversions.chats,
      tenant: engine.session.tenant.record)
    try spool.write(account)
    Self.running[spool.folder.path] = self
  }

  /// Records the tenant, the clock's offset, the conversions, and which changed chats have become encrypted. After a
  /// failure, the chat's next change retries.
  func update(_ changed: Set<String>) {
    var next = account
    next.encrypted.formUnion(changed.union(account.converting).filter { shell.engine.cache.isEncrypted($0) })
    next.skewMs = shell.engine.context.skewMs
    next.converting = shell.engine.outbox.conversions.chats
    next.tenant = shell.engine.session.tenant.record
    let hasNews = next.encrypted.count > account.encrypted.count || next.converting != account.converting
    guard hasNews || next.tenant != account.tenant || abs(next.skewMs - account.skewMs) > skewToleranceMs else {
      return
    }
    do {
      try spool.write(next)
      account = next
    } catch {
      account.skewMs = next.skewMs
      report(error)
    }
  }

  /// A file is deleted only after the engine has stored its request.
  func importRequests() {
    guard shell.obstacle == nil else { return }
    mustRepeat = importing != nil
    guard importing == nil else { return }
    cancelPoll?()
    var imports: [(file: URL, stored: Promise<Void>)] = []
    do { imports = try spool.list().map { ($0.file, add($0.frame)) } } catch { report(error) }
    importing = Task { [shell, imports] in
      for (file, stored) in imports {
        do {
          try await stored.value()
          try file.remove()
          shell.run { $0.session.skipBackoff() }  // only now, because a failed import is repeated
        } catch {
          report(error)
        }
      }
      importing = nil
      if mustRepeat { return importRequests() }
      guard shell.stopReason == nil, shell.engine.context.isActive else { return }
      cancelPoll = shell.options.clock.schedule(afterMs: pollMs) { [weak self] in self?.importRequests() }
    }
  }

  func importAll() async {
    importRequests()
    while let importing { await importing.value }
  }

  func stop() {
    cancelPoll?()
    if Self.running[spool.folder.path] === self { Self.running[spool.folder.path] = nil }
  }

  private func add(_ frame: JSONObject) -> Promise<Void> {
    shell.call(hurries: false) { engine, reply in
      let result = engine.add(spooled: frame)
      if case .success = result, engine.session.online { engine.session.wake() }
      reply(result)
    }
  }

  private func report(_ error: any Error) { shell.options.log("spool_failed", "\(error)") }
}
