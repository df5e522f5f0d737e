import Foundation

/// A value that several threads share. `Mutex` needs iOS 18.
package final class Locked<Value>: @unchecked Sendable {
  private let lock = NSLock()
  private var value: Value

  package init(_ value: Value) { self.value = value }

  package func withLock<Output>(_ work: (inout Value) throws -> Output) rethrows -> Output {
    lock.lock()
    defer { lock.unlock() }
    return try work(&value)
  }
}

/// A result for which one task waits. The first result counts, and cancelling that task is one.
package final class Promise<Value: Sendable>: Sendable {
  private let state = Locked<(result: Result<Value, any Error>?, waiter: CheckedContinuation<Value, any Error>?)>(
    (nil, nil))

  package init() {}

  package func succeed(_ value: Value) { complete(.success(value)) }
  package func fail(_ error: any Error) { complete(.failure(error)) }

  package func value() async throws -> Value {
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { waiter in
        let result = state.withLock {
          $0.waiter = waiter
          return $0.result
        }
        if let result { waiter.resume(with: result) }
      }
    } onCancel: {
      fail(CancellationError())
    }
  }

  func complete(_ result: Result<Value, any Error>) {
    let waiter: CheckedContinuation<Value, any Error>? = state.withLock {
      guard $0.result == nil else { return nil }
      $0.result = result
      return $0.waiter
    }
    waiter?.resume(with: result)
  }
}

/// Returns nil after the timeout, even if `work` ignores its cancellation.
package func withTimeout<Value: Sendable>(
  _ seconds: TimeInterval, _ work: @escaping @Sendable () async throws -> Value?
) async throws -> Value? {
  let promise = Promise<Value?>()
  let worker = Task {
    do { promise.succeed(try await work()) } catch { promise.fail(error) }
  }
  let timer = Task {
    try await Task.sleep(nanoseconds: UInt64(milliseconds(seconds)) * 1_000_000)
    promise.succeed(nil)
  }
  defer {
    worker.cancel()
    timer.cancel()
  }
  return try await promise.value()
}

extension DispatchQueue {
  /// Runs blocking work outside the threads of Swift's concurrency.
  func run<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { waiter in
      self.async { waiter.resume(with: Result { try work() }) }
    }
  }
}
