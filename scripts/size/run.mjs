// Produces the unit costs of `parley size` and the figures in docs/operations/capacity-planning.md.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { parley } from '../../tests/lib/cluster.mjs';
import { generateBlocks, PAGE, pageWith } from '../generate/capacity.mjs';
import { command } from './cluster.mjs';
import { measureNodes } from './costs.mjs';
import { measureStorage } from './storage.mjs';
import { measureTls } from './tls.mjs';
import { validate } from './validate.mjs';

const USAGE = `usage: PARLEY=BINARY node scripts/size/run.mjs ACTION [options]
  measure           measure the unit costs and write them to the costs file
  nodes             measure only the CPU, memory and network costs of the nodes
  storage           measure only the costs on disk and in cold storage
  tls               measure only the costs of TLS
  validate          compare the predictions with three real clusters
  plan              print the unit costs, and the plans for 50 million daily users
  simulate PROGRAM  run the program built from tests/capacity
  --costs FILE      the costs file (default: build/costs.json, or the built-in file with --update)
  --scale N         multiply the message rates, for a slower or faster host (default: 1)
  --update          write the results to the capacity planning page`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    costs: { type: 'string' },
    scale: { type: 'string' },
    update: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
const costs = values.costs ?? (values.update ? 'command/size/costs.json' : 'build/costs.json');
const scale = Number(values.scale ?? 1);

/**
 * Prints blocks of the page. With --update, it also replaces them there.
 * @param {Record<string, string>} blocks
 */
function publish(blocks) {
  console.log(Object.values(blocks).join('\n\n'));
  if (values.update) writeFileSync(PAGE, pageWith(blocks));
}

const plan = () => publish(generateBlocks(parley, costs));

/**
 * Writes the results of the measurements to the costs file. All other costs keep their values.
 * @param {Array<(scale: number) => Promise<any>>} measurements
 */
async function measure(...measurements) {
  const builtIn = JSON.parse(command('size', '--print-costs'));
  let file = { ...builtIn, ...(existsSync(costs) && JSON.parse(readFileSync(costs, 'utf8'))) };
  for (const measurement of measurements) {
    const measured = await measurement(scale);
    file = { ...file, ...measured, storage: { ...file.storage, ...measured.storage } };
    writeFileSync(costs, `${JSON.stringify(file, null, 2)}\n`);
  }
  plan();
}

const actions = {
  measure: () => measure(measureNodes, measureStorage, measureTls),
  nodes: () => measure(measureNodes),
  storage: () => measure(measureStorage),
  tls: () => measure(measureTls),
  validate: async () => publish({ validation: await validate(costs, scale) }),
  plan,
  simulate: () => publish({ simulation: execFileSync(positionals[1], { encoding: 'utf8' }).trimEnd() }),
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
