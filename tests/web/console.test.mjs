// Tests the page of `parley console`. Screenshots are saved to build/screens/ for manual review.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import {
  archiveOf,
  backupOf,
  increases,
  parseMetrics,
  quantile,
  scaleTop,
  sum,
  sumByNode,
  verdictOf,
} from '../../web/console/figures.js';
import { run, tempDir } from '../lib/cluster.mjs';
import { startConsole } from '../lib/console.mjs';
import { findings } from './axe.mjs';
import { base, browser, call, data, hang, parley, token, until } from './lib.mjs';

process.env.PARLEY_MEDIA_FREE_MIN_MIB = '1';

const MARKUP = '<img src=x onerror=alert(1)> "quoted" \\ مرحبا\nsecond line';
let server, url, page;

after(() => server?.stop());

async function report(body, reason) {
  const { chat, seq } = await call(token('ann'), 'send', { to: 'bob', body, client_msg_id: randomUUID() });
  await call(token('bob'), 'report', { chat, seq, reason });
  return `default/${chat} ${seq}`;
}

async function open(address, options) {
  const opened = await browser.newPage(options);
  opened.problems = [];
  opened.on('pageerror', (error) => opened.problems.push(String(error)));
  opened.on('console', (line) => line.text().includes('Content Security') && opened.problems.push(line.text()));
  await opened.goto(address);
  return opened;
}

const shows = (on, selector, hasText) => on.locator(selector, { hasText }).first().waitFor();
const view = (on, name) => on.click(`[data-view=${name}]`);
async function shoot(on, name) {
  await on.evaluate(() => scrollTo(0, 0));
  await on.screenshot({ path: `build/screens/console-${name}.png`, fullPage: true });
}

test('the verdict is Down only if a tier or the leader of a shard in use is missing', () => {
  const verdict = (down, shards, problems = ['a problem']) => {
    const nodes = ['edge1', 'edge2', 'router1'].map((name) => ({ role: name.slice(0, -1), up: !down.includes(name) }));
    return verdictOf({ nodes, problems, shards: shards.map(([leader, slots], shard) => ({ shard, leader, slots })) });
  };
  const led = ['store1', 128];
  assert.equal(verdict([], [led], []), 'healthy');
  assert.equal(verdict(['edge1'], [led]), 'degraded');
  assert.equal(verdict([], [led, ['', 0]]), 'degraded');
  assert.equal(verdict(['edge1', 'edge2'], [led]), 'down');
  assert.equal(verdict(['router1'], [led]), 'down');
  assert.equal(verdict([], [led, ['', 128]]), 'down');
  assert.equal(verdict([], [['', 0]]), 'down');
});

test('chart figures have round scales, survive a restart, and do not show missing data as zero', () => {
  assert.deepEqual([0, 0.3, 2.1, 9, 10, 11, 450, 2000].map(scaleTop), [2, 2, 4, 10, 10, 20, 600, 2000]);
  const before = parseMetrics('n{node="a"} 10\nn{node="b"} 50\n');
  assert.equal(sum(increases(parseMetrics('n{node="a"} 14\nn{node="b"} 3\nn{node="c"} 99\n'), before, 'n')), 7);
  assert.equal(sum(increases(parseMetrics(''), before, 'n')), NaN);
  const buckets = parseMetrics('h{le="1"} 5\nh{le="10"} 9\nh{le="+Inf"} 10\n').get('h');
  assert.deepEqual(
    [0.5, 0.9, 0.99].map((part) => quantile(buckets, part)),
    [1, 10, Infinity],
  );
});

test('the samples of a metric are summed for each node', () => {
  const samples = parseMetrics('n{node="a",peer="x"} 1\nn{node="b"} 0\nn{node="a",peer="y"} 2\n').get('n');
  assert.deepEqual(Object.fromEntries(sumByNode(samples)), { a: 3, b: 0 });
});

test('the last backup is that of the shard that has waited longest, and is overdue only with an expected age', () => {
  const started = (shard, seconds) => `parley_store_backup_timestamp_seconds{shard="${shard}"} ${seconds}\n`;
  const times = started(0, 90) + started(1, 10) + started(1, 50);
  const withAge = (seconds) => parseMetrics(`${times}parley_store_backup_max_age_seconds{shard="0"} ${seconds}\n`);
  assert.deepEqual(backupOf(withAge(0), 100000), { started: 50000, isOverdue: false });
  assert.equal(backupOf(withAge(60), 100000).isOverdue, false);
  assert.equal(backupOf(withAge(40), 100000).isOverdue, true);
  assert.deepEqual(backupOf(parseMetrics(''), 100000), { started: NaN, isOverdue: false });
});

const archiveMetrics = (node, values) =>
  Object.entries({ expected: 1, running: 1, timestamp_seconds: 9, lag_seconds: 4, problem: 0, ...values })
    .map(([name, value]) => `parley_store_archive_${name}{node="${node}"} ${value}\n`)
    .join('');

test('the state of the archive is the worst that a leader reports', () => {
  const cluster = { shards: [{ leader: 'a' }, { leader: 'b' }] };
  const follower = archiveMetrics('c', { lag_seconds: 999, running: 0, problem: 2 });
  const state = (a, b) => archiveOf(cluster, parseMetrics(archiveMetrics('a', a) + archiveMetrics('b', b) + follower));
  assert.deepEqual(state({}, { lag_seconds: 7 }), { lag: 7, isRunning: true, problems: [] });
  assert.deepEqual(state({ running: 0 }, { timestamp_seconds: 0, problem: 1 }), {
    lag: NaN,
    isRunning: false,
    problems: [1],
  });
  assert.equal(state({ expected: 0 }, { expected: 0 }), undefined);
});

test('the console shows a verdict, chart scales, versions and disk use', async () => {
  server = await startConsole(data);
  ({ url } = server);
  page = await open(url);
  await shows(page, '#verdict', 'Healthy');
  await shows(page, '#backup', 'No complete backup is recorded.');
  await run(parley, ['backup', '--data', data, '--to', tempDir('console')], { stdio: 'ignore' }).ended;
  await shows(page, '#backup', 'Last complete backup: ');
  const chart = page.locator('figure', { hasText: 'Pending push notifications' });
  assert.deepEqual(await chart.locator('.console-y span').allTextContents(), ['2', '1', '0']);
  assert.deepEqual(await chart.locator('.console-x span').allTextContents(), ['5 min ago', 'now']);
  assert.match(await chart.locator('path + path').getAttribute('d'), /^M[\d.]+ 100\.00/);

  const headers = { 'X-Console-Key': new URL(url).hash.slice(1) };
  const [{ version, commit }] = (await (await fetch(new URL('/cluster', url), { headers })).json()).nodes;
  const build = commit ? `${version}+${commit}` : version;
  assert.equal(await page.$eval('#top', (top) => getComputedStyle(top).backgroundColor), 'rgb(255, 255, 255)');
  assert.equal(await page.textContent('#versions'), `Version: ${build}`);
  const store = await page.locator('#nodes tr', { hasText: 'store1' }).textContent();
  assert.ok(store.includes(build), store);
  assert.match(store, /[1-9]\d*% used, [\d.,]+ [MGT]iB free/);
});

test("the console shows the archive's lag and problem", async () => {
  assert.ok(await page.locator('#archive').isHidden());
  const archived = await open(url);
  const body = `${archiveMetrics('store1', { lag_seconds: 180, problem: 4 })}parley_store_backup_timestamp_seconds{} 0\n`;
  await archived.route('**/metrics', (route) => route.fulfill({ body }));
  await shows(archived, '#archive', /^Archive lag: 3 min.* The archive is damaged/);
  assert.ok(await archived.locator('#backup').isHidden());
  await archived.close();
});

test('reported messages are listed as text, newest first', async () => {
  await view(page, 'reports');
  await shows(page, '#reports-state', 'No open reports.');
  await report(`${'Buy now! '.repeat(50)}The end`, 'spam');
  const id = await report(MARKUP, '<b>rude</b>');
  await page.press('#refresh', 'Enter');
  await shows(page, '#reports-state', 'Open reports: 2.');
  await shows(page, '#report-badge', '2');
  await shows(page, '#reports h3', 'default/ann 2 open');
  assert.deepEqual(await page.locator('#reports button').allTextContents(), ['Show all 2', 'Review']);
  await page.getByRole('button', { name: 'Show all 2' }).click();
  await shows(page, '#reports', 'Buy now!');
  const [newest, long] = await page.locator('#reports ul > li').all();
  assert.equal(await newest.locator('blockquote').textContent(), MARKUP);
  assert.equal(await newest.locator('code').first().textContent(), id);
  assert.match(await newest.textContent(), /^Direct chat.*Reported by default\/bob: <b>rude<\/b>/s);
  assert.doesNotMatch(await long.innerText(), /The end/);
  await long.locator('summary').press('Enter');
  assert.match(await long.innerText(), /The end/);
});

test('a report shows the version that was reported after an edit', async () => {
  const { chat, seq } = await call(token('ann'), 'send', { to: 'bob', body: 'harmless', client_msg_id: randomUUID() });
  await call(token('bob'), 'report', { chat, seq });
  await call(token('ann'), 'message.edit', { chat, seq, body: MARKUP, client_msg_id: randomUUID() });
  await call(token('bob'), 'report', { chat, seq });
  await page.press('#refresh', 'Enter');
  await shows(page, '#reports', 'harmless');
  assert.deepEqual(await page.locator('#reports ul > li:first-child blockquote').allTextContents(), [
    'harmless',
    MARKUP,
  ]);
});

async function unlock(on, code) {
  await on.fill('#code', code);
  await on.press('#code', 'Enter');
}

test('without --moderate, a review shows the conversation and no action', async () => {
  await page.locator('#reports button').first().click();
  await page.click('#code-cancel');
  await shows(page, '#context-state', 'This needs the code');
  await page.click('#review-unlock');
  await unlock(page, server.code);
  await shows(page, '#context', 'Buy now!');
  await shows(page, '#read-only', /--moderate, or run parley reports default\/d:\w+ \d+ --done/);
  assert.ok(await page.locator('#decision').isHidden());
  await page.keyboard.press('Escape');
});

test('with --moderate and the code, a report is closed, its message deleted and its sender banned', async (t) => {
  const [eve, dan] = [token('eve', '<i>Eve</i>'), token('dan', 'Dan Okafor')];
  const send = (by, type, fields) => call(by, type, { client_msg_id: randomUUID(), ...fields });
  await call(dan, 'profile', { name: 'Dan Okafor' });
  const { chat } = await send(dan, 'chat.create', { name: '<u>Hiking</u>', members: ['eve'] });
  await send(dan, 'send', { chat, body: 'Who is coming on Saturday?' });
  await send(dan, 'message.delete', await send(dan, 'send', { chat, body: 'Oops' }).then(({ seq }) => ({ chat, seq })));
  const { seq } = await send(eve, 'send', { chat, body: MARKUP });
  await send(dan, 'send', { chat, body: 'Please stop.' });
  await call(dan, 'report', { chat, seq, reason: 'spam' });
  const moderator = await startConsole(data, '--moderate');
  t.after(moderator.stop);

  const desk = await open(moderator.url);
  const item = desk.locator('#reports > li', { hasText: '<u>Hiking</u>' });
  assert.match(await item.textContent(), /<i>Eve<\/i> default\/eve.*Reported by Dan Okafor default\/dan: spam/s);
  await item.getByRole('button', { name: 'Review' }).click();
  await unlock(desk, moderator.key);
  await shows(desk, '#code-state', 'This is not the code.');
  assert.ok(await desk.locator('#decision').isHidden());
  assert.deepEqual(await findings(desk), []);
  await desk.screenshot({ path: 'build/screens/console-review-locked.png' });
  await unlock(desk, `code  ${moderator.code}`);
  await shows(desk, '#context', 'Deleted message');
  const bodies = await desk.locator('#context blockquote').allTextContents();
  assert.deepEqual(bodies, ['Who is coming on Saturday?', MARKUP, 'Please stop.']);
  await desk.getByLabel('Delete the message').check();
  await desk.getByLabel('Permanently ban <i>Eve</i>').check();
  for (const [width, colorScheme] of [
    [360, 'light'],
    [360, 'dark'],
    [1200, 'dark'],
    [1200, 'light'],
  ]) {
    await desk.setViewportSize({ width, height: 800 });
    await desk.emulateMedia({ colorScheme });
    assert.ok(await desk.$eval('#review', (dialog) => dialog.scrollWidth <= dialog.clientWidth));
    assert.deepEqual(await findings(desk), []);
    await desk.screenshot({ path: `build/screens/console-review-${width}-${colorScheme}.png` });
  }

  await desk.getByRole('button', { name: 'Close report', exact: true }).click();
  await shows(desk, '#reports-outcome', 'The report is closed. The message is deleted. The sender is banned.');
  await item.waitFor({ state: 'detached' });
  assert.ok((await call(dan, 'history', { chat })).messages.find((message) => message.seq === seq).deleted);
  await desk.locator('#reports ul button').first().click(); // needs no code, and inherits no choice
  await shows(desk, '#context', 'Buy now!');
  assert.equal(await desk.locator('#decision :checked').count(), 0);
  assert.deepEqual(desk.problems, []);
  await desk.close();
});

test('a review shows the reported photo, and a reply within its thread', async () => {
  const send = (user, fields) => call(token(user), 'send', { client_msg_id: randomUUID(), ...fields });
  const { chat, seq: root } = await send('fay', { to: 'gus', body: 'Holiday photos' });
  for (let i = 1; i <= 7; i++) await send('gus', { chat, body: `reply ${i}`, reply_to: root, thread_only: true });
  await send('fay', { chat, body: 'Unrelated' });
  async function upload(name, body) {
    const file = { content_type: 'image/png', size: body.length };
    const { url, ref } = await call(token('fay'), 'upload', { chat, ...file });
    await fetch(new URL(url, base), { method: 'PUT', body, headers: { 'Content-Type': file.content_type } });
    return { ref, name, ...file };
  }
  const attachments = [
    await upload('icon.png', readFileSync('web/app/settings/icon-192.png')),
    await upload('text.png', Buffer.from('no photo')),
  ];
  const { seq } = await send('fay', { chat, body: 'Look', attachments, reply_to: root, thread_only: true });
  await call(token('gus'), 'report', { chat, seq });

  const desk = await open(url);
  await view(desk, 'reports');
  await desk.locator('#reports > li', { hasText: 'icon.png' }).getByRole('button').click();
  await unlock(desk, server.code);
  await shows(desk, '#photos', 'text.png: This browser cannot display the file.');
  assert.equal(await desk.getByRole('img', { name: 'icon.png' }).evaluate((photo) => photo.naturalWidth), 192);
  assert.match(await desk.textContent('#thread'), /Holiday photos.*Earlier replies.*reply 3.*reply 7.*reported.*Look/s);
  assert.doesNotMatch(await desk.textContent('#review'), /Unrelated/);
  assert.deepEqual([...(await findings(desk)), ...desk.problems], []);
  for (const width of [360, 1100]) {
    await desk.setViewportSize({ width, height: 1200 });
    await desk.screenshot({ path: `build/screens/console-photo-${width}.png` });
  }
  await desk.close();
});

test("an encrypted message shows the reporter's unverified text instead of ciphertext", async () => {
  const sealed = await open('about:blank');
  await sealed.route(/\/reports\?/, async (route) => {
    const json = await (await route.fetch()).json();
    const reporters = [{ user: 'default/bob', reason: '', ts_ms: 1, text: 'an insult', versions: ['s.cipher2'] }];
    await route.fulfill({
      json: { ...json, reports: [{ ...json.reports[0], encrypted: true, body: 's.cipher', reporters }] },
    });
  });
  await sealed.goto(url.replace('#', '?view=reports#'));
  await shows(sealed, '#reports', /Encrypted message.*cannot verify:an insult/);
  assert.doesNotMatch(await sealed.textContent('#reports'), /cipher/);
  await sealed.close();
});

test('the user lookup shows its result, or what is wrong with the ID', async () => {
  await view(page, 'users');
  await page.fill('#user', 'not an id');
  await page.press('#user', 'Enter');
  await shows(page, '#lookup-state', 'not a valid user ID');
  await page.fill('#user', 'nobody');
  await page.press('#user', 'Enter');
  await shows(page, '#ban-state', 'default/nobody No such user');
  await page.fill('#user', 'ann');
  await page.press('#user', 'Enter');
  await shows(page, '#lookup-state', 'No active sessions.');
  assert.match(await page.innerText('#push'), /no device of this user is registered/);
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'desktop');
});

test('the message lookup asks for the code again after a reload, and shows a verdict', async () => {
  await page.reload();
  await page.fill('#message-from', 'ann');
  await page.fill('#message-at', '4 minutes ago');
  await page.press('#message-at', 'Enter');
  await unlock(page, server.code);
  await shows(page, '#message-result', /default\/bob\s+never logged in/);
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'message');
});

test('the list of tenants leads to their users and chats', async () => {
  const press = (name) => page.getByRole('button', { name, exact: true }).click();
  await press('Tenants');
  await press('Chats: default');
  await shows(page, '#directory', 'Direct');
  await press('Users');
  await press('Look up: default/bob');
  await shows(page, '#lookup-state', 'No active sessions.');
  await shows(page, '#ban-state', 'default/bob Has never logged in or written Not banned');
  assert.equal(await page.inputValue('#user'), 'default/bob');
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'directory');
});

async function openDesk(t) {
  const moderator = await startConsole(data, '--moderate');
  t.after(moderator.stop);
  const desk = await open(moderator.url);
  t.after(() => desk.close());
  return { moderator, desk, press: (name) => desk.getByRole('button', { name, exact: true }).click() };
}

test('a moderator finds a sender, bans and cleans, closes the reports, and lifts the ban', async (t) => {
  async function reportOf(sender, to, reason) {
    const { chat, seq } = await call(token(sender), 'send', { to, body: 'Cheap coins', client_msg_id: randomUUID() });
    await call(token(to), 'report', { chat, seq, reason });
    return { chat, seq };
  }
  const spam = await reportOf('raider', 'hal', 'Scam');
  await reportOf('raider', 'ida', 'other');
  for (let i = 0; i < 20; i++) await reportOf(`sender${i}`, `reader${i}`, 'other');
  const { moderator, desk, press } = await openDesk(t);
  const isDeleted = async () =>
    (await call(token('hal'), 'history', { chat: spam.chat })).messages.find(({ seq }) => seq === spam.seq).deleted;

  await shows(desk, '#page-number', 'Page 1 of 2');
  assert.doesNotMatch(await desk.textContent('#reports'), /raider/);
  await press('Older');
  await shows(desk, '#reports h3', 'default/raider 2 open');
  await desk.fill('#report-text', 'scam');
  await press('Search');
  await shows(desk, '#reports h3', 'default/raider 1 of 2 open');

  await press('Ban and clean: default/raider');
  await unlock(desk, moderator.code);
  await shows(desk, '#confirm', /default\/raider.*cannot be undone/s);
  assert.deepEqual(await findings(desk), []);
  await desk.keyboard.press('Enter'); // the focus is on Cancel
  assert.equal((await moderator.get('/user/ban', { user: 'raider' })).ban, undefined);
  await press('Ban and clean: default/raider');
  await press('Ban and clean');
  await shows(desk, '#reports h3', '1 of 2 open Banned');
  await until('the message is deleted', isDeleted);
  assert.deepEqual(await findings(desk), []);

  await press('Close reports: default/raider');
  await shows(desk, '#confirm', 'Open reports: 2, including');
  await press('Close reports');
  await shows(desk, '#reports-outcome', 'default/raider: Closed reports: 2.');
  await shows(desk, '#reports-state', 'No open report matches.');

  await view(desk, 'users');
  await desk.fill('#user', 'raider');
  await press('Look up');
  await shows(desk, '#standing', /Banned permanently on .* Reason: Banned and cleaned/);
  await press('Lift ban: default/raider');
  await press('Lift ban');
  await shows(desk, '#ban-state', 'Not banned');
  assert.deepEqual([...(await findings(desk)), ...desk.problems], []);
});

test('Users says who a user is, lists bans, and follows a ban in Reports', async (t) => {
  const rex = token('rex', 'Rex Stone');
  await call(rex, 'profile', { name: 'Rex Stone' });
  for (const [body, reason] of [
    ['I will stab you', 'Threat'],
    ['Buy a watch', 'spam'],
    ['Buy two watches', 'Spam'],
  ]) {
    const { chat, seq } = await call(rex, 'send', { to: 'joe', body, client_msg_id: randomUUID() });
    await call(token('joe'), 'report', { chat, seq, reason });
  }
  const { moderator, desk, press } = await openDesk(t);
  await view(desk, 'users');
  await desk.fill('#user', 'Rex');
  await press('Look up');
  await shows(desk, '#ban-state', 'No such user');
  assert.deepEqual(await desk.locator('#user-actions button').allTextContents(), ['Show reports']);
  await shoot(desk, 'no-such-user');
  await desk.fill('#user', 'rex');
  await press('Look up');
  await shows(desk, '#ban-state', 'Rex Stone default/rex Not banned');
  await press('Banned users');
  await unlock(desk, moderator.code);
  await shows(desk, '#directory', 'default/eve');

  await press('Show reports');
  await shows(desk, '#sender-filter', 'Only reports about default/rex');
  await press('Ban and clean: default/rex');
  await press('Ban and clean');
  await shows(desk, '#reports h3', '3 open Banned');
  await shoot(desk, 'one-sender');
  await desk.goBack();
  await shows(desk, '#ban-state', /default\/rex Banned$/);
  await shows(desk, '#directory', /default\/rexRex Stone.*PermanentBanned and cleaned/);
  assert.deepEqual(await findings(desk), []);
  await shoot(desk, 'bans');
  await press('Lift ban: default/rex');
  await shows(desk, '#confirm-user', 'Rex Stone default/rex');
  await press('Lift ban');
  await shows(desk, '#ban-state', 'Not banned');
  await shows(desk, '#directory-state', 'Banned users (default): 1');
  assert.deepEqual(desk.problems, []);
});

test('no filter of the reports is hidden, and Back returns to the previous list', async (t) => {
  const { desk, press } = await openDesk(t);
  const rex = desk.locator('#reports > li', { hasText: 'default/rex' });
  await rex.waitFor();
  assert.deepEqual(await rex.locator('.console-reasons .console-tag').allTextContents(), ['spam × 2', 'Threat × 1']);
  await press('Older');
  await shows(desk, '#page-number', 'Page 2 of 2');
  await desk.goBack();
  await shows(desk, '#page-number', 'Page 1 of 2');

  await desk.fill('#report-text', 'watch');
  await press('Search');
  await shows(desk, '#reports-state', 'Matching reports: 2.');
  await press('Show all 2');
  await shows(desk, '#reports', 'Buy a watch');
  await desk.fill('#report-text', 'sender19');
  await press('Search');
  await shows(desk, '#reports h3', 'default/sender19');
  assert.ok(await desk.locator('#sender-filter').isHidden());
  await desk.goBack();
  await shows(desk, '#reports', 'Buy a watch');
  await shows(desk, '#sender-filter', 'default/rex');
  assert.equal(await desk.inputValue('#report-text'), 'watch');

  await view(desk, 'users');
  await view(desk, 'reports');
  await desk.getByRole('button', { name: 'Show all 2' }).waitFor();
  await desk.fill('#report-text', '');
  await shows(desk, '#reports-state', 'Open reports: ');
  assert.deepEqual(desk.problems, []);
});

test('a full chat has a warning, which leads to its reports', async (t) => {
  const { moderator, desk, press } = await openDesk(t);
  const [{ chat: id }] = await moderator.reports({ sender: 'default/rex' });
  await desk.route(/\/reports\?/, async (route) => {
    const json = await (await route.fetch()).json();
    const full_chats = [
      { id, name: 'Town square', open: 500 },
      { id, open: 100, sender: 'default/rex' },
    ];
    await route.fulfill({ json: { ...json, full_chats } });
  });
  await press('Refresh');
  await shows(desk, '#full-chats', /Town square.*This chat is full, with 500 open reports/);
  await shows(desk, '#full-chats', 'default/rex: This chat has 100 open reports about this sender.');
  await press(`Show reports: ${id} default/rex`);
  await shows(desk, '#filtered-sender', 'default/rex');
  await press(`Show reports: ${id}`);
  await shows(desk, '#reports-state', 'Matching reports: 3.');
  assert.deepEqual(await findings(desk), []);
  await shoot(desk, 'full-chat');
  await desk.setViewportSize({ width: 360, height: 740 });
  assert.equal(await desk.evaluate(() => document.documentElement.scrollWidth), 360);
  await shoot(desk, 'full-chat-phone');
});

test('a degraded cluster with mixed versions fits a dark phone screen in Arabic', async () => {
  const phone = await open('about:blank', { locale: 'ar', colorScheme: 'dark', viewport: { width: 360, height: 740 } });
  await phone.route('**/cluster', async (route) => {
    const json = await (await route.fetch()).json();
    Object.assign(json.nodes[0], { version: '0.0.9', commit: '' });
    json.nodes.push({ name: 'edge2', role: 'edge', up: false, version: '', commit: '' });
    await route.fulfill({ json: { ...json, problems: ['edge2 is down'], warnings: ['edge1 is slow'] } });
  });
  await phone.goto(url);
  await shows(phone, '#verdict', 'متدهور');
  assert.deepEqual(await phone.locator('#problems li').allTextContents(), ['edge2 is down', 'edge1 is slow']);
  assert.match(await phone.textContent('#versions'), /بإصدارات مختلفة: 0\.0\.9, \d/);
  assert.deepEqual(await phone.evaluate(() => [document.dir, document.documentElement.scrollWidth]), ['rtl', 360]);
  assert.deepEqual([...(await findings(phone)), ...phone.problems], []);
  await shoot(phone, 'phone');
  await view(phone, 'reports');
  await shows(phone, '#reports', 'Cheap coins');
  assert.equal(await phone.evaluate(() => document.documentElement.scrollWidth), 360);
  assert.deepEqual(await findings(phone), []);
  await shoot(phone, 'phone-reports');
  await phone.unrouteAll({ behavior: 'ignoreErrors' });
  await phone.close();
});

test('the verdict is Down while the server does not respond, and Unknown once the console has stopped', async () => {
  hang(true);
  try {
    await shows(page, '#verdict', 'Down');
    await view(page, 'reports');
    await shows(page, '#reports-state', 'No response from: Shard 0.');
    await view(page, 'cluster');
    await shows(page, '#shards', 'No leader');
    await shoot(page, 'down');
  } finally {
    hang(false);
  }
  await server.stop();
  await shows(page, '#unreachable', 'Cannot reach parley console');
  assert.equal(await page.title(), 'Unknown – parley console');
  assert.deepEqual(page.problems, []);
});
