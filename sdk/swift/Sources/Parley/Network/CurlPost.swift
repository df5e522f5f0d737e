#if os(Linux)
  import Foundation
  import ParleyLinux

  /// Sends a request of the HTTP API on Linux, whose `URLSession` crashes on the header `WWW-Authenticate: Bearer`.
  func curlPost(_ text: String, to url: URL, headers: [String: String], timeout: TimeInterval) async throws -> (
    status: Int, body: Data
  ) {
    let result = Promise<(status: Int, body: Data)>()
    Thread.detachNewThread {
      var list = curl_slist_append(nil, "Expect:")
      for (name, value) in headers { list = curl_slist_append(list, "\(name): \(value)") }
      var (status, response) = (0, UnsafeMutablePointer<CChar>?.none)
      defer {
        curl_slist_free_all(list)
        free(response)
      }
      let code = parley_curl_post(url.absoluteString, list, text, milliseconds(timeout), &status, &response)
      guard code == CURLE_OK, let body = response else {
        return result.fail(ParleyError(.offline, String(cString: curl_easy_strerror(code))))
      }
      result.succeed((status, Data(bytes: body, count: strlen(body))))
    }
    return try await result.value()
  }
#endif
