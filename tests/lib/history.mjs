// Compatibility tests read earlier releases from Git's history, which a shallow clone or an archive lacks.

/**
 * Returns `reason`, for a test that is skipped because a commit is missing. With REQUIRE_HISTORY=1, it throws instead.
 * @param {string} reason
 */
export function missingHistory(reason) {
  if (process.env.REQUIRE_HISTORY === '1') throw new Error(reason);
  return reason;
}
