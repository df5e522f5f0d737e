// Runs the SDKs of the previous release against today's server, and today's SDKs against that release's server.
import { test } from 'node:test';
import { version } from '../../lib/versions.mjs';
import { assertBackendCompatible, BACKENDS } from '../lib/backends.mjs';
import { DRIVERS } from '../lib/drivers.mjs';
import { assertCompatible } from '../lib/exchange.mjs';
import { needs, oldDriver, PREVIOUS } from '../lib/releases.mjs';

const { release, commit } = PREVIOUS;

for (const [sdk, build] of Object.entries(DRIVERS)) {
  test(`this ${sdk} SDK works with the server of ${release}`, needs(commit), async (t) => {
    await assertCompatible(t, await build(), version(commit).binary);
  });

  test(`the ${sdk} SDK of ${release} works with this server`, needs(commit), async (t) => {
    await assertCompatible(t, await oldDriver(commit, sdk));
  });
}

// The opposite direction needs no old server, so tests/client/old_sdk.test.mjs and python.test.mjs have it.
for (const [sdk, command] of Object.entries(BACKENDS)) {
  if (sdk === 'python' && process.env.SDKS?.includes(sdk) === false) continue;
  test(`this ${sdk} server SDK works with the server of ${release}`, needs(commit), async (t) => {
    await assertBackendCompatible(t, command(), version(commit).binary);
  });
}
