// Programs that were compiled against the previous release's jar of the Kotlin SDK work with today's jar.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { KOTLIN_SDK, readFiles } from '../../../scripts/lib/kotlin_build.mjs';
import { built, program } from '../lib/kotlin.mjs';
import { extract, needs, PREVIOUS } from '../lib/releases.mjs';
import { setUp } from '../lib/sandbox.mjs';

/** The JVM links without type arguments, and a hidden overload has none. @param {string} member @returns {string} */
const erased = (member) => (member.includes('<') ? erased(member.replace(/<[^<>]*>/g, '')) : member);

/** Lists the JVM's public members of the package `parley`, each as `CLASS: MEMBER`. @param {string} project */
function members(project) {
  const cwd = join(project, 'target/classes/parley');
  const files = readdirSync(cwd).filter((name) => /^\w+(\$Companion|\$DefaultImpls)?\.class$/.test(name));
  const text = execFileSync('javap', ['-protected', ...files], { cwd, encoding: 'utf8' });
  return [...text.matchAll(/^public .*?(parley\.[\w$]+).*\n((?: .*\n)*)/gm)].flatMap(([, name, body]) =>
    (body.match(/\S.*/g) ?? []).map((member) => `${name}: ${erased(member)}`),
  );
}

const { release, commit } = PREVIOUS;
const oldSdk = () => join(extract(commit, ['sdk/kotlin']), 'sdk/kotlin');

test(`the jar has every public signature of ${release}`, needs(commit), () => {
  const old = built(oldSdk());
  // Kotlin's internal classes, functions and constants are public to the JVM.
  const sources = Object.values(readFiles(old, 'src')).join('');
  const classes = sources.match(/(?<=^internal (data |open )?class )\w+/gm).join('|');
  const names = sources.match(/(?<=^internal (const val |(suspend )?fun (<\w+> )?(\w+\.)?))\w+(?=[ (])/gm).join('|');
  const internal = new RegExp(`parley\\.(engine|${classes})\\b|Kt: .* (${names})\\b|access\\$|\\$parley`);
  const promised = members(old).filter((member) => !internal.test(member));
  assert.ok(promised.some((member) => member.includes('send$default')));
  const present = new Set(members(built(KOTLIN_SDK)));
  const missing = promised.filter((member) => !present.has(member));
  assert.deepEqual(missing, []);
});

test(`the compiled checks of ${release} pass with this jar`, needs(commit), async (t) => {
  const [old, current] = [oldSdk(), KOTLIN_SDK].map((root) => join(built(root), 'target/test-classes'));
  const command = program('Checks').map((argument) => argument.replace(current, old));
  const { server, run } = await setUp(t);
  const { stdout } = await run([...command, server.url, server.token('ann'), server.token('bob')]);
  for (const line of stdout.trim().split('\n')) assert.ifError(JSON.parse(line).error);
});
