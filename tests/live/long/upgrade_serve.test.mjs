// Upgrades `parley serve` under load from the previous version, goes back and forward again, and finalizes it. Also
// checks that each version can use the other's backups and archives, and that the previous version can use this
// version's configs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Site } from '../../lib/archive_site.mjs';
import { Client } from '../../lib/client.mjs';
import { parley, tempDir } from '../../lib/cluster.mjs';
import { offload } from '../../lib/cold.mjs';
import { tourFeatures } from '../../lib/feature_tour.mjs';
import * as level10 from '../../lib/level10.mjs';
import * as level11 from '../../lib/level11.mjs';
import * as level12 from '../../lib/level12.mjs';
import * as level13 from '../../lib/level13.mjs';
import * as level14 from '../../lib/level14.mjs';
import * as level15 from '../../lib/level15.mjs';
import * as level16 from '../../lib/level16.mjs';
import { Load } from '../../lib/load.mjs';
import { startServer } from '../../lib/server.mjs';
import { numbers, previousCommit, version } from '../../lib/versions.mjs';

const { binary: previous, skip } = version('previous');
const options = { ready: (server) => server.output.includes('parley is up') };
const exec = (binary, ...args) => execFileSync(binary, args, { encoding: 'utf8', stdio: 'pipe' });
const level = (server) => JSON.parse(exec(parley, 'cluster', 'status', '--json', '--data', server.data)).level;

async function switchTo(server, binary, signal = 'SIGTERM') {
  await server.kill(signal);
  server.binary = binary;
  await server.start();
}

// Returns functions that upgrade a server of the previous version, go back, upgrade it again, and finalize it.
const changesOf = (server) => [
  ...[parley, previous, parley].map((binary) => () => switchTo(server, binary, 'SIGKILL')),
  () => server.command('cluster', 'finalize'),
];

test('parley serve goes back to the previous version until it is finalized', { skip }, async (t) => {
  const settings = (data) => ({ COLD_DIR: join(data, 'cold') });
  const server = await startServer({ ...options, binary: previous, settings });
  const load = await Load.start(server, { devices: [2], seed: 3, pause: 100, patient: true });
  t.after(() => {
    load.stop();
    return server.stop();
  });
  const conf = () => readFileSync(join(server.data, 'cluster.conf'), 'utf8');
  const original = conf();
  load.talk();
  await load.acked(30);

  // After SIGKILL, each version replays log entries that the other one wrote.
  for (const [i, binary] of [parley, previous, parley].entries()) {
    await switchTo(server, binary, i < 2 ? 'SIGKILL' : 'SIGTERM');
    assert.equal(server.output.includes('upgraded, not finalized'), binary === parley);
    assert.doesNotMatch(server.log, /data_upgraded/);
    await tourFeatures(server, `start${i}`);
    await load.acked(30);
    assert.equal(level(server), numbers(previousCommit()).level);
  }
  assert.equal(conf(), original);

  assert.match(server.command('cluster', 'finalize'), /cannot be undone/);
  assert.equal(level(server), numbers().level);
  await load.acked(30);
  await assert.rejects(switchTo(server, previous), /downgrade is not possible/);
  await switchTo(server, parley);
  assert.doesNotMatch(server.output, /not finalized/);
  await load.settle();
  await load.check();
  assert.ok((await offload(server)) > 0);
});

test('each version continues the cold history, streams, timers and keys of the other', { skip }, async (t) => {
  const server = await startServer({ ...options, binary: previous });
  t.after(() => server.stop());
  const [histories, features] = [[], []];
  for (const [i, change] of changesOf(server).entries()) {
    histories.push(await level10.writeHistory(server, `cold${i}`));
    features.push(await level10.beginFeatures(server, `round${i}`));
    assert.ok((await offload(server)) > 0);
    await change();
    await level10.continueFeatures(server, features[i]);
    await level10.editHistory(server, histories[i]);
    for (const history of histories) await level10.assertHistory(server, history);
    for (const written of features) await level10.assertFeatures(server, written);
  }
});

// Starts the previous version, and returns it with an API key for level11.mjs, level12.mjs and level16.mjs.
async function startWithKey(t) {
  const server = await startServer({ ...options, binary: previous, settings: { MEDIA_FREE_MIN_MIB: 1 } });
  t.after(() => server.stop());
  const key = level11.makeKey(server.data, previous);
  await server.restart();
  return { server, key };
}

test('each version continues the patches, imports and claims of the other', { skip }, async (t) => {
  const { server, key } = await startWithKey(t);
  const features = [];
  for (const [i, change] of changesOf(server).entries()) {
    features.push(await level11.beginFeatures(server, key, `round${i}`));
    await change();
    await level11.continueFeatures(server, features[i]);
    for (const written of features) await level11.assertFeatures(server, written);
    await level11.assertOwnsStores(server);
  }
});

test('each version continues the threads, search index and uploads of the other', { skip }, async (t) => {
  const { server, key } = await startWithKey(t);
  const features = [];
  for (const [i, change] of changesOf(server).entries()) {
    features.push(await level12.beginFeatures(server, key, `round${i}`));
    await level12.assertIndexed(server, features[i], features[i].search.indexed);
    await change();
    await level12.continueFeatures(server, features[i]);
    await level12.finishUpload(server, features[i]);
    for (const written of features) await level12.assertFeatures(server, written);
  }
});

test('each version continues the tenants, timed IDs and filter packs of the other', { skip }, async (t) => {
  const server = await startServer({ ...options, binary: previous });
  t.after(() => server.stop());
  const key = level13.addFamily(server.data, previous);
  await server.restart();
  const [histories, features] = [[], []];
  for (const [i, change] of changesOf(server).entries()) {
    histories.push(await level13.writeHistory(server, key, `round${i}`));
    features.push(await level13.beginFeatures(server, key, `round${i}`));
    assert.ok((await offload(server)) > 0);
    await change();
    for (const history of histories) await level13.assertHistory(server, history);
    await level13.assertDeduplicated(server, histories[i]);
    await level13.editHistory(server, histories[i]);
    await level13.continueFeatures(server, features[i]);
    for (const written of features) await level13.assertFeatures(server, written);
  }
});

// Starts the previous version, and returns it with an API key for level14.mjs and level15.mjs.
async function startWithPlan(t) {
  const server = await startServer({ ...options, binary: previous });
  t.after(() => server.stop());
  level13.addFamily(server.data, previous);
  const key = level14.addPlan(server.data, previous);
  await server.restart();
  return { server, key };
}

test('each version continues the polls, cleared chats, tenant rows and table files of the other', {
  skip,
}, async (t) => {
  const { server, key } = await startWithPlan(t);
  const features = [];
  for (const [i, change] of changesOf(server).entries()) {
    features.push(await level14.beginFeatures(server, key, `round${i}`));
    await change();
    await level14.assertFeatures(server, features[i]);
    await level14.continueFeatures(server, features[i]);
    await server.restart(); // moves the rows to a table file, for the next version to read
    for (const written of features) await level14.assertFeatures(server, written);
    await server.kill('SIGTERM');
    level14.assertTableFormat(join(server.data, 'store1'));
    await server.start();
  }
});

test('each version continues the clean-ups, channel votes and findings of the other', { skip }, async (t) => {
  const { server, key } = await startWithPlan(t);
  const features = [];
  for (const [i, change] of changesOf(server).entries()) {
    const badMessage = await level15.writeBadMessage(server, `round${i}`);
    await server.kill('SIGTERM');
    level15.spoil(join(server.data, 'store1'), badMessage);
    await server.start();
    await level15.findBadMessage(server, badMessage);
    await server.restart(); // a kill could lose the finding, which the store writes with its next rows
    const begun = await level15.beginFeatures(server, key, `begun${i}`);
    features.push(begun, await level15.writeFeatures(server, key, `round${i}`));
    await change(); // may interrupt the last clean-up
    await level15.assertFinding(server, badMessage);
    await level15.replaceBadMessage(server, badMessage);
    await level15.continueFeatures(server, begun);
    for (const written of features) await level15.assertFeatures(server, written);
  }
});

test('each version continues the annotations, ended chats, forwards and logins of the other', { skip }, async (t) => {
  const { server, key } = await startWithKey(t);
  const features = [];
  for (const [i, change] of changesOf(server).entries()) {
    features.push(await level16.beginFeatures(server, key, `round${i}`));
    await change();
    await level16.assertFeatures(server, features[i]);
    await level16.finishFeatures(server, await level16.continueFeatures(server, features[i]));
    for (const written of features) await level16.assertFeatures(server, written);
  }
});

test('each version delivers the pending webhook versions of the other', { skip }, async (t) => {
  const journal = await level16.Journal.start();
  const { server } = await startWithPlan(t);
  Object.assign(server.settings, journal.settings);
  await server.restart();
  for (const [i, change] of changesOf(server).entries()) {
    journal.isDown = true;
    const versions = await level16.beginVersions(server, `round${i}`);
    await change();
    await level16.continueVersions(server, versions);
    journal.isDown = false;
    await level16.assertDelivered(journal, versions);
  }
});

test('each version keeps the pending retention periods of the other', { skip }, async (t) => {
  const server = await startServer({ ...options, binary: previous, settings: level16.LONG_PERIODS });
  t.after(() => server.stop());
  await level16.assertPeriodsInEffect(join(server.data, 'store1'));
  server.settings = level16.SHORTER_PERIODS;
  await server.restart();
  await level16.assertPeriodsPending(server);
  for (const change of changesOf(server)) {
    await change();
    await level16.assertPeriodsPending(server);
  }
});

test('each version restores the features of levels 14 to 16 in a backup of the other', { skip }, async (t) => {
  const { server, key } = await startWithPlan(t);
  const annotator = level11.makeKey(server.data, previous);
  const [features14, features15, features16] = [[], [], []];
  for (const [writer, reader] of [
    [previous, parley],
    [parley, previous],
  ]) {
    await switchTo(server, writer);
    const tag = `round${features14.length}`;
    features14.push(await level14.writeFeatures(server, key, tag));
    features15.push(await level15.writeFeatures(server, key, tag));
    features16.push(await level16.writeFeatures(server, annotator, tag));
    const [backup, data] = [join(tempDir('backup'), 'backup'), join(tempDir('restored'), 'data')];
    server.command('backup', '--to', backup);
    exec(reader, 'restore', backup, '--data', data);
    const restored = await startServer({ ...options, data, binary: reader });
    t.after(() => restored.stop());
    for (const written of features14) await level14.assertFeatures(restored, written);
    for (const written of features15) await level15.assertFeatures(restored, written);
    for (const written of features16) await level16.assertFeatures(restored, written);
    await restored.stop();
  }
});

test('each version continues the archive of the other, and the previous one restores it', { skip }, async (t) => {
  const site = await Site.archiving(t, { binary: previous });
  const texts = [];
  for (const [i, binary] of [parley, previous, parley].entries()) {
    await switchTo(site, binary);
    await tourFeatures(site, `start${i}`);
    texts.push(`start ${i}`);
    await site.say(texts[i]);
    await site.archived();
  }
  await site.stop();
  assert.match(exec(previous, 'archive', 'check', ...site.where, '--key', site.key), /archive good/);
  const restored = await Site.make(t, { binary: previous });
  exec(previous, 'restore', ...site.where, '--key', site.key, '--trial', '--data', restored.data);
  await restored.start();
  assert.deepEqual(await restored.texts(), texts);
});

test('this version restores a backup of the previous one, and finalizes it', { skip }, async (t) => {
  const { server, key } = await startWithKey(t);
  const history = await level10.writeHistory(server, 'cold');
  assert.ok((await offload(server)) > 0);
  const features = await level11.writeFeatures(server, key, 'old');
  const [backup, data] = [join(tempDir('backup'), 'backup'), join(tempDir('restored'), 'data')];
  server.command('backup', '--to', backup);
  await server.stop();

  exec(parley, 'restore', backup, '--data', data);
  const restored = await startServer({ ...options, data });
  t.after(() => restored.stop());
  async function assertRestored(expectedLevel) {
    assert.equal(level(restored), expectedLevel);
    await level10.assertHistory(restored, history);
    await level11.assertFeatures(restored, features);
  }
  await assertRestored(numbers(previousCommit()).level);
  restored.command('cluster', 'finalize');
  await assertRestored(numbers().level);
});

test('a backup from before finalize keeps its level, and both versions restore it', { skip }, async (t) => {
  const server = await startServer({ ...options, binary: previous });
  t.after(() => server.stop());
  await switchTo(server, parley);
  const ann = new Client(server, 'ann');
  await ann.start();
  await ann.send({ to: 'bob' }, 'the first message is never offloaded');
  const { chat, seq } = await ann.send({ to: 'bob' }, 'kept');
  await ann.send({ chat }, 'nor is the last');
  ann.stop();
  assert.ok((await offload(server)) > 0);

  for (const flags of [[], ['--no-secrets']]) {
    const backup = join(tempDir('backup'), 'backup');
    server.command('backup', '--to', backup, ...flags);
    for (const binary of [previous, parley]) {
      const data = join(tempDir('restored'), 'data');
      exec(binary, 'restore', backup, '--data', data);
      copyFileSync(join(server.data, 'token.key'), join(data, 'token.key'));
      const restored = await startServer({ ...options, data });
      t.after(() => restored.stop());
      await switchTo(restored, previous);
      const bob = new Client(restored, 'bob');
      t.after(() => bob.stop());
      await bob.start();
      assert.equal((await bob.history(chat)).messages.find((message) => message.seq === seq).body, 'kept');
    }
  }
});

test('config check names exactly the settings that the previous version lacks', { skip }, () => {
  const settings = (binary) => {
    let section;
    return [...exec(binary, 'config', 'defaults').matchAll(/^(\w+)$|^ {4}(\w+) =/gm)].flatMap(([, heading, key]) => {
      section = heading ?? section;
      return key ? `${section}.${key}` : [];
    });
  };
  const data = tempDir('config');
  const file = join(data, 'cluster.conf');
  exec(parley, 'init', '--data', data);
  writeFileSync(file, exec(parley, 'config', 'show', file)); // sets every setting explicitly
  const named = exec(parley, 'config', 'check', file).match(/(?<=^note: remove )\S+(?= .*downgrade)/gm) ?? [];
  const known = settings(previous);
  assert.ok(known.length > 50);
  assert.deepEqual(
    named.sort(),
    settings(parley)
      .filter((name) => !known.includes(name))
      .sort(),
  );
});
