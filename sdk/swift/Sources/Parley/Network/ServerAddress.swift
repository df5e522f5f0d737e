import Foundation

/// The URLs of a server, which may be behind the path prefix of a reverse proxy.
struct ServerAddress: Sendable {
  /// Ends with a slash.
  let base: URL
  let socket: URL

  init(_ text: String) throws {
    let invalid = ParleyError(
      .invalid, "the url is \"\(text)\"; it must be an address such as https://chat.example.com")
    guard var parts = URLComponents(string: text.trimmingCharacters(in: .whitespacesAndNewlines)),
      parts.host?.isEmpty == false,
      let isSecure = ["http": false, "ws": false, "https": true, "wss": true][parts.scheme?.lowercased() ?? ""]
    else { throw invalid }
    while parts.path.hasSuffix("/") { parts.path.removeLast() }
    if parts.path.hasSuffix("/v1/ws") { parts.path.removeLast("/v1/ws".count) }
    parts.path += "/"
    parts.scheme = isSecure ? "https" : "http"
    guard let base = parts.url else { throw invalid }
    parts.path += "v1/ws"
    parts.scheme = isSecure ? "wss" : "ws"
    guard let socket = parts.url else { throw invalid }
    self.base = base
    self.socket = socket
  }

  func resolve(_ link: String) throws -> URL {
    guard let url = URL(string: link.hasPrefix("/") ? ".\(link)" : link, relativeTo: base) else {
      throw ParleyError(.malformed, "the server has sent a link that is not a URL")
    }
    return url.absoluteURL
  }
}
