// Tests what `parley doctor` says about a shard whose clock has jumped, also after a restore.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Site } from '../lib/archive_site.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { command } from '../lib/cold.mjs';
import { liveFakeTime } from '../lib/fake_time.mjs';

const DAY_S = 86400;

test('doctor warns of a jump, of message IDs in the future, and of a clock that is behind', async (t) => {
  const file = join(tempDir('clock'), 'offset');
  const { wrap, setOffset } = liveFakeTime(file);
  // The self-test must end before the jump, which would expire its token or give its message an ID in the future.
  const site = await Site.make(t, { wrap, ready: ({ output }) => output.includes('cluster status') });
  await site.start();
  await site.say('before the jump');

  setOffset(30 * DAY_S);
  await site.says(['doctor'], 0, /^warning +retention +shard 0 ignores a forward clock jump of 7\d\d h/m);
  await site.say('during the jump');

  const idsAhead = /^warning +retention +the message IDs of shard 0 are 7\d\d h ahead/m;
  setOffset(0);
  await site.says(['doctor'], 0, idsAhead);
  const backup = join(tempDir('backup'), 'backup');
  await command(site, 'backup', '--to', backup);

  writeFileSync(file, `-${10 * DAY_S}`);
  await site.says(['doctor'], 0, /^warning +retention +shard 0 dates new messages 2\d\d h ahead/m);
  await site.stop();

  const copy = await Site.make(t);
  await command(copy, 'restore', backup);
  await copy.start();
  await copy.says(['doctor'], 0, idsAhead);
});
