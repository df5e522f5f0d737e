import Foundation

/// Everything that the application can observe.
@MainActor
final class Observers {
  let connection: LiveValue<Connection>
  let chats: LiveValue<Chats>
  let pending: LiveValue<[PendingMessage]>
  let changes: LiveValue<[PendingChange]>
  let presence: LiveValue<[String: PersonNow]>
  let settings: LiveValue<UserSettings>
  let threadsAvailable: LiveValue<Bool>
  let threads: LiveValue<[ThreadState]>
  let threadUnread: LiveValue<ThreadUnread>
  let messages = Broadcast<Message>()
  let chatEvents = Broadcast<ChatEventSent>()
  let encryption: EncryptionObservers
  var screens: [Screen] = []
  var roots: [RootObserver] = []
  private let engine: Engine

  init(_ engine: Engine) {
    self.engine = engine
    connection = LiveValue { engine.session.connection }
    chats = LiveValue { engine.isRefused ? Chats() : engine.chats.sorted }
    pending = LiveValue { engine.isRefused ? [] : engine.outbox.pending + engine.actions.pending }
    changes = LiveValue { engine.isRefused ? [] : engine.outbox.changes }
    presence = LiveValue { engine.hints.presence }
    settings = LiveValue { engine.cache.settings }
    threadsAvailable = LiveValue { engine.threads.isAvailable }
    threads = LiveValue { engine.isRefused ? [] : engine.threads.shown.list }
    threadUnread = LiveValue { engine.isRefused ? ThreadUnread(threads: 0, mentions: 0) : engine.threads.shown.unread }
    encryption = EncryptionObservers(engine)
  }

  func publish(_ changed: Set<String>) {
    let refusals = engine.session.tenant.version
    connection.publishIfChanged()
    chats.publish(version: engine.chats.sorted.version + refusals)
    pending.publish(version: engine.outbox.version + engine.actions.version + refusals)
    changes.publish(version: engine.outbox.version + refusals)
    presence.publishIfChanged()
    settings.publishIfChanged()
    threadsAvailable.publishIfChanged()
    threads.publishIfChanged()
    threadUnread.publishIfChanged()
    encryption.status.publishIfChanged()
    for screen in screens { screen.update(changed) }
    for root in roots { root.update(changed) }
  }

  func finish() {
    connection.finish()
    chats.finish()
    pending.finish()
    changes.finish()
    presence.finish()
    settings.finish()
    threadsAvailable.finish()
    threads.finish()
    threadUnread.finish()
    messages.finish()
    chatEvents.finish()
    encryption.finish()
    for screen in screens { screen.close() }
    for root in roots { root.close() }
  }
}
