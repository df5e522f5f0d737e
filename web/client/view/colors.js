// Color arithmetic for the themes of the elements and of the phone screens.

/** @typedef {number[]} Color Red, green, blue and optionally alpha, from 0 to 1. */

export const [BLACK, WHITE] = [0, 1].map((level) => [level, level, level]);
// WCAG AA requires 4.5. The rest is a reserve for tinted areas, such as a quote or a selected row.
export const CONTRAST = 6;
// The contrast of body text. A background that cannot reach it is a midtone, and has no reserve.
export const FULL_CONTRAST = 11;

/** @param {Color} from @param {Color} to @param {number} share */
export const mix = (from, to, share) => BLACK.map((_, i) => from[i] + (to[i] - from[i]) * share);
export const css = (/** @type {Color} */ color) => `rgb(${BLACK.map((_, i) => Math.round(color[i] * 255))})`;

/** WCAG's relative luminance, plus its allowance for ambient light. @param {Color} color */
function brightness(color) {
  const [r, g, b] = color.map((c) => (c > 0.04045 ? ((c + 0.055) / 1.055) ** 2.4 : c / 12.92));
  return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
}
/** @param {Color} a @param {Color} b */
export const contrast = (a, b) => Math.max(brightness(a) / brightness(b), brightness(b) / brightness(a));
/** Returns black or white, whichever has more contrast. @param {Color} color */
export const opposite = (color) => (contrast(color, WHITE) > contrast(color, BLACK) ? WHITE : BLACK);

/** Lightens or darkens a color only as far as needed. @param {Color} color @param {Color} background */
export function readable(color, background, wanted = CONTRAST) {
  for (let share = 0; share < 1; share += 0.02) {
    const mixed = mix(color, opposite(background), share);
    if (contrast(mixed, background) >= wanted) return mixed;
  }
  return opposite(background);
}
