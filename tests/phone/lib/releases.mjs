// Starts the current app on the data of an earlier release. See tests/data/phone/README.md.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { tempDir } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';
import { tapSettled } from './app.mjs';
import { INPUT, message } from './conversations.mjs';
import { startPhone } from './phone.mjs';

export const RELEASES = ['1.3.0', '1.4.0', '1.5.0', '2.0.0'];
/** The releases whose set has an unsent file on the disk, a poll and a cleared chat. */
export const SINCE_1_4 = RELEASES.slice(RELEASES.indexOf('1.4.0'));
/** The releases whose set has a vote in a channel, and an unfinished download of `largeFile()`. */
export const SINCE_1_5 = RELEASES.slice(RELEASES.indexOf('1.5.0'));
/** The releases whose set has annotations, an agent's message and an ended chat. */
export const SINCE_2_0 = RELEASES.slice(RELEASES.indexOf('2.0.0'));
export const ACME = { tenant: 'acme' };

/** The cache has separate room for files above 32 MiB. This content compresses well. */
export const largeFile = () => Buffer.alloc(33 * 1024 * 1024, 'abc');

function unpack(release, name) {
  const folder = tempDir(name);
  execFileSync('tar', ['--no-same-owner', '-xmf', `tests/data/phone/${release}/${name}.tar.gz`, '-C', folder]);
  return folder;
}

/** Returns the server, the phone in flight mode, and what the set's JSON file records. */
export async function startUpdated(t, release, name, { isExpired, ...options } = {}) {
  const settings = { CLUSTER_TENANTS: 'default acme', MEDIA_FREE_MIN_MIB: 1 };
  const server = await startServer({ data: unpack(release, 'server'), settings });
  t.after(() => server.stop());
  const { secrets, ...record } = JSON.parse(readFileSync(`tests/data/phone/${release}/${name}.json`, 'utf8'));
  const login = { ...JSON.parse(secrets.login), url: server.url };
  if (secrets.owner) secrets.owner = JSON.stringify({ ...JSON.parse(secrets.owner), url: server.url });
  if (!isExpired) login.token = server.token(login.user, ACME);
  const phone = await startPhone(t, {
    app: true,
    height: 1400,
    isOnline: false,
    allowsNotifications: false,
    folder: unpack(release, name),
    kept: { secrets: new Map(Object.entries({ ...secrets, login: JSON.stringify(login) })) },
    ...options,
  });
  return { server, phone, ...record };
}

/** Opens the chat, and waits for everything that the old app has left there. */
export async function seeOldChat(phone, peer) {
  await tapSettled(phone, { testID: `chat-${peer}` });
  for (const text of ['Cached', 'Unsent text', 'Unsent file']) await phone.see(message(text));
  await phone.see({ ...INPUT, text: 'Half a thought' });
}
