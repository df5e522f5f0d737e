// The failed requests without progress after which a PUT follows. More patience is due if it repeats stored bytes.
private let failuresIfEmpty = 2
private let failuresIfBegun = 4
private let failuresIfBusy = 6

/// Decides when a single PUT replaces tus, which a proxy may block. The rule is the same in all SDKs
/// (docs/guides/files.md). A decision lasts for one attempt, so an upload still resumes if the PUT fails too.
struct TusFallback: Sendable {
  /// As the edge has last reported them.
  private(set) var storedBytes = 0
  private var failures = 0
  private var lastStatus = 0

  /// Returns true if the status of a response without a valid offset suggests that a proxy blocks tus.
  static func isRefusal(_ status: Int) -> Bool { status == 501 || !(isTemporary(status: status) || status == 413) }

  /// Forgets the failures, which tus has not caused.
  mutating func reset() { (failures, lastStatus) = (0, 0) }

  /// Returns true if a PUT replaces the PATCH from this offset.
  mutating func isDue(at offset: Int) -> Bool {
    if offset > storedBytes { reset() }
    storedBytes = offset
    return takeFailures(isEmpty: offset == 0)
  }

  /// Returns true if a PUT follows this failed request. For a HEAD, the edge must be known to be reachable.
  mutating func isDue(after status: Int, isHead: Bool) -> Bool {
    let wasRefused = Self.isRefusal(lastStatus)
    lastStatus = status
    failures += 1
    if Self.isRefusal(status) { return wasRefused || (!isHead && storedBytes == 0) }
    return isHead && takeFailures(isEmpty: false)  // only the next HEAD shows what a PATCH has stored
  }

  private mutating func takeFailures(isEmpty: Bool) -> Bool {
    let isBusy = lastStatus != 0 && lastStatus != 409
    let limit = isBusy ? failuresIfBusy : failuresIfBegun
    guard failures >= (isEmpty ? failuresIfEmpty : limit) else { return false }
    failures = 0
    return true
  }
}
