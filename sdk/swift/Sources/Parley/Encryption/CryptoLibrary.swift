/// The native encryption library (sdk/crypto/API.md). The package `ParleyEncryption` provides it.
public protocol CryptoLibrary: Sendable {
  func create() -> any CryptoInstance
}

/// One instance of the library. Its calls never overlap.
public protocol CryptoInstance: Sendable {
  /// Takes one JSON message, and returns a JSON array. It throws only if the library is missing.
  func step(_ input: String) async throws -> String
  func close() async
}

extension CryptoInstance {
  func step(_ input: JSONObject) async -> Result<[JSONObject], ParleyError> {
    do {
      let output: String = try await step(input.description)
      guard let items = JSON(parsing: output).flatMap([JSONObject].init(jsonValue:)) else {
        return .failure(ParleyError(.unsupported, "the output of the encryption library is not a JSON array"))
      }
      return .success(items)
    } catch {
      return .failure(ParleyError(.unsupported, "the encryption library is unavailable: \(error)"))
    }
  }

  /// Runs the steps of one call that needs no key file. `ask` sends its requests to the server.
  @discardableResult
  func call(
    _ name: String, _ args: JSONObject, ask: @Sendable (JSONObject) async throws -> JSONObject = { _ in [:] }
  ) async throws -> JSONObject {
    var inputs = [JSONObject(fields: ["id": 1, "call": name, "args": args])]
    var outcome: Result<JSONObject, ParleyError>?
    while outcome == nil, !inputs.isEmpty {
      let output = await step(inputs.removeFirst())
      if case .failure(let error) = output { outcome = .failure(error) }
      for item in (try? output.get()) ?? [] {
        guard let request = item.libraryRequest else {
          outcome = item.libraryOutcome ?? outcome
          continue
        }
        do {
          inputs.append(item.answered(with: .success(try await ask(request))))
        } catch {
          inputs.append(item.answered(with: .failure(error as? ParleyError ?? ParleyError(.offline, "\(error)"))))
        }
      }
    }
    guard let outcome else { throw ParleyError(.unsupported, "the encryption library did not finish \(name)") }
    return try outcome.get()
  }
}

extension CryptoLibrary {
  /// Runs `work` with an instance of its own.
  func withInstance<Value>(_ work: (any CryptoInstance) async throws -> Value) async throws -> Value {
    let instance = create()
    let outcome: Result<Value, any Error>
    do { outcome = .success(try await work(instance)) } catch { outcome = .failure(error) }
    await instance.close()
    return try outcome.get()
  }

  @discardableResult
  func callOnce(
    _ name: String, _ args: JSONObject, ask: @Sendable (JSONObject) async throws -> JSONObject = { _ in [:] }
  ) async throws -> JSONObject {
    try await withInstance { try await $0.call(name, args, ask: ask) }
  }
}

// The items of the library's output.
extension JSONObject {
  var libraryRequest: JSONObject? { self["ask"].map { self.get("fields", or: JSONObject()).patched(["type": $0]) } }

  var libraryOutcome: Result<JSONObject, ParleyError>? {
    if let error: JSONObject = self.get("error") { return .failure(ParleyError(library: error)) }
    return self["result"] == nil ? nil : .success(self.get("result", or: JSONObject()))
  }

  /// The input that answers this request.
  func answered(with result: Result<JSONObject, ParleyError>) -> JSONObject {
    switch result {
    case .success(let reply): JSONObject(fields: ["id": self["id"], "reply": reply])
    case .failure(let error): JSONObject(fields: ["id": self["id"], "failed": error.asFrame])
    }
  }
}
