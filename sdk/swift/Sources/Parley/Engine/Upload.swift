private let retryMs = 1000  // doubles with each failure
private let retriesMax = 7  // on one connection, which shows that the network is not the cause
private let delayMaxMs = 60_000  // a longer delay is the daily quota, which must not hold back the chat's messages

/// Uploads one file of a message: requests a link, and repeats the PUT until it has a final status.
final class Upload: Unique {
  let file: StoredFile
  private(set) var sentBytes = 0
  private let context: Context
  private let session: Session
  private let message: JSONObject
  private let onProgress: () -> Void
  private let reply: Reply<StoredFile>
  private let pause: Alarm
  private var call: Call?
  private var link = FileLink()  // it is reused, because each link counts towards the quota
  private var linkMs = 0
  private var isPutting = false
  private var failures = 0
  private var socket = 0

  init(
    _ context: Context, _ session: Session, _ file: StoredFile, of message: JSONObject,
    onProgress: @escaping () -> Void, reply: @escaping Reply<StoredFile>
  ) {
    self.context = context
    self.session = session
    self.file = file
    self.message = message
    self.onProgress = onProgress
    self.reply = reply
    pause = Alarm(context)
  }

  private var hasLink: Bool { link.untilMs > context.serverMs }

  func step() {
    if socket != session.socket {
      (socket, failures) = (session.socket, 0)
      pause.cancel()
    }
    if let error = session.delegate.refusal(message) { return reply(.failure(error)) }
    if let delay = call?.delay, delay.afterMs > delayMaxMs { return reply(.failure(ParleyError(delay))) }
    guard call == nil, !isPutting, !pause.isSet else { return }
    guard hasLink else { return requestLink() }
    guard session.live, !session.delegate.mustWait(message) else { return }
    isPutting = true
    context.act(.startPut(self, link))
  }

  func stop() {
    session.requests.forget(call)
    pause.cancel()
    if isPutting { context.act(.abortPut(self)) }
    isPutting = false
  }

  func progressed(to bytes: Int) {
    guard isPutting else { return }
    sentBytes = bytes
    onProgress()
  }

  /// The status is 0 without a response.
  func ended(_ result: Result<Int, ParleyError>) {
    guard isPutting else { return }
    progressed(to: 0)
    isPutting = false
    switch result {
    case .success(let status) where status / 100 == 2 || (status == 412 && link.writeOnce):
      reply(.success(file.withRef(link.ref, issuedMs: linkMs)))
    case .success(let status) where isTemporary(status) && failures < retriesMax:
      pause.set(after: retryMs << failures)
      failures += 1
    case .success(let status):
      reply(.failure(.transfer(status: status)))
    case .failure(let error):
      reply(.failure(error))
    }
  }

  private func isTemporary(_ status: Int) -> Bool {
    [0, 408, 429].contains(status) || status >= 500 || (status == 403 && !hasLink)
  }

  private func requestLink() {
    let request = UploadRequest(
      chat: message.chat, to: message.get("to"), contentType: file.attachment.contentType, size: file.attachment.size)
    call = session.requests.ask(request) { [self] in
      switch $0 {
      case .success(let next):
        (call, link, linkMs) = (nil, next, context.serverMs)
        if !hasLink { reply(.failure(ParleyError(.transfer, "the new link has expired; check the clock"))) }
      case .failure(let error):
        reply(.failure(error))
      }
    }
  }
}
