// A backend and the console handle a wave of reports, in a family of tenants on two shards.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { Cluster, parley, until } from '../lib/cluster.mjs';
import { UNLIMITED } from '../lib/cold.mjs';
import { startConsole } from '../lib/console.mjs';
import { slotOf } from '../lib/slots.mjs';

const FAMILIES = 'default org-*';
const WAVE = 1010; // more than one `report.resolve` closes
const STALKERS = Array.from({ length: 25 }, (_, i) => `stalker${i}`);
let cluster, family, one, two, desk, limited;

function command(...args) {
  const env = { ...process.env, PARLEY_CLUSTER_TENANTS: FAMILIES };
  return execFileSync(parley, [...args, '--data', cluster.data], { env, encoding: 'utf8', stdio: 'pipe' });
}

async function report(tenant, sender, to, reason = 'spam') {
  const { chat, seq } = await tenant.call('send', { as: sender, to, body: 'rude' });
  await tenant.call('report', { as: to, chat, seq, reason });
  return { chat, seq };
}

async function all(tenant, type) {
  const items = [];
  for await (const item of tenant.list(type)) items.push(item);
  return items;
}

const sendersOf = ({ reports }) => reports.map(({ sender }) => sender);
const gauges = () => [...cluster.metrics().matchAll(/^parley_store_open_reports\{.*\} (\d+)$/gm)].map(([, n]) => +n);
const counts = (total) => until(`the metric is ${total}`, () => gauges().reduce((a, b) => a + b, 0) === total);
const audited = (record) =>
  until(`the audit log has ${record}`, () => cluster.names().some((name) => cluster.log(name).includes(record)));

before(async () => {
  const env = { all: { ...UNLIMITED, CLUSTER_TENANTS: FAMILIES } };
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, env });
  const key = command('key', 'make', 'all', '--rights', 'read,send,manage,as,users,admin', '--tenant', 'org-*');
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  family = new Backend({ url: `http://127.0.0.1:${cluster.port}`, key });
  [one, two] = [family.tenant('org-1'), family.tenant('org-2')];
  await report(one, 'spammer', 'early', 'A THRÉAT to my family');
  let next = 1;
  const work = async () => {
    while (next < WAVE) await report(one, 'spammer', `user${next++}`);
  };
  await Promise.all(Array.from({ length: 8 }, work));
  await report(two, 'spammer', 'bob');
  for (const stalker of STALKERS) {
    await report(one, stalker, 'bob', 'threat');
    const now = Date.now();
    await until('the next report has a later time', () => Date.now() > now);
  }
  desk = await startConsole(cluster.data, '--moderate');
  limited = await startConsole(cluster.data, '--moderate', '--tenant', 'org-2');
});
after(async () => {
  await desk?.stop();
  await limited?.stop();
  await cluster.stop({ quiet: true });
});

test('the metric counts each open report once, also after a slot move and a restart', async () => {
  const total = WAVE + 1 + STALKERS.length;
  await counts(total);
  const [first] = gauges();
  const [, hashKey] = /hash_key = "(\w{32})"/.exec(readFileSync(join(cluster.data, 'cluster.conf'), 'utf8'));
  const slot = slotOf(hashKey, (await desk.reports())[0].chat);
  command('cluster', 'move-slots', '--to', slot < 2048 ? '1' : '0', '--slots', `${slot}-${slot}`);
  await until('both shards have counted again', () => gauges()[0] !== first && gauges()[0] + gauges()[1] === total);
  await cluster.term('store2');
  cluster.start('store2');
  await cluster.wait();
  await counts(total);
});

test('the console groups reports by sender, newest first, in pages', async () => {
  const first = await until('the console has reconnected', async () => {
    const page = await desk.get('/reports', { groups: 'on' });
    return page.unavailable.length === 0 && page;
  });
  assert.deepEqual([first.total, first.senders, first.pages], [WAVE + 26, 27, 2]);
  const last = await desk.get('/reports', { groups: 'on', page: 499 });
  assert.equal(last.page, 1);
  assert.deepEqual(
    [...sendersOf(first), ...sendersOf(last)],
    [...STALKERS.map((id) => `org-1/${id}`).reverse(), 'org-2/spammer', 'org-1/spammer'],
  );
  const { of_sender, reporters } = last.reports.at(-1);
  assert.deepEqual([of_sender.open, of_sender.latest_ms], [WAVE, reporters[0].ts_ms]);
  const oldest = await desk.get('/reports', { sender: 'org-1/spammer', page: 50 });
  assert.deepEqual([oldest.reports.length, oldest.reports.at(-1).reporters[0].user], [10, 'org-1/early']);
  assert.equal((await fetch(`${desk.origin}/reports?page=500`, { headers: desk.headers })).status, 404);
});

test('the console searches in reasons, and filters by tenant within --tenant', async () => {
  const { reports, total } = await desk.get('/reports', { groups: 'on', text: 'threat to' });
  assert.deepEqual([total, reports[0].of_sender.matching, reports[0].of_sender.open], [1, 1, WAVE]);
  assert.deepEqual(sendersOf(await desk.get('/reports', { tenant: 'org-2' })), ['org-2/spammer']);
  assert.deepEqual(sendersOf(await limited.get('/reports', { tenant: 'org-*' })), ['org-2/spammer']);
  for (const query of [{ tenant: 'org-1' }, { sender: 'org-1/spammer' }])
    assert.deepEqual(await limited.reports(query), []);
  assert.equal(
    await (await fetch(`${desk.origin}/reports?tenant=A`, { headers: desk.headers })).text(),
    'invalidTenant',
  );
});

test("the console counts a sender's reasons, also those that a search hides", async () => {
  const [{ of_sender }] = await desk.reports({ groups: 'on', text: 'threat to' });
  assert.deepEqual(Object.fromEntries(Object.values(of_sender.reasons).map(({ text, count }) => [text, count])), {
    spam: WAVE - 1,
    'A THRÉAT to my family': 1,
  });
});

test('the console shows a ban without the code, and its reason only with the code and within --tenant', async () => {
  await one.call('user.ban', { user: 'stalker24', reason: 'threats', untilMs: Date.UTC(2100, 0, 1) });
  const user = 'org-1/stalker24';
  const { ts_ms, ...ban } = (await desk.get('/user/ban', { user })).ban;
  assert.deepEqual(ban, { until_ms: Date.UTC(2100, 0, 1), reason: 'threats' });
  const locked = await fetch(`${desk.origin}/user/ban?user=${user}`, { headers: { 'X-Console-Key': desk.key } });
  for (const response of [await locked.json(), await limited.get('/user/ban', { user })])
    assert.deepEqual(response.ban, { ts_ms, until_ms: ban.until_ms });
  for (const other of ['org-1/stalker2', 'org-1/stalker240', 'org-2/stalker24'])
    assert.equal((await desk.get('/user/ban', { user: other })).ban, undefined);
  const [newest, second] = await desk.reports({ groups: 'on' });
  assert.deepEqual([newest.of_sender.banned, second.of_sender.banned], [true, false]);
});

test("the console lists a tenant's bans from all shards in pages, with the code and within --tenant", async () => {
  const users = Array.from({ length: 60 }, (_, i) => `banned${i}`);
  await two.call('user.set', { user: 'banned7', name: 'Seven' });
  await Promise.all(users.map((user) => two.call('user.ban', { user, reason: 'fraud' })));
  const first = await limited.get('/list/bans');
  const last = await limited.get('/list/bans', { after: first.next });
  assert.deepEqual([first.tenant, first.items.length, last.next], ['org-2', 50, undefined]);
  const items = [...first.items, ...last.items];
  assert.deepEqual(items.map(({ id }) => id).sort(), users.map((user) => `org-2/${user}`).sort());
  const { name, reason, until_ms } = items.find(({ id }) => id === 'org-2/banned7');
  assert.deepEqual([name, reason, until_ms], ['Seven', 'fraud', 0]);
  for (const [query, headers, status] of [
    ['tenant=org-1', limited.headers, 400],
    ['after=1.x', limited.headers, 400],
    ['', { 'X-Console-Key': limited.key }, 403],
  ])
    assert.equal((await fetch(`${limited.origin}/list/bans?${query}`, { headers })).status, status);
  await Promise.all(users.map((user) => two.call('user.ban', { user, off: true })));
  assert.equal((await limited.get('/user/ban', { user: 'org-1/stalker24' })).exists, undefined);
});

test('an action on a user needs the code, --moderate and POST, and obeys --tenant', async (t) => {
  const reader = await startConsole(cluster.data);
  t.after(reader.stop);
  const query = { user: 'org-1/stalker24', latest_ms: Date.UTC(2100, 0, 1) };
  for (const route of ['ban-and-clean', 'lift-ban', 'close-reports']) {
    assert.equal(await desk.act(route, query, { 'X-Console-Code': '' }), '403 wrongCode');
    assert.equal(await desk.act(route, query, { Origin: 'null' }), '403 otherSite');
    assert.equal(await reader.act(route, query), '403 readOnly');
    assert.equal(await limited.act(route, query), '403 otherTenant');
    assert.equal(await desk.act(route, { ...query, user: 'no id' }), '400 invalid user ID');
    assert.equal((await fetch(`${desk.origin}/user/${route}`, { headers: desk.headers })).status, 405);
  }
  const [newest] = await desk.reports();
  assert.equal(await limited.close(newest, { ban: 'on' }), '403 otherTenant');
  assert.deepEqual([newest.sender, newest.of_sender.banned], [query.user, true]);

  assert.equal(await desk.act('lift-ban', query), '200');
  assert.deepEqual(await all(one, 'user.bans'), []);
  await audited('action=unban on=org-1/stalker24 result=done');
});

test("the console closes a sender's reports, except those that have arrived since it listed them", async () => {
  const user = 'org-1/stalker0';
  const [{ chat, seq, of_sender }] = await desk.reports({ sender: user });
  await report(one, 'stalker0', 'cat');
  const response = await desk.act('close-reports', { user, latest_ms: of_sender.latest_ms });
  assert.match(response, /^200 \{"closed":1,/);
  assert.deepEqual(
    (await desk.reports({ sender: user })).map(({ reporters }) => reporters[0].user),
    ['org-1/cat'],
  );
  await audited(`action=report-done on=${chat}#${seq} result=done`);
});

for (const [name, user, banAndClean] of [
  [
    'the console',
    'stalker2',
    async (user) => assert.equal(await desk.act('ban-and-clean', { user: `org-1/${user}` }), '200'),
  ],
  ["a family's key", 'stalker3', (user) => one.call('user.ban', { user, deleteMessages: true })],
])
  test(`${name} bans and cleans in one tenant, and the reports stay open`, async () => {
    const send = (tenant) => tenant.call('send', { as: user, to: 'dan', body: 'rude' });
    const isDeleted = async (tenant, { chat, seq }) =>
      (await tenant.call('history', { as: 'dan', chat })).messages.find((message) => message.seq === seq).deleted;
    const [here, elsewhere] = [await send(one), await send(two)];
    const { chat } = await one.call('chat.create', { as: user, name: 'Spam' });
    await one.call('chat.rules', { as: user, chat, join: 'anyone', listed: 'on' });
    const rooms = () => all(one, 'chat.browse');
    await until('the room is listed', async () => (await rooms()).length === 1);
    await banAndClean(user);
    await until('the user is cleaned', async () => (await isDeleted(one, here)) && (await rooms()).length === 0);
    assert.ok(!(await isDeleted(two, elsewhere)));
    assert.deepEqual([(await all(one, 'user.bans')).map((ban) => ban.user), await all(two, 'user.bans')], [[user], []]);
    assert.equal((await desk.reports({ sender: `org-1/${user}` }))[0].body, 'rude');
    await audited(
      name === 'the console' ? `ban-and-clean on=org-1/${user} result=done` : `user.ban on=${user} result=200`,
    );
    await one.call('user.ban', { user, off: true });
    assert.deepEqual(await all(one, 'user.bans'), []);
  });

test("the console keeps an existing ban's reason when it bans and cleans", async () => {
  await one.call('user.ban', { user: 'stalker4', reason: 'Case 17', untilMs: Date.UTC(2100, 0, 1) });
  assert.equal(await desk.act('ban-and-clean', { user: 'org-1/stalker4' }), '200');
  const [{ reason, untilMs }] = await all(one, 'user.bans');
  assert.deepEqual([reason, untilMs], ['Case 17', undefined]);
  await one.call('user.ban', { user: 'stalker4', off: true });
});

test('`parley reports --user` lists one sender, and rejects other targets beside it', () => {
  assert.equal(command('reports', '--user', 'stalker1', '--tenant', 'org-1').match(/^org-1\//gm).length, 1);
  assert.throws(() => command('reports', '--user', 'spammer', '--tenant', 'org-*', '--done'), /a single tenant/);
  assert.throws(() => command('reports', '--user', 'spammer', 'org-1/g:a', '1', '--done'), /cannot be used together/);
});

test('report.resolve rejects an invalid user or cursor, and a user beside a message', async () => {
  for (const [fields, message] of [
    [{ user: 'no id' }, /^user: /],
    [{ user: 'spammer', chat: 'g:a', seq: 1 }, /^user: cannot be combined/],
    [{ user: 'spammer', after: '1000' }, /^after: /],
  ])
    await assert.rejects(one.call('report.resolve', fields), { name: 'invalid', message });
});

test("report.resolve closes one sender's reports on all shards, in bounded steps and within the tenant", async () => {
  let requests = 0;
  const counting = {
    call(...request) {
      requests++;
      return one.call(...request);
    },
  };
  assert.equal(await Backend.prototype.resolveReports.call(counting, 'spammer'), WAVE);
  assert.ok(requests > 1);
  assert.deepEqual((await all(one, 'reports')).map(({ message }) => message.sender).sort(), [...STALKERS].sort());
  assert.equal((await all(two, 'reports')).length, 1);
  assert.equal(await one.resolveReports('spammer'), 0);
  await audited('action=report.resolve on=spammer result=200');
  await counts(STALKERS.length + 1);
});

test("a review's ban leaves a permanent ban unchanged, and keeps the reason of a temporary one", async (t) => {
  const moderator = await startConsole(cluster.data, '--moderate');
  t.after(moderator.stop);
  const tenant = family.tenant('org-review');
  for (const [user, untilMs] of [
    ['forever', undefined],
    ['awhile', Date.UTC(2100, 0, 1)],
  ]) {
    const id = `org-review/${user}`;
    await report(tenant, user, 'bob');
    await tenant.call('user.ban', { user, reason: 'fraud', untilMs });
    const before = (await moderator.get('/user/ban', { user: id })).ban;
    const [open] = await moderator.reports({ sender: id });
    assert.equal(await moderator.close(open, { ban: 'on' }), '200');
    const { ban } = await moderator.get('/user/ban', { user: id });
    assert.deepEqual(ban, { ts_ms: untilMs ? ban.ts_ms : before.ts_ms, until_ms: 0, reason: 'fraud' });
  }
});
