// Selects the storage of a login. The same user ID in two tenants is two accounts, which share no local data.
import { Client } from '../client/browser.js';
import { ownerIn, TenantStorages } from './tenant_storages.js';
import { tenantOf, tenantOrIssuerOf } from './token.js';

/** @typedef {import('./login.js').Login} Login */

const WELCOME_MS = 15000;

export const url = `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}/v1/ws`;

/** Returns the client's option `tenant`. A login without an assigned storage shares none. @param {Login} login */
export function storageOf({ user, token }) {
  const tenant = tenantOrIssuerOf(token);
  return new TenantStorages(user).all.get(tenant) ?? `(${tenant})`;
}

/** Equals `model.owner` while this login is in use. @param {Login} login */
export const ownerOf = (login) => ownerIn(login.user, storageOf(login));

/** Returns a text such as "ann (acme)". @param {Login} login */
export function labelOf(login) {
  const names = [...new TenantStorages(login.user).all].filter(([, storage]) => storage === storageOf(login));
  const [tenant] = names.find(([name]) => !name.startsWith('issuer ')) ?? [tenantOrIssuerOf(login.token)];
  return `${login.user} (${tenant})`;
}

/** Gives the existing data of a user ID to this login, unless it has a tenant. @param {Login} login */
export function adoptStorage({ user, token }) {
  const storages = new TenantStorages(user);
  if (storages.all.size === 0) storages.assign(tenantOrIssuerOf(token));
}

/** Asks the server with a client that has no storage. @param {Login} login @returns {Promise<string>} */
function fetchTenant({ user, token }) {
  const client = new Client({ url, user, token: () => token, name: 'page', file: null });
  return new Promise((done, fail) => {
    setTimeout(() => fail({ name: 'offline' }), WELCOME_MS);
    client.on('connection', ({ server, error }) => {
      if (server) done(server.tenant || 'default');
      else if (error?.code || error?.name === 'wrong_user') fail(error);
    });
    client.connect().catch(fail);
  }).finally(() => client.close());
}

/** Rejects if only the server knows the tenant, and does not accept the token. @param {Login} login */
export async function assignStorage(login) {
  adoptStorage(login);
  const storages = new TenantStorages(login.user);
  const name = tenantOrIssuerOf(login.token);
  if (storages.all.has(name)) return;
  const tenant = name === tenantOf(login.token) ? name : await fetchTenant(login);
  storages.assign(name, storages.assign(tenant));
}

/** Lets other tokens of a provider's tenant find this storage. @param {Login} login @param {string} [tenant] */
export function confirmStorage(login, tenant) {
  new TenantStorages(login.user).assign(tenant || tenantOf(login.token), storageOf(login));
}

/**
 * Gives up the first storage if the client has found another tenant in it. An element on this origin may have used the
 * database, or localStorage was cleared. Returns true if the login now gets another storage.
 * @param {Login} login
 * @param {Client & {storageTenant?: string}} client
 */
export function yieldStorage(login, { storageTenant: recorded }) {
  const storages = new TenantStorages(login.user);
  if (!recorded || storageOf(login) !== '' || storages.all.has(recorded)) return false;
  storages.release('');
  storages.assign(recorded);
  return storages.all.has(recorded);
}

/** Erases the client's data, and frees its storage. @param {Login} login @param {Pick<Client, 'erase'>} client */
export async function eraseStorage(login, client) {
  const storage = storageOf(login);
  await client.erase();
  new TenantStorages(login.user).release(storage);
}
