// Does a kubelet's work for one pod of the rendered chart: network, volumes, containers, readiness and termination.
import assert from 'node:assert/strict';
import { chmodSync, chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parley, run, tempDir, within } from '../lib/cluster.mjs';
import { version } from '../lib/versions.mjs';
import { tool } from './chart.mjs';
import { BRIDGE, DOMAIN, GATEWAY, newAddress } from './network.mjs';

// The variables that the image's last stage sets.
const lastStage = readFileSync('packaging/Containerfile', 'utf8')
  .split(/^FROM /m)
  .at(-1)
  .replaceAll('\\\n', ' ');
const imageEnv = Object.fromEntries(
  [...lastStage.matchAll(/^ENV +(.*)/gm)].flatMap(([, pairs]) => pairs.split(/ +/).map((pair) => pair.split('='))),
);

/** An image whose tag is a commit has that commit's binary. @param {string} image */
function binaryOf(image) {
  const commit = /:([0-9a-f]{8,40})$/.exec(image)?.[1];
  return commit ? version(commit).binary : parley;
}

const claims = tempDir('claims');
/** @param {string} name */
export const claimDir = (name) => join(claims, name);

export class Pod {
  ready = false;
  terminating = false;
  log = '';
  address = newAddress();
  dir = tempDir('pod');

  /**
   * @param {string} name
   * @param {any} owner The spec of a StatefulSet, Deployment or Job.
   * @param {(kind: string, name: string) => any} find Returns a ConfigMap or Secret.
   */
  constructor(name, owner, find) {
    this.name = name;
    this.owner = owner;
    this.spec = owner.template.spec;
    [this.main] = this.spec.containers;
    this.volumes = new Map(this.spec.volumes.map((volume) => [volume.name, this.makeVolume(volume, find)]));
    for (const { metadata } of owner.volumeClaimTemplates ?? [])
      this.volumes.set(metadata.name, this.makeDir(claimDir(`${metadata.name}-${name}`)));
    mkdirSync(join(this.dir, 'root'));
    const options = this.spec.dnsConfig.options.map(({ name, value }) => `${name}:${value}`).join(' ');
    writeFileSync(
      join(this.dir, 'resolv.conf'),
      `nameserver ${GATEWAY}\nsearch ${DOMAIN} svc.cluster.local cluster.local\noptions ndots:5 ${options}\n`,
    );
  }

  /** @type {(path: string, mode: number) => void} */
  share(path, mode) {
    chownSync(path, 0, this.spec.securityContext.fsGroup);
    chmodSync(path, mode);
  }

  /** @param {string} path */
  makeDir(path) {
    if (mkdirSync(path, { recursive: true })) this.share(path, 0o2775);
    return path;
  }

  /** @type {(volume: any, find: (kind: string, name: string) => any) => string} */
  makeVolume({ name, configMap, secret, persistentVolumeClaim: claim }, find) {
    const dir = this.makeDir(claim ? claimDir(claim.claimName) : join(this.dir, name));
    const source = secret ? find('Secret', secret.secretName) : configMap && find('ConfigMap', configMap.name);
    const wanted = secret ?? configMap;
    assert.ok(source || !wanted || wanted.optional, `the volume ${name} has no source`);
    for (const [file, text] of Object.entries(source?.data ?? {})) {
      writeFileSync(join(dir, file), text, secret ? 'base64' : 'utf8');
      this.share(join(dir, file), secret?.defaultMode ?? 0o644);
    }
    return dir;
  }

  /** @type {(container: any, command?: string[]) => any} */
  spawn(container, command = container.command) {
    const { runAsUser, runAsGroup, fsGroup } = this.spec.securityContext;
    const mounts = [
      ['ro', '/usr', '/usr'],
      ['ro', binaryOf(container.image), '/opt/parley/bin/parley'],
      ['ro', resolve('build/web'), '/opt/parley/share/parley/web'],
      ['ro', join(this.dir, 'resolv.conf'), '/etc/resolv.conf'],
      ...container.volumeMounts.map(({ name, mountPath, subPath = '', readOnly }) => [
        readOnly ? 'ro' : 'rw',
        this.makeDir(join(this.volumes.get(name), subPath)),
        mountPath,
      ]),
    ];
    const env = { PATH: '/opt/parley/bin:/usr/sbin:/usr/bin', HOME: '/data', HOSTNAME: this.name, ...imageEnv };
    const fields = { 'status.podIP': this.address };
    for (const { name, value, valueFrom } of container.env ?? [])
      env[name] = value ?? fields[valueFrom.fieldRef.fieldPath];
    const enter = ['--net', '--target', this.sandbox.pid, 'unshare', '--mount', '--uts', 'tests/helm/container.sh'];
    const identity = [join(this.dir, 'root'), this.name, `${runAsUser}:${runAsGroup}`, fsGroup];
    return run('nsenter', [...enter, ...identity, ...mounts.flat(), '--', ...command], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  }

  /**
   * Like `kubectl exec`. Resolves with the output, and rejects if the command fails.
   * @param {string[]} command
   */
  async exec(command, container = this.main) {
    const child = this.spawn(container, command);
    let text = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (text += chunk));
    const code = await new Promise((done) => child.once('close', done));
    assert.equal(code, 0, `${this.name}: ${text}`);
    return text;
  }

  /** Creates the pod's network, and runs its init containers. */
  async prepare() {
    this.sandbox = run('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity']);
    await new Promise((done) => this.sandbox.stdout.once('data', done));
    const { pid } = this.sandbox;
    await tool(['ip', '-batch', '-'], `link add v${pid} up master ${BRIDGE} type veth peer name eth0 netns ${pid}\n`);
    await tool(
      ['nsenter', '--net', '--target', `${pid}`, 'ip', '-batch', '-'],
      `link set lo up\nlink set eth0 up\naddr add ${this.address}/24 dev eth0\n`,
    );
    for (const container of this.spec.initContainers ?? []) await this.exec(container.command, container);
  }

  async start() {
    await this.prepare();
    this.child = this.spawn(this.main);
    for (const stream of [this.child.stdout, this.child.stderr]) stream.on('data', (chunk) => (this.log += chunk));
    this.watchReadiness();
  }

  /** @param {string} name */
  port(name) {
    return this.main.ports.find((port) => port.name === name).containerPort;
  }

  /** @param {any} probe */
  passes({ httpGet: { port, path }, timeoutSeconds }) {
    return new Promise((done) => {
      const options = { host: this.address, port: this.port(port), path, agent: false, timeout: timeoutSeconds * 1000 };
      const request = get(options, (response) => done(response.resume().statusCode === 200));
      request.on('timeout', () => request.destroy()).on('error', () => done(false));
      this.child.ended.then(() => request.destroy());
    });
  }

  async watchReadiness() {
    const probe = this.main.readinessProbe;
    this.ready = !probe;
    for (let failures = 0; probe && !this.terminating; await sleep(probe.periodSeconds * 1000, null, { ref: false })) {
      failures = (await this.passes(probe)) ? 0 : failures + 1;
      this.ready = failures === 0 || (this.ready && failures < (probe.failureThreshold ?? 3));
    }
  }

  /** Stops the pod gracefully, which must succeed within its grace period. */
  async terminate() {
    this.terminating = true;
    const stop = async () => {
      if (this.main.lifecycle) await this.exec(this.main.lifecycle.preStop.exec.command);
      this.child.kill('SIGTERM');
      return this.child.ended;
    };
    const ended = await within(stop(), (this.spec.terminationGracePeriodSeconds ?? 30) * 1000);
    assert.equal(ended?.code, 0, this.log);
  }

  /** Removes the network first, so that the peers of a running pod see only silence. */
  async destroy() {
    this.terminating = true;
    await tool(['ip', 'link', 'del', `v${this.sandbox.pid}`]);
    for (const child of [this.child, this.sandbox]) child?.kill('SIGKILL');
    await this.child?.ended;
  }
}
