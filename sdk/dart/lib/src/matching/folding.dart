// Folds and classifies text for searches, as the server does in mesh/text/text_fold.c.
import 'tables.g.dart';
import 'unicode.g.dart';

const _reorderMax = 30; // how far sorting moves a combining mark
final _separator = RegExp(r'[\p{Z}\p{P}\p{Cc}\p{Cf}\p{Co}]', unicode: true);
final _letter = RegExp(r'[\p{L}\p{N}\p{M}]', unicode: true);
final _decompositions = {
  for (final entry in decompositionData.trim().split(' '))
    if (_parse(entry, ',') case [final point, ...final parts]) point: parts,
};
final _markRanks = {
  for (final (index, marks) in markData.split('/').indexed)
    for (final mark in _parse(marks.trim(), ' ')) mark: index + 1,
};

List<int> _parse(String text, String separator) => [for (final one in text.split(separator)) int.parse(one, radix: 16)];

/// Returns the code points of [text], without the differences that a search ignores, such as case and accents.
List<int> fold(String text) {
  if (text.codeUnits.every((unit) => unit < 0x80)) return text.toLowerCase().codeUnits;
  final folded = <int>[];
  for (final point in _decompose(text)) {
    if (letterVariants[point] case final base?) {
      folded.addAll(base);
    } else if (_isIn(point, const [0x660, 0x669, 0x6f0, 0x6f9])) {
      folded.add(0x30 + point % 16); // an Arabic or Persian digit
    } else if (!_isIn(point, ignoredRanges)) {
      folded.add(point);
    }
  }
  return folded;
}

/// A space, punctuation or a control character.
bool isSeparator(int point) => _separator.hasMatch(String.fromCharCode(point));
bool isDigit(int point) => point >= 0x30 && point <= 0x39;
bool isAsciiLetter(int point) => point >= 0x61 && point <= 0x7a;

/// Whether a word can start or end between two code points of a folded text.
bool isBoundary(int before, int after) =>
    !_continuesWord(before) || !_continuesWord(after) || _scriptOf(before) != _scriptOf(after);

bool _continuesWord(int point) => point < 0x80
    ? isAsciiLetter(point) || isDigit(point)
    : !_isIn(point, unspacedRanges) && _letter.hasMatch(String.fromCharCode(point));

int _scriptOf(int point) => scriptStarts.indexWhere((first) => point < first);

bool _isIn(int point, List<int> ranges) {
  for (var i = 0; i < ranges.length && ranges[i] <= point; i += 2) {
    if (point <= ranges[i + 1]) return true;
  }
  return false;
}

/// Returns the normal form NFKD, in lower case.
List<int> _decompose(String text) {
  final points = <int>[];
  for (final point in text.runes.expand(_partsOf)) {
    var at = points.length;
    if (_markRanks[point] case final rank?) {
      while (at > 0 && points.length - at < _reorderMax && (_markRanks[points[at - 1]] ?? 0) > rank) {
        at--;
      }
    }
    points.insert(at, point);
  }
  return points;
}

List<int> _partsOf(int point) {
  if (point >= 0x41 && point <= 0x5a) return [point + 0x20];
  if (point < 0xac00 || point > 0xd7a3) return _decompositions[point] ?? [point];
  // A Hangul syllable has one of 19 initials, one of 21 vowels, and at most one of 27 finals.
  final (open, last) = ((point - 0xac00) ~/ 28, (point - 0xac00) % 28);
  return [0x1100 + open ~/ 21, 0x1161 + open % 21, if (last > 0) 0x11a7 + last];
}
