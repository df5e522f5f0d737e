import 'upload.dart';

// The failed requests without progress after which a PUT follows. More patience is due if it repeats stored bytes.
const _failuresIfEmpty = 2;
const _failuresIfBegun = 4;
const _failuresIfBusy = 6;

/// The start of the edge's response to a PUT.
const putDone = '{"type":"done"';

/// Returns true if the status of a response without a valid offset suggests that a proxy blocks tus.
bool isTusRefusal(int status) => status == 501 || !(isTemporaryStatus(status) || status == 413);

/// Decides when a single PUT replaces tus, which a proxy may block. The rule is the same in all SDKs
/// (docs/guides/files.md). A decision lasts for one attempt, so an upload still resumes if the PUT fails too.
final class TusFallback {
  final _offset = StoredOffset();
  int _storedBytes = 0, _failures = 0, _lastStatus = 0;
  bool _isDueToRefusal = false;

  /// Forgets the failures, which tus has not caused.
  void reset() {
    _failures = 0;
    _lastStatus = 0;
  }

  /// Returns true if a PUT replaces the PATCH from this offset.
  bool isDueAt(int offset) {
    if (_offset.growsTo(offset)) reset();
    _storedBytes = offset;
    _isDueToRefusal = false;
    return _takeFailures(isEmpty: offset == 0);
  }

  /// Returns true if a PUT follows this failed request. For a HEAD, the edge must be known to be reachable.
  bool isDueAfter(int status, {required bool isHead}) {
    final wasRefused = isTusRefusal(_lastStatus);
    _lastStatus = status;
    _failures++;
    _isDueToRefusal = isTusRefusal(status);
    if (_isDueToRefusal) return wasRefused || (!isHead && _storedBytes == 0);
    return isHead && _takeFailures(isEmpty: false); // only the next HEAD shows what a PATCH has stored
  }

  /// Returns the status that ends the attempt after the PUT. A firewall can respond with 200 too, and the PUT's error is
  /// final only if tus was refused.
  int statusOfPut(int status, String body) {
    if (status ~/ 100 == 2) return body.startsWith(putDone) ? status : 0;
    return _isDueToRefusal || isTemporaryStatus(status) ? status : 0;
  }

  bool _takeFailures({required bool isEmpty}) {
    final isBusy = _lastStatus != 0 && _lastStatus != 409;
    final limit = isBusy ? _failuresIfBusy : _failuresIfBegun;
    if (_failures < (isEmpty ? _failuresIfEmpty : limit)) return false;
    _failures = 0;
    return true;
  }
}
