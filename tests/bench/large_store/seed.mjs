// Has a real server write the history from which `make bench-large-store` generates its store.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UNLIMITED } from '../../lib/cold.mjs';
import { startServer } from '../../lib/server.mjs';
import { addReplicas, SETTINGS } from '../disk_visits.mjs';
import { partnerOf, session, USERS } from './users.mjs';

/**
 * @typedef {object} Seed
 * @property {string[]} periods The store's directory at the end of each period.
 * @property {string} data The final data directory, with three replicas.
 * @property {import('./users.mjs').Cursor[]} cursors By user.
 */

const SESSIONS_AT_ONCE = 50;

/** @type {(user: number, count: number) => number[]} */
const toPartner = (user, count) => Array(count).fill(partnerOf(user));
/** @type {(user: number, distance: number, count: number) => number[]} */
const toBothSides = (user, distance, count) =>
  [distance, USERS - distance].flatMap((step) => Array(count).fill((user + step) % USERS));

/**
 * The recipient of each message that a user sends, by period. The first period gives every user 8 chats.
 * @type {Array<(user: number) => number[]>}
 */
const PERIODS = [
  (user) => [
    ...toPartner(user, 20),
    ...toBothSides(user, 3, 10),
    ...toBothSides(user, 29, 4),
    ...toBothSides(user, 401, 2),
    (user + USERS / 2) % USERS,
  ],
  (user) => [...toPartner(user, 3), ...toBothSides(user, 3, 1)],
  (user) => toPartner(user, 1),
  (user) => toPartner(user, user % 2 === 0 ? 3 : 0), // these stay unread
];

/** @type {(data: string, periods: string[]) => Promise<Seed['cursors']>} */
async function talk(data, periods) {
  const server = await startServer({ data, settings: { ...SETTINGS, ...UNLIMITED } });
  const everyone = [...Array(USERS).keys()];
  const cursors = [];
  const sessions = (users, work) => {
    const queue = users.values();
    const worker = async () => {
      for (const user of queue)
        cursors[user] = await session(server, user, cursors[user], (device) => work(device, user));
    };
    return Promise.all(Array.from({ length: SESSIONS_AT_ONCE }, worker));
  };

  await sessions(everyone, () => {});
  for (const [period, recipientsOf] of PERIODS.entries()) {
    if (!server.running) await server.start();
    const senders = everyone.filter((user) => recipientsOf(user).length > 0);
    await sessions(senders, async (device, user) => {
      await Promise.all(recipientsOf(user).map((recipient) => device.sendLine(recipient)));
      await device.readAll();
    });
    await sessions(senders, (device) => device.readAll());
    await server.stop();
    execFileSync('cp', ['-a', join(data, 'store1'), periods[period]]);
  }
  return cursors;
}

/**
 * Writes the history into `directory`, unless an earlier run has.
 * @param {string} directory
 * @returns {Promise<Seed>}
 */
export async function seedIn(directory) {
  const data = join(directory, 'data');
  const periods = PERIODS.map((_, period) => join(directory, `period${period}`));
  const file = join(directory, 'cursors.json');
  if (!existsSync(file)) {
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, { recursive: true });
    const cursors = await talk(data, periods);
    await addReplicas(data, { replicas: 3 });
    writeFileSync(file, JSON.stringify(cursors));
  }
  return { data, periods, cursors: JSON.parse(readFileSync(file, 'utf8')) };
}
