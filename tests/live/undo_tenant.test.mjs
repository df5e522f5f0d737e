// Tests `undo tenant`, which copies an erased tenant back from a trial restore.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { parley, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { operate, startUndo, undo } from '../lib/undo.mjs';

const dir = tempDir('undo');
const settings = { CLUSTER_USERS: 'known', CLUSTER_ACCOUNTS: 'on' };
const TOMORROW = Date.now() + 86_400_000;
const ids = {};
let live, trial, original;

const within = (cluster, tenant) => (type, fields) => cluster.call(type, { tenant, ...fields });
const command = (from, into, file = into) => [
  'tenant',
  '--tenant',
  from,
  '--into',
  into,
  '--progress',
  `${dir}/${file}`,
];
const idsIn = (stdout) => Object.fromEntries(stdout.split('\n').map((line) => line.split(' ')));
const succeeds = (promise) => promise.catch(() => false);

async function createUsers(call) {
  for (const user of ['ann', 'bob', 'cat', 'dan', 'eve', 'fay', 'lou'])
    await call('user.set', { user, name: user.toUpperCase(), metadata: { user } });
  await call('card.set', { as: 'ann', avatar: 'small', large_avatar: 'large', locale: 'de', zone: 'Europe/Berlin' });
  await call('contact.add', { as: 'ann', user: 'bob', name: 'Bobby' });
  await call('audience', { as: 'ann', online: { to: 'nobody', except: ['bob'] } });
  await call('status', { as: 'ann', show: 'busy', text: 'Writing', until_ms: TOMORROW });
  await call('account.password', { as: 'fay', new_password: 'a password' });
}

async function createChats(call) {
  const members = ['bob', 'cat', 'dan', 'fay'];
  ids.named = (await call('chat.create', { as: 'ann', chat: 'general', name: 'General', members })).chat;
  ids.group = (await call('chat.create', { as: 'bob', name: 'Lunch', members: ['ann'] })).chat;
  const { seq } = await call('send', { as: 'ann', chat: ids.named, body: 'welcome' });
  await call('message.react', { as: 'dan', chat: ids.named, seq, reaction: '👍' });
  for (const as of members) await call('send', { as, chat: ids.named, body: `from ${as}` });
  for (const peer of ['cat', 'dan', 'fay', 'lou']) {
    ids[peer] = (await call('send', { as: 'ann', to: peer, body: 'hello' })).chat;
    await call('send', { as: peer, to: 'ann', body: 'hi' });
  }
}

async function changeState(call) {
  const tag = (as, chat) => until('the chat is listed', () => succeeds(call('chat.tag', { as, chat, tags: ['work'] })));
  await tag('ann', ids.group);
  await tag('ann', ids.named);
  await tag('cat', ids.named);
  await call('chat.pin', { as: 'ann', chat: ids.named });
  await call('chat.mute', { as: 'ann', chat: ids.named, until_ms: TOMORROW });
  await call('draft', { as: 'ann', chat: ids.named, body: 'unsent' });
  await call('chat.archive', { as: 'ann', chat: ids.group });
  await call('chat.unread', { as: 'ann', chat: ids.group });
  await call('chat.clear', { as: 'ann', chat: ids.named, seq: 2 });
  await call('draft', { as: 'bob', chat: ids.named, body: 'unsent reply', reply_to: 2 });
  const { chat } = await call('send', { as: 'bob', to: 'eve', body: 'to a user who will be banned' });
  await call('send', { as: 'eve', chat, body: 'from that user' });
  for (const chat of [ids.named, ids.cat]) await call('chat.leave', { as: 'cat', chat });
  await call('settings', { as: 'ann', hide_read: true, requests: true, push: { locale: 'de' } });
  await call('block', { as: 'ann', user: 'lou' });
  await until('the block applies', async () => !(await succeeds(call('send', { as: 'ann', to: 'lou', body: 'bye' }))));
  await call('send', { as: 'lou', to: 'ann', body: 'withheld' });
  await call('user.ban', { user: 'eve', reason: 'spam', until_ms: TOMORROW });
  await call('account.delete', { as: 'fay' });
  await call('user.erase', { user: 'dan' });
  await until('dan is erased', async () => (await call('user.erased', { user: 'dan' })).done);
}

// Returns what the users see. `copies` maps the chats' original IDs to those in this tenant.
async function view(call, copies = {}) {
  const { profile, state } = await call('user.export', { user: 'ann' });
  const bodies = async (as, chat) =>
    (await call('history', { as, chat: copies[chat] ?? chat })).messages.flatMap(({ body }) => body ?? []);
  const chats = {};
  for (const [name, old] of Object.entries(ids)) {
    const chat = copies[old] ?? old;
    const { pinned, archived, muted_until_ms, tags, draft, request, marked_unread } =
      state.chats.find((one) => one.chat === chat) ?? {};
    const { kind } = await call('chat.get', { chat });
    const members = (await call('members', { chat })).members.map(({ user, role }) => `${user} ${role}`);
    const messages = await bodies('ann', old);
    chats[name] = { kind, members, messages, pinned, archived, muted_until_ms, tags, draft, request, marked_unread };
  }
  return {
    profile,
    chats,
    state: [state.settings, state.audience, state.status, state.blocked, state.contacts],
    cards: (await call('cards', { users: ['bob', 'eve', 'lou'] })).cards.sort((a, b) => a.user.localeCompare(b.user)),
    bans: (await call('user.bans')).bans?.map(({ user, reason, until_ms }) => [user, reason, until_ms]),
    blockedUserSees: await bodies('lou', ids.lou),
  };
}

async function assertRestored(tenant, { status, stdout, stderr }) {
  assert.equal(status, 0, stderr);
  const read = () => view(within(live, tenant), idsIn(stdout));
  await succeeds(until('the copy has settled', async () => isDeepStrictEqual(await read(), original)));
  assert.deepEqual(await read(), original);
}

before(async () => {
  const server = await startServer({ settings });
  const conf = `${server.data}/cluster.conf`;
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/tenants = .*/, 'tenants = "default listed org-*"'));
  appendFileSync(conf, '\nplan\n    pro\n        rate = 5000\n');
  await server.restart();
  live = await operate(server, 'live', 'org-*');
  for (const step of [createUsers, createChats, changeState]) await step(within(live, 'org-1'));
  await live.call('user.set', { tenant: 'org-other', user: 'ann', name: 'Another Ann' });
  original = await view(within(live, 'org-1'));
  server.command('backup', '--to', `${dir}/backup`);
  server.command('tenant', 'erase', 'org-1', '--yes');
  execFileSync(parley, ['restore', `${dir}/backup`, '--data', `${dir}/trial`, '--trial'], { stdio: 'pipe' });
  trial = await operate(await startServer({ data: `${dir}/trial`, settings }), 'trial', 'org-*');
});
after(() => Promise.all([live?.server.stop(), trial?.server.stop()]));

test('an erased tenant returns under a new name, also after an interruption', async () => {
  assert.deepEqual(original.blockedUserSees, [...original.chats.lou.messages, 'withheld']);
  const { child, ended } = startUndo(command('org-1', 'org-new'), live, trial);
  await Promise.race([once(child.stdout, 'data'), ended]);
  child.kill('SIGKILL');
  await ended;
  appendFileSync(`${dir}/org-new`, 'chat general\tgen');
  await assertRestored('org-new', await undo(command('org-1', 'org-new'), live, trial));
});

test('it returns under its old name, and a repeated run keeps later changes', async () => {
  await trial.call('user.set', { tenant: 'org-stranger', user: 'gil' });
  const mistyped = await undo(command('org-stranger', 'org-1', 'mistyped'), live, trial);
  assert.match(mistyped.stderr, /another tenant that has been erased/);
  assert.equal((await live.call('tenant.get', { tenant: 'org-1' })).erased, true);

  const first = await undo(command('org-1', 'org-1'), live, trial);
  await assertRestored('org-1', first);
  assert.deepEqual(await live.call('tenant.get', { tenant: 'org-1' }), { type: 'tenant.state' });
  assert.match(first.stderr, /^bob: left out the message that a draft replies to$/m);
  assert.doesNotMatch(first.stderr, /the field/);
  const call = within(live, 'org-1');
  await call('profile', { as: 'ann', name: 'Anna' });
  await call('block', { as: 'ann', user: 'lou', off: true });
  const second = await undo(command('org-1', 'org-1'), live, trial);
  assert.deepEqual([second.status, second.stdout], [0, first.stdout], second.stderr);
  assert.equal((await call('card', { user: 'ann' })).name, 'Anna');
  assert.equal((await call('blocks', { as: 'ann' })).users, undefined);
});

test("a wrong name, key or progress file leaves another customer's tenant unchanged", async () => {
  const other = await operate(live.server, 'other', 'org-other');
  writeFileSync(`${dir}/foreign`, `undo tenant: org-1 into org-2 at ${live.url}\n`);
  for (const [args, to, message] of [
    [command('org-1', 'org-other'), live, /the target tenant has users or chats/],
    [command('org-1', 'org-other', 'foreign'), live, /is not the progress of org-1 into org-other/],
    [command('org-1', 'org-2'), other, /belongs to the tenant org-other, not to org-2/],
    [command('org-*', 'org-2'), live, /is not the name of one tenant/],
  ]) {
    const { status, stderr } = await undo(args, to, trial);
    assert.match(stderr, message);
    assert.equal(status, 2);
  }
  assert.equal((await other.call('card', { user: 'ann' })).name, 'Another Ann');
  assert.equal((await other.call('chat.list')).chats, undefined);
});

test('the tool warns against repeating an erasure in the trial, and refuses a trial that has', async () => {
  const tenant = 'org-replayed';
  await trial.call('user.set', { tenant, user: 'ann' });
  const file = `${dir}/undone.jsonl`;
  writeFileSync(file, JSON.stringify({ id: '1', tenant, type: 'user.erase', request: { user: 'ann' } }));
  const warned = await undo(['copy', '--deleted', file, '--tenant', tenant], live, trial);
  assert.match(warned.stderr, /send nothing and run `undo tenant`/);
  await undo(['send', file, '--tenant', tenant], trial);
  const { status, stderr } = await undo(command(tenant, tenant), live, trial);
  assert.match(stderr, /has no users in the trial/);
  assert.equal(status, 2);
});

test("the plan and an operator's suspension return, but not the suspension of an erasure", async () => {
  const source = within(trial, 'org-plan');
  const stateOf = async (tenant) => {
    const { plan, suspended = false, erasing = false } = await live.call('tenant.get', { tenant });
    return { plan, isClosed: suspended || erasing };
  };
  await source('user.set', { user: 'gil' });
  await source('tenant.plan', { plan: 'pro' });
  await source('tenant.suspend', { erasing: true });

  const withOwnKey = await undo(command('org-plan', 'org-open'), await operate(live.server, 'own', 'org-open'), trial);
  assert.match(withOwnKey.stderr, /key for this tenant's family/);
  await assert.rejects(live.call('card', { tenant: 'org-open', user: 'gil' }), /not_found|no_such_user/);

  // Without the permission `users`, the run stops at the first profile.
  const key = trial.server.command('key', 'make', 'weak', '--tenant', 'org-*', '--rights', 'read,export,admin');
  assert.equal((await undo(command('org-plan', 'org-open'), live, { ...trial, key })).status, 2);
  assert.deepEqual(await stateOf('org-open'), { plan: 'pro', isClosed: true });
  assert.equal((await undo(command('org-plan', 'org-open'), live, trial)).status, 0);
  assert.deepEqual(await stateOf('org-open'), { plan: 'pro', isClosed: false });

  await live.call('tenant.suspend', { tenant: 'org-erasing', erasing: true });
  assert.match((await undo(command('org-plan', 'org-erasing'), live, trial)).stderr, /erasure .* has not finished/);
  await live.call('tenant.suspend', { tenant: 'org-held' });
  assert.match((await undo(command('org-plan', 'org-held'), live, trial)).stderr, /still suspended/);
  await source('tenant.suspend');
  await undo(command('org-plan', 'org-unpaid'), live, trial);
  for (const tenant of ['org-held', 'org-unpaid']) assert.equal((await stateOf(tenant)).isClosed, true, tenant);
});

test('outside a family, the operator resumes the copy', async () => {
  await trial.call('user.set', { tenant: 'org-listed', user: 'gil' });
  const own = await operate(live.server, 'listed', 'listed');
  const { status, stderr } = await undo(command('org-listed', 'listed'), own, trial);
  assert.equal(status, 0, stderr);
  assert.match(stderr, /still suspended; lift that with `parley tenant resume`/);
  assert.equal((await own.call('card', { user: 'gil' })).user, 'gil');
});

test('a guest keeps the mark', async () => {
  await trial.call('user.set', { tenant: 'org-guests', user: 'gil', guest: true });
  const { stderr } = await undo(command('org-guests', 'org-guests'), live, trial);
  assert.equal((await live.call('card', { tenant: 'org-guests', user: 'gil' })).guest, true, stderr);
});
