// Binds a storage (the client's cached chats and queued writes) to one tenant. Two tenants can have the same user and
// chat IDs, so a shared storage would show one tenant's messages to the other, or send its queued writes there.
//
// The storage records its tenant in the row `k/tenant`, and each new token is compared with that row:
// - A token with the claim `tenant` names its tenant. If that is another tenant, the client refuses the token: it ends
//   the session with the error `wrong_user`.
// - A token without that claim normally belongs to `default`, but an identity provider's token can belong to any
//   tenant. It is trusted if its issuer (the claim `iss`) is the recorded one. Otherwise the client sends it only in
//   `hello`, and the server's `welcome` names the tenant.
//
// For example, a storage of `acme` gets a token with a new issuer and no claim `tenant`. If `welcome` names `acme`, the
// issuer is recorded, and its next token is trusted at once. If `welcome` names `globex`, the token is refused.
import { claimsOf } from './codec.js';
import { ParleyError } from './errors.js';

/**
 * @typedef {import('./internal.js').TenantState} State
 * @typedef {import('./index.js').ErrorData} ErrorData
 */

const KEY = 'k/tenant';
const PEEK_MS = 3000; // how long connect() waits for a token that only identifies the tenant
const REPEAT_MS = 200; // delays a repeated refusal, so that an app that reconnects after each one does not spin

/**
 * Returns the error `wrong_user` if both tenants are known and differ.
 * @param {string} [own] The storage's tenant. @param {string} [other]
 */
export function mismatch(own, other) {
  if (!own || !other || own === other) return undefined;
  const message = `the storage belongs to the tenant ${own}, not to ${other}; use a separate storage for each tenant`;
  return { name: 'wrong_user', message, code: 0 };
}

/**
 * Returns a token's tenant, or undefined if it is unknown until the server names it.
 * @param {string} token @param {State} [state]
 */
export function tenantOf(token, state = {}) {
  const { tenant, iss = '' } = claimsOf(token);
  if (tenant || !token) return tenant;
  if (iss === state.issuer) return state.tenant;
  return iss ? undefined : 'default';
}

/**
 * Fetches a token only to learn its tenant, and passes it to `take`. Resolves after that, after a failure, or after
 * PEEK_MS. A token that arrives later is still passed to `take`.
 * @param {import('./internal.js').GetToken} getToken @param {(token: string) => void} take
 */
export async function peekToken(getToken, take) {
  let timer;
  await new Promise((done) => {
    timer = setTimeout(done, PEEK_MS);
    Promise.resolve()
      .then(() => getToken())
      .then(take)
      .then(done, done);
  });
  clearTimeout(timer);
}

/**
 * Infers the tenant of an earlier release's storage, which lacks `k/tenant`, from its push registration. A registration
 * has both `secret` and `covered` only if the server names tenants in `welcome`, so no name then means `default`.
 * @param {import('./offline/registration.js').Removal} row
 */
const tenantOfRegistration = ({ tenant, secret, covered } = {}) =>
  tenant ?? (secret && covered ? 'default' : undefined);

export class Tenant {
  /** @type {ErrorData | undefined} Set from a refusal until a token of the storage's tenant is accepted. */
  refusal;
  #context;
  #onChange;
  /** @type {import('./internal.js').TenantRow} */
  #row = {};
  #isAdopted = false; // the tenant comes only from the push registration of an earlier release
  #isFirstToken = true; // no token has been accepted or refused yet, and the callback has not failed
  #isClosed = false;

  /** @param {import('./internal.js').Context} context @param {() => void} onChange */
  constructor(context, onChange) {
    this.#context = context;
    this.#onChange = onChange;
    this.refusal = context.refusal;
  }

  get name() {
    return this.#row.tenant;
  }
  /** @returns {State} */
  get state() {
    return { ...this.#row, refusal: this.refusal };
  }
  /** @returns {import('./internal.js').Put[]} */
  get rows() {
    return [[KEY, this.#row]];
  }

  /** The tenant that a token must belong to, or undefined if any tenant may still take this storage. */
  get #expected() {
    const { tenant, issuer, option } = this.#row;
    if (tenant) return tenant;
    if (issuer !== undefined) return 'default';
    return this.#context.tenantOption ? undefined : option;
  }

  /** Reads the storage's tenant, and records the client option `tenant`. Throws if that names another tenant. */
  async load() {
    const { rows, tenantOption: option } = this.#context;
    const [row, registration] = await rows.get([KEY, 'k/push']);
    this.#row = row ?? { tenant: tenantOfRegistration(registration) };
    this.#isAdopted = !row && Boolean(this.name);
    if (!option || option === this.#row.option) return;
    const refusal = mismatch(this.name ?? this.#row.option, option);
    if (refusal && !(this.#isAdopted && (await this.#isOptionAlias()))) throw new ParleyError(refusal);
    this.#row = { option, ...this.#row };
    await rows.write({ put: this.rows });
  }

  /**
   * Returns true if the option `tenant` is only the application's own name for the storage's tenant. Earlier releases
   * did not record the option, so an application may always have passed a value that differs from its tokens' tenant.
   */
  async #isOptionAlias() {
    const { rows, token } = this.#context;
    let isAlias = Boolean(rows.database); // the database's name contains the option, so the option is unchanged
    if (!isAlias) await peekToken(token, (given) => (isAlias = tenantOf(given) === this.name));
    return isAlias;
  }

  close() {
    this.#isClosed = true;
  }

  /**
   * Returns true if the token is known to match the storage. Any other token may be sent only in `hello`, so that
   * confirm() checks its tenant before a request uses it.
   * @param {string} token
   */
  trusts(token) {
    const { tenant, iss = '' } = claimsOf(token);
    const expected = this.#expected;
    if (!expected) return true;
    if (tenant) return tenant === expected;
    return iss === this.#row.issuer || (!iss && expected === 'default');
  }

  /**
   * Calls the application's token callback. Ends the session and throws if the claim names another tenant.
   * @param {import('./internal.js').TokenArguments} args
   */
  async fetchToken(...args) {
    const { token: getToken, clock } = this.#context;
    let token;
    try {
      token = await getToken(...args);
    } finally {
      if (!token) this.#isFirstToken = false;
    }
    if (this.#isClosed || typeof token !== 'string' || !token) return token;
    const { tenant, iss = '' } = claimsOf(token);
    const refusal = mismatch(this.#expected, tenant);
    if (refusal) {
      if (this.refusal) await new Promise((done) => clock.set(() => done(undefined), REPEAT_MS));
      this.#refuse(refusal);
      throw new ParleyError(refusal);
    }
    if (!this.trusts(token)) return token;
    if (tenant) await this.#accept({ tenant });
    else await this.#accept(this.#expected ? {} : { issuer: iss });
    return token;
  }

  /**
   * Ends the session and returns false if `welcome` is from another tenant.
   * @param {import('./internal.js').Frame} welcome @param {string} token The token that `hello` carried.
   */
  confirm(welcome, token) {
    const { tenant: claim, iss = '' } = claimsOf(token);
    const tenant = welcome.tenant || claim || 'default';
    const refusal = mismatch(this.trusts(token) ? this.name : this.#expected, tenant);
    if (refusal) this.#refuse(refusal);
    else this.#accept({ tenant, ...(!claim && { issuer: iss }) });
    return !refusal;
  }

  /** Records what an accepted token has shown, and ends a refusal. @param {import('./internal.js').TenantRow} change */
  async #accept(change) {
    const before = this.#isAdopted ? {} : this.#row;
    const isNew = Object.entries(change).some(([key, value]) => Reflect.get(before, key) !== value);
    this.#isFirstToken = false;
    if (!isNew && !this.refusal) return;
    if (isNew) this.#isAdopted = false;
    this.#row = { ...this.#row, ...change };
    this.refusal = undefined;
    const stored = isNew && this.#context.persist({ put: this.rows });
    this.#onChange();
    await stored;
  }

  /** @param {ErrorData} refusal */
  #refuse(refusal) {
    const { mutations, updateSession } = this.#context;
    this.refusal = refusal;
    // If the first token is refused, the writes since connect() came from the other tenant's user. Reject them, so that
    // a later login does not send them to the storage's tenant.
    if (this.#isFirstToken) mutations.rejectNew(refusal);
    this.#isFirstToken = false;
    updateSession((session) => session.refuse(refusal));
    this.#onChange();
  }
}
