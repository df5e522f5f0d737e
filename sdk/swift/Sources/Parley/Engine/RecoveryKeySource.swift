private let timeoutMs = 30_000

/// Calls the application's `recoveryKey`. The library's later calls wait for the answer, so each request has a timeout.
/// A late result answers the next request, because the callback may be waiting for the user.
final class RecoveryKeySource {
  private let context: Context
  private lazy var timeout: Alarm = Alarm(context) { [unowned self] in
    answer(.failure(ParleyError(.offline, "the recoveryKey callback has not returned")))
  }
  private var request: Reply<JSONObject>?
  private var lateResult: JSONObject?
  private var lastCall = 0
  private var lastOutdatedCall = 0  // a result has been taken since this call began

  init(_ context: Context) { self.context = context }

  func fetch(_ reply: @escaping Reply<JSONObject>) {
    if let result = lateResult {
      lateResult = nil
      return reply(.success(result))
    }
    request = reply
    lastCall += 1
    timeout.set(after: timeoutMs)
    context.act(.crypto(.fetchRecoveryKey { [weak self, call = lastCall] in self?.returned($0, from: call) }))
  }

  private func returned(_ outcome: Result<JSONObject, ParleyError>, from call: Int) {
    guard call > lastOutdatedCall else { return }
    if case .success(let result) = outcome {
      lastOutdatedCall = lastCall
      if request == nil { lateResult = result }
      answer(outcome)
    } else if call == lastCall {
      answer(outcome)
    }
  }

  private func answer(_ outcome: Result<JSONObject, ParleyError>) {
    let reply = request
    request = nil
    timeout.cancel()
    reply?(outcome)
  }
}
