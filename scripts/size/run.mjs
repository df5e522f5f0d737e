// Produces the unit costs of `parley size` and the figures in docs/operations/capacity-planning.md.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { command } from './cluster.mjs';
import { costsTable, measureCosts } from './costs.mjs';
import { measureTls, tlsTable } from './tls.mjs';
import { validate } from './validate.mjs';

const USAGE = `usage: PARLEY=BINARY node scripts/size/run.mjs measure | tls | validate | plan | simulate PROGRAM [options]
  measure       measure the unit costs and write them to the costs file
  tls           measure only the costs of TLS again, and replace them in the costs file
  validate      compare the predictions with three real clusters
  plan          print the plans for 50 million daily users
  simulate      run the program built from tests/capacity
  --costs FILE  the costs file (default: build/costs.json, or the built-in file with --update)
  --scale N     multiply the message rates, for a slower or faster host (default: 1)
  --update      write the results to the capacity planning page`;
const inTree = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const PAGE = inTree('docs/operations/capacity-planning.md');

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    costs: { type: 'string' },
    scale: { type: 'string' },
    update: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
const costs = values.costs ?? inTree(values.update ? 'command/size/costs.json' : 'build/costs.json');
const scale = Number(values.scale ?? 1);

/**
 * Prints the text. With --update, the text also replaces the named block of the page.
 * @param {string} name
 * @param {string} text
 */
function publish(name, text) {
  console.log(`${text}\n`);
  if (!values.update) return;
  const page = readFileSync(PAGE, 'utf8');
  const block = new RegExp(`(?<=<!-- begin ${name} -->\n).*?(?=<!-- end ${name} -->)`, 's');
  if (!block.test(page)) throw new Error(`${PAGE} has no block named ${name}`);
  writeFileSync(
    PAGE,
    page.replace(block, () => `\n${text}\n\n`),
  );
}

function plan() {
  const size = (words) => command('size', '--costs', costs, ...words.split(' '));
  const example = '--users 50e6 --days 1825';
  publish('plan', `$ parley size ${example}\n${size(example).trimEnd()}`.replace(/^(?=.)/gm, '    '));
  const variants = [
    '--days 30',
    '--days 30 --tls',
    '--days 365',
    '--days 1825 --cold-days 0',
    '--days 30 --recipients 3',
    '--days 30 --edge-sockets 500000',
  ];
  const rows = variants.map((words) => {
    const {
      edge,
      router,
      leader,
      total,
      disk_bytes: disk,
      machines,
    } = JSON.parse(size(`--users 50e6 ${words} --json`));
    const cells = [edge.nodes, router.nodes, leader.nodes, total.nodes, total.cores, disk / 1e12, machines];
    return `| \`${words}\` | ${cells.map(Math.round).join(' | ')} |`;
  });
  const head = '| Options | Edges | Routers | Shards | Nodes | Cores | Disk (TB) | Machines |';
  publish('variants', [head, `${'|---'.repeat(8)}|`, ...rows].join('\n'));
}

const actions = {
  async measure() {
    const measured = await measureCosts(scale);
    writeFileSync(costs, `${JSON.stringify(measured, null, 2)}\n`);
    publish('costs', costsTable(measured));
    await actions.tls();
  },
  async tls() {
    const others = JSON.parse(existsSync(costs) ? readFileSync(costs, 'utf8') : command('size', '--print-costs'));
    const tls = await measureTls(scale);
    writeFileSync(costs, `${JSON.stringify({ ...others, tls }, null, 2)}\n`);
    publish('tls', tlsTable(tls));
    plan();
  },
  validate: async () => publish('validation', await validate(costs, scale)),
  plan,
  simulate: () => publish('simulation', execFileSync(positionals[1], { encoding: 'utf8' }).trimEnd()),
};
const [action] = positionals;
if (
  values.help ||
  !Object.hasOwn(actions, action) ||
  !(scale > 0) ||
  positionals.length !== (action === 'simulate' ? 2 : 1)
) {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}
await actions[action]();
process.exit(0); // the port reservations would keep the process running
