// `parley chat` as people have it, with a terminal: `script` gives it one. What is on the screen is read by a small terminal
// of the test's own, which knows no more than what is written here.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';

const COLUMNS = 70;
const people = [];
let cluster;

// The rows that these bytes leave. Joined characters take one place.
function screenOf(bytes) {
  const rows = [[]];
  let [row, column] = [0, 0];
  const tokens = bytes.matchAll(/\x1b\[([\d;?]*)([A-Za-z])|\x1b[=>]|[\r\n]|[\p{M}\u200c\u200d]|(?<=\u200d)\p{L}|[^]/gu);
  for (const [token, number, command] of tokens) {
    if (command === 'A') row = Math.max(0, row - (Number(number) || 1));
    else if (command === 'D') column -= Number(number);
    else if (command === 'J' && number === '') rows.splice(row + 1), rows[row].splice(column);
    else if (command || token[0] === '\x1b') continue;
    else if (token === '\r') column = 0;
    else if (token === '\n') rows[++row] ??= [];
    else if (/^[\p{M}\u200c\u200d]$/u.test(token) && column > 0) rows[row][column - 1] += token;
    else {
      if (column === COLUMNS) (column = 0), (rows[++row] ??= []);
      rows[row][column++] = token;
    }
  }
  return rows.map((cells) => Array.from(cells, (cell) => cell ?? ' ').join(''));
}

const tell = () => `${people.map((p) => `--- ${p.user}\n${p.rows().join('\n')}`).join('\n')}\n${cluster.tails()}`;

function sit(user) {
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
  person.sees = (text) => until(`${user} sees ${text}`, () => person.count(text) > 0, 60000, tell);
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

test('one sees how the other is, and what is unread elsewhere, above the typed line', async () => {
  const [ann, bob] = [sit('ann'), sit('bob')];
  const cat = new Client(cluster, 'cat');
  await Promise.all([ann.sees('is here'), bob.sees('is here'), cat.start()]);
  ann.type('/open @bob\r');
  await ann.sees('@bob> ');
  ann.type('hello\r');
  await bob.sees('ann: hello');
  bob.type('/open @ann\r');
  await bob.sees('@ann: online'); // who has been written to may know
  ann.type('/status busy 2h at lunch\r');
  await ann.sees('you: busy, at lunch until ');
  await bob.sees('@ann: busy, at lunch');
  assert.equal(ann.count('@bob:'), 0, tell()); // bob has written nothing yet: ann may not know how he is
  const { chat } = await cat.send({ to: 'ann' }, 'first secret');
  await ann.sees('unread: @cat 1');
  ann.type('half');
  await cat.send({ chat }, 'second secret');
  await ann.sees('unread: @cat 2');
  assert.equal(ann.count('secret'), 0, tell()); // only the open chat is shown
  assert.equal(ann.rows().at(-1), '@bob> half', tell());
  ann.type('\x15/open\r'); // the newest unread one
  await ann.sees('cat: second secret');
  assert.equal(ann.count('---- new ----'), 1, tell());
  await until('nothing is unread', () => ann.count('unread') === 0, 60000, tell);
  cat.stop();
});

test('what is typed stands on the screen as it is written, in every script', async () => {
  const [ann, bob] = people;
  const text = 'क्षि می‌خواهم Andre\u0301 👨‍👩‍👧 x';
  ann.type('/open @bob\r');
  await until('ann is back', () => ann.rows().at(-1) === '@bob> ', 60000, tell);
  ann.type(text);
  await until('all of it', () => ann.rows().at(-1) === `@bob> ${text}`, 60000, tell);
  ann.type('\x1b[D\x1b[Dy'); // two to the left
  await until('and the change', () => ann.rows().at(-1) === `@bob> ${text.replace(' x', 'y x')}`, 60000, tell);
  ann.type('\x1b[D\x1b[D'); // before the emoji, which the terminal joins
  bob.type('first\r');
  await ann.sees('bob: first');
  assert.equal(ann.rows().at(-1), `@bob> ${text.replace(' x', 'y x')}`, tell());
  ann.type('\x1b[C\x1b[C'); // it is one step
  bob.type('meanwhile\r');
  await ann.sees('bob: meanwhile');
  assert.equal(ann.rows().at(-1), `@bob> ${text.replace(' x', 'y x')}`, tell());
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
  assert.equal(ann.count('bob: meanwhile'), 1, tell()); // no row went that should stay
  assert.equal(ann.count('you: busy'), 1, tell()); // and none stayed that should go
  assert.equal(ann.count('@bob: offline'), 0, tell()); // he has just written
});

test('keys that type nothing leave the line alone, and earlier lines are found again', async () => {
  const [ann, bob] = people;
  const line = async (text) => until(text, () => ann.rows().at(-1) === `@bob> ${text}`, 60000, tell);
  await line('');
  ann.type('one two\x1b[6~\x1b[15~\x1b[24~\x1b[2~\x1bOP\x1b[1;5A'); // page down, F5, F12, insert, F1, Ctrl+up
  ann.type('\x15one two\x1b[1;5D'); // Ctrl+left: a word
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

test('Tab shows what there is, and Ctrl+C gives up the line but not the program', async () => {
  const gus = sit('gus');
  await gus.sees('is here');
  gus.type('/re\t');
  await gus.sees('  reply  react  remove  rename  report');
  assert.equal(gus.rows().at(-1), '> /re', tell());
  gus.type('\x03');
  await until('the line is gone', () => gus.rows().at(-1) === '> ', 60000, tell);
  gus.type('\x1b[A'); // up
  await until('it is back', () => gus.rows().at(-1) === '> /re', 60000, tell);
});

test('a second program of the same user leaves the first one alone', async () => {
  const [ann, bob] = people;
  ann.type('half a line');
  const job = run(parley, ['chat', '--user', 'ann', '--port', String(cluster.port), '--data', cluster.data], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  job.stdin.end('/open @bob\njob done\n');
  const again = sit('ann');
  await bob.sees('job done');
  assert.equal((await job.ended).code, 0);
  await again.sees('is here');
  assert.equal(ann.rows().at(-1), '@bob> half a line', tell());
  ann.type('\x15');
  again.type('/quit\r');
  await again.child.ended;
  people.pop();
});

test('what comes while another window is used is not read', async () => {
  const [ann, bob] = people;
  const became = async (fate) => {
    await until(`it is ${fate}`, () => (ann.type('/list\r'), ann.out.includes(`unseen (${fate})`)), 60000, tell);
  };
  bob.type('\x1b[Ox'); // terminals say so
  await until('he has it', () => bob.rows().at(-1).endsWith('> x'), 60000, tell);
  bob.type('\x7f');
  ann.type('unseen\r');
  await bob.sees('ann: unseen');
  await became('delivered');
  assert.ok(!ann.out.includes('unseen (read)'), tell());
  bob.type('\x1b[I');
  await became('read');
});

test('one reads back to the beginning, page by page', async () => {
  const phone = new Client(cluster, 'eve', { device: 'phone' });
  await phone.start();
  const { chat } = await phone.send({ to: 'dan' }, 'line 1.');
  for (let i = 2; i <= 70; i++) await phone.send({ chat }, `line ${i}.`);
  phone.stop();
  const eve = sit('eve');
  await eve.sees('@dan  ');
  eve.type('/open da\r'); // the only chat that begins so
  await eve.sees('#70 eve: line 70.');
  assert.equal(eve.count('#50 eve'), 0, tell());
  eve.type('half');
  for (let i = 0; i < 6 && eve.count('(the beginning)') === 0; i++) {
    const pages = eve.count('| (');
    eve.type('\x1b[5~'); // page up
    await until('a page more', () => eve.count('| (') > pages, 60000, tell);
  }
  for (let i = 1; i <= 70; i++) assert.equal(eve.count(`#${i} eve: line ${i}.`), 1, `line ${i}\n${tell()}`);
  assert.equal(eve.rows().at(-1), '@dan> half', tell());
});

test('all end well', async () => {
  for (const person of people) person.type('\x15/quit\r');
  for (const person of people) assert.equal((await person.child.ended).code, 0, tell());
});
