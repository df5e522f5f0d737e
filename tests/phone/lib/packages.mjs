// The libraries of the bench. They are installed here, so that a test file also runs without the test runner.
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { ROOT } from './bundle.mjs';

execFileSync('scripts/npm-install.sh', ['tests/phone', 'tests/http'], { cwd: ROOT });

export const { default: Yoga } = await import('yoga-layout');
export const { Database } = createRequire(import.meta.url)('node-sqlite3-wasm');
export const WebSocket = createRequire(`${ROOT}/tests/http/`)('ws');
