/// The uploads outside the outbox that wait until the conversion of their chat has succeeded or failed.
final class ConversionWaits {
  private let context: Context
  private let session: Session
  private let alarm: Alarm
  private var waits: [(frame: JSONObject, deadline: Int, reply: Reply<Void>)] = []

  init(_ context: Context, _ session: Session) {
    self.context = context
    self.session = session
    alarm = Alarm(context)
  }

  func add(_ frame: JSONObject, reply: @escaping Reply<Void>) {
    waits.append((frame, context.now + queryTimeoutMs, reply))
  }

  func step() {
    let all = waits
    waits = []
    for wait in all {
      if !session.delegate.overtakesConversion(wait.frame) {
        wait.reply(.success(()))
      } else if wait.deadline <= context.now {
        wait.reply(.failure(ParleyError(.offline, "the server did not convert the chat in time")))
      } else {
        waits.append(wait)
        alarm.set(within: wait.deadline - context.now)
      }
    }
  }
}
