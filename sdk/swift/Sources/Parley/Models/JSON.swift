/// A JSON value, such as a part of a message's `metadata`. It can be written as a literal.
public enum JSON: Sendable, Hashable {
  case null
  case bool(Bool)
  case int(Int)
  case double(Double)
  case string(String)
  case array([JSON])
  case object(JSONObject)

  /// Compares strings as bytes, like the server.
  public static func == (a: JSON, b: JSON) -> Bool {
    switch (a, b) {
    case (.null, .null): true
    case (.bool(let a), .bool(let b)): a == b
    case (.int(let a), .int(let b)): a == b
    case (.double(let a), .double(let b)): a == b
    case (.string(let a), .string(let b)): a.hasSameBytes(b)
    case (.array(let a), .array(let b)): a == b
    case (.object(let a), .object(let b)): a == b
    default: false
    }
  }
}

extension JSON: ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral, ExpressibleByFloatLiteral,
  ExpressibleByStringInterpolation, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
  public init(booleanLiteral value: Bool) { self = .bool(value) }
  public init(integerLiteral value: Int) { self = .int(value) }
  public init(floatLiteral value: Double) { self = .double(value) }
  public init(stringLiteral value: String) { self = .string(value) }
  public init(arrayLiteral values: JSON...) { self = .array(values) }
  public init(dictionaryLiteral members: (String, JSON)...) { self = .object(JSONObject(members)) }
}

/// A JSON object. Unlike a `Dictionary`, it keeps the order of its keys, and separates the Unicode forms of a key.
public struct JSONObject: Sendable, Hashable, ExpressibleByDictionaryLiteral {
  public private(set) var keys: [String] = []
  public private(set) var values: [JSON] = []

  public init() {}
  public init(dictionaryLiteral members: (String, JSON)...) { self.init(members) }

  /// The keys must be unique.
  init(_ members: [(String, JSON)]) {
    keys = members.map { $0.0 }
    values = members.map { $0.1 }
  }

  /// Builds an object from typed values, and omits those that are nil.
  package init(fields: Fields) { self = JSONObject().patched(fields) }

  public subscript(key: String) -> JSON? {
    get { index(of: key).map { values[$0] } }
    set {
      switch (index(of: key), newValue) {
      case (let index?, let value?):
        values[index] = value
      case (let index?, nil):
        keys.remove(at: index)
        values.remove(at: index)
        self[key] = nil  // parsed text may repeat a key
      case (nil, let value?):
        keys.append(key)
        values.append(value)
      case (nil, nil):
        break
      }
    }
  }

  /// Returns nil if the member is absent or has another type.
  public func get<Value: JSONConvertible>(_ key: String) -> Value? {
    guard let index = index(of: key) else { return nil }
    return Value(jsonValue: values[index])
  }

  public func get<Value: JSONConvertible>(_ key: String, or fallback: Value) -> Value { self.get(key) ?? fallback }

  /// Nil removes the member.
  public mutating func set<Value: JSONConvertible>(_ key: String, _ value: Value?) { self[key] = value?.jsonValue }

  public static func == (a: JSONObject, b: JSONObject) -> Bool {
    if a.values == b.values, a.keys.elementsEqual(b.keys, by: { $0.hasSameBytes($1) }) { return true }
    return a.keys.count == b.keys.count && zip(a.keys, a.values).allSatisfy { b[$0] == $1 }
  }

  public func hash(into hasher: inout Hasher) { hasher.combine(Set(values)) }

  /// Returns a copy with these fields. Nil removes a field.
  package func patched(_ fields: Fields) -> JSONObject {
    var copy = self
    for (key, value) in fields { copy[key] = value?.jsonValue }
    return copy
  }

  private func index(of key: String) -> Int? {
    // An unoptimized build runs this loop several times faster than `firstIndex`.
    var index = keys.count - 1
    while index >= 0, !keys[index].hasSameBytes(key) { index -= 1 }
    return index < 0 ? nil : index
  }
}

package typealias Fields = KeyValuePairs<String, (any JSONConvertible)?>

extension String {
  /// The longest prefix of whole code points that fits into `limit` bytes.
  func prefix(bytes limit: Int) -> String {
    var end = utf8.prefix(limit).endIndex
    while end < endIndex, UTF8.isContinuation(utf8[end]) { end = utf8.index(before: end) }
    return String(decoding: utf8[..<end], as: UTF8.self)
  }

  /// `==` alone equates different Unicode forms. An ASCII string has no other form of the same length.
  func hasSameBytes(_ other: String) -> Bool {
    utf8.count == other.utf8.count && self == other && (utf8.count == utf16.count || utf8.elementsEqual(other.utf8))
  }
}
