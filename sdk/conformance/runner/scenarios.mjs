// Loads and plays the scenario files.
import { readdirSync, readFileSync } from 'node:fs';
import { Steps } from './steps.mjs';
import { World } from './world.mjs';

/** @typedef {{name: string, steps: import('./match.mjs').Json[]}} Scenario */

/** @returns {Scenario[]} */
export function loadScenarios(folder = new URL('../scenarios/', import.meta.url), prefix = '') {
  return readdirSync(folder, { withFileTypes: true }).flatMap((file) => {
    if (file.isDirectory()) return loadScenarios(new URL(`${file.name}/`, folder), `${prefix}${file.name}/`);
    if (!file.name.endsWith('.json')) return [];
    const { setup = [], ...scenarios } = JSON.parse(readFileSync(new URL(file.name, folder), 'utf8'));
    return Object.entries(scenarios).map(([name, steps]) => ({
      name: `${prefix}${file.name.replace('.json', '')}: ${name}`,
      steps: [...setup, ...steps],
    }));
  });
}

/**
 * Rejects at the first step that fails. The error has the code ERR_ASSERTION, unless the driver itself has failed.
 * @param {import('./driver.mjs').Driver} driver
 * @param {Scenario} scenario
 * @returns {Promise<string[]>} The capabilities that the driver lacks. If there are any, the scenario was skipped.
 */
export async function play(driver, scenario) {
  const needs = scenario.steps.flatMap((step) => step.needs ?? []);
  const capabilities = needs.length > 0 ? await capabilitiesOf(driver) : [];
  const missing = needs.filter((name) => !capabilities.includes(name));
  if (missing.length > 0) return missing;
  const world = new World(driver);
  await playSteps(new Steps(world), scenario, capabilities).finally(() => world.close());
  return [];
}

/** @param {import('./driver.mjs').Driver} driver @returns {Promise<string[]>} */
async function capabilitiesOf(driver) {
  const world = new World(driver);
  await world.start();
  await world.execute({ do: 'view' });
  return world.view.capabilities ?? [];
}

/** @param {Steps} steps @param {Scenario} scenario @param {string[]} capabilities */
async function playSteps(steps, scenario, capabilities) {
  for (const [i, { when, unless, ...step }] of scenario.steps.entries()) {
    if ((when && !capabilities.includes(when)) || capabilities.includes(unless)) continue;
    const [[name, value], ...options] = Object.entries(step);
    try {
      if (!steps[name]) throw new Error(`unknown step: ${name}`);
      await steps[name](value, Object.fromEntries(options));
    } catch ({ message, code }) {
      throw Object.assign(new Error(`step ${i + 1}, ${JSON.stringify(step).slice(0, 200)}\n${message}`), { code });
    }
  }
}
