import Foundation

/// A type that ``JSONObject`` can read and write.
public protocol JSONConvertible: Sendable {
  init?(jsonValue: JSON)
  var jsonValue: JSON { get }
}

/// A typed view of a JSON object of the protocol. An absent field has its default value, as does an enum field with a
/// value from a newer server.
public protocol ParleyModel: JSONConvertible, Hashable {
  init(json: JSONObject)

  /// The object as it is sent, including fields that this version does not know.
  var json: JSONObject { get }
}

extension ParleyModel {
  public init?(jsonValue: JSON) {
    guard case .object(let json) = jsonValue else { return nil }
    self.init(json: json)
  }

  public var jsonValue: JSON { .object(json) }
  public static func == (a: Self, b: Self) -> Bool { a.json == b.json }
  public func hash(into hasher: inout Hasher) { hasher.combine(json) }

  func patched(_ fields: Fields) -> Self { Self(json: json.patched(fields)) }
  func without(_ keys: Set<String>) -> Self { Self(json: keys.reduce(into: json) { $0[$1] = nil }) }
}

/// A request with a typed response. Pass it to `enqueue` or `request` of ``ParleyClient``.
public protocol ParleyRequest: ParleyModel {
  associatedtype Response: ParleyModel
  var type: String { get }

  /// Whether the server deduplicates this request by its `client_msg_id`.
  var hasIdempotencyKey: Bool { get }
}

extension ParleyRequest {
  public var hasIdempotencyKey: Bool { false }
  package var frame: JSONObject { json.patched(["type": type]) }

  /// The frame, with a new idempotency key if it needs one.
  func identifiedFrame(serverMs: Int) -> JSONObject {
    guard hasIdempotencyKey, json.get("client_msg_id", or: "").isEmpty else { return frame }
    return frame.patched(["client_msg_id": newMessageId(serverMs: serverMs)])
  }
}

/// Another name for ``Circle``, which is ambiguous in a file that also imports SwiftUI.
public typealias PresenceCircle = Circle

extension JSONObject: JSONConvertible {
  public init?(jsonValue: JSON) {
    guard case .object(let value) = jsonValue else { return nil }
    self = value
  }

  public var jsonValue: JSON { .object(self) }

  // The fields by which frames are routed.
  package var type: String { self.get("type", or: "") }
  package var chat: String? { self.get("chat") }
}

extension JSON: JSONConvertible {
  public init?(jsonValue: JSON) { self = jsonValue }
  public var jsonValue: JSON { self }
}

extension String: JSONConvertible {
  public init?(jsonValue: JSON) {
    guard case .string(let value) = jsonValue else { return nil }
    self = value
  }

  public var jsonValue: JSON { .string(self) }
}

extension Bool: JSONConvertible {
  public init?(jsonValue: JSON) {
    guard case .bool(let value) = jsonValue else { return nil }
    self = value
  }

  public var jsonValue: JSON { .bool(self) }
}

extension Int: JSONConvertible {
  public init?(jsonValue: JSON) {
    guard case .int(let value) = jsonValue else { return nil }
    self = value
  }

  public var jsonValue: JSON { .int(self) }
}

extension Double: JSONConvertible {
  public init?(jsonValue: JSON) {
    switch jsonValue {
    case .int(let value): self = Double(value)
    case .double(let value): self = value
    default: return nil
    }
  }

  public var jsonValue: JSON { .double(self) }
}

extension Array: JSONConvertible where Element: JSONConvertible {
  public init?(jsonValue: JSON) {
    guard case .array(let values) = jsonValue else { return nil }
    self = values.compactMap(Element.init(jsonValue:))
  }

  public var jsonValue: JSON { .array(map { $0.jsonValue }) }
}

extension JSONConvertible where Self: RawRepresentable, RawValue == String {
  public init?(jsonValue: JSON) { self.init(rawValue: String(jsonValue: jsonValue) ?? "") }
  public var jsonValue: JSON { .string(rawValue) }
}

func newId() -> String {
  let text = Data((0..<15).map { _ in UInt8.random(in: 0...255) }).base64EncodedString()
  return text.replacingOccurrences(of: "+", with: "-").replacingOccurrences(of: "/", with: "_")
}

/// A ULID for `client_msg_id`. The server needs no deduplication hash for a cold message whose ID has its time.
func newMessageId(serverMs: Int) -> String {
  let digits = Array("0123456789ABCDEFGHJKMNPQRSTVWXYZ")
  let time: [Character] = stride(from: 45, through: 0, by: -5).map { (shift: Int) in digits[(serverMs >> shift) & 31] }
  let random: [Character] = (0..<16).map { _ in digits[Int.random(in: 0..<32)] }
  return String(time + random)
}
