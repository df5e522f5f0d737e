// Compares the predictions of `parley size` with clusters whose shapes and loads differ from the measured one.
import { command, flags, ROLES, runTrial, shapeOf, sum } from './cluster.mjs';

const SECONDS = 20;
const TRIALS = [
  { edges: 1, routers: 1, shards: 2, replicas: 3, users: 12000, rate: 2000 },
  { edges: 3, routers: 2, shards: 4, replicas: 3, users: 4000, rate: 200 },
  { edges: 2, routers: 3, shards: 2, replicas: 5, users: 8000, rate: 600 },
];

/** @type {(predicted: number, measured: number, digits: number) => string} */
function cell(predicted, measured, digits) {
  const error = Math.round(100 * (predicted / measured - 1));
  return `${predicted.toFixed(digits)} / ${measured.toFixed(digits)} (${error > 0 ? '+' : ''}${error}%)`;
}

/**
 * Returns a Markdown table of the predictions, the measurements and the errors.
 * @param {string} costs The path of the costs file.
 * @param {number} scale Multiplies the message rates.
 */
export async function validate(costs, scale) {
  const lines = [
    '| Edges, routers, shards × replicas | Sockets | Messages/s | CPU (cores) | Memory (MB) | Disk (MB) |',
    '|---|---|---|---|---|---|',
  ];
  for (const trial of TRIALS) {
    const { edges, routers, shards, replicas, users } = trial;
    const rate = Math.ceil(trial.rate * scale);
    const stored = rate * SECONDS;
    const history = { stored, 'chat-messages': Math.max(1, stored / (users / 2)), 'untimed-ids': 100 };
    const options = flags({ costs, ...shapeOf(trial), users, online: 100, rate, ...history });
    const plan = JSON.parse(command('size', ...options, '--json'));
    const { usage, disk } = await runTrial({ ...trial, rate, seconds: SECONDS, disk: true });
    const total = (key) => sum(ROLES.map((role) => usage[role][key]));
    const cells = [
      cell(plan.total.cores - plan.purge_cores, total('cores'), 2), // the trial deletes nothing
      cell(plan.total.memory_bytes / 1e6, total('memory') / 1e6, 0),
      cell(plan.disk_bytes / 1e6, (disk * replicas) / 1e6, 1),
    ];
    lines.push(`| ${edges}, ${routers}, ${shards} × ${replicas} | ${users} | ${rate} | ${cells.join(' | ')} |`);
  }
  return lines.join('\n');
}
