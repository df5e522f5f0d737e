// Folds and classifies text for searches, as the server does in mesh/text/text_fold.c.
import Foundation

private let arabicDigits: [UInt32] = [0x660, 0x669, 0x6f0, 0x6f9]

/// A text without the differences that a search ignores, such as case and accents.
typealias Folded = [Unicode.Scalar]

func fold(_ text: String) -> Folded {
  if text.utf8.allSatisfy({ $0 < 0x80 }) { return Folded(text.lowercased().unicodeScalars) }
  var folded = Folded()
  for point in text.decomposedStringWithCompatibilityMapping.lowercased().unicodeScalars {
    if let base = letterVariants[point.value] {
      folded += base.compactMap { Unicode.Scalar($0) }
    } else if point.isIn(arabicDigits) {
      folded.append(Unicode.Scalar(0x30 + UInt8(point.value % 16)))
    } else if !point.isIn(ignoredRanges) {
      folded.append(point)
    }
  }
  return folded
}

/// Whether a word can start or end between two code points of a folded text.
func isBoundary(_ before: Unicode.Scalar, _ after: Unicode.Scalar) -> Bool {
  !before.continuesWord || !after.continuesWord || before.script != after.script
}

extension Unicode.Scalar {
  /// A space, punctuation or a control character.
  var isSeparator: Bool {
    switch properties.generalCategory {
    case .spaceSeparator, .lineSeparator, .paragraphSeparator, .control, .format, .privateUse: true
    default: Character(self).isPunctuation
    }
  }

  fileprivate var continuesWord: Bool {
    switch properties.generalCategory {
    case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter, .decimalNumber,
      .letterNumber, .otherNumber, .nonspacingMark, .spacingMark, .enclosingMark:
      !isIn(unspacedRanges)
    default: false
    }
  }

  fileprivate var script: Int? { scriptStarts.firstIndex { value < $0 } }

  fileprivate func isIn(_ ranges: [UInt32]) -> Bool {
    value >= ranges[0]
      && stride(from: 0, to: ranges.count, by: 2).contains { (ranges[$0]...ranges[$0 + 1]).contains(value) }
  }
}
