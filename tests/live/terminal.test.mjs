// Tests the interactive mode of `parley chat` in a pseudo-terminal that the script(1) utility provides. A minimal
// terminal emulator, screenOf(), reconstructs the screen.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';

const COLUMNS = 70;
const people = [];
let cluster;

// Returns the screen rows that result from this output. A combining character shares the cell of its base character.
function screenOf(bytes) {
  const rows = [[]];
  let [row, column] = [0, 0];
  const tokens = bytes.matchAll(/\x1b\[([\d;?]*)([A-Za-z])|\x1b[=>]|[\r\n]|[\p{M}\u200c\u200d]|(?<=\u200d)\p{L}|./gsu);
  for (const [token, number, command] of tokens) {
    if (command === 'A') row = Math.max(0, row - (Number(number) || 1));
    else if (command === 'D') column -= Number(number);
    else if (command === 'J' && number === '') {
      rows.splice(row + 1);
      rows[row].splice(column);
    } else if (command || token[0] === '\x1b') continue;
    else if (token === '\r') column = 0;
    else if (token === '\n') rows[++row] ??= [];
    else if (/^[\p{M}\u200c\u200d]$/u.test(token) && column > 0) rows[row][column - 1] += token;
    else {
      if (column === COLUMNS) {
        column = 0;
        rows[++row] ??= [];
      }
      rows[row][column++] = token;
    }
  }
  return rows.map((cells) => Array.from(cells, (cell) => cell ?? ' ').join(''));
}

const details = () => `${people.map((p) => `--- ${p.user}\n${p.rows().join('\n')}`).join('\n')}\n${cluster.tails()}`;

function startChat(user) {
  const command = `stty cols ${COLUMNS} rows 30; exec ${parley} chat --user ${user} --port ${cluster.port} --data ${cluster.data}`;
  const person = {
    user,
    out: '',
    child: run('script', ['-qfec', command, '/dev/null'], {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, TERM: 'xterm' },
    }),
  };
  person.child.stdout.setEncoding('utf8').on('data', (text) => (person.out += text));
  person.type = (keys) => person.child.stdin.write(keys);
  person.rows = () => screenOf(person.out);
  person.count = (text) => person.rows().filter((row) => row.includes(text)).length;
  person.sees = (text) => until(`${user} sees ${text}`, () => person.count(text) > 0, 60000, details);
  // The client redraws the input line after the output above it, so the line can appear later than that output.
  person.hasInput = (row) =>
    until(`the input line of ${user} is ${row}`, () => person.rows().at(-1) === row, 60000, details);
  people.push(person);
  return person;
}

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1 });
});

after(async () => {
  for (const person of people) person.child.kill('SIGKILL');
  await cluster?.stop({ quiet: true });
});

test('presence and unread counts of other chats appear above the input line', async () => {
  const [ann, bob] = [startChat('ann'), startChat('bob')];
  const cat = new Client(cluster, 'cat');
  await Promise.all([ann.sees('(logged in as'), bob.sees('(logged in as'), cat.start()]);
  ann.type('/open @bob\r');
  await ann.sees('@bob> ');
  ann.type('hello\r');
  await bob.sees('ann: hello');
  bob.type('/open @ann\r');
  await bob.sees('@ann: online'); // bob may see ann's presence because she wrote to him
  ann.type('/status busy 2h at lunch\r');
  await ann.sees('you: busy, at lunch until ');
  await bob.sees('@ann: busy, at lunch');
  assert.equal(ann.count('@bob:'), 0, details()); // ann may not see bob's presence because he has not written to her
  const { chat } = await cat.send({ to: 'ann' }, 'first secret');
  await ann.sees('unread: @cat 1');
  ann.type('half');
  await cat.send({ chat }, 'second secret');
  await ann.sees('unread: @cat 2');
  assert.equal(ann.count('secret'), 0, details()); // only the open chat is shown
  await ann.hasInput('@bob> half');
  ann.type('\x15/open\r'); // opens the most recent unread chat
  await ann.sees('cat: second secret');
  assert.equal(ann.count('---- new ----'), 1, details());
  await until('no chat is unread', () => ann.count('unread') === 0, 60000, details);
  cat.stop();
});

test('the input line shows text in any writing system correctly', async () => {
  const [ann, bob] = people;
  const text = 'क्षि می‌خواهم Andre\u0301 👨‍👩‍👧 x';
  ann.type('/open @bob\r');
  await ann.hasInput('@bob> ');
  ann.type(text);
  await ann.hasInput(`@bob> ${text}`);
  ann.type('\x1b[D\x1b[Dy'); // cursor left twice
  await ann.hasInput(`@bob> ${text.replace(' x', 'y x')}`);
  ann.type('\x1b[D\x1b[D'); // Left twice: moves the cursor before the emoji, which is several code points
  bob.type('first\r');
  await ann.sees('bob: first');
  await ann.hasInput(`@bob> ${text.replace(' x', 'y x')}`);
  ann.type('\x1b[C\x1b[C'); // Right twice; the emoji counts as one step
  bob.type('meanwhile\r');
  await ann.sees('bob: meanwhile');
  await ann.hasInput(`@bob> ${text.replace(' x', 'y x')}`);
  ann.type(` ${'long '.repeat(30)}\r`);
  await bob.sees('👨‍👩‍👧y long');
  await ann.sees('✓');
  ann.type('see \x1b[200~one\rtwo\nthr');
  ann.type('ee\x1b[201~!');
  await ann.sees('@bob> see one↵two↵three!');
  ann.type('\r');
  await bob.sees('      three!'); // several pasted lines are one message
  bob.type('after that\r');
  await ann.sees('bob: after that');
  await ann.hasInput('@bob> ');
  assert.equal(ann.count('bob: meanwhile'), 1, details()); // redrawing removed no message
  assert.equal(ann.count('you: busy'), 1, details()); // redrawing left no stale status row
  // bob has just sent a message, so he must not be shown as offline
  assert.equal(ann.count('@bob: offline'), 0, details());
});

test('special keys do not corrupt the input line, and Ctrl+R searches earlier lines', async () => {
  const [ann, bob] = people;
  const line = (text) => ann.hasInput(`@bob> ${text}`);
  await line('');
  ann.type('one two\x1b[6~\x1b[15~\x1b[24~\x1b[2~\x1bOP\x1b[1;5A'); // page down, F5, F12, insert, F1, Ctrl+up
  ann.type('\x15one two\x1b[1;5D'); // Ctrl+left moves by a word
  ann.type('and ');
  await line('one and two');
  ann.type('\x1b[1;5H\x1b[3;5~'); // Ctrl+home, Ctrl+delete
  await line('ne and two');
  ann.type('\x15findable words\r');
  await bob.sees('ann: findable words');
  ann.type('other words\r');
  await bob.sees('other words');
  ann.type('find\x12'); // Ctrl+R
  await line('findable words');
  ann.type('\x15');
  await line('');
});

test('Tab lists completions, and Ctrl+C clears the line without exiting', async () => {
  const gus = startChat('gus');
  await gus.sees('(logged in as');
  gus.type('/re\t');
  await gus.sees('  reply  react  remove  rename  report');
  await gus.hasInput('> /re');
  gus.type('\x03');
  await gus.hasInput('> ');
  gus.type('\x1b[A'); // cursor up
  await gus.hasInput('> /re');
});

test('a second client of the same user does not disturb the first', async () => {
  const [ann, bob] = people;
  ann.type('half a line');
  const job = run(
    parley,
    ['chat', '--user', 'ann', '--port', String(cluster.port), '--data', cluster.data, '--chat', '@bob'],
    {
      stdio: ['pipe', 'ignore', 'inherit'],
    },
  );
  job.stdin.end('job done\n');
  const again = startChat('ann');
  await bob.sees('job done');
  assert.equal((await job.ended).code, 0);
  await again.sees('(logged in as');
  await ann.hasInput('@bob> half a line');
  ann.type('\x15');
  again.type('/quit\r');
  await again.child.ended;
  people.pop();
});

test('messages are not marked as read while the terminal has no focus', async () => {
  const [ann, bob] = people;
  const became = async (state) => {
    await until(
      `the message is ${state}`,
      () => {
        ann.type('/list\r');
        return ann.out.includes(`unseen (${state})`);
      },
      60000,
      details,
    );
  };
  bob.type('\x1b[Ox'); // the terminal's focus-out sequence
  await until('the client has processed the input', () => bob.rows().at(-1).endsWith('> x'), 60000, details);
  bob.type('\x7f');
  ann.type('unseen\r');
  await bob.sees('ann: unseen');
  await became('delivered');
  assert.ok(!ann.out.includes('unseen (read)'), details());
  bob.type('\x1b[I');
  await became('read');
});

test('Page Up loads the history back to the first message', async () => {
  const phone = new Client(cluster, 'eve', { device: 'phone' });
  await phone.start();
  const { chat } = await phone.send({ to: 'dan' }, 'line 1.');
  for (let i = 2; i <= 70; i++) await phone.send({ chat }, `line ${i}.`);
  phone.stop();
  const eve = startChat('eve');
  await eve.sees('@dan  ');
  eve.type('/open da\r'); // the only chat with this prefix
  await eve.sees('#70 eve: line 70.');
  assert.equal(eve.count('#50 eve'), 0, details());
  eve.type('half');
  for (let i = 0; i < 6 && eve.count('(start of the chat)') === 0; i++) {
    const pages = eve.count('| (');
    eve.type('\x1b[5~'); // page up
    await until('another page is shown', () => eve.count('| (') > pages, 60000, details);
  }
  for (let i = 1; i <= 70; i++) assert.equal(eve.count(`#${i} eve: line ${i}.`), 1, `line ${i}\n${details()}`);
  await eve.hasInput('@dan> half');
});

test('all clients exit cleanly', async () => {
  for (const person of people) person.type('\x15/quit\r');
  for (const person of people) assert.equal((await person.child.ended).code, 0, details());
});
