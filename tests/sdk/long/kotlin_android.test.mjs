// Plants calls in a project with the Kotlin SDK's POM, to verify its check of Android's API signatures.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maven, POM, project } from '../../../scripts/lib/kotlin_build.mjs';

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
