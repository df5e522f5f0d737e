// Runs the conformance scenarios against one SDK's driver. Exits with 1 if a scenario fails.
import { Driver } from './runner/driver.mjs';
import { loadScenarios, play } from './runner/scenarios.mjs';

/** @param {string} problem */
function usage(problem) {
  console.error(`${problem}\nusage: node run.mjs [--only REGEX] [--trace] DRIVER [ARGUMENT...]`);
  process.exit(2);
}

const args = process.argv.slice(2);
let only = /./;
let trace;
while (args[0]?.startsWith('--')) {
  const option = args.shift();
  if (option === '--only') only = new RegExp(args.shift());
  else if (option === '--trace') trace = console.log;
  else usage(`unknown option ${option}`);
}
if (args.length === 0) usage('the driver command is missing');
const scenarios = loadScenarios().filter(({ name }) => only.test(name));
if (scenarios.length === 0) usage(`no scenario matches ${only}`);

let driver;
let passed = 0;
let skipped = 0;
for (const scenario of scenarios) {
  driver ??= new Driver(args, { trace });
  try {
    const missing = await play(driver, scenario);
    if (missing.length > 0) {
      console.log(`SKIPPED ${scenario.name} (needs ${missing.join(', ')})`);
      skipped++;
    } else passed++;
  } catch ({ message, code }) {
    console.log(`FAILED ${scenario.name}\n${message.replace(/^/gm, '    ')}`);
    if (code === 'ERR_ASSERTION') continue;
    driver.close();
    driver = undefined;
  }
}
driver?.close();
console.log(`${passed} of ${scenarios.length} scenarios passed`);
process.exitCode = passed + skipped === scenarios.length ? 0 : 1;
