// Keeps the row check running during a benchmark, at the pace that a large replica needs.
import { run, sleep } from '../../tests/lib/cluster.mjs';

// To finish in 85% of a week, a replica of 682 GB reads 1.3 MB of files a second. The limit counts uncompressed rows.
const MIB_PER_SECOND = 3;
const RANGE_MIB = 16;

export const CHECK_SETTINGS = { STORE_COPY_MIB_S: MIB_PER_SECOND };

/**
 * Runs `work`, and one check after another meanwhile. The stores must have CHECK_SETTINGS.
 * @template T
 * @param {string} binary
 * @param {string} data the cluster's directory
 * @param {() => Promise<T>} work
 */
export async function whileCheckingRows(binary, data, work) {
  let [doctor, isDone] = [null, false];
  async function check() {
    while (!isDone) {
      doctor = run(binary, ['doctor', '--check-rows', '--data', data], { stdio: 'ignore' });
      await doctor.ended;
      await sleep((1000 * RANGE_MIB) / MIB_PER_SECOND); // a check does not pause after its last range
    }
  }
  const checking = check();
  try {
    return await work();
  } finally {
    isDone = true;
    doctor.kill('SIGKILL');
    await checking;
  }
}
