// Quiet hours: checks whether the user's push settings suppress notifications at a given time.

const DAY = 24 * 60;
const WEEK = 7 * DAY;

/**
 * @param {import('../client/index.js').PushSettings} [push]
 * @param {number} [now]
 */
export function isQuietHours({ zone, quiet = [] } = {}, now = Date.now()) {
  if (quiet.length === 0) return false;
  // The Swedish locale formats the time in the user's zone as "2026-01-05 22:00:00", which is easy to parse.
  const words = new Date(now).toLocaleString('sv-SE', { timeZone: zone || 'UTC' });
  const there = new Date(`${words.replace(' ', 'T')}Z`);
  // `at` is the number of minutes since Monday 00:00 in the user's time zone.
  const at = ((there.getUTCDay() + 6) % 7) * DAY + there.getUTCHours() * 60 + there.getUTCMinutes();
  return quiet.some(({ from = 0, to = 0 }) => (at - from + WEEK) % WEEK < (to - from + WEEK) % WEEK);
}
