// Starts ejabberd and PostgreSQL from Debian's packages, and speaks XMPP over TCP.
import { execFileSync } from 'node:child_process';
import { createHmac, randomBytes } from 'node:crypto';
import { appendFileSync, chownSync, existsSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePort, run, until } from '../../tests/lib/cluster.mjs';
import { bodyOf, Connection } from './connection.mjs';
import { stopProcess } from './process.mjs';

const SCHEMA = '/usr/share/ejabberd/sql/pg.sql';
// PostgreSQL refuses to run as root, so root runs both servers as the user nobody.
const ACCOUNT = process.getuid() === 0 ? { uid: 65534, gid: 65534 } : {};
// Busy waiting would take CPU time from PostgreSQL and the generator. The node has no name, so it does not start epmd.
const ERLANG_FLAGS = '-noinput +P 1000000 +Q 200000 +sbwt none +sbwtdcpu none +sbwtdio none'.split(' ');
const STREAM =
  "<stream:stream to='localhost' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>";
const ROOM = 'g@conference.localhost';

class XmppConnection extends Connection {
  #text = ''; // the text after the last complete tag

  /** @param {string} token */
  async login(token) {
    const credentials = Buffer.from(`\0${this.user}\0${token}`).toString('base64');
    this.write(STREAM);
    await this.expect(/<\/stream:features>/);
    this.write(`<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>${credentials}</auth>`);
    await this.expect(/<success/);
    this.write(STREAM);
    await this.expect(/<\/stream:features>/);
    this.write("<iq type='set' id='1'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq><presence/>");
    await this.expect(/<presence/);
  }

  /**
   * @param {XmppConnection[]} members All members, starting with this one.
   * @returns {Promise<string>} The address of the group, for `send`.
   */
  async createGroup(members) {
    for (const member of members) {
      member.write(`<presence to='${ROOM}/${member.user}'><x xmlns='http://jabber.org/protocol/muc'/></presence>`);
      await member.expect(/<status code='110'/);
    }
    return `type='groupchat' to='${ROOM}'`;
  }

  get address() {
    return `type='chat' to='${this.user}@localhost'`;
  }

  /**
   * @param {string} address
   * @param {number} id
   */
  send(address, id) {
    this.write(`<message id='m${id}' ${address}><body>${bodyOf(id)}</body></message>`);
  }

  /** @param {string} chunk */
  receive(chunk) {
    const text = this.#text + chunk;
    const end = text.lastIndexOf('>') + 1;
    this.#text = text.slice(end);
    if (/<(?:stream:)?error|<failure/.test(text)) this.fail(text);
    else super.receive(text.slice(0, end));
  }
}

/** @type {(name: string) => string} */
const template = (name) => readFileSync(new URL(name, import.meta.url), 'utf8');
/** @type {(name: string) => string} */
const packageVersion = (name) => execFileSync('dpkg-query', ['-Wf', `\${Version}`, name], { encoding: 'utf8' });
const postgresRelease = () => Math.max(...readdirSync('/usr/lib/postgresql').map(Number));

/** @type {(port: number) => Promise<boolean>} */
const listens = (port) =>
  new Promise((done) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy();
      done(true);
    });
    socket.on('error', () => done(false));
  });

/**
 * Writes a file that only the servers' user can read.
 * @param {string} path
 * @param {string} text
 */
function writePrivate(path, text) {
  writeFileSync(path, text, { mode: 0o600 });
  if (ACCOUNT.uid) chownSync(path, ACCOUNT.uid, ACCOUNT.gid);
}

/** @param {string} dir */
async function startPostgres(dir) {
  const bin = (/** @type {string} */ name) => `/usr/lib/postgresql/${postgresRelease()}/bin/${name}`;
  const [data, log, passwordFile] = ['postgres', 'postgres.log', 'password'].map((name) => join(dir, name));
  const [port, password] = [await freePort(0), randomBytes(16).toString('hex')];
  const options = { ...ACCOUNT, cwd: dir, env: { PATH: process.env.PATH, HOME: dir, PGPASSWORD: password } };
  writePrivate(passwordFile, password);
  const flags = '-U bench -A scram-sha-256 -E UTF8 --locale=C --no-sync'.split(' ');
  execFileSync(bin('initdb'), ['-D', data, '--pwfile', passwordFile, ...flags], options);
  appendFileSync(join(data, 'postgresql.conf'), template('postgresql.conf'));
  const output = openSync(log, 'a');
  const child = run(bin('postgres'), ['-D', data, '-p', port], { ...options, stdio: ['ignore', output, output] });
  const logged = () => readFileSync(log, 'utf8');
  await until('PostgreSQL is ready', () => logged().includes('ready to accept connections'), undefined, logged);
  const psql = (/** @type {string[]} */ ...words) =>
    execFileSync(bin('psql'), ['-XqAt', `host=127.0.0.1 port=${port} user=bench dbname=postgres`, ...words], options);
  psql('-1', '-v', 'ON_ERROR_STOP=1', '-f', SCHEMA);
  return { child, port, password, archived: () => Number(psql('-c', 'SELECT count(*) FROM archive')) };
}

/** @type {(key: Buffer, user: string) => string} */
function signToken(key, user) {
  const part = (/** @type {object} */ object) => Buffer.from(JSON.stringify(object)).toString('base64url');
  const claims = { jid: `${user}@localhost`, exp: Math.floor(Date.now() / 1000) + 3600 };
  const head = `${part({ alg: 'HS256', typ: 'JWT' })}.${part(claims)}`;
  return `${head}.${createHmac('sha256', key).update(head).digest('base64url')}`;
}

/** @type {import('./types.js').Product} */
export default {
  version() {
    if (!existsSync(SCHEMA)) throw new Error('ejabberd is not installed: run scripts/deps.sh peers');
    return `ejabberd ${packageVersion('ejabberd')} with PostgreSQL ${packageVersion(`postgresql-${postgresRelease()}`)}`;
  },

  async start(dir, { pool }) {
    if (ACCOUNT.uid) chownSync(dir, ACCOUNT.uid, ACCOUNT.gid);
    const postgres = await startPostgres(dir);
    const [port, key, config, log] = [await freePort(0), randomBytes(32), join(dir, 'ejabberd.yml'), join(dir, 'out')];
    const values = { PORT: port, DIR: dir, SQL_PORT: postgres.port, SQL_PASSWORD: postgres.password, SQL_POOL: pool };
    const settings = template('ejabberd.yml').replace(/@([A-Z_]+)@/g, (_, name) => values[name]);
    writePrivate(config, settings);
    writePrivate(join(dir, 'jwt.key'), JSON.stringify({ kty: 'oct', k: key.toString('base64url') }));
    const env = {
      PATH: process.env.PATH,
      HOME: dir,
      ERL_LIBS: /^ERL_LIBS='(.*)'/m.exec(readFileSync('/usr/sbin/ejabberdctl', 'utf8'))[1],
      ERL_CRASH_DUMP_BYTES: '0',
      EJABBERD_CONFIG_PATH: config,
      EJABBERD_LOG_PATH: join(dir, 'ejabberd.log'),
    };
    const output = openSync(log, 'a');
    const words = [...ERLANG_FLAGS, '-mnesia', 'dir', `"${join(dir, 'mnesia')}"`, '-s', 'ejabberd'];
    const child = run('erl', words, { ...ACCOUNT, cwd: dir, env, stdio: ['ignore', output, output] });
    await until(
      'ejabberd is ready',
      () => listens(port),
      undefined,
      () => readFileSync(log, 'utf8'),
    );
    return {
      pids: [child.pid, postgres.child.pid],
      token: (user) => signToken(key, user),
      connect: (user, fail) => new XmppConnection(port, user, fail),
      archived: postgres.archived,
      async stop() {
        await stopProcess(child, 'SIGKILL');
        await stopProcess(postgres.child, 'SIGQUIT'); // immediate shutdown
      },
    };
  },
};
