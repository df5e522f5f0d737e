// Gives each test of an application its own tenant on one server. docs/clients/server-sdk.md has the setup.
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Client } from '@parley/client';
import { Backend, signToken } from '@parley/client/server';

const { PARLEY_URL: url = 'http://127.0.0.1:8090', PARLEY_KEY: key, DATA } = process.env;
const secret = readFileSync(`${DATA}/token.key`, 'utf8');

/** Returns the backend of a new, empty tenant, and a function that logs in its users. @param {import('node:test').TestContext} t */
export function newTenant(t) {
  const tenant = `test-${randomBytes(8).toString('hex')}`;
  /** @param {string} user */
  async function connect(user) {
    const client = new Client({ url, user, token: () => signToken(secret, user, { tenant }) });
    t.after(() => client.close());
    await client.connect();
    await client.live();
    return client;
  }
  return { backend: new Backend({ url, key }).tenant(tenant), connect };
}
