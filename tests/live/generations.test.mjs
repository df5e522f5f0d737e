// Tests that `parley serve` keeps to one history: an emptied directory, copies that have not started, and an original
// that returns after its copy has adopted the files. long/drill_recovery.test.mjs covers clusters.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { freePort, parley, tempDir } from '../lib/cluster.mjs';
import { attempt, command } from '../lib/cold.mjs';
import { commandsOf, runAsWritten } from '../lib/drill.mjs';
import { fakeTime } from '../lib/fake_time.mjs';
import { Server } from '../lib/server.mjs';

const store = (site) => join(site.data, 'store1');
const record = (site) => `${store(site)}.generation`;
const claim = (site) => join(site.data, 'media/parley.owner');
const coldClaim = ({ data }) =>
  join(
    data,
    'cold',
    readdirSync(join(data, 'cold')).find((name) => name.endsWith('.0')),
  );
const offline = (...words) => execFileSync(parley, ['store', ...words], { stdio: 'pipe' });

async function newSite(t, options = {}) {
  const data = join(tempDir('generations'), 'data');
  const site = new Server({ data, port: await freePort(0), settings: { MEDIA_FREE_MIN_MIB: 1 }, ...options });
  t.after(() => site.stop());
  return site;
}

const call = async (site, type, fields) =>
  (await site.call(site.token('ann', { seconds: 86400 }), type, { client_msg_id: `${Math.random()}`, ...fields }))
    .frame;

async function says(site, words, code, pattern) {
  const matches = async () => {
    const result = await attempt(site, ...words);
    return result.code === code && pattern.test(result.text);
  };
  await site.until(`${words.join(' ')} says ${pattern}`, matches);
}

// Starts a server that has one message with a file, and owns its file store.
async function siteWithFile(t, options) {
  const site = await newSite(t, options);
  await site.start();
  const file = { content_type: 'image/png', size: 3 };
  const { url, ref } = await call(site, 'upload', { to: 'bob', ...file });
  await fetch(new URL(url, site.url), { method: 'PUT', body: 'cat', headers: { 'Content-Type': 'image/png' } });
  site.chat = (await call(site, 'send', { to: 'bob', body: 'kept', attachments: [{ ref, ...file }] })).chat;
  await says(site, ['doctor'], 0, /only this cluster claims the file store/);
  return site;
}

async function assertServes(site, chat = site.chat) {
  assert.equal((await call(site, 'history', { chat })).messages.at(-1).body, 'kept');
}

// Starts the server, and expects it to log `event` and exit.
async function assertRefuses(site, event) {
  await site.start().catch(() => {});
  assert.equal((await site.child.ended).code, 2, site.log);
  await site.logged(`event=${event}`);
}

const generation = async (site) => JSON.parse(await command(site, 'cluster', 'status', '--json')).shards[0].generation;

test('an empty directory is refused until its volume is back, or an operator starts the shard empty', async (t) => {
  const site = await siteWithFile(t);
  const volume = join(tempDir('volume'), 'store1');
  await site.kill();
  renameSync(store(site), volume);
  const records = [record(site), claim(site), coldClaim(site)];
  const texts = records.map((path) => readFileSync(path));
  for (const [i, survivor] of records.entries()) {
    for (const path of records) rmSync(path, { force: true });
    writeFileSync(survivor, texts[i]);
    await assertRefuses(site, 'shard_data_missing');
    rmSync(store(site), { recursive: true });
  }
  records.forEach((path, i) => writeFileSync(path, texts[i]));
  renameSync(volume, store(site));
  await site.start();
  await assertServes(site);

  await site.kill();
  rmSync(store(site), { recursive: true });
  mkdirSync(store(site));
  offline('bootstrap', store(site));
  await site.start();
  assert.equal((await call(site, 'history', { chat: site.chat })).name, 'not_found');
  assert.ok(!readdirSync(store(site)).includes('BOOTSTRAP'));
  await says(site, ['doctor'], 1, /contents belong to data that this cluster does not have/);
});

test('a server without its data neither recommends nor accepts the adoption of the old files', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const site = await siteWithFile(t, { wrap });
  await site.kill();
  rmSync(store(site), { recursive: true });
  rmSync(record(site));
  rmSync(coldClaim(site));
  writeFileSync(claim(site), `${readFileSync(claim(site), 'utf8').split('\n')[0]}\n`); // as release 1.1.0 writes it
  setOffset(3600);
  await site.start();
  await says(site, ['doctor'], 1, /Nothing is deleted from the file store/);
  assert.doesNotMatch((await attempt(site, 'doctor')).text, /cold adopt/);
  await says(site, ['cold', 'adopt'], 1, /With --force, this cluster adopts it and deletes those contents/);
  await command(site, 'cold', 'adopt', '--force');
});

test('a new generation counts once its copy starts, and never for a trial', async (t) => {
  const site = await siteWithFile(t);
  const backup = join(tempDir('backup'), 'today');
  await command(site, 'backup', '--to', backup);
  const generations = [];
  for (const options of [[], [], ['--trial']]) {
    const copy = await newSite(t);
    await command(copy, 'restore', backup, ...options);
    await copy.start();
    generations.push(await generation(copy));
    await copy.kill();
  }
  assert.ok(generations[0] > 1 && generations[1] > generations[0] && generations[2] === 1, `${generations}`);

  await site.kill('SIGTERM');
  offline('salvage', store(site), `${store(site)}.salvaged`);
  await site.start();
  assert.equal(await generation(site), 1);
  await site.kill('SIGTERM');
  renameSync(store(site), `${store(site)}.bad`);
  renameSync(`${store(site)}.salvaged`, store(site));
  await site.start();
  await site.kill('SIGTERM');

  rmSync(store(site), { recursive: true });
  renameSync(`${store(site)}.bad`, store(site));
  await assertRefuses(site, 'generation_outdated');
  offline('new-era', store(site));
  // A replica that could catch up from entry 1 would miss the new generation.
  assert.ok(!readdirSync(store(site)).includes('0000000000000001.raft'));
  await site.start();
  await assertServes(site);
});

test('a restore accepts the directory of a store that has waited for its data', async (t) => {
  const site = await siteWithFile(t);
  const backup = join(tempDir('backup'), 'today');
  await command(site, 'backup', '--to', backup);
  await site.kill();
  assert.match((await attempt(site, 'restore', backup)).text, /already contains data/);
  rmSync(store(site), { recursive: true });
  await assertRefuses(site, 'shard_data_missing');
  await command(site, 'restore', backup);
  await site.start();
  await assertServes(site);
});

test('an original that returns after `adopt` turns red, and stops only after `adopt --fence`', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const [site, copy] = [await siteWithFile(t, { wrap }), await newSite(t, { wrap })];
  const backup = join(tempDir('backup'), 'today');
  await command(site, 'backup', '--to', backup);
  await site.kill();
  await command(copy, 'restore', backup);
  rmSync(join(copy.data, 'media'), { recursive: true });
  symlinkSync(join(site.data, 'media'), join(copy.data, 'media'));
  const claimEnds = (flag) => new RegExp(`^history \\w+ (?!1 )\\w+ \\w+ ${flag} `, 'm');

  setOffset(3600);
  await copy.start();
  // `adopt` covers the file store only after an edge has checked it.
  await says(copy, ['doctor'], 0, /Nothing is deleted from the file store.*parley cold adopt/);
  await command(copy, 'cold', 'adopt');
  await copy.restart(); // an edge renews the claim when it starts, and otherwise within a minute
  await copy.until('the copy has claimed the files', () => claimEnds(0).test(readFileSync(claim(site), 'utf8')));
  await site.start();
  await says(site, ['cluster', 'status'], 1, /this cluster has been replaced/);
  await says(site, ['doctor'], 1, /"The original returns after a restore"/);
  await assertServes(site);
  await site.kill();

  await copy.kill();
  setOffset(7200);
  await copy.start();
  await says(copy, ['doctor'], 1, /Another cluster/);
  const [fence] = commandsOf('The original returns after a restore');
  const { code, text } = await runAsWritten(fence, dirname(copy.data));
  assert.equal(code, 0, text);
  await copy.restart();
  await copy.until('the claim has the fence', () => claimEnds(1).test(readFileSync(claim(site), 'utf8')));
  await assertRefuses(site, 'generation_outdated');
  rmSync(claim(site));
  await assertRefuses(site, 'generation_outdated');
  await assertServes(copy, site.chat);

  await copy.kill();
  renameSync(record(site), record(copy)); // a host of the fenced cluster is reused for the copy
  await copy.start();
  await assertServes(copy, site.chat);
});
