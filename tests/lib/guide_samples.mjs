// The guides' samples for each SDK. A sample is a code block that follows a label such as **Swift**. It defines
// functions, and has no imports.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

const GUIDES = new URL('../../docs/guides/', import.meta.url);

/** Returns the code of all samples in one language. @param {'JavaScript' | 'Swift' | 'Kotlin' | 'Dart'} label */
export function guideSamples(label) {
  const text = readdirSync(GUIDES).map((name) => readFileSync(new URL(name, GUIDES), 'utf8'));
  const samples = text.join('').match(new RegExp(`(?<=^\\*\\*${label}\\*\\*\\n\\n\`\`\`\\w+\\n).*?(?=^\`\`\`)`, 'gms'));
  assert.ok(samples, `the guides have no samples in ${label}`);
  return samples.join('\n');
}
