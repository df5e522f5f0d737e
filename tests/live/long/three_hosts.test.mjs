// Follows docs/operations/three-hosts.md. Each host has its own network namespace, /etc and /var/lib. The bridge
// between the hosts is in the operator's namespace. systemd does not run in the namespaces, so the test itself starts
// the units that `parley install` tried to start. It takes the user, group and command line from each unit file.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { parley, run, tempDir, until } from '../../lib/cluster.mjs';
import { whyNoHosts } from '../../lib/hosts.mjs';
import { enabledUnits, systemRoot, whyNoInstall } from '../../lib/system_root.mjs';

const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
const TWO_SHARDS = `--hosts ${ADDRESSES} --shards 2 --media /mnt/parley-media`;
const skip = whyNoInstall() || whyNoHosts() || false;

// Installs the parley binary where every user can run it, next to a fake `systemctl` that records which units it is
// asked to start.
function installPrograms() {
  const prefix = tempDir('prefix');
  mkdirSync(join(prefix, 'bin'));
  copyFileSync(parley, join(prefix, 'bin/parley'));
  cpSync('build/web', join(prefix, 'share/parley/web'), { recursive: true });
  const script = '[ "$1" = start ] || exec /bin/systemctl --root=/ "$@"\nshift\necho "$@" >/etc/started\n';
  writeFileSync(join(prefix, 'bin/systemctl'), `#!/bin/sh\n${script}`);
  spawnSync('chmod', ['-R', '755', prefix]);
  return prefix;
}

class Machine {
  // Creates the namespaces, and runs the shell commands `setup` in them.
  static async boot(t, prefix, setup) {
    const machine = new Machine();
    const script = `ip link set lo up; ${setup}; echo ready; exec sleep 600`;
    const holder = run('unshare', ['--net', '--mount', 'sh', '-ec', script], { stdio: ['ignore', 'pipe', 'inherit'] });
    const ready = await Promise.race([once(holder.stdout, 'data'), holder.ended]);
    assert.equal(String(ready), 'ready\n');
    Object.assign(machine, { pid: holder.pid, nodes: [], log: '' });
    machine.enter = ['-t', String(holder.pid), '--net', '--mount', 'env', `PATH=${prefix}/bin:${process.env.PATH}`];
    t.after(async () => {
      await machine.crash();
      holder.kill('SIGKILL');
    });
    return machine;
  }

  try(script) {
    return spawnSync('nsenter', [...this.enter, 'sh', '-ec', script], { encoding: 'utf8' });
  }

  sh(script) {
    const { status, stdout, stderr } = this.try(script);
    assert.equal(status, 0, `${script}\n${stdout}${stderr}`);
    return stdout;
  }

  startUnits(units) {
    for (const unit of units) {
      const [, template, node] = /^(.*@)(.*)\.service$/.exec(unit);
      const text = readFileSync(join(this.root, 'etc/systemd/system', `${template}.service`), 'utf8');
      const get = (key) => new RegExp(`^${key}=(.*)$`, 'm').exec(text)?.[1].replaceAll('%i', node);
      if (get('StateDirectory')) this.sh(`install -d -m 700 -o ${get('User')} /var/lib/${get('StateDirectory')}`);
      const user = [
        'setpriv',
        '--reuid',
        get('User'),
        '--regid',
        get('Group'),
        '--clear-groups',
        '--pdeathsig',
        'KILL',
      ];
      const child = run('nsenter', [...this.enter, ...user, ...get('ExecStart').split(' ')], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      child.stderr.on('data', (chunk) => (this.log += chunk));
      this.nodes.push(child);
    }
  }

  // Silently drops the incoming packets that match an nftables expression.
  drop(match) {
    this.sh(`echo 'table ip cut { chain input { type filter hook input priority 0; ${match} drop; }; }' | nft -f -`);
  }

  async crash() {
    for (const child of this.nodes) child.kill('SIGKILL');
    await Promise.all(this.nodes.splice(0).map((child) => child.ended));
  }
}

async function bootHost(t, prefix, operator, shared, index) {
  const root = systemRoot(prefix);
  copyFileSync('/etc/ld.so.cache', join(root, 'etc/ld.so.cache'));
  const mounts = [`${shared} /mnt`, `${root}/var/lib /var/lib`, `${root}/etc /etc`];
  const host = await Machine.boot(t, prefix, mounts.map((pair) => `mount --bind ${pair}`).join('; '));
  operator.sh(`ip link add v${index} up master lan type veth peer name eth0 netns ${host.pid}`);
  host.sh(`ip address add ${ADDRESSES[index]}/24 dev eth0; ip link set eth0 up`);
  return Object.assign(host, { root, address: ADDRESSES[index] });
}

// Boots the operator machine and three hosts that have the package. All four share /mnt.
async function bootSite(t) {
  const [prefix, data, shared] = [installPrograms(), tempDir('operator'), tempDir('shared')];
  chmodSync(shared, 0o755);
  const lan = 'ip link add lan up type bridge; ip address add 10.0.0.9/24 dev lan';
  const operator = await Machine.boot(t, prefix, `${lan}; mount --bind ${shared} /mnt`);
  const hosts = [];
  for (const index of ADDRESSES.keys()) hosts.push(await bootHost(t, prefix, operator, shared, index)); // steps 1 to 3
  const logs = () => hosts.map((host) => host.log.slice(-3000)).join('\n');
  const delivers = (host) => operator.sh(`parley wait --data ${data} --url ws://${host.address}:8080/v1/ws --limit 60`);
  const green = () =>
    until('the cluster is green', () => operator.try(`parley cluster status --data ${data}`).status === 0, 60000, logs);
  const install = (host, options = '') => {
    cpSync(join(data, 'hosts', host.address), join(host.root, 'bundle'), { recursive: true });
    host.sh(`parley install ${host.root}/bundle ${options}; rm -r ${host.root}/bundle`);
  };
  return { data, shared, operator, hosts, logs, delivers, green, install };
}

// Returns a site with a running cluster of two shards, and a token for the user ann.
async function startSite(t) {
  const site = await bootSite(t);
  site.operator.sh(`parley init --data ${site.data} ${TWO_SHARDS}`);
  for (const host of site.hosts) {
    site.install(host);
    host.startUnits(enabledUnits(host.root));
  }
  await site.green();
  return { ...site, token: site.operator.sh(`parley token --data ${site.data} ann`).trim() };
}

const curl = (host, path) => `curl -s -m 10 --noproxy '*' 'http://${host.address}:8080${path}'`;
const post = (host, token, type, body) =>
  `${curl(host, `/v1/${type}`)} -H 'Authorization: Bearer ${token}' -d '${JSON.stringify(body)}'`;

test('three hosts form a cluster in ten steps, and it survives the loss of each host', { skip }, async (t) => {
  const { data, shared, operator, hosts, logs, delivers, green, install } = await bootSite(t);

  operator.sh(`parley init --data ${data} --hosts ${ADDRESSES} --media /mnt/parley-media`); // step 4
  assert.match(hosts[0].try(`parley install ${data}/hosts/10.0.0.2`).stderr, /not an address of this host/);
  const named = tempDir('named');
  writeFileSync(join(hosts[0].root, 'etc/hosts'), '127.0.1.1 one\n');
  operator.sh(`parley init --data ${named} --hosts one,two,three`);
  assert.match(hosts[0].try(`parley install ${named}/hosts/one`).stderr, /only on loopback/);
  assert.ok(!existsSync(join(hosts[0].root, 'etc/parley')));
  for (const host of hosts) {
    install(host); // steps 5 to 7
    host.startUnits(host.sh('cat /etc/started').trim().split(' '));
  }
  for (const host of hosts) delivers(host); // step 8
  await green();
  assert.match(operator.sh(`parley doctor --data ${data}`), /^ok +media +all edges/m); // step 9
  const chat = `parley chat --data ${data} --user ann --url ws://10.0.0.2:8080/v1/ws`;
  operator.sh(`${chat} </dev/null`); // step 10
  assert.ok(existsSync(join(shared, 'parley-media/key')), 'the edges use the shared media directory');
  assert.match(operator.sh(`curl -sf --noproxy '*' http://10.0.0.3:8080/`), /<html/);
  assert.doesNotMatch(hosts.map((host) => host.log).join(''), /parley: warning/);

  const probeDir = tempDir('probe'); // without the bundles, as under systemd
  operator.sh(`cp -p ${data}/cluster.conf ${data}/token.key ${probeDir}`);
  for (const dir of [data, probeDir])
    assert.equal(operator.sh(`parley probe --data ${dir} --once`).match(/delivered/g).length, 3);

  const listening = hosts.map((host) =>
    host
      .sh('ss -Hltun')
      .match(/(?<=:)\d+(?= )/g)
      .map(Number)
      .sort((a, b) => a - b),
  );
  assert.deepEqual(listening, [
    [8080, 9080, 9083, 9086, 10083],
    [8080, 9081, 9084, 9087, 10084],
    [8080, 9082, 9085, 10085],
  ]);

  const key = operator.sh(`parley key make backend --rights send,read --data ${data}`).trim();
  operator.sh(`parley bundle --data ${data}`);
  for (const host of hosts) install(host);
  for (const host of hosts) {
    const request = `curl -sf --noproxy '*' -H 'Authorization: Bearer ${key}' -d '{"to":"bob","body":"hi","client_msg_id":"1"}' http://${host.address}:8080/v1/send`;
    await until('the running edge accepts the new API key', () => operator.try(request).status === 0, 20000, logs);
  }

  for (const [index, host] of hosts.entries()) {
    await host.crash();
    delivers(hosts[(index + 1) % hosts.length]);
    host.startUnits(enabledUnits(host.root));
    await green();
  }
});

test('broken links are named, and the edges that return 200 keep working', { skip }, async (t) => {
  const { data, operator, hosts, logs, green, token } = await startSite(t);
  const [one, two, three] = hosts;
  const isolate = () => three.drop('ip saddr { 10.0.0.1, 10.0.0.2 }');
  const separate = () => {
    two.drop('ip saddr 10.0.0.3');
    three.drop('ip saddr 10.0.0.2');
  };
  const cuts = [
    ['partial', separate, '200 200 200', /edge2 cannot reach router3 at tcp:\/\/10.0.0.3:/],
    ['one-way', () => one.drop('ip saddr 10.0.0.2'), '200 200 200', /store1 cannot reach store2.*push2 cannot reach/s],
    ['full', isolate, '200 200 503', /router1 cannot reach store3.*edge3 is cut off/s],
    ['hints', () => two.drop('ip saddr 10.0.0.1 tcp dport 10087'), '200 200 200', /edge1 .* hint port of router2/],
  ];
  for (const [name, cut, expected, finding] of cuts) {
    cut();
    await sleep(10000);
    const health = hosts.map((host) => operator.sh(`${curl(host, '/healthz')} -o /dev/null -w '%{http_code}'`));
    assert.equal(health.join(' '), expected, `${name}\n${logs()}`);
    for (const host of hosts.filter((_, index) => health[index] === '200')) {
      for (let i = 0; i < 15; i++) {
        const message = { to: `user${i}`, body: 'hi', client_msg_id: `${name}-${host.address}` };
        assert.match(operator.sh(post(host, token, 'send', message)), /"type":"ack"/, `${name}\n${logs()}`);
      }
    }
    for (const command of ['cluster status', 'doctor']) {
      const { status, stdout } = operator.try(`parley ${command} --data ${data}`);
      assert.match(stdout, finding);
      assert.equal(status, 1);
    }
    for (const host of hosts) host.sh('nft add table ip cut; nft delete table ip cut');
    await green();
  }
});

test('a backup with uploaded files is restored onto three new hosts in the documented order', { skip }, async (t) => {
  const { token, ...old } = await startSite(t);
  const call = (site, type, body) => JSON.parse(site.operator.sh(post(site.hosts[0], token, type, body)));
  const file = { content_type: 'image/png', size: 5 };
  const upload = (site) => {
    const { url, ref } = call(site, 'upload', { to: 'bob', ...file });
    site.operator.sh(`${curl(site.hosts[1], url)} -f -X PUT -H 'Content-Type: image/png' -d hello`);
    return ref;
  };
  const ref = upload(old);
  const { chat, seq } = call(old, 'send', { to: 'bob', client_msg_id: '1', attachments: [{ ref, ...file }] });
  const backup = join(tempDir('backup'), 'today');
  old.operator.sh(`parley backup --data ${old.data} --to ${backup}`);
  for (const host of old.hosts) await host.crash();

  const site = await bootSite(t);
  const { data, operator, hosts } = site;
  operator.sh(`parley init --data ${data} ${TWO_SHARDS}; parley restore ${backup} --data ${data}`);
  operator.sh(`parley bundle --data ${data}; ln -s ${data}/token.key /mnt/parley-media/link`);
  for (const host of hosts) site.install(host, '--no-start');
  assert.equal(operator.sh(`stat -c %u ${data}/token.key`), '0\n', 'install follows no symbolic link');
  hosts[0].sh(`mkdir -p /var/lib/parley; cp -r ${data}/store1 ${data}/store4 /var/lib/parley`);
  hosts[0].sh('chown -R parley: /var/lib/parley');
  for (const host of hosts) host.startUnits(enabledUnits(host.root));
  await site.green();
  operator.sh(`parley doctor --data ${data}; parley probe --data ${data} --once`);
  assert.equal(operator.sh(curl(hosts[2], call(site, 'download', { chat, seq, ref }).url)), 'hello');
  upload(site);
});
