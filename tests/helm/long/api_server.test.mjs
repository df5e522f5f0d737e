// Submits the chart to a real Kubernetes API server. There is no controller and no kubelet, so no pod runs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { run, sleep, until } from '../../lib/cluster.mjs';
import { commandsOf } from '../../lib/drill.mjs';
import { isolate } from '../../lib/isolate.mjs';
import { previousCommit } from '../../lib/versions.mjs';
import { chart, env, render, template, tool } from '../chart.mjs';

isolate();

const kubectl = (words, input) => tool(['kubectl', ...words.split(' ')], input);
const helm = (verb, release, values) => tool(['helm', verb, release, chart, '-f', '-'], values);
const servers = [];
const serve = (program, words) =>
  servers.push(run(program, words.split(/\s+/), { env, cwd: env.HOME, stdio: 'ignore' }));

// Replaces the definition of a custom resource, and accepts any spec.
const definition = (group, kind, plural = `${kind.toLowerCase()}s`) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: `${plural}.${group}`,
    annotations: { 'api-approved.kubernetes.io': 'unapproved, for tests' },
  },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind, plural },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
});

before(async () => {
  await tool(['kube-apiserver', '--version']);
  await tool(['openssl', 'genrsa', '-out', 'accounts.key', '2048']);
  writeFileSync(join(env.HOME, 'tokens.csv'), 'secret,tester,1,system:masters\n');
  const config = {
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    clusters: [
      { name: 'test', cluster: { server: 'https://127.0.0.1:6443', 'certificate-authority': 'apiserver.crt' } },
    ],
    users: [{ name: 'test', user: { token: 'secret' } }],
  };
  writeFileSync(env.KUBECONFIG, JSON.stringify(config), { mode: 0o600 });
  serve('etcd', '--data-dir etcd');
  serve(
    'kube-apiserver',
    `--bind-address 127.0.0.1 --advertise-address 127.0.0.1 --cert-dir . --token-auth-file tokens.csv
     --etcd-servers http://127.0.0.1:2379 --endpoint-reconciler-type none --service-account-issuer test
     --service-account-key-file accounts.key --service-account-signing-key-file accounts.key`,
  );
  await until('the API server is ready', () => kubectl('get --raw /readyz').catch(() => sleep(2000)), 240000);
  await kubectl('create -f -', definition('monitoring.coreos.com', 'PodMonitor'));
  await kubectl('create -f -', definition('gateway.networking.k8s.io', 'HTTPRoute'));
  await kubectl('create serviceaccount default');
  await kubectl('create serviceaccount chat');
  await kubectl('label namespace default pod-security.kubernetes.io/enforce=restricted');
});
after(async () => {
  for (const server of servers) server.kill('SIGKILL');
  await Promise.all(servers.map((server) => server.ended));
});

const cluster = { mode: 'cluster' };
const options = {
  image: { repository: 'registry.example/parley', tag: '2', pullSecrets: ['registry'] },
  keys: { existingSecret: 'own-keys' },
  files: { existingSecret: 'files' },
  settings: { cold: { s3_url: 'https://cold.example' }, tenant: { default: { new_chats: 5 } } },
  persistence: { size: '1Ti', storageClass: 'fast' },
  service: { type: 'LoadBalancer', port: 80, annotations: { a: 'b' } },
  ingress: { enabled: true, className: 'nginx', host: 'chat.example', tlsSecret: 'tls' },
  backup: { enabled: true, existingClaim: 'backups' },
  metrics: { annotations: false, podMonitor: { enabled: true, labels: { release: 'prometheus' } } },
  podAnnotations: { a: 'b' },
  nodeSelector: { disk: 'ssd' },
  tolerations: [{ key: 'chat', operator: 'Exists' }],
  podLabels: { team: 'chat', 'app.kubernetes.io/component': 'ignored' },
  priorityClassName: 'system-cluster-critical',
  extraEnv: [{ name: 'EXTRA', valueFrom: { secretKeyRef: { name: 'files', key: 'extra' } } }],
  serviceAccount: { name: 'chat' },
  networkPolicy: { enabled: true, metricsFrom: [{ podSelector: { matchLabels: { app: 'prometheus' } } }] },
};
const large = {
  ...options,
  ...cluster,
  stores: { shards: 2, replicas: 5, separateZones: true },
  edges: { autoscaling: { enabled: true } },
};
const upgradeCheck = { enabled: true };
const httpRoute = { enabled: true, parentRefs: [{ name: 'public' }], hostnames: ['chat.example'] };
const restore = { from: 'chat-parley/20260101T030000Z' };
const archive = { enabled: true, existingClaim: 'archive' };
const fromArchive = { archive: { ...archive, existingSecret: 'key' }, restore: { from: 'archive', at: '14:04' } };

for (const [name, values, kinds] of [
  ['the defaults', {}, 'Secret StatefulSet'],
  ['a single pod with all options', options, 'CronJob Ingress NetworkPolicy PodMonitor StatefulSet'],
  [
    'the restore of a single pod',
    { ...options, restore },
    'Ingress Job NetworkPolicy PersistentVolumeClaim PodMonitor',
  ],
  ['a new service account', { serviceAccount: { create: true, name: 'chat' } }, 'Secret ServiceAccount StatefulSet'],
  ['a cluster', cluster, 'Deployment PodDisruptionBudget Secret StatefulSet'],
  [
    'a small cluster',
    { ...cluster, stores: { replicas: 1, separateHosts: false }, ingress: { enabled: true, host: 'chat.example' } },
    'Deployment Ingress PodDisruptionBudget Secret StatefulSet',
  ],
  [
    'a cluster with all options',
    large,
    'CronJob Deployment HorizontalPodAutoscaler Ingress NetworkPolicy PodDisruptionBudget PodMonitor StatefulSet',
  ],
  ['the restore of a cluster', { ...large, restore }, 'Ingress Job NetworkPolicy PersistentVolumeClaim PodMonitor'],
  ['a single pod with a route and the upgrade check', { httpRoute, upgradeCheck }, 'HTTPRoute Job Secret StatefulSet'],
  [
    'a cluster with the upgrade check',
    { ...cluster, upgradeCheck },
    'Deployment Job PodDisruptionBudget Secret StatefulSet',
  ],
  ['a single pod with an archive', { archive }, 'Secret StatefulSet'],
  ['a cluster with an archive', { ...cluster, archive }, 'Deployment PodDisruptionBudget Secret StatefulSet'],
  ['a restore from the archive', { ...cluster, keys: options.keys, ...fromArchive }, 'Job PersistentVolumeClaim'],
]) {
  test(`the API server accepts ${name}`, async () => {
    const apply = 'apply --dry-run=server --warnings-as-errors -o json -f -';
    const { items } = JSON.parse(await kubectl(apply, await template('chat', values)));
    assert.deepEqual(new Set(items.map(({ kind }) => kind)), new Set(['ConfigMap', 'Service', ...kinds.split(' ')]));
    // The server validates a StatefulSet's pods in full only when they are created.
    const pods = items.flatMap(({ metadata: { name }, spec }) => {
      const pod = (spec?.jobTemplate?.spec ?? spec)?.template?.spec;
      for (const { metadata } of spec?.volumeClaimTemplates ?? [])
        pod.volumes.push({ name: metadata.name, persistentVolumeClaim: { claimName: name } });
      return pod ? [{ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: pod }] : [];
    });
    await kubectl(apply, { apiVersion: 'v1', kind: 'List', items: pods });
  });
}

test('the pod options reach every pod, and a role adds its own node selector', async () => {
  const digest = `sha256:${'0'.repeat(64)}`;
  const roles = ['single', 'stores', 'routers', 'push', 'edges', 'operator', 'archive'];
  const selectors = Object.fromEntries(roles.map((role) => [role, { nodeSelector: { role } }]));
  const archived = { ...cluster, archive: { ...archive, ...selectors.archive } };
  const placed = [];
  for (const more of [{}, { restore }, archived, { ...cluster, restore }]) {
    const values = { ...options, ...selectors, ...more, image: { repository: 'r', digest } };
    for (const { spec } of await render('chat', values)) {
      const pod = (spec?.jobTemplate?.spec ?? spec)?.template;
      if (!pod) continue;
      const { serviceAccountName, priorityClassName, nodeSelector, initContainers = [], containers } = pod.spec;
      assert.deepEqual(
        [pod.metadata.labels.team, serviceAccountName, priorityClassName, nodeSelector.disk],
        ['chat', 'chat', options.priorityClassName, 'ssd'],
      );
      for (const { image, env } of [...initContainers, ...containers])
        assert.deepEqual([image, env.at(-1)], [`r@${digest}`, options.extraEnv[0]]);
      placed.push(`${pod.metadata.labels['app.kubernetes.io/component']}:${nodeSelector.role}`);
    }
  }
  const expected = `archive:archive backup:operator backup:single edge:edges operator:operator push:push restore:single restore:stores
    router:routers single:single store-0:stores`;
  assert.deepEqual(placed.sort(), expected.split(/\s+/));
});

test('a new seed is refused unless the running pods accept it', async () => {
  const upgrade = (keys) => helm('upgrade', 'seeds', { ...cluster, keys });
  const second = { seed: 'new', previousSeed: 'seeds-parley-keys' };
  await helm('install', 'seeds', cluster);
  await assert.rejects(upgrade(second), /would split the cluster/);
  await upgrade({ nextSeed: 'new' });
  await assert.rejects(upgrade({ seed: 'new' }), /would split the cluster/);
  await upgrade(second);
  await upgrade({ seed: 'new' });
  await assert.rejects(upgrade({}), /would split the cluster/);
});

test('values that would lose data or cannot work are refused with the reason', async () => {
  for (const [values, reason] of [
    [{ ...cluster, settings: { cold: { dir: 'cold' } } }, /cold.dir would lose data, because pods do not share/],
    [{ ...cluster, settings: { media: { dir: '/data/media' } } }, /media.dir would lose data/],
    [{ settings: { media: { dir: '../tmp' } } }, /not inside the volume/],
    [{ settings: { cold: { dir: '/tmp/cold' } } }, /not inside the volume/],
    [{ settings: { store: { path: '/tmp' } } }, /Remove settings.store.path/],
    [{ settings: { cluster: { hash_key: 'a'.repeat(32) } } }, /Remove settings.cluster.hash_key/],
    [{ settings: { log: { level: 'info"\nstore' } } }, /schema.*level/s],
    [{ edges: { autoscaling: { enabled: true } } }, /each have their own data/],
    [{ ...cluster, edges: { replicas: 17 } }, /exceeds edges.poolSize/],
    [{ ...cluster, stores: { replicas: 2 } }, /schema.*replicas/s],
    [{ ...cluster, clusterDomain: 'x'.repeat(80) }, /longer than 127/],
    [{ persistence: { enabled: false } }, /schema.*enabled/s],
    [{ httpRoute: { enabled: true } }, /Set httpRoute.parentRefs/],
    [{ backup: { enabled: true } }, /outlives the release/],
    [{ backup: options.backup, restore }, /needs keys.existingSecret/],
    [{ archive: { enabled: true } }, /either settings.backup.s3_url or archive.existingClaim/],
    [{ archive, settings: { backup: { s3_url: 'https://a.example' } } }, /either settings.backup.s3_url or/],
    [{ settings: { backup: { s3_url: 'https://a.example' } } }, /needs archive.enabled/],
    [{ archive, settings: { backup: { dir: '/tmp' } } }, /Remove settings.backup.dir/],
    [{ archive, settings: { media: { s3_url: 'https://m.example', trash_days: 3 } } }, /media.trash_days is 3/],
    [
      { archive, settings: { ...options.settings, backup: { keep_days: 36 } } },
      /cold.trash_days is 35. Use at least 36/,
    ],
    [{ ...options, ...fromArchive, archive }, /needs archive.existingSecret/],
    [{ ...options, restore: { ...restore, at: '14:04' } }, /restore.at needs/],
  ]) {
    await assert.rejects(template('chat', values), reason);
  }
});

test('an existing Secret makes the output reproducible', async () => {
  assert.equal(await template('chat', large), await template('chat', large));
});

test('keys are created once, and no upgrade abandons data', async () => {
  const keys = () => kubectl('get secret chat-parley-keys -o jsonpath={.data}');
  await helm('install', 'chat', cluster);
  const first = await keys();
  const grown = { ...cluster, stores: { shards: 2 } };
  await helm('upgrade', 'chat', grown);
  await kubectl('create secret generic other --from-literal hash.key=0');
  for (const [values, reason] of [
    [{ mode: 'single' }, /Changing the mode/],
    [cluster, /cannot fall below 2/],
    [{ ...cluster, stores: { shards: 2, replicas: 1 } }, /must stay 3/],
    [{ ...grown, keys: { existingSecret: 'other' } }, /must have the hash key/],
    [{ ...grown, ...options, restore }, /would stop this release/],
  ]) {
    await assert.rejects(helm('upgrade', 'chat', values), reason);
  }
  await assert.rejects(kubectl('apply --dry-run=server -f -', await template('chat', grown)), /immutable/);
  await tool(['helm', 'uninstall', 'chat']);
  await helm('install', 'chat', grown);
  assert.equal(await keys(), first);
});

test('only the archiver has the key of the archive, and it is not scraped', async () => {
  const holders = async (values) =>
    (await render('chat', { backup: options.backup, archive, ...values }))
      .map(({ spec }) => (spec?.jobTemplate?.spec ?? spec)?.template)
      .filter((pod) => pod?.spec.volumes.some(({ name }) => name.startsWith('archive')))
      .map(({ metadata }) => [
        metadata.labels['app.kubernetes.io/component'],
        metadata.annotations['prometheus.io/port'],
      ]);
  assert.deepEqual(await holders(cluster), [['archive', undefined]]);
  assert.deepEqual(await holders({}), [['single', '9090']]);
  assert.deepEqual(await holders({ ...cluster, settings: { cluster: { trial: 1 } } }), []);
});

test("the archive's key is created once, and outlives the release", async () => {
  const key = () => kubectl('get secret kept-parley-archive-key -o jsonpath={.data.backup\\.key}');
  assert.match(await helm('install', 'kept', { archive }), /Store the archive's key outside/);
  const first = await key();
  assert.match(atob(first), /^[0-9a-f]{64}$/);
  for (const enabled of [true, false, true]) await helm('upgrade', 'kept', { archive: { ...archive, enabled } });
  await tool(['helm', 'uninstall', 'kept']);
  assert.equal(await key(), first);
});

test('a restored volume outlives its job, a new volume size and the release', async () => {
  await kubectl('create secret generic own-keys --from-literal hash.key=0');
  await helm('install', 'new', { ...options, restore });
  await assert.rejects(helm('upgrade', 'new', options), /has not succeeded/);
  await kubectl('patch job new-parley-restore --subresource status --type merge -p {"status":{"succeeded":1}}');
  await helm('upgrade', 'new', options);
  await kubectl('delete statefulset new-parley-single');
  await helm('upgrade', 'new', { ...options, persistence: { size: '2Ti' } });
  await tool(['helm', 'uninstall', 'new']);
  assert.equal(await kubectl('get pvc data-new-parley-single-0 -o jsonpath={.metadata.deletionTimestamp}'), '');
  await assert.rejects(helm('install', 'new', { ...options, restore }), /needs new volumes/);
  await assert.rejects(helm('install', 'new', {}), /New keys cannot read/);
  await assert.rejects(helm('install', 'new', { ...options, ...cluster }), /without the existing volume/);
});

const objectOf = async (kind, values) => (await render('chat', values)).find((object) => object.kind === kind);

test('the route leads to the Service, without a timeout', async () => {
  assert.deepEqual((await objectOf('HTTPRoute', { httpRoute, service: { port: 80 } })).spec, {
    parentRefs: httpRoute.parentRefs,
    hostnames: httpRoute.hostnames,
    rules: [
      {
        matches: [{ path: { type: 'PathPrefix', value: '/' } }],
        backendRefs: [{ name: 'chat-parley', port: 80 }],
        timeouts: { request: '0s' },
      },
    ],
  });
  const plain = await objectOf('HTTPRoute', { httpRoute: { ...httpRoute, requestTimeout: '' } });
  assert.equal(plain.spec.rules[0].timeouts, undefined);
});

test('the operator leaves a lost host after 30 s, and its rollout does not wait for the old pod', async () => {
  const { spec } = await objectOf('Deployment', { ...cluster, tolerations: options.tolerations });
  assert.deepEqual(spec.strategy.rollingUpdate, { maxSurge: 0, maxUnavailable: 1 });
  assert.deepEqual(
    spec.template.spec.tolerations.map(({ key, tolerationSeconds }) => `${key} ${tolerationSeconds}`),
    ['chat undefined', 'node.kubernetes.io/not-ready 30', 'node.kubernetes.io/unreachable 30'],
  );
});

test('the upgrade check does not need the service account that the release creates', async () => {
  const accountWith = async (serviceAccount) =>
    (await objectOf('Job', { upgradeCheck, serviceAccount })).spec.template.spec.serviceAccountName;
  assert.equal(await accountWith({ create: true }), undefined);
  assert.equal(await accountWith({ name: 'chat' }), 'chat');
});

// ---- upgrades and rollbacks ----

const autoscaled = { ...cluster, edges: { autoscaling: { enabled: true } } };
const withTag = (tag, values = autoscaled) => ({ ...values, image: { tag } });
const rollback = (release, ...options) => tool(['helm', 'rollback', release, ...options]);
const autoscale = (release, replicas) =>
  kubectl(
    `patch statefulset ${release}-parley-edge --subresource scale --field-manager kube-controller-manager --type merge -p {"spec":{"replicas":${replicas}}}`,
  );
const prefixOf = (release) => (release === 'parley' ? release : `${release}-parley`);
async function edgesOf(release) {
  const { spec } = JSON.parse(await kubectl(`get statefulset ${prefixOf(release)}-edge -o json`));
  return `${spec.replicas} ${spec.template.spec.containers[0].image.split(':')[1]}`;
}

function installPrevious(release, values) {
  const archived = execFileSync('git', ['archive', '--prefix=previous-chart/', `${previousCommit()}:packaging/helm`]);
  execFileSync('tar', ['-x', '-C', env.HOME], { input: archived });
  return tool(['helm', 'install', release, 'previous-chart', '-f', '-'], values);
}

/** Does the job controller's part, once the upgrade check of a release exists. */
async function endCheck(release, passes) {
  const name = `${prefixOf(release)}-upgrade-check`;
  const isWaiting = async () => (await kubectl(`get job ${name} -o jsonpath={.status}`).catch(() => '')) === '{}';
  await until('the check exists', isWaiting);
  const now = new Date().toISOString();
  const types = passes ? ['SuccessCriteriaMet', 'Complete'] : ['FailureTarget', 'Failed'];
  const conditions = types.map((type) => ({ type, status: 'True' }));
  const status = { startTime: now, conditions, ...(passes && { completionTime: now }) };
  await kubectl(`patch job ${name} --subresource status --type merge -p ${JSON.stringify({ status })}`);
}

test("a release that has always had the autoscaler keeps the autoscaler's edges in a rollback", async () => {
  await helm('install', 'auto', withTag('v1'));
  await autoscale('auto', 3);
  await helm('upgrade', 'auto', withTag('v2'));
  await autoscale('auto', 4);
  await helm('upgrade', 'auto', withTag('v3'));
  await autoscale('auto', 9);
  await rollback('auto');
  assert.equal(await edgesOf('auto'), '9 v2');
});

test('a release that has had a fixed number of edges never falls to one, and keeps its edges when it returns', async () => {
  await helm('install', 'late', withTag('v1'));
  await helm('upgrade', 'late', withTag('v1', { ...cluster, edges: { replicas: 3 } }));
  for (const tag of ['v2', 'v3']) {
    await helm('upgrade', 'late', withTag(tag));
    assert.equal(await edgesOf('late'), `3 ${tag}`);
  }
  await autoscale('late', 9);
  await helm('upgrade', 'late', withTag('v2'));
  assert.equal(await edgesOf('late'), '9 v2');
  await rollback('late', '--force-conflicts');
  assert.equal(await edgesOf('late'), '3 v3');
});

/** Runs the command of a section of the manual that contains `text`. */
function runDocumented(heading, text) {
  const lines = commandsOf(heading, 'kubernetes').join('\n').replaceAll('|\n', '| ').split('\n');
  const command = lines.find((line) => line.includes(text));
  assert.ok(command, `"${heading}" has no command with ${text}`);
  return tool(['bash', '-o', 'pipefail', '-c', command]);
}

test("the manual's commands update the files, read the token key, and run the check before an upgrade", async () => {
  mkdirSync(join(env.HOME, 'files'));
  await kubectl('create secret generic parley-files --from-literal api.keys=earlier');
  for (const text of ['first', 'second']) {
    writeFileSync(join(env.HOME, 'files/api.keys'), text);
    await runDocumented('Keys', 'generic parley-files');
    assert.equal(atob(await kubectl('get secret parley-files -o jsonpath={.data.api\\.keys}')), text);
  }

  const values = { ...cluster, upgradeCheck, backup: options.backup };
  await installPrevious('parley', values);
  await runDocumented('Keys', 'get secret parley-keys');
  assert.match(readFileSync(join(env.HOME, 'token.key'), 'utf8'), /^[0-9a-f]{64}$/);

  symlinkSync(dirname(chart), join(env.HOME, 'packaging'));
  writeFileSync(join(env.HOME, 'values.yaml'), JSON.stringify(withTag('v2', values)));
  await runDocumented('Upgrading', 'create job');
  for (const passes of [false, true]) {
    await runDocumented('Upgrading', 'helm template');
    await Promise.all([runDocumented('Upgrading', 'status.conditions'), endCheck('parley', passes)]);
  }
  assert.equal(await edgesOf('parley'), '2 latest');
  await Promise.all([helm('upgrade', 'parley', withTag('v2', values)), endCheck('parley', true)]);
  assert.equal(await edgesOf('parley'), '2 v2');
});

for (const [release, edges] of Object.entries({
  fixed: { replicas: 3 },
  scaled: { ...autoscaled.edges, replicas: 3 },
})) {
  test(`the previous chart with ${release} edges is checked, upgraded with its values, and rolled back`, async () => {
    await installPrevious(release, withTag('v1', { ...cluster, edges }));
    if (edges.autoscaling) await autoscale(release, 5);
    if (edges.autoscaling) await tool(['helm', 'upgrade', release, 'previous-chart', '--reuse-values']);
    const count = edges.autoscaling ? 5 : 3;
    const upgrade = (values) => tool(['helm', 'upgrade', release, chart, '--reuse-values', '-f', '-'], values);

    const checked = withTag('v2', { upgradeCheck, httpRoute });
    const refused = assert.rejects(upgrade({ ...checked, edges: { replicas: 4 } }), /pre-upgrade hooks failed/);
    await endCheck(release, false);
    await refused;
    assert.equal(await edgesOf(release), `${count} v1`);

    await upgrade(withTag('v2', {}));
    assert.equal(await edgesOf(release), `${count} v2`);
    await Promise.all([upgrade(checked), endCheck(release, true)]);
    assert.equal(await kubectl(`get httproute ${release}-parley -o jsonpath={..timeouts.request}`), '0s');

    await rollback(release, edges.autoscaling ? '2' : '1');
    assert.equal(await edgesOf(release), `${count} v1`);
  });
}
