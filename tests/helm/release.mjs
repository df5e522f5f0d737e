// Does the work of Kubernetes' controllers for one release: StatefulSets, Deployments, Jobs and Services.
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { LONG_MS, until } from '../lib/cluster.mjs';
import { render } from './chart.mjs';
import { DNS_CACHE_S, DOMAIN, GATEWAY, serveNames } from './network.mjs';
import { Pod } from './pod.mjs';

export class Release {
  /** @type {Map<string, Pod>} */
  pods = new Map();
  objects = [];
  connections = 0;
  upstreams = [];

  /**
   * @param {string} name Must contain "parley", so that it is also the prefix of the objects' names.
   * @param {any[]} secrets The Secrets that exist already. They are never replaced.
   */
  constructor(name, secrets = []) {
    this.name = name;
    this.secrets = secrets;
    serveNames((host) => this.lookup(host));
  }

  /** @type {(kind: string, name: string) => any} */
  find = (kind, name) => [...this.secrets, ...this.objects].find((o) => o.kind === kind && o.metadata.name === name);

  /** @param {string} suffix */
  pod(suffix) {
    return this.pods.get(`${this.name}-${suffix}`);
  }

  /** @param {any} service */
  endpoints({ spec }) {
    return [...this.pods.values()].filter(
      ({ owner, ready, terminating }) =>
        Object.entries(spec.selector).every(([key, value]) => owner.template.metadata.labels[key] === value) &&
        (spec.publishNotReadyAddresses || (ready && !terminating)),
    );
  }

  /** @param {string} host */
  lookup(host) {
    if (host === `${this.name}.${DOMAIN}`) return GATEWAY;
    const pod = this.pods.get(host.split('.')[0]);
    const service = pod?.owner.serviceName;
    const named = service && host === `${pod.name}.${service}.${DOMAIN}`;
    return named && this.endpoints(this.find('Service', service)).includes(pod) ? pod.address : undefined;
  }

  startService() {
    const service = this.find('Service', this.name);
    const [{ port, targetPort }] = service.spec.ports;
    this.url = `http://${GATEWAY}:${port}`;
    return createServer({ noDelay: true }, (client) => {
      const pods = this.endpoints(service);
      const pod = pods[this.connections++ % pods.length];
      if (!pod) return client.destroy();
      const upstream = connect({ host: pod.address, port: pod.port(targetPort), noDelay: true });
      this.upstreams.push(upstream);
      pipeline(client, upstream, client, () => {});
    }).listen(port, GATEWAY);
  }

  /**
   * Installs or upgrades the release, and waits until its pods are ready. Like Argo CD, it also runs the upgrade check
   * before an installation.
   * @param {object} values
   */
  async apply(values) {
    const objects = await render(this.name, values);
    const isHook = ({ metadata }) => metadata.annotations?.['helm.sh/hook'] === 'pre-upgrade';
    this.objects = [...this.objects.filter((object) => !isHook(object)), ...objects.filter(isHook)];
    if (objects.some(isHook)) this.checkLog = await this.runJob('Job', 'upgrade-check');
    this.objects = objects;
    this.secrets = [...this.secrets, ...this.objects.filter(({ kind }) => kind === 'Secret')];
    this.service ??= this.startService();
    await this.reconcile();
  }

  /** Creates the missing pods and replaces the outdated ones. All workloads proceed at once, as in Kubernetes. */
  async reconcile() {
    const workloads = this.objects.filter(({ kind }) => kind === 'StatefulSet' || kind === 'Deployment');
    await Promise.all(workloads.map((workload) => this.rollOut(workload)));
  }

  /** @param {any} workload */
  async rollOut({ metadata, spec }) {
    const names = Array.from({ length: spec.replicas }, (_, i) => `${metadata.name}-${i}`);
    const surplus = [...this.pods.values()].filter(
      ({ name }) => name.startsWith(`${metadata.name}-`) && !names.includes(name),
    );
    await Promise.all([
      ...names.filter((name) => !this.pods.has(name)).map((name) => this.create(name, spec)),
      ...surplus.map((pod) => this.delete(pod)),
    ]);
    for (const name of names.reverse()) {
      if (!isDeepStrictEqual(this.pods.get(name).owner.template, spec.template)) {
        await this.delete(this.pods.get(name));
        await this.create(name, spec);
      }
      await until(
        `${name} is ready`,
        () => this.pods.get(name).ready,
        LONG_MS + DNS_CACHE_S * 1000,
        () => this.logs(),
      );
    }
  }

  /** @type {(name: string, owner: any) => Promise<void>} */
  async create(name, owner) {
    const pod = new Pod(name, owner, this.find);
    this.pods.set(name, pod);
    await pod.start();
  }

  /** @param {Pod} pod */
  async delete(pod) {
    await pod.terminate();
    await this.crash(pod);
  }

  /** @param {Pod} pod */
  async crash(pod) {
    this.pods.delete(pod.name);
    await pod.destroy();
  }

  /** @type {(kind: 'Job' | 'CronJob', suffix: string) => Promise<string>} */
  async runJob(kind, suffix) {
    const { metadata, spec } = this.find(kind, `${this.name}-${suffix}`);
    const pod = new Pod(`${metadata.name}-x7k2p`, spec.jobTemplate?.spec ?? spec, this.find);
    try {
      await pod.prepare();
      return await pod.exec(pod.main.command);
    } finally {
      await pod.destroy();
    }
  }

  /**
   * Runs `parley` in the pod that has the operator's access.
   * @param {string} words
   */
  command(words) {
    return (this.pod('operator-0') ?? this.pod('single-0')).exec(['parley', ...words.split(' ')]);
  }

  logs() {
    return [...this.pods.values()]
      .map(({ name, log }) => `--- ${name}\n${log.split('\n').slice(-12).join('\n')}`)
      .join('');
  }

  async stop() {
    this.service?.close();
    for (const upstream of this.upstreams) upstream.destroy();
    await Promise.all([...this.pods.values()].map((pod) => this.crash(pod)));
  }
}
