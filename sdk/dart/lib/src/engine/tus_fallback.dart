import 'upload.dart';

// The failed requests without progress after which a PUT follows. More patience is due if it repeats stored bytes.
const _failuresIfEmpty = 2;
const _failuresIfBegun = 4;
const _failuresIfBusy = 6;

/// Returns true if the status of a response without a valid offset suggests that a proxy blocks tus.
bool isTusRefusal(int status) => status == 501 || !(isTemporaryStatus(status) || status == 413);

/// Decides when a single PUT replaces tus, which a proxy may block. The rule is the same in all SDKs
/// (docs/guides/files.md). A decision lasts for one attempt, so an upload still resumes if the PUT fails too.
final class TusFallback {
  int _storedBytes = 0, _failures = 0, _lastStatus = 0;

  /// Forgets the failures, which tus has not caused.
  void reset() {
    _failures = 0;
    _lastStatus = 0;
  }

  /// Returns true if a PUT replaces the PATCH from this offset.
  bool isDueAt(int offset) {
    if (offset > _storedBytes) reset();
    _storedBytes = offset;
    return _takeFailures(isEmpty: offset == 0);
  }

  /// Returns true if a PUT follows this failed request. For a HEAD, the edge must be known to be reachable.
  bool isDueAfter(int status, {required bool isHead}) {
    final wasRefused = isTusRefusal(_lastStatus);
    _lastStatus = status;
    _failures++;
    if (isTusRefusal(status)) return wasRefused || (!isHead && _storedBytes == 0);
    return isHead && _takeFailures(isEmpty: false); // only the next HEAD shows what a PATCH has stored
  }

  bool _takeFailures({required bool isEmpty}) {
    final isBusy = _lastStatus != 0 && _lastStatus != 409;
    final limit = isBusy ? _failuresIfBusy : _failuresIfBegun;
    if (_failures < (isEmpty ? _failuresIfEmpty : limit)) return false;
    _failures = 0;
    return true;
  }
}
