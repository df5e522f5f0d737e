// Each check prints one line of JSON, which the Node test reports as a subtest.
import Foundation
import Parley

struct Mismatch: Error, CustomStringConvertible {
  let description: String
}

func output(_ value: some JSONConvertible) { FileHandle.standardOutput.write(Data("\(value.jsonValue)\n".utf8)) }
func file(_ path: String) -> URL { URL(fileURLWithPath: path) }
func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }
func hasCanary(_ path: String) throws -> Bool { try Data(contentsOf: file(path)).range(of: Data("canary".utf8)) != nil }

func check(_ name: String, _ body: @escaping @MainActor () async throws -> Void) async {
  do {
    guard try await withTimeout(90, { try await body() }) != nil else { throw Mismatch(description: "timed out") }
    output(JSONObject(fields: ["name": name]))
  } catch {
    output(JSONObject(fields: ["name": name, "error": "\(error)"]))
  }
}

func expect<Value: Equatable>(_ actual: Value, _ expected: Value, line: Int = #line) throws {
  if actual != expected { throw Mismatch(description: "line \(line): expected \(expected), but got \(actual)") }
}

@MainActor
@discardableResult
func expectError(_ kind: ParleyError.Kind, line: Int = #line, _ call: @MainActor () async throws -> Any?) async throws
  -> ParleyError
{
  do {
    _ = try await call()
  } catch let error as ParleyError where error.kind == kind {
    return error
  }
  throw Mismatch(description: "line \(line): expected the error \(kind)")
}

@MainActor
func until(line: Int = #line, _ test: @MainActor () async throws -> Bool) async throws {
  for _ in 0..<1500 {
    if try await test() { return }
    try await Task.sleep(nanoseconds: 20_000_000)
  }
  throw Mismatch(description: "line \(line): the condition never held")
}
