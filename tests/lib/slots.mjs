// Computes the slot (hash partition) of a user or chat, as mesh_id_slot() does: the top 12 bits of the ID's
// SipHash-2-4.
const wrap = (n) => BigInt.asUintN(64, n);

// hashKey: the setting cluster.hash_key. id: a qualified ID such as "default/ann".
export function slotOf(hashKey, id) {
  const [k0, k1] = [0, 8].map((at) => Buffer.from(hashKey, 'hex').readBigUInt64LE(at));
  const v = [k0 ^ 0x736f6d6570736575n, k1 ^ 0x646f72616e646f6dn, k0 ^ 0x6c7967656e657261n, k1 ^ 0x7465646279746573n];
  const rotate = (n, bits) => wrap(n << bits) | (n >> (64n - bits));
  const mix = (a, b, bits, turn) => {
    v[a] = wrap(v[a] + v[b]);
    v[b] = rotate(v[b], bits) ^ v[a];
    v[a] = rotate(v[a], turn);
  };
  const rounds = (n) => {
    for (let i = 0; i < n; i++) {
      mix(0, 1, 13n, 32n);
      mix(2, 3, 16n, 0n);
      mix(0, 3, 21n, 0n);
      mix(2, 1, 17n, 32n);
    }
  };
  const padded = Buffer.alloc((id.length & ~7) + 8);
  padded.write(id);
  padded[padded.length - 1] = id.length;
  for (let at = 0; at < padded.length; at += 8) {
    v[3] ^= padded.readBigUInt64LE(at);
    rounds(2);
    v[0] ^= padded.readBigUInt64LE(at);
  }
  v[2] ^= 0xffn;
  rounds(4);
  return Number((v[0] ^ v[1] ^ v[2] ^ v[3]) >> 52n);
}
