#if canImport(Combine)
  import Combine

  extension LiveValue: ObservableObject {}
#endif

/// A part of the client's state. A SwiftUI view observes it with `@ObservedObject`, and reads ``value``.
///
/// As an `AsyncSequence`, it yields the current value and then the changes, until its client or conversation closes.
/// A slow reader skips to the newest value.
@MainActor
public class LiveValue<Value: Sendable> {
  #if canImport(Combine)
    @Published private var revision = 0
  #else
    private var revision = 0
  #endif
  private let compute: @MainActor () -> Value
  private var cached: Value?
  private var version = 0
  private var waiters: [Promise<Void>] = []
  private var isClosed = false

  /// The value is computed only when it is read.
  init(_ compute: @escaping @MainActor () -> Value) { self.compute = compute }

  public var value: Value {
    let value = cached ?? compute()
    cached = value
    return value
  }

  /// Notifies the observers if the version of the source has increased.
  final func publish(version next: Int) {
    guard next != version else { return }
    version = next
    replace(with: nil)
  }

  final func publishIfChanged() where Value: Equatable {
    let next = compute()
    if next != cached { replace(with: next) }
  }

  final func finish() {
    isClosed = true
    wake()
  }

  private func replace(with next: Value?) {
    revision += 1
    cached = next
    wake()
  }

  private func wake() {
    for waiter in waiters { waiter.succeed(()) }
  }

  private func change(after seen: Int) async -> (revision: Int, value: Value)? {
    if revision == seen, !isClosed {
      let waiter = Promise<Void>()
      waiters.append(waiter)
      try? await waiter.value()
      waiters.removeAll { $0 === waiter }
    }
    return revision == seen || Task.isCancelled ? nil : (revision, value)
  }
}

extension LiveValue: AsyncSequence {
  public typealias Element = Value

  public struct AsyncIterator: AsyncIteratorProtocol, Sendable {
    fileprivate let source: LiveValue
    fileprivate var seen = -1

    public mutating func next() async -> Value? {
      guard let change = await source.change(after: seen) else { return nil }
      seen = change.revision
      return change.value
    }
  }

  public nonisolated func makeAsyncIterator() -> AsyncIterator { AsyncIterator(source: self) }
}

/// Passes events to any number of readers.
@MainActor
final class Broadcast<Event: Sendable> {
  private var readers: [AsyncStream<Event>.Continuation] = []
  private var isClosed = false

  func stream() -> AsyncStream<Event> {
    AsyncStream(bufferingPolicy: .bufferingNewest(10_000)) { isClosed ? $0.finish() : readers.append($0) }
  }

  func send(_ event: Event) {
    readers.removeAll { if case .terminated = $0.yield(event) { true } else { false } }
  }

  func finish() {
    isClosed = true
    for reader in readers { reader.finish() }
  }
}
