import Foundation

/// The Unicode blocks of the scripts that have no spaces between words: Thai, Lao, Myanmar, Khmer, and those of China,
/// Japan and Korea.
private let unspaced: [ClosedRange<UInt32>] = [
  0xe00...0x109f, 0x1780...0x17ff, 0x2e80...0x9fff, 0xac00...0xd7af, 0xf900...0xfaff, 0xff66...0xff9f,
  0x20000...0x3ffff,
]

/// A query for the cached messages. Each word must start a word of the text, and a quoted phrase must occur whole.
struct LocalSearch {
  private let search: SearchRequest
  private let wanted: [String]
  private let excluded: [String]

  init(_ search: SearchRequest) {
    self.search = search
    wanted = terms(of: search.query)
    excluded = terms(of: search.exclude)
  }

  func matches(_ message: Message) -> Bool {
    guard !wanted.isEmpty || !excluded.isEmpty || search.isNarrowed, passes(message) else { return false }
    let text = ([message.body] + message.attachments.map { $0.name }).map { spaced($0[...]) + " \n" }.joined()
    func has(_ term: String) -> Bool { text.range(of: term) != nil }
    return wanted.allSatisfy(has) && !excluded.contains(where: has)
  }

  private func passes(_ message: Message) -> Bool {
    guard message.kind == .text, !message.encrypted else { return false }
    if message.body.isEmpty, message.attachments.isEmpty, message.json["metadata"] == nil { return false }
    if !search.sender.isEmpty, message.sender != search.sender { return false }
    if search.hasFile, message.attachments.isEmpty { return false }
    return message.tsMs >= search.sinceMs && (search.untilMs == 0 || message.tsMs < search.untilMs)
  }
}

private func terms(of query: String) -> [String] {
  let parts = query.split(omittingEmptySubsequences: false) { "\"“”„«»".contains($0) }
  return parts.enumerated().flatMap { index, part -> [String] in
    let isPhrase = index % 2 == 1 && index < parts.count - 1
    let pieces = isPhrase ? [part] : part.split { $0.isWhitespace }
    return pieces.map(spaced).filter { !$0.isEmpty }.map { isPhrase ? $0 + " " : $0 }
  }
}

/// Returns the words in lower case, each after one space. An emoji is a word, and so is each character of a script
/// without spaces.
private func spaced(_ text: Substring) -> String {
  var (result, isInWord) = ("", false)
  for character in text.lowercased() {
    let code = character.unicodeScalars.first?.value ?? 0
    let isLetter = character.isLetter || character.isNumber
    let isAlone = isLetter ? unspaced.contains { $0.contains(code) } : character.isSymbol && !character.isASCII
    if isAlone || (isLetter && !isInWord) { result += " " }
    if isAlone || isLetter { result.append(character) }
    isInWord = isLetter && !isAlone
  }
  return result
}
