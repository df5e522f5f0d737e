// What can be checked of Android without a device: the API signatures, and the storage adapter under Robolectric.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { maven, POM, project } from '../../../scripts/lib/kotlin_build.mjs';
import { tempDir } from '../../lib/cluster.mjs';
import { ANDROID, onAndroid } from '../lib/kotlin.mjs';

// Java 8 has both methods, so the compiler accepts them.
const PLANTED = `
fun apiLevel26() = java.util.Base64.getEncoder()
fun apiLevel28(type: java.lang.reflect.Type) = type.typeName
`;

test('the Kotlin build rejects a method that Android 8 lacks', () => {
  assert.throws(
    () => maven(project({ 'pom.xml': POM, 'src/Planted.kt': PLANTED }), 'package'),
    ({ message }) => /Undefined reference.*Type\.getTypeName/.test(message) && !message.includes('Base64'),
  );
});

for (const level of Object.keys(ANDROID)) {
  test(`the storage works through AndroidDatabase on API level ${level}`, async (t) => {
    const [java, ...args] = onAndroid(level);
    const output = execFileSync(java, args, { cwd: tempDir('android'), encoding: 'utf8' });
    for (const line of output.match(/\{"name".*/g)) {
      const { name, error } = JSON.parse(line);
      await t.test(name, () => assert.ifError(error));
    }
  });
}
