// Checks the native projects that `expo prebuild` generates for the example. Nothing here compiles them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { symlinkSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { EXAMPLE, Project } from '../lib/project.mjs';

execFileSync('scripts/phone.sh', ['install']);
const { default: plist } = createRequire(`${EXAMPLE}/`)('@expo/plist');

const project = new Project();
for (const name of ['app.json', 'package.json']) project.write(name, readFileSync(join(EXAMPLE, name), 'utf8'));
symlinkSync(join(EXAMPLE, 'node_modules'), join(project.folder, 'node_modules'));
await project.run('expo', 'prebuild', '--no-install');
const info = plist.parse(project.read('ios/parley/Info.plist'));

test('the iOS app has a scene, without which iOS 27 does not start it', () => {
  const [scene] = info.UIApplicationSceneManifest.UISceneConfigurations.UIWindowSceneSessionRoleApplication;
  const delegate = scene.UISceneDelegateClassName.split('.').at(-1);
  assert.match(project.read(`ios/parley/${delegate}.swift`), RegExp(`class ${delegate}: ExpoAppSceneDelegate`));
});

test('the iOS app explains each permission, and receives silent notifications', () => {
  for (const name of ['Camera', 'Microphone', 'PhotoLibrary', 'PhotoLibraryAdd'])
    assert.match(info[`NS${name}UsageDescription`], /your chats/, name);
  assert.ok(info.UIBackgroundModes.includes('remote-notification'));
  assert.ok(!info.UIBackgroundModes.includes('audio'));
  assert.ok(plist.parse(project.read('ios/parley/parley.entitlements'))['aps-environment']);
});

test('the Android app has no backups, and may record and take photos', () => {
  const manifest = project.read('android/app/src/main/AndroidManifest.xml');
  assert.match(manifest, /android:allowBackup="false"/);
  assert.match(manifest, /permission\.RECORD_AUDIO/);
  assert.doesNotMatch(manifest, /FOREGROUND_SERVICE/);
  // expo-image-picker adds CAMERA itself. Up to Android 9, its camera also needs WRITE_EXTERNAL_STORAGE.
  const removed = [...manifest.matchAll(/permission\.(\w+)"[^>]*tools:node="remove"/g)].map(([, name]) => name);
  assert.deepEqual(removed.sort(), ['READ_EXTERNAL_STORAGE', 'SYSTEM_ALERT_WINDOW']);
});
