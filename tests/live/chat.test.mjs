// Tests the terminal client, `parley chat`, against a real cluster, including edge crashes.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, sleep, tempDir, until } from '../lib/cluster.mjs';
import { longId } from '../lib/long_id.mjs';

let cluster;
const people = [];

before(async () => {
  cluster = await Cluster.up();
});

after(async () => {
  for (const person of people) person.child.kill('SIGKILL');
  await cluster?.stop({ quiet: true });
});

// Starts `parley chat` with its input and output connected to the test.
function startChat(user, name) {
  const person = { name, out: '' };
  person.child = run(
    parley,
    [
      'chat',
      '--commands',
      '--user',
      user,
      '--name',
      name,
      '--port',
      cluster.port,
      '--data',
      cluster.data,
      '--state',
      join(cluster.data, `${name.toLowerCase()}.state`),
    ],
    {
      stdio: ['pipe', 'pipe', 'pipe'],
    },
  );
  for (const stream of [person.child.stdout, person.child.stderr])
    stream.setEncoding('utf8').on('data', (text) => (person.out += text));
  person.say = (line) => person.child.stdin.write(`${line}\n`);
  person.shows = (text) => person.out.split('\n').filter((line) => line.includes(text)).length;
  people.push(person);
  return person;
}

const details = () => `${people.map((p) => `--- ${p.name}\n${p.out}`).join('\n')}\n${cluster.tails()}`;

test('both users see every line exactly once, although both edges are killed', async () => {
  const ann = startChat('ann', 'Ann');
  const bob = startChat('bob', 'Bob');
  const lines = [];
  await until(
    'both users are connected',
    () => ann.out.includes('(logged in as') && bob.out.includes('(logged in as'),
    60000,
    details,
  );
  ann.say('/open @bob');
  bob.say('/open @ann');
  const say = async (person, n) => {
    for (let i = 0; i < n; i++) {
      const line = `<${person.name}-${lines.length}>`;
      lines.push(line);
      person.say(`${line} and so on`);
      await sleep(30);
    }
  };
  const talk = () => Promise.all([say(ann, 10), say(bob, 10)]);
  await talk();
  for (const name of ['edge1', 'edge2']) {
    const said = lines.length;
    const talking = talk();
    await until('more lines are sent', () => lines.length > said + 6);
    await cluster.kill(name);
    await talking;
    cluster.start(name);
    await talk();
  }
  await cluster.kill('edge1'); // now both edges at once
  await cluster.kill('edge2');
  await talk();
  cluster.start('edge1');
  cluster.start('edge2');
  await until(
    'both users have every line',
    () => lines.every((line) => ann.shows(line) > 0 && bob.shows(line) > 0),
    60000,
    details,
  );
  await sleep(500); // give duplicates time to appear
  for (const person of people) {
    for (const line of lines)
      assert.equal(person.shows(line), 1, `${person.name} shows ${line} ${person.shows(line)} times\n${details()}`);
    const shown = (who) => [...person.out.matchAll(new RegExp(`<${who}-(\\d+)>`, 'g'))].map((m) => Number(m[1]));
    for (const who of ['Ann', 'Bob'])
      assert.deepEqual(
        shown(who),
        [...shown(who)].sort((a, b) => a - b),
        `${person.name} shows the lines of ${who} out of order\n${details()}`,
      );
  }
  assert.ok(
    people.some((p) => p.out.includes('(reconnected)')),
    details(),
  );
  for (const person of people) person.child.stdin.end();
  for (const person of people) assert.equal((await person.child.ended).code, 0, details());
});

test('a restart with the same state file shows missed messages once', async () => {
  const file = (user) => join(cluster.data, `${user}.state`);
  const state = (user) => readFileSync(file(user), 'utf8').split(' ');
  // The state file holds the `attempt` counter of the last hello, which is based on the clock. Simulate a clock that
  // was an hour ahead in the previous run. The counter must still increase.
  const ahead = Date.now() + 3600e3;
  writeFileSync(file('bob'), `${[...state('bob').slice(0, 2), String(ahead).padStart(20, '0')].join(' ')}\n`);
  writeFileSync(file('ann'), `${state('ann').slice(0, 2).join(' ')}\n`); // the older format, without an attempt number
  const bob = startChat('bob', 'Bob');
  await until('bob is connected', () => bob.out.includes('(logged in as'), 60000, details);
  bob.say('/open @ann');
  bob.say('<missed>');
  await until('the message is sent', () => bob.shows('<missed>') === 1, 60000, details);
  bob.child.stdin.end();
  assert.equal((await bob.child.ended).code, 0, details());
  const ann = startChat('ann', 'Ann');
  const plain = () => ann.out.split('\n').filter((line) => /\] Bob: <missed>$/.test(line)); // not the list's preview
  await until('ann sees the message', () => plain().length > 0, 60000, details);
  await sleep(300); // give a duplicate time to appear
  // The attempt number grows by one, plus the milliseconds between the client's start and its hello.
  const next = Number(state('bob')[2]);
  assert.ok(next > ahead && next < ahead + 60000, `${next} after ${ahead}`);
  assert.ok(Math.abs(Number(state('ann')[2]) - Date.now()) < 60000, details());
  assert.equal(plain().length, 1, details());
  ann.child.stdin.end();
  assert.equal((await ann.child.ended).code, 0, details());
});

test('replies, reactions, edits, deletions and receipts work in the terminal', async () => {
  const cat = startChat('cat', 'Cat');
  const dan = startChat('dan', 'Dan');
  await until(
    'both users are connected',
    () => cat.out.includes('(logged in as') && dan.out.includes('(logged in as'),
    60000,
    details,
  );
  cat.say('/open @dan');
  cat.say('<at eight>');
  await until('dan has the message', () => dan.shows('<at eight>') === 1, 60000, details);
  dan.say('/open @cat');
  dan.say('/reply <fine>');
  dan.say('/react 👍');
  await until(
    'cat has the reply and the reaction',
    () => cat.shows('Dan: <fine>') === 1 && cat.shows('Dan: 👍 to #') === 1,
    60000,
    details,
  );
  cat.say('/edit <at nine>');
  await until('dan has the new text', () => dan.shows('<at nine>') === 1, 60000, details);
  await until('cat sees the receipt', () => cat.say('/seen') && cat.shows('@dan  delivered') > 0, 60000, details);
  cat.say('/delete');
  await until('dan sees the deletion', () => dan.shows('Cat deleted #') === 1, 60000, details);
  assert.equal(dan.shows('! '), 0, details());
  for (const person of [cat, dan]) person.child.stdin.end();
  for (const person of [cat, dan]) assert.equal((await person.child.ended).code, 0, details());
});

test('message requests, group roles and forwarding work in the terminal', async () => {
  const settings = new Client(cluster, 'eva', { device: 'phone' });
  await settings.start();
  await settings.request('settings', { requests: true });
  settings.stop();
  const [eva, fin, gil] = [startChat('eva', 'Eva'), startChat('fin', 'Fin'), startChat('gil', 'Gil')];
  await until(
    'all users are connected',
    () => [eva, fin, gil].every((person) => person.out.includes('(logged in as')),
    60000,
    details,
  );
  for (const person of [fin, gil]) {
    person.say('/open @eva');
    person.say(`<hello from ${person.name}>`);
  }
  await until('eva has both message requests', () => eva.shows('is a message request') === 2, 60000, details);
  await until('eva has both messages', () => eva.shows('<hello from') === 2, 60000, details);
  eva.say('/open @gil');
  eva.say('/block');
  await until('gil is blocked', () => eva.shows('(blocked)') === 1 && eva.shows('(declined)') === 1, 60000, details);
  eva.say('/open @fin');
  eva.say('/accept');
  await until('fin is accepted', () => eva.shows('(accepted)') === 1, 60000, details);
  gil.say('<unheard>');
  eva.say('/forward @fin');
  eva.say('/new plans @fin');
  eva.say('/role @fin admin');
  eva.say('@fin <your turn>');
  await until(
    'fin sees the new role and the mention',
    () => fin.shows('Eva made fin an admin') === 1 && fin.shows('<your turn>') === 1,
    60000,
    details,
  );
  fin.say('/list');
  await until('fin is mentioned', () => fin.shows('plans (1 new, you are mentioned)') === 1, 60000, details);
  await until('the list is complete', () => fin.shows('<hello from Fin>') >= 3, 60000, details);
  // the original, the forwarded copy and the preview in the list
  assert.equal(fin.shows('<hello from Fin>'), 3, details());
  fin.say('/open plans');
  fin.say('/pin');
  fin.say('/mute');
  fin.say('/top');
  await until(
    'the message and the chat are pinned',
    () => eva.shows('Fin pinned #') === 1 && fin.shows('(pinned)') === 1,
    60000,
    details,
  );
  fin.say('/list');
  await until(
    'the list shows the chat as pinned and muted',
    () => fin.shows('plans (1 new, you are mentioned) (pinned) (muted)') === 1,
    60000,
    details,
  );
  assert.equal(eva.shows('<unheard>'), 0, details());
  for (const person of people) assert.equal(person.shows('cannot display'), 0, details());
  for (const person of [eva, fin, gil]) person.child.stdin.end();
  for (const person of [eva, fin, gil]) assert.equal((await person.child.ended).code, 0, details());
});

// The script(1) utility runs the client in a pseudo-terminal.
test('a half-typed line survives incoming messages and shows a typing indicator', async () => {
  const [hal, ivy] = ['hal', 'ivy'].map((user) => {
    const command = [parley, 'chat', '--user', user, '--port', cluster.port, '--data', cluster.data].join(' ');
    const env = { ...process.env, TERM: 'xterm', LANG: 'C', LC_ALL: 'C' };
    const person = {
      name: user,
      out: '',
      child: run('script', ['-qfec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'pipe'], env }),
    };
    person.child.stdout.setEncoding('utf8').on('data', (text) => (person.out += text));
    person.type = (keys) => person.child.stdin.write(keys);
    person.sees = (text, after = 0) =>
      until(`${user} sees ${text}`, () => person.out.slice(after).includes(text), 60000, details);
    people.push(person);
    return person;
  });
  await Promise.all([hal.sees('(logged in as'), ivy.sees('(logged in as')]);
  hal.type('/op\t@ivy\r'); // Tab
  await hal.sees('@ivy> ');
  hal.type('hello\r');
  await ivy.sees('hello');
  await hal.sees('✓'); // the ack opens the new chat, which a typing indicator needs
  ivy.type('/open hal\r');
  await ivy.sees('@hal> ');
  hal.type('half a líne');
  await ivy.sees('@hal is typing');
  const before = hal.out.length;
  ivy.type('and you?\r');
  await hal.sees('and you?', before);
  await hal.sees('@ivy> half a líne', before);
  hal.type('\x1b[D\x7fk\r'); // cursor left, backspace
  await ivy.sees('half a líke');
  await hal.sees('✓', before);
  hal.type('\x1b[A'); // cursor up
  await hal.sees('half a líke', hal.out.indexOf('✓', before));
  hal.type('\x15/quit\r');
  ivy.type('\x04');
  for (const person of [hal, ivy]) assert.equal((await person.child.ended).code, 0, details());
});

test('a restart without a state file logs in after the clock was set back', async () => {
  const dir = tempDir('runtime');
  const chat = async () => {
    const child = run(parley, ['chat', '--user', 'cyd', '--port', cluster.port, '--data', cluster.data], {
      stdio: 'pipe',
      env: { ...process.env, XDG_RUNTIME_DIR: dir },
    });
    let out = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (out += text));
    await until(
      'the login ends',
      () => /logged in as|rejected/.test(out),
      60000,
      () => out,
    );
    child.stdin.end();
    await child.ended;
    return out;
  };
  assert.match(await chat(), /logged in as/);
  const file = join(dir, readdirSync(dir)[0]);
  writeFileSync(file, BigUint64Array.of(BigInt(Date.now() + 3600e3))); // as if the clock had been an hour ahead
  assert.match(await chat(), /logged in as/);
  assert.match(await chat(), /logged in as/);
  rmSync(file);
  assert.match(await chat(), /If its clock was set back, wait 60 seconds/);
});

test('users with the longest IDs can chat', async () => {
  const [one, two] = [startChat(longId('one'), 'One'), startChat(longId('two'), 'Two')];
  const shown = (person, text) => until(`${person.name} shows ${text}`, () => person.shows(text) > 0, 20000, details);
  await Promise.all([shown(one, '(logged in as'), shown(two, '(logged in as')]);
  one.say(`/open @${longId('two')}`);
  one.say('<first>');
  await shown(two, 'One: <first>');
  two.say(`/open @${longId('one')}`);
  two.say('<second>');
  await shown(one, 'Two: <second>');
  for (const person of [one, two]) person.child.stdin.end();
  for (const person of [one, two]) assert.equal((await person.child.ended).code, 0, details());
});

test('the cluster shuts down cleanly', async () => {
  await cluster.stop();
});
