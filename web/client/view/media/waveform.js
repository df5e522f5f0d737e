// What the web app and the phone screens record alike.
import { BARS } from './metadata.js';

export const BITS_PER_SECOND = 48000;
export const SAMPLE_MS = 100;
export const SECONDS_MAX = 1800;

/**
 * Reduces any number of volume samples to a waveform.
 * @param {number[]} levels
 */
export function waveformOf(levels) {
  const step = levels.length / BARS;
  const peaks = Array.from({ length: BARS }, (_, i) =>
    Math.max(0, ...levels.slice(Math.floor(i * step), Math.ceil((i + 1) * step))),
  );
  const loudest = Math.max(...peaks) || 1;
  return peaks.map((peak) => Math.round((9 * peak) / loudest)).join('');
}
