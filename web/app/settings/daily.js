// Converts between daily quiet hours, such as 22:00 to 07:00, and the protocol's format: a list of periods whose start
// and end are minutes since Monday 00:00.

/** @typedef {{from: string, to: string}} Times Times of day, such as "22:00". */
/** @typedef {import('../../client/index.js').QuietHours} Period */

const DAY = 24 * 60;
const WEEK = 7 * DAY;

const minutesOf = (/** @type {string} */ time) => Number(time.slice(0, 2)) * 60 + Number(time.slice(3, 5));
const timeOf = (/** @type {number} */ minutes) => new Date(minutes * 60000).toISOString().slice(11, 16);

/**
 * Returns one period per day. If `to` is earlier than `from`, each period ends on the next day.
 * @param {Times} times
 */
export function dailyPeriods({ from, to }) {
  const start = minutesOf(from);
  const length = (minutesOf(to) - start + DAY) % DAY;
  return Array.from({ length: 7 }, (_, day) => ({ from: day * DAY + start, to: (day * DAY + start + length) % WEEK }));
}

/**
 * @param {Period[]} periods
 * @returns {Times | null} null unless the periods are the same on every day.
 */
export function dailyTimes(periods) {
  if (periods.length !== 7) return null;
  const times = { from: timeOf(periods[0].from ?? 0), to: timeOf(periods[0].to ?? 0) };
  const isDaily = dailyPeriods(times).every((day) =>
    periods.some(({ from = 0, to = 0 }) => from === day.from && to === day.to),
  );
  return isDaily ? times : null;
}
