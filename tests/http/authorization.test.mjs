// The authorization matrix: every request type, with every credential, on every transport, against one server.
// An allowed request must succeed. A denied request must return the documented error, reveal nothing and store nothing.
//
// To add a request type, add a row to authorization/requests.mjs.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { PERMISSIONS, authenticationError, credentials, expectedErrors } from './authorization/credentials.mjs';
import { Fixture, SECRET, TENANT_SECRET } from './authorization/fixture.mjs';
import { ALLOWED_TO_GUESTS, DENIED_TO_GUESTS } from './authorization/guests.mjs';
import { phases, rows } from './authorization/requests.mjs';
import { Server, SUSPENDED } from './authorization/server.mjs';
import { AUTH_ID, transports } from './authorization/transports.mjs';

const BATCH = 30; // requests per batch, few enough to fit in the 8 KiB limit of a message with `hello`
const STATUS = {
  invalid: [400, 405],
  unauthorized: [401],
  token_expired: [401],
  denied: [403],
  banned: [403],
  suspended: [403],
  not_found: [404],
  conflict: [409],
  unknown_type: [404],
};

const server = new Server();
const acceptedReports = new Set();
const brief = (value) => JSON.stringify(value)?.slice(0, 300);
const batches = (list) =>
  Array.from({ length: Math.ceil(list.length / BATCH) }, (_, i) => list.slice(i * BATCH, (i + 1) * BATCH));
const changedParts = (a, b) => Object.keys(a).filter((name) => !isDeepStrictEqual(a[name], b[name]));

// Returns true if `value`, at any depth, mentions an entry of `chat` whose seq is above `limit`.
function hasLaterSeq(value, chat, limit, inChat = false) {
  if (typeof value !== 'object') return false;
  const inside = value.chat ? value.chat === chat : inChat;
  return Object.entries(value).some(([name, field]) =>
    /(^|_)seq$/.test(name) && !/^(inbox|state)_/.test(name)
      ? inside && field > limit
      : hasLaterSeq(field, chat, limit, inside),
  );
}

// One column of the matrix: all requests with one credential on one transport. Failures are collected, so that one run
// reports every wrong cell.
class Column {
  failures = [];

  constructor(fixture, transport) {
    const { credential } = fixture;
    Object.assign(this, { fixture, transport, credential, effective: credential });
    this.authError = authenticationError(credential, transport);
    if (transport.refresh) this.#planRefresh();
  }

  // Plans a test of token refresh. The session starts with an initial token and then switches to the credential under
  // test. The two have different permissions, so the responses show which is in effect. If the edge itself rejects the
  // credential, the session keeps the initial token. If the credential is revoked, the session is closed.
  #planRefresh() {
    const { credential } = this;
    this.initialClaims = credential.readOnly || credential.revoked ? {} : { rights: 'read_only' };
    if (credential.guest) this.initialClaims = { rights: 'read_only parley-guest' }; // a refresh must keep that right
    if (credential.foreign) this.authError = 'unauthorized';
    if (this.authError && !credential.revoked) this.effective = { readOnly: true, relation: credential.relation };
  }

  #fail(where, problem) {
    this.failures.push(`${this.transport.name}, ${where}: ${problem}`);
  }

  #errors(row) {
    return expectedErrors(row, this.effective, this.transport);
  }

  #request(row, sessionToken) {
    const as = this.credential.permissions && !this.transport.session && !row.noAs ? this.fixture.user : undefined;
    const tenant = this.credential.names;
    return { type: row.type, as, tenant, client_msg_id: randomUUID(), ...row.fields(this.fixture, sessionToken) };
  }

  #checkLeaks(where, frame) {
    const { chat, late, removal, mayRead } = this.fixture;
    const lacksRead = this.effective.permissions?.includes('read') === false;
    const isOutsideTenant = this.effective.foreign || authenticationError(this.effective, this.transport);
    const forbidden = isOutsideTenant || !mayRead || frame.type === 'error' ? [SECRET, late.message_id, late.ref] : [];
    if (lacksRead) forbidden.push('"body":"', late.ref);
    if (isOutsideTenant) forbidden.push(TENANT_SECRET);
    const text = JSON.stringify(frame);
    for (const secret of forbidden) if (text.includes(secret)) this.#fail(where, `reveals ${secret}: ${brief(frame)}`);
    if (removal && hasLaterSeq(frame, chat, removal.seq))
      this.#fail(where, `reveals a seq after the removal: ${brief(frame)}`);
  }

  #checkResponse(row, request, frame) {
    const errors = this.#errors(row);
    if (errors.length > 0) {
      if (frame?.type !== 'error' || !errors.includes(frame.name))
        this.#fail(row.name, `expected ${errors.join(' or ')}, got ${brief(frame)}`);
    } else if (frame?.type !== row.response) {
      this.#fail(row.name, `expected ${row.response}, got ${brief(frame)}`);
    } else if (
      row.reveals &&
      (this.fixture.isMember || (this.fixture.mayRead && row.viewable)) &&
      !this.effective.foreign &&
      !JSON.stringify(frame).includes(SECRET)
    ) {
      this.#fail(row.name, `the messages are missing: ${brief(frame)}`);
    } else if (row.type === 'report') {
      acceptedReports.add(request.reason);
    }
  }

  async #call(row) {
    const token = this.credential.token(this.fixture);
    const request = this.#request(row, token);
    const { status, frame } = await this.transport.call(server, token, request);
    this.#checkResponse(row, request, frame);
    if (!(frame.type === 'error' ? STATUS[frame.name] : [200])?.includes(status))
      this.#fail(row.name, `status ${status} for ${brief(frame)}`);
    // Skip the leak check for user.export and reports within the same tenant. They return other users' data by design,
    // whatever chats the caller belongs to.
    if (!['user.export', 'reports'].includes(frame.type) || this.credential.foreign) this.#checkLeaks(row.name, frame);
  }

  async #exchange(batch) {
    const { fixture, transport, credential, effective, authError } = this;
    const tokens = { token: credential.token(fixture), initialToken: fixture.token(this.initialClaims) };
    const sessionToken = effective === credential ? tokens.token : tokens.initialToken;
    const requests = batch.map((row, i) => ({ id: AUTH_ID + 1 + i, ...this.#request(row, sessionToken) }));
    const { frames, closed } = await transport.exchange(server, tokens, requests);
    // When the session refreshes to a revoked token, check only responses (frames with an ID). Until the server closes
    // the session, the initial token is still in effect, so the session may receive the user's inbox.
    const checked = transport.refresh && credential.revoked ? frames.filter(({ id }) => id) : frames;
    for (const frame of checked) this.#checkLeaks(batch[frame.id - AUTH_ID - 1]?.name ?? `pushed ${frame.type}`, frame);

    const mustClose = authError && effective === credential;
    const expectedClose = mustClose ? transport.closeCodes[authError] : undefined;
    if (closed !== expectedClose) this.#fail('session', `expected close ${expectedClose}, got ${closed}`);
    const expected = authError ?? (transport.refresh ? 'done' : 'welcome');
    const reply = frames.find(({ id, type }) => id === AUTH_ID || (!id && type === 'error')) ?? frames[0];
    if ((reply?.type === 'error' ? reply.name : reply?.type) !== expected)
      this.#fail('session', `expected ${expected}, got ${brief(reply)}`);

    batch.forEach((row, i) => {
      const response = frames.find(({ id }) => id === requests[i].id);
      if (response || !mustClose) this.#checkResponse(row, requests[i], response);
    });
    return frames;
  }

  async #send(list, { parallel = false } = {}) {
    if (this.transport.session) for (const batch of batches(list)) await this.#exchange(batch);
    else if (parallel) for (const batch of batches(list)) await Promise.all(batch.map((row) => this.#call(row)));
    else for (const row of list) await this.#call(row);
  }

  async #checkUnchanged(what) {
    const [old, now] = [this.fixture.stored, await this.fixture.snapshot()];
    for (const name of changedParts(old, now))
      this.#fail(what, `changed ${name} from ${brief(old[name])} to ${brief(now[name])}`);
    this.fixture.stored = now;
  }

  // Runs after the allowed requests of a non-member or removed member. Checks that those requests did not copy a secret
  // into data that this user can read.
  async #checkOwnView() {
    const { state, chats, ownHistory } = await this.fixture.snapshot();
    this.#checkLeaks('after the allowed requests', { state, chats, ownHistory });
  }

  // Sends the requests one by one, and checks that each write changes the result of fixture.snapshot(). This proves
  // that the snapshot would also reveal a write that was wrongly allowed.
  async #sendAudited(list) {
    for (const row of list) {
      await this.#send([row]);
      if (!row.stores) continue;
      const now = await this.fixture.snapshot();
      if (changedParts(this.fixture.stored, now).length === 0)
        this.#fail(row.name, 'succeeded, but the snapshot did not change');
      this.fixture.stored = now;
    }
  }

  async #receive() {
    const frames = await this.#exchange([]);
    const isMember = !this.authError && !this.credential.foreign && this.fixture.isMember;
    if (isMember && !frames.some(({ type, body }) => type === 'message' && body === SECRET))
      this.#fail('inbox', 'the messages are missing');
  }

  // Resolves with true if the fixture is unchanged, so that the next transport can use it.
  async run() {
    const { fixture, transport, credential } = this;
    const isPost = !transport.session && !transport.get;
    // Password hashing is slow, so the user gets a password only for POST requests with a valid user token or an
    // `audited` API key (see credentials.mjs). For an `audited` key, a password change must alter the snapshot. The
    // snapshot detects the change only through the tokens that it revokes. Setting a first password revokes none, so
    // the user must already have one.
    if (isPost && !credential.rejected && (!credential.permissions || credential.audited)) await fixture.setPassword();
    fixture.stored ??= await fixture.snapshot();
    if (transport.receiveOnly) return this.#receive().then(() => true);

    const all = rows.filter((row) => (!(row.slow && isPost) || credential.slow) && !(row.list && transport.get));
    const allowed = all.filter((row) => this.#errors(row).length === 0);
    await this.#send(
      all.filter((row) => !allowed.includes(row)),
      { parallel: true },
    );
    await this.#checkUnchanged('denied requests');

    for (const phase of phases) {
      const list = phase.filter((row) => allowed.includes(row));
      if (credential.audited && isPost) await this.#sendAudited(list);
      else await this.#send(list, { parallel: transport.get });
    }
    if (this.effective.foreign && allowed.length > 0) await this.#checkUnchanged('requests in another tenant');
    if (!fixture.mayRead && allowed.length > 0) await this.#checkOwnView();
    return !allowed.some((row) => row.stores);
  }
}

test('every request type in client.proto has a row', () => {
  const proto = readFileSync(new URL('../../proto/client.proto', import.meta.url), 'utf8').replace(/\/\/.*/g, '');
  const [, body] = proto.match(/message Request \{[^}]*oneof body \{([^}]*)\}/);
  const types = [...body.matchAll(/(\w+)\s*=\s*\d+/g)].map(([, name]) => name.replace('_', '.'));
  assert.deepEqual([...new Set(rows.map(({ type }) => type))].sort(), types.sort());
});

test('every request type is either allowed or denied to guests', () => {
  const types = new Set(rows.map(({ type }) => type));
  assert.deepEqual([...ALLOWED_TO_GUESTS, ...DENIED_TO_GUESTS].sort(), [...types].sort());
});

describe('authorization', () => {
  before(async () => {
    await server.start();
    await server.suspend(SUSPENDED);
    await server.createKeys(
      credentials.filter(({ permissions }) => permissions),
      PERMISSIONS,
    );
  });
  after(() => server.stop());

  describe('every request on every transport', { concurrency: 8 }, () => {
    for (const credential of credentials) {
      test(`with ${credential.name}`, async () => {
        const failures = [];
        let fixture;
        for (const transport of transports) {
          fixture ??= await Fixture.create(server, credential);
          const column = new Column(fixture, transport);
          if (!(await column.run()) || credential.neverConnected) fixture = undefined;
          failures.push(...column.failures);
        }
        if (failures.length > 0) assert.fail([...new Set(failures)].join('\n'));
      });
    }
  });

  test('only the allowed reports are stored', () => {
    const stored = server.command('reports').match(/f\d+x-(early|late)/g);
    const denied = stored.filter((reason) => !acceptedReports.has(reason));
    const lost = [...acceptedReports].filter((reason) => !stored.includes(reason));
    assert.deepEqual({ denied, lost }, { denied: [], lost: [] });
  });
});
