// A browser's recording has no index, and Android's player cannot seek without one.
import { indexMp4 } from './mp4.js';
import { indexWebm } from './webm.js';

/**
 * @param {Blob} recording
 * @returns {Promise<BlobPart[]>}
 */
export async function withIndex(recording) {
  const [type] = recording.type.split(';');
  try {
    if (type === 'audio/webm') return indexWebm(await recording.arrayBuffer());
    if (type === 'audio/mp4') return indexMp4(await recording.arrayBuffer());
  } catch {
    // A recording with an unexpected layout still plays.
  }
  return [recording];
}
