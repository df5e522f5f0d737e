import Foundation

/// Returns a new JWT for the user. The client calls it again before that one expires, and retries after an error.
public typealias TokenProvider = @Sendable () async throws -> String

/// The token callback throws this if the user must log in again. The client then stays closed with the error
/// `no_token` until `connect()` is called, and keeps its data.
public struct SessionEnded: Error {
  public init() {}
}

public struct ParleyOptions: Sendable {
  /// The folder that the client shares with ``ParleyBackground``. Each user needs a separate one.
  public var directory: URL?

  /// With this, the storage of another tenant fails with `wrong_user` at the start, instead of at the first token.
  public var tenant: String?

  /// After the server has rejected a token, this replaces the token callback until it has returned one. It must not
  /// use a cache.
  public var freshToken: TokenProvider?

  /// The user is not active until `foreground()` is called.
  public var inBackground: Bool

  /// Receives diagnostic events.
  public var log: @MainActor (_ event: String, _ detail: String) -> Void

  /// The cache keeps messages of this many pinned or recent chats. Open chats are not limited.
  public var cachedChats = 100

  /// The number of cached messages per chat.
  public var cachedMessages = 200

  /// The newest messages of this many chats are loaded in advance, so that they are readable offline.
  public var prefetchChats = 20

  /// The limit for the files that were downloaded or sent. One file may take half of it, and 0 disables this cache.
  public var fileCacheBytes = 256 << 20

  /// The chat list shows unsent messages, and has a row without an `id` for each direct chat that they will create.
  public var pendingInList = false

  /// A chat omits the replies that stay in their thread, and the client keeps the list of followed threads.
  public var threads = false

  /// Without this, the messages of encrypted chats are placeholders, and sending to such a chat fails.
  public var encryption: EncryptionOptions?

  public var transport: Transport = { DefaultSocket($0, $1) } {
    didSet { hasCustomTransport = true }
  }

  /// Replaces the HTTP requests that upload the outbox's files. They then start again after each failure.
  public var uploader: Uploader {
    get { customUploader ?? Self.defaultUploader }
    set { customUploader = newValue }
  }
  public var clock: any ParleyClock = SystemClock()

  /// The source of jitter, from 0 up to 1.
  public var random: @Sendable () -> Double = { .random(in: 0..<1) }

  package var fileTransport = HTTPCall.urlSession
  private(set) var hasCustomTransport = false
  private(set) var customUploader: Uploader?
  private static let defaultUploader: Uploader = { put, progress in
    let call = HTTPCall(method: "PUT", url: put.url, headers: put.headers, body: .file(put.file))
    do {
      return try await call.perform(progress: progress).status
    } catch let error as ParleyError {
      throw ParleyError(.transfer, error.message)
    }
  }

  public init(
    directory: URL? = nil, inBackground: Bool = false, log: @escaping @MainActor (String, String) -> Void = { _, _ in }
  ) {
    self.directory = directory
    self.inBackground = inBackground
    self.log = log
  }
}
