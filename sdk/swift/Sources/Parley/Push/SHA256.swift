// SHA-256 (FIPS 180-4), because CryptoKit is missing on Linux. It only matches the chat hashes of push notifications.
import Foundation

private let primes: [Int] = (2...311).filter { (n: Int) in (2..<n).allSatisfy { !n.isMultiple(of: $0) } }
private let roundConstants = primes.map { fraction(cbrt(Double($0))) }

private func fraction(_ root: Double) -> UInt32 { UInt32(truncatingIfNeeded: Int64(root * 0x1p32)) }

/// Combines the rotations of `word` by each number of bits.
private func rotations(_ word: UInt32, _ counts: UInt32...) -> UInt32 {
  var result: UInt32 = 0
  for bits in counts { result ^= word &>> bits | word &<< (32 - bits) }
  return result
}

package func sha256Hex(_ text: String) -> String {
  var bytes = Array(text.utf8) + [0x80]
  while bytes.count % 64 != 56 { bytes.append(0) }
  withUnsafeBytes(of: UInt64(text.utf8.count * 8).bigEndian) { bytes += $0 }
  var words = [UInt32](repeating: 0, count: bytes.count / 4)
  for (i, byte) in bytes.enumerated() { words[i / 4] = words[i / 4] << 8 | UInt32(byte) }
  var hash = primes.prefix(8).map { fraction(Double($0).squareRoot()) }
  for start in stride(from: 0, to: words.count, by: 16) { hash = mix(hash, with: words[start..<start + 16]) }
  return hash.map { String(format: "%08x", $0) }.joined()
}

private func mix(_ hash: [UInt32], with block: ArraySlice<UInt32>) -> [UInt32] {
  var w = Array(block)
  for i in 16..<64 {
    let (early, late) = (w[i - 15], w[i - 2])
    let s0: UInt32 = rotations(early, 7, 18) ^ early >> 3
    let s1: UInt32 = rotations(late, 17, 19) ^ late >> 10
    w.append(w[i - 16] &+ s0 &+ w[i - 7] &+ s1)
  }
  var state = hash
  for (word, constant) in zip(w, roundConstants) {
    let (a, b, c, d, e, f, g, h) = (state[0], state[1], state[2], state[3], state[4], state[5], state[6], state[7])
    let choice: UInt32 = e & f ^ ~e & g
    let majority: UInt32 = a & (b ^ c) ^ b & c
    let sum: UInt32 = h &+ rotations(e, 6, 11, 25) &+ choice &+ constant &+ word
    state = [sum &+ rotations(a, 2, 13, 22) &+ majority, a, b, c, d &+ sum, e, f, g]
  }
  return zip(hash, state).map { $0 &+ $1 }
}
