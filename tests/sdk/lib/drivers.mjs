// For each SDK under test, a function that builds its conformance driver and returns the command. The optional argument
// is a copy of the SDK's folder. JavaScript is always tested. SDKS lists the others, and defaults to all of them.
import { resolve } from 'node:path';
import { driver as dart } from './dart.mjs';
import { driver as kotlin } from './kotlin.mjs';
import { driver as swift } from './swift.mjs';

const javascript = (root = 'web/client') => [
  process.execPath,
  resolve(root, '../../sdk/conformance/javascript/driver.mjs'),
];

const native = Object.entries({ dart, kotlin, swift }).filter(
  ([sdk]) => process.env.SDKS?.split(' ').includes(sdk) ?? true,
);

export const DRIVERS = { javascript, ...Object.fromEntries(native) };
