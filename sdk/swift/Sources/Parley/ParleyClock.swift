import Foundation

/// The client's source of time. A test can implement it to run on virtual time.
public protocol ParleyClock: Sendable {
  /// Unix time in milliseconds.
  @MainActor var wallMs: Int { get }

  /// Milliseconds on a clock that never jumps.
  @MainActor var elapsedMs: Int { get }

  /// Calls `callback` after a delay. Returns a function that cancels the call.
  @MainActor func schedule(afterMs delay: Int, _ callback: @escaping @MainActor () -> Void) -> @MainActor () -> Void
}

extension ParleyClock {
  @MainActor func sleep(ms: Int) async throws {
    let end = Promise<Void>()
    let cancel = schedule(afterMs: ms) { end.succeed(()) }
    defer { cancel() }
    try await end.value()
  }
}

struct SystemClock: ParleyClock {
  var wallMs: Int { Int(Date().timeIntervalSince1970 * 1000) }
  var elapsedMs: Int { Int(DispatchTime.now().uptimeNanoseconds / 1_000_000) }

  @MainActor func schedule(afterMs delay: Int, _ callback: @escaping @MainActor () -> Void) -> @MainActor () -> Void {
    // Unlike a cancelled `Task.sleep`, a cancelled source frees its memory before the deadline.
    let timer = DispatchSource.makeTimerSource(queue: .main)
    timer.setEventHandler {
      timer.cancel()
      MainActor.assumeIsolated { callback() }
    }
    timer.schedule(deadline: .now() + .milliseconds(delay))
    timer.resume()
    return { timer.cancel() }
  }
}

/// Converts seconds, and limits the result to centuries, so that `.infinity` is valid and sums cannot overflow.
func milliseconds(_ seconds: TimeInterval) -> Int { seconds > 0 ? Int(min(seconds, 8e9) * 1000) : 0 }
