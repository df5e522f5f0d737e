// Breaks each commit of the key file in turn. No user has a recovery key, and the peer never sends a key again, so
// nothing can hide a lost key.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OlmPeer } from '../../client/lib/encryption/olm_peer.mjs';
import { until } from '../../lib/cluster.mjs';
import { LibraryProcess } from './lib/process.mjs';
import { Bot, Site } from './lib/site.mjs';

const OPTIONS = { recovery: 'disabled' };
const CREATION = 8; // the first syncs create the file, and some have too few writes for a fault

// A first login, a mailbox page, a message that a member misses, and the late delivery of its key.
class Story {
  #t;
  #site;
  #peer;
  #received;
  #sent;
  #late;

  constructor(t, site, peer, user) {
    [this.#t, this.#site, this.#peer] = [t, site, peer];
    this.bot = new Bot(t, site, user, OPTIONS);
  }

  // The peer sends as soon as the device is published, even if the device has not recorded that.
  async receiveIfPublished() {
    if (this.#received || !(await this.bot.request('keys.query', {})).members[0].identity) return;
    this.#received = await this.bot.createGroup(this.#peer.user);
    for (const body of ['one', 'two']) await this.#peer.send(this.#received, { body });
  }

  // Continues where an earlier attempt has stopped.
  async run() {
    const { bot } = this;
    await bot.host.call('connected');
    assert.equal((await bot.host.call('loaded')).state, 'ready');
    await this.receiveIfPublished();
    assert.deepEqual(await bot.read(this.#received), ['one', 'two']);
    this.#sent ??= await bot.send(await bot.createGroup(`${bot.user}-late`), { body: 'missed' });
    this.#late ??= await Bot.start(this.#t, this.#site, `${bot.user}-late`, { ...OPTIONS, path: undefined });
    await until('the missed key arrives', async () => {
      await bot.host.call('flush', { chat: this.#sent.chat });
      return (await this.#late.read(this.#sent.chat)).join() === 'missed';
    });
    assert.deepEqual(await bot.read(this.#sent.chat), ['missed']);
  }

  close() {
    return Promise.all([this.bot.host.close(), this.#late.host.close()]);
  }
}

// Calls `survive` with growing numbers, until the story ends before that commit.
async function eachCommit(t, fault, survive) {
  const site = await Site.up(t);
  const peer = await OlmPeer.register(await site.wire('peer'));
  let broken = 0;
  for (let commit = 1, wasBroken = true; wasBroken || commit <= CREATION; commit++) {
    const story = new Story(t, site, peer, `user${commit}`);
    story.bot.launch(new LibraryProcess(`${fault} ${commit}`));
    wasBroken = await survive(story);
    broken += wasBroken;
    await story.close();
  }
  t.diagnostic(`${broken} commits`);
  assert.ok(broken > 10, 'the commits are counted');
}

for (const [fault, when] of Object.entries({ kill: 'at the end', torn: 'in the middle' })) {
  test(`a kill ${when} of any commit loses no key`, (t) =>
    eachCommit(t, fault, async (story) => {
      const { bot } = story;
      const attempt = () => bot.host.call('open', bot.options).then(() => story.run());
      try {
        await attempt();
        return false;
      } catch (error) {
        assert.match(error.message, /has ended with SIGKILL/);
      }
      await story.receiveIfPublished();
      bot.launch();
      await attempt();
      return true;
    }));
}

test('a full disk at any commit loses no key, and the library recovers by itself', (t) =>
  eachCommit(t, 'full', async (story) => {
    const { host, options } = story.bot;
    let failures = 0;
    const succeeds = (work, expected) =>
      work.then(
        () => true,
        (error) => {
          if (error.name !== expected) throw error;
          failures++;
        },
      );
    await until('the file opens', () => succeeds(host.call('open', options), 'storage'));
    await until('the story ends', () => story.receiveIfPublished().then(() => succeeds(story.run(), 'crashed')));
    return failures > 0 || host.events.some(({ detail }) => detail.error?.name === 'crashed');
  }));
