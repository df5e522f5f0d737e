// Splits a query into terms and finds them in a text (docs/guides/search.md), as the server does in search_text.c.
import 'folding.dart';

const _space = 0x20, _sharp = 0x23, _dot = 0x2e, _slash = 0x2f, _colon = 0x3a, _underscore = 0x5f;
const _nonJoiner = 0x200c; // separates the parts of a Persian word, but users often leave it out
final _quotes = '"«»“”„'.runes.toSet();
final _gaps = ' ·・\u200c'.runes.toSet(); // may separate the parts of a Chinese or Japanese name
final _numberLinks = '-/:\u2010\u2011\u2012\u2013'.runes.toSet();
final _numberUnits = '~年月時时点分'.runes.toSet(); // may also stand between linked numbers in a text

/// A word, a URL or a quoted phrase.
final class Term {
  Term._(this._wanted, this._isPhrase);

  final List<int> _wanted;
  final bool _isPhrase;

  /// [text] is a result of [fold].
  bool isIn(List<int> text) {
    for (var at = text.indexOf(_wanted.first); at >= 0; at = text.indexOf(_wanted.first, at + 1)) {
      if (text.isBoundaryAt(at) && _continues(text, at)) return true;
    }
    return false;
  }

  bool _continues(List<int> text, int at) {
    var last = 0;
    for (var i = 0; i < _wanted.length; i = _wanted.endOfRun(i + 1, _isNonJoiner)) {
      if (_isPhrase ? _wanted.endsWord(i) : _wanted.linksNumbers(i)) {
        i = _wanted.endOfRun(i, isSeparator);
        at = text.endOfRun(at, (it) => isSeparator(it) || (!_isPhrase && _numberUnits.contains(it)));
        if (!text.isBoundaryAt(at)) return false;
      }
      final point = _wanted.pointAt(i);
      final mayHaveGap = !_isPhrase && last != 0 && ((last | point) >= 0x80 || last == _sharp);
      final skipsGap = mayHaveGap && !_gaps.contains(point) && isBoundary(last, point);
      at = text.endOfRun(at, skipsGap ? _gaps.contains : _isNonJoiner);
      if (at == text.length || text[at++] != point) return false;
      last = point;
    }
    return !_isPhrase || text.isBoundaryAt(at);
  }
}

List<Term> termsOf(String words) {
  final (query, terms) = (fold(words), <Term>[]);
  for (var begin = 0; begin < query.length;) {
    final close = query.endOfRun(begin + 1, (it) => !_quotes.contains(it));
    final isPhrase = _quotes.contains(query[begin]) && close < query.length;
    final end = isPhrase ? close + 1 : query.endOfWord(begin);
    final wanted = query.trimmed(begin, end);
    if (wanted.isNotEmpty) terms.add(Term._(wanted, isPhrase));
    begin = end;
  }
  return terms;
}

bool _isNonJoiner(int point) => point == _nonJoiner;

/// A URL starts with "www.", or has a slash somewhere after a dot or colon.
bool _isUrl(List<int> text) =>
    String.fromCharCodes(text.take(4)) == 'www.' || text.skipWhile((it) => it != _dot && it != _colon).contains(_slash);

extension on List<int> {
  int pointAt(int at) => at >= 0 && at < length ? this[at] : _space;
  bool isBoundaryAt(int at) => isBoundary(pointAt(at - 1), pointAt(at));
  bool isBetweenDigits(int at) => isDigit(pointAt(at - 1)) && isDigit(pointAt(at + 1));

  /// The punctuation inside 2026-03-04 or 10:30, which keeps the numbers in order.
  bool linksNumbers(int at) => isBetweenDigits(at) && _numberLinks.contains(this[at]);

  /// A # after a single letter, as in C#.
  bool isSharp(int at) {
    final before = pointAt(at - 2);
    final isLongWord = isAsciiLetter(before) || isDigit(before) || before == _underscore;
    return pointAt(at) == _sharp && isAsciiLetter(pointAt(at - 1)) && !isLongWord;
  }

  /// The dots of 1.2.3 do not end a word.
  bool endsWord(int at) {
    final point = pointAt(at);
    return isSeparator(point) && point != _nonJoiner && !(point == _dot && isBetweenDigits(at)) && !isSharp(at);
  }

  /// Returns the first offset from [at] whose code point fails the test.
  int endOfRun(int at, bool Function(int) test) {
    while (at < length && test(this[at])) {
      at++;
    }
    return at;
  }

  /// A separator, including a quote that is never closed, stands alone.
  int endOfWord(int begin) {
    if (isSeparator(this[begin])) return begin + 1;
    final urlEnd = endOfRun(begin, (it) => it > _space && !_quotes.contains(it));
    var end = _isUrl(sublist(begin, urlEnd)) ? urlEnd : begin + 1;
    while (!endsWord(end) || linksNumbers(end)) {
      end++;
    }
    return end;
  }

  /// Returns the part between two offsets, without the separators around it.
  List<int> trimmed(int begin, int end) {
    while (begin < end && isSeparator(this[begin])) {
      begin++;
    }
    while (end > begin && isSeparator(this[end - 1]) && !isSharp(end - 1)) {
      end--;
    }
    return sublist(begin, end);
  }
}
