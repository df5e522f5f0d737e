// The failed requests without progress after which a PUT follows. More patience is due if it repeats stored bytes.
private let failuresIfEmpty = 2
private let failuresIfBegun = 4
private let failuresIfBusy = 6

private let done = #"{"type":"done""#  // the start of the edge's response to a PUT

/// Decides when a single PUT replaces tus, which a proxy may block. The rule is the same in all SDKs
/// (docs/guides/files.md). A decision lasts for one attempt, so an upload still resumes if the PUT fails too.
struct TusFallback: Sendable {
  /// As the edge has last reported them.
  private(set) var storedBytes = 0
  private var failures = 0
  private var lastStatus = 0
  private var storedOffset = StoredOffset()
  private var isDueToRefusal = false

  /// Returns true if the status of a response without a valid offset suggests that a proxy blocks tus.
  static func isRefusal(_ status: Int) -> Bool { status == 501 || !(isTemporary(status: status) || status == 413) }

  /// Forgets the failures, which tus has not caused.
  mutating func reset() { (failures, lastStatus) = (0, 0) }

  /// Returns true if a PUT replaces the PATCH from this offset.
  mutating func isDue(at offset: Int) -> Bool {
    if storedOffset.grows(to: offset) { reset() }
    storedBytes = offset
    isDueToRefusal = false
    return takeFailures(isEmpty: offset == 0)
  }

  /// Returns true if a PUT follows this failed request. For a HEAD, the edge must be known to be reachable.
  mutating func isDue(after status: Int, isHead: Bool) -> Bool {
    let wasRefused = Self.isRefusal(lastStatus)
    lastStatus = status
    failures += 1
    isDueToRefusal = Self.isRefusal(status)
    if isDueToRefusal { return wasRefused || (!isHead && storedBytes == 0) }
    return isHead && takeFailures(isEmpty: false)  // only the next HEAD shows what a PATCH has stored
  }

  /// Returns the attempt's outcome after the PUT. A firewall can respond with 200 too, and the PUT's error is final
  /// only if tus was refused.
  func outcomeOfPut(status: Int, body: some Sequence<UInt8>) -> UploadOutcome {
    if status / 100 == 2 { return body.starts(with: done.utf8) ? .stored : .failed(status: 0) }
    return .failed(status: isDueToRefusal || isTemporary(status: status) ? status : 0)
  }

  private mutating func takeFailures(isEmpty: Bool) -> Bool {
    let isBusy = lastStatus != 0 && lastStatus != 409
    let limit = isBusy ? failuresIfBusy : failuresIfBegun
    guard failures >= (isEmpty ? failuresIfEmpty : limit) else { return false }
    failures = 0
    return true
  }
}
