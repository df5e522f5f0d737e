// Measures what an app adds to JavaScript's memory. The engine shares this process, so the result includes the test and
// the substitutes.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const SAMPLE_MS = 300;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc');

function liveBytes() {
  collectGarbage();
  collectGarbage(); // waits until the first one has freed its buffers
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** Returns the largest growth of the heap and the buffers during `steps`, without garbage. */
export async function addedBytes(phone, steps) {
  const { realm } = phone.engine;
  const { copyIn } = realm;
  const before = liveBytes();
  let most = 0;
  const sample = () => (most = Math.max(most, liveBytes() - before));
  // A timer would miss a buffer or a string that lasts for only one task. The original stands for the engine's copy.
  let largest = 2 ** 19;
  realm.copyIn = (value) => {
    const size = typeof value === 'string' ? value.length : (value?.byteLength ?? 0);
    if (size > largest) sample();
    largest = Math.max(largest, size);
    return copyIn.call(realm, value);
  };
  let timer;
  const schedule = () => (timer = setTimeout(() => [sample(), schedule()], SAMPLE_MS));
  schedule();
  try {
    await steps();
    return sample();
  } finally {
    clearTimeout(timer);
    realm.copyIn = copyIn;
  }
}
