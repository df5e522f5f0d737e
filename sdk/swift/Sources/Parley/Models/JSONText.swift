// Foundation's JSON coders merge keys that differ only in their Unicode form, and differ between systems.

extension JSON: CustomStringConvertible {
  /// Returns nil unless `text` is JSON.
  public init?(parsing text: String) {
    var text = text
    guard let value = text.withUTF8(Parser.parse) else { return nil }
    self = value
  }

  /// The value as JSON text. NUL becomes U+FFFD, because the server rejects a frame that has one.
  public var description: String {
    var text = ""
    append(to: &text)
    return text
  }

  private func append(to text: inout String) {
    switch self {
    case .null: text += "null"
    case .bool(let value): text += value ? "true" : "false"
    case .int(let value): text += String(value)
    case .double(let value): text += value.isFinite ? String(value) : "null"
    case .string(let value): appendQuoted(value, to: &text)
    case .array(let values):
      text += "["
      for index in values.indices {
        if index > 0 { text += "," }
        values[index].append(to: &text)
      }
      text += "]"
    case .object(let object):
      text += "{"
      for index in object.keys.indices {
        if index > 0 { text += "," }
        appendQuoted(object.keys[index], to: &text)
        text += ":"
        object.values[index].append(to: &text)
      }
      text += "}"
    }
  }
}

extension JSONObject: CustomStringConvertible {
  /// Returns nil unless `text` is a JSON object.
  public init?(parsing text: String) { self.init(jsonValue: JSON(parsing: text) ?? .null) }

  public var description: String { jsonValue.description }

  /// Splits a WebSocket message into its frames. A line that is not a JSON object gives nil.
  package static func frames(in text: String) -> [JSONObject?] {
    var text = text
    return text.withUTF8 { bytes in
      bytes.split(separator: UInt8(ascii: "\n")).map {
        JSONObject(jsonValue: Parser.parse(Bytes(rebasing: $0)) ?? .null)
      }
    }
  }
}

private typealias Bytes = UnsafeBufferPointer<UInt8>

/// Appends the characters that need no escape, and moves `index` past them.
private func copyPlain(_ bytes: Bytes, from index: inout Int, to text: inout String) {
  let start = index
  while index < bytes.count {
    let byte = bytes[index]
    if byte < 0x20 || byte == 0x22 || byte == 0x5c { break }
    index += 1
  }
  if index > start { text += String(decoding: Bytes(rebasing: bytes[start..<index]), as: UTF8.self) }
}

private func appendQuoted(_ value: String, to text: inout String) {
  var value = value
  text += "\""
  value.withUTF8 { bytes in
    var index = 0
    copyPlain(bytes, from: &index, to: &text)
    while index < bytes.count {
      switch Unicode.Scalar(bytes[index]) {
      case "\0": text += "\u{fffd}"
      case "\n": text += "\\n"
      case "\"": text += "\\\""
      case "\\": text += "\\\\"
      default: text += (bytes[index] < 16 ? "\\u000" : "\\u00") + String(bytes[index], radix: 16)
      }
      index += 1
      copyPlain(bytes, from: &index, to: &text)
    }
  }
  text += "\""
}

private struct Parser {
  private struct Malformed: Error {}
  private static let depthMax = 128  // above the limit of encrypted metadata, and within the stack of any thread
  private static let escapes: [Unicode.Scalar: UInt16] = [
    "\"": 0x22, "\\": 0x5c, "/": 0x2f, "b": 8, "t": 9, "n": 10, "f": 12, "r": 13,
  ]

  let bytes: Bytes
  var index = 0

  static func parse(_ bytes: Bytes) -> JSON? {
    var parser = Parser(bytes: bytes)
    let value = try? parser.value(depth: 0)
    parser.skipSpace()
    return parser.index == bytes.count ? value : nil
  }

  private var next: Unicode.Scalar { Unicode.Scalar(index < bytes.count ? bytes[index] : 0) }

  private mutating func value(depth: Int) throws -> JSON {
    guard depth < Self.depthMax else { throw Malformed() }
    if take("\"") { return .string(try string()) }
    if take("{") {
      var members: [(String, JSON)] = []
      while !take("}") {
        guard members.isEmpty || take(","), take("\"") else { throw Malformed() }
        let key = try string()
        guard take(":") else { throw Malformed() }
        members.append((key, try value(depth: depth + 1)))
      }
      return .object(JSONObject(members))
    }
    guard take("[") else { return try word() }
    var values: [JSON] = []
    while !take("]") {
      guard values.isEmpty || take(",") else { throw Malformed() }
      values.append(try value(depth: depth + 1))
    }
    return .array(values)
  }

  private mutating func word() throws -> JSON {
    let start = index
    while next > " ", next != ",", next != "]", next != "}" { index += 1 }
    let word = text(from: start)
    if let number = Int(word) { return .int(number) }
    if word == "true" || word == "false" { return .bool(word == "true") }
    if word == "null" { return .null }
    guard let number = Double(word), number.isFinite else { throw Malformed() }
    return .double(number)
  }

  /// Starts after the opening quote.
  private mutating func string() throws -> String {
    var text = ""
    copyPlain(bytes, from: &index, to: &text)
    while next == "\\" {
      var units: [UInt16] = []  // two escapes may be a surrogate pair
      while next == "\\" { units.append(try escape()) }
      text += String(decoding: units, as: UTF16.self)
      copyPlain(bytes, from: &index, to: &text)
    }
    guard next == "\"" else { throw Malformed() }
    index += 1
    return text
  }

  private mutating func escape() throws -> UInt16 {
    index += 1
    let letter = next
    index += letter == "u" ? 5 : 1
    guard index <= bytes.count,
      let unit = letter == "u" ? UInt16(text(from: index - 4), radix: 16) : Self.escapes[letter]
    else { throw Malformed() }
    return unit
  }

  private func text(from start: Int) -> String {
    String(decoding: Bytes(rebasing: bytes[start..<index]), as: UTF8.self)
  }

  private mutating func skipSpace() {
    while next.value <= 0x20, next == " " || next == "\n" || next == "\r" || next == "\t" { index += 1 }
  }

  private mutating func take(_ symbol: Unicode.Scalar) -> Bool {
    skipSpace()
    guard next == symbol else { return false }
    index += 1
    return true
  }
}
