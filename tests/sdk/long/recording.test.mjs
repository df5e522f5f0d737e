// Records the stories again, so that the SDKs are also compared with today's server.
import { test } from 'node:test';
import { Driver } from '../../../sdk/conformance/runner/driver.mjs';
import { play } from '../../../sdk/conformance/runner/scenarios.mjs';
import { DRIVERS } from '../lib/drivers.mjs';
import { record } from '../lib/recording.mjs';
import * as stories from '../lib/stories.mjs';

test('the SDKs pass newly recorded scenarios', async (t) => {
  const recordings = Object.entries(stories).map(async ([file, story]) =>
    Object.entries(await record(story)).map(([name, steps]) => ({ name: `${file}: ${name}`, steps })),
  );
  const scenarios = (await Promise.all(recordings)).flat();
  for (const [sdk, build] of Object.entries(DRIVERS)) {
    await t.test(sdk, async (t) => {
      const command = await build();
      const driver = new Driver(command);
      for (const scenario of scenarios) await t.test(scenario.name, () => play(driver, scenario));
      driver.close();
    });
  }
});
