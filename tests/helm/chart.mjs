// Renders the chart, and runs the Kubernetes tools.
import { execFile } from 'node:child_process';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { tempDir } from '../lib/cluster.mjs';

export const chart = resolve('packaging/helm');

const programs = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'parley');
const packages = ['kubernetes-helm', 'kubernetes-client', 'kubernetes-server', 'etcd'];
const home = tempDir('helm');
export const env = {
  PATH: [...packages.map((name) => join(programs, name, 'bin')), process.env.PATH].join(':'),
  HOME: home,
  KUBECONFIG: join(home, 'kubeconfig'),
};

/**
 * Resolves with a program's output, or rejects with its error message.
 * @param {string[]} command
 * @param {string | object} [input]
 * @returns {Promise<string>}
 */
export function tool([program, ...words], input = '') {
  return new Promise((done, fail) => {
    const child = execFile(program, words, { env, cwd: home, maxBuffer: 1 << 26 }, (error, stdout, stderr) => {
      if (error?.code === 'ENOENT') fail(new Error(`${program} is missing: run scripts/deps.sh helm`));
      else if (error) fail(new Error(`${program}: ${stderr}${stdout}`));
      else done(stdout);
    });
    child.stdin.on('error', () => {}).end(typeof input === 'string' ? input : JSON.stringify(input));
  });
}

/** @type {(release: string, values: object) => Promise<string>} */
export const template = (release, values) => tool(['helm', 'template', release, chart, '-f', '-'], values);

/** @type {(release: string, values: object) => Promise<any[]>} */
export async function render(release, values) {
  const toJson = 'kubectl patch --local -f - --type merge -p {} -o jsonpath={@}{"\\n"}'.split(' ');
  const lines = await tool(toJson, await template(release, values));
  return lines
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}
