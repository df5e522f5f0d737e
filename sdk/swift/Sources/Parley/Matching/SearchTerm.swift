// Splits a query into terms and finds them in a text (docs/guides/search.md), as the server does in search_text.c.

private let nonJoiner: Unicode.Scalar = "\u{200c}"  // separates the parts of a Persian word, but is often left out
private let quotes = Set("\"«»“”„".unicodeScalars)
private let gaps = Set(" ·・\u{200c}".unicodeScalars)  // may separate the parts of a Chinese or Japanese name
private let numberLinks = Set("-/:\u{2010}\u{2011}\u{2012}\u{2013}".unicodeScalars)
private let numberUnits = Set("~年月時时点分".unicodeScalars)  // may also stand between linked numbers in a text
private let digits: ClosedRange<Unicode.Scalar> = "0"..."9"
private let asciiLetters: ClosedRange<Unicode.Scalar> = "a"..."z"

/// A word, a URL or a quoted phrase.
struct SearchTerm {
  private let wanted: Folded
  private let isPhrase: Bool

  static func all(in words: String) -> [SearchTerm] {
    let query = fold(words)
    var (terms, begin) = ([SearchTerm](), 0)
    while begin < query.count {
      let close = query.endOfRun(from: begin + 1) { !quotes.contains($0) }
      let isPhrase = quotes.contains(query[begin]) && close < query.count
      let end = isPhrase ? close + 1 : query.endOfWord(from: begin)
      let wanted = query.trimmed(from: begin, until: end)
      if !wanted.isEmpty { terms.append(SearchTerm(wanted: wanted, isPhrase: isPhrase)) }
      begin = end
    }
    return terms
  }

  func isIn(_ text: Folded) -> Bool {
    text.indices.contains { text[$0] == wanted[0] && text.hasBoundary(at: $0) && matches(text, from: $0) }
  }

  private func matches(_ text: Folded, from start: Int) -> Bool {
    var (at, i) = (start, 0)
    var last: Unicode.Scalar?
    while i < wanted.count {
      if isPhrase ? wanted.endsWord(at: i) : wanted.linksNumbers(at: i) {
        i = wanted.endOfRun(from: i) { $0.isSeparator }
        at = text.endOfRun(from: at) { $0.isSeparator || (!isPhrase && numberUnits.contains($0)) }
        if !text.hasBoundary(at: at) { return false }
      }
      let point = wanted.point(at: i)
      let skipsGap = last.map { mayHaveGap(between: $0, and: point) } ?? false
      at = text.endOfRun(from: at) { $0 == nonJoiner || (skipsGap && gaps.contains($0)) }
      if at == text.count || text[at] != point { return false }
      (at, last) = (at + 1, point)
      i = wanted.endOfRun(from: i + 1) { $0 == nonJoiner }
    }
    return !isPhrase || text.hasBoundary(at: at)
  }

  private func mayHaveGap(between last: Unicode.Scalar, and point: Unicode.Scalar) -> Bool {
    if isPhrase || gaps.contains(point) { return false }
    return (!last.isASCII || !point.isASCII || last == "#") && isBoundary(last, point)
  }
}

/// A URL starts with "www.", or has a slash somewhere after a dot or colon.
private func isURL(_ text: ArraySlice<Unicode.Scalar>) -> Bool {
  text.starts(with: "www.".unicodeScalars) || text.drop(while: { $0 != "." && $0 != ":" }).contains { $0 == "/" }
}

extension [Unicode.Scalar] {
  fileprivate func point(at: Int) -> Unicode.Scalar { indices.contains(at) ? self[at] : " " }
  fileprivate func hasBoundary(at: Int) -> Bool { isBoundary(point(at: at - 1), point(at: at)) }

  /// The punctuation inside 2026-03-04 or 10:30, which keeps the numbers in order.
  fileprivate func linksNumbers(at: Int) -> Bool { isBetweenDigits(at: at) && numberLinks.contains(self[at]) }

  /// The dots of 1.2.3 do not end a word.
  fileprivate func endsWord(at: Int) -> Bool {
    let point = point(at: at)
    if point == "." && isBetweenDigits(at: at) { return false }
    return point.isSeparator && point != nonJoiner && !isSharp(at: at)
  }

  /// Returns the first offset from `start` whose code point fails the test.
  fileprivate func endOfRun(from start: Int, _ test: (Unicode.Scalar) -> Bool) -> Int {
    var at = start
    while at < count, test(self[at]) { at += 1 }
    return at
  }

  /// A separator, including a quote that is never closed, stands alone.
  fileprivate func endOfWord(from begin: Int) -> Int {
    if self[begin].isSeparator { return begin + 1 }
    let urlEnd = endOfRun(from: begin) { $0 > " " && !quotes.contains($0) }
    var end = isURL(self[begin..<urlEnd]) ? urlEnd : begin + 1
    while !endsWord(at: end) || linksNumbers(at: end) { end += 1 }
    return end
  }

  /// Returns the part between two offsets, without the separators around it.
  fileprivate func trimmed(from: Int, until: Int) -> Folded {
    let begin = Swift.min(until, endOfRun(from: from) { $0.isSeparator })
    var end = until
    while end > begin, self[end - 1].isSeparator, !isSharp(at: end - 1) { end -= 1 }
    return Folded(self[begin..<end])
  }

  private func isBetweenDigits(at: Int) -> Bool {
    digits.contains(point(at: at - 1)) && digits.contains(point(at: at + 1))
  }

  /// A # after a single letter, as in C#.
  private func isSharp(at: Int) -> Bool {
    let before = point(at: at - 2)
    let isLongWord = asciiLetters.contains(before) || digits.contains(before) || before == "_"
    return point(at: at) == "#" && asciiLetters.contains(point(at: at - 1)) && !isLongWord
  }
}
