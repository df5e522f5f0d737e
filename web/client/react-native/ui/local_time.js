// Follows the phone's time zone and its switch for the 24-hour clock, which can change while the app is in the
// background. Hermes keeps the zone of its start for Date, so calendar days also come from Intl.
import { useEffect, useMemo, useReducer } from 'react';
import { AppState } from 'react-native';
import { useStable } from './stable.js';

// Every zone's midnight is a multiple of this.
const STEP_MS = 15 * 60000;
const CACHED_STEPS = 10000;

/** In Hermes, each use of a formatter calls the operating system, so the results are cached. */
function calendarOfCurrentZone() {
  const format = new Intl.DateTimeFormat('en-US', { year: 'numeric', month: 'numeric', day: 'numeric' });
  /** @type {Map<number, number>} */
  const days = new Map();
  return (/** @type {number} */ ms) => {
    const step = Math.floor(ms / STEP_MS);
    if (!days.has(step) && !Number.isNaN(new Date(ms).getTime())) {
      if (days.size === CACHED_STEPS) days.clear();
      const [month, day, year] = format.format(ms).match(/\d+/g)?.map(Number) ?? [];
      days.set(step, new Date(year, month - 1, day).getTime());
    }
    return days.get(step) ?? NaN;
  };
}

/**
 * Returns the argument for setLocalTime(). It changes only when one of the phone's settings has.
 * @param {import('./index.js').OptionalServices['uses24HourClock']} uses24HourClock
 */
export function useLocalTime(uses24HourClock) {
  const [returns, countReturn] = useReducer((count) => count + 1, 0);
  useEffect(() => {
    const subscription = AppState.addEventListener('change', (state) => state === 'active' && countReturn());
    return () => subscription.remove();
  }, []);
  const read = () => ({ zone: new Intl.DateTimeFormat().resolvedOptions().timeZone, is24Hours: uses24HourClock?.() });
  // biome-ignore lint/correctness/useExhaustiveDependencies: each return reads the settings again
  const settings = useStable(useMemo(read, [returns, uses24HourClock]));
  return useMemo(() => {
    const { is24Hours } = settings;
    const hourCycle = /** @type {'h23' | 'h12'} */ (is24Hours ? 'h23' : 'h12');
    return { midnight: calendarOfCurrentZone(), hourCycle: typeof is24Hours === 'boolean' ? hourCycle : undefined };
  }, [settings]);
}
