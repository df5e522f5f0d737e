// libwebsockets falls back to 2,560 descriptors if the limit on open files is very high.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

// The server inherits 3,000 descriptors, so that its first socket has a higher number than that.
const OCCUPY = 'ulimit -Sn 4096 && for i in {10..3010}; do eval "exec $i</dev/null"; done && exec env "$@"';
const skip = Number(execFileSync('sh', ['-c', 'ulimit -Hn'])) < 4096 && 'the limit on open files is below 4,096';

test('under an unlimited descriptor limit, a WebSocket with a high descriptor works', { skip }, async (t) => {
  const library = join(tempDir('files'), 'unlimited_files.so');
  execFileSync('gcc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, 'tests/lib/unlimited_files.c']);
  const sanitizer = `ASAN_OPTIONS=${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`;
  const server = await startServer({ wrap: ['bash', '-c', OCCUPY, 'bash', sanitizer, `LD_PRELOAD=${library}`] });
  t.after(() => server.stop());
  await server.logged(/event=session_ended .*parley-probe/);
  const client = new Client(server, 'ann');
  t.after(() => client.stop());
  await client.start();
  assert.match(server.command('doctor'), /every node can open enough files/); // the self-test lowers no limit
});
