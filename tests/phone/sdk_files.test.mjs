// Tests the SDK's files over React Native's and Expo's own fetch, XMLHttpRequest, Blob and File.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Real } from '../client/lib/real.mjs';
import { standIn } from '../lib/storage.mjs';
import { startPhone } from './lib/phone.mjs';

const KIB = 1024;
let server, bob;

before(async () => {
  server = await Real.up((data) => ({ MEDIA_DIR: join(data, 'media'), MEDIA_FREE_MIN_MIB: 1 }));
  bob = await server.enter('bob');
});
after(async () => {
  await bob?.close();
  await server?.stop();
});

async function logIn(t, user, at = server) {
  const phone = await startPhone(t, { server: at, user });
  await phone.run((bench) => bench.connected.then(() => bench.client.live()));
  return phone;
}

/** Sends a file from bob, and returns the arguments of file() once the phone has the message. */
async function receive(phone, bytes) {
  const to = phone.options.user;
  const attachment = await bob.upload({ to }, bytes, { contentType: 'image/png' });
  const { chat, seq } = await bob.send({ to, attachments: [attachment] });
  await phone.until('the message arrives', () => phone.run(({ client }, id) => Boolean(client.chat(id)?.last), chat));
  return [chat, seq, attachment.ref];
}

async function assertDownloads(phone, where, bytes) {
  const read = async ({ client }, ...args) => {
    const blob = await client.file(...args);
    const reader = new FileReader();
    await new Promise((onload, onerror) => Object.assign(reader, { onload, onerror }).readAsDataURL(blob));
    return reader.result;
  };
  assert.ok(
    (await phone.run(read, ...where)) === `data:image/png;base64,${bytes.toString('base64')}`,
    'the file differs',
  );
}

async function assertStored(recipient, { chat, seq, ref }, bytes) {
  const blob = await recipient.file(chat, seq, ref);
  assert.ok(bytes.equals(Buffer.from(await blob.arrayBuffer())), 'the file differs');
}

test('file() returns a Blob, and keeps the file for a start without a network', async (t) => {
  const phone = await logIn(t, 'ann');
  const bytes = randomBytes(300 * KIB);
  const where = await receive(phone, bytes);
  await assertDownloads(phone, where, bytes);

  const offline = await phone.restart({ isOnline: false });
  await offline.run((bench) => bench.connected);
  await assertDownloads(offline, where, bytes);
});

test('file() continues a download that broke off', async (t) => {
  const phone = await logIn(t, 'cat');
  const bytes = randomBytes(900 * KIB);
  const where = await receive(phone, bytes);
  phone.cutDownloadAfter(600 * KIB);
  await assertDownloads(phone, where, bytes);
  const received = phone.requests.reduce((sum, request) => sum + request.received, 0);
  assert.ok(received < 1200 * KIB, `${received} bytes were downloaded`);
});

test("upload() accepts Expo's File", async (t) => {
  const phone = await logIn(t, 'dan');
  const bytes = randomBytes(300 * KIB);
  const upload = async ({ client, require }, uri) => {
    const { File } = require('expo-file-system');
    const attachment = await client.upload({ to: 'bob' }, new File(uri));
    return { ...attachment, ...(await client.send({ to: 'bob', attachments: [attachment] })) };
  };
  const sent = await phone.run(upload, phone.writeFile('cache/report.pdf', bytes));
  assert.deepEqual([sent.name, sent.contentType, sent.size], ['report.pdf', 'application/pdf', bytes.length]);
  await assertStored(bob, sent, bytes);
});

test('upload() sends a large file to a bucket in parts', async (t) => {
  const bucket = await standIn();
  const withBucket = await Real.up((data) => {
    writeFileSync(join(data, 's3.key'), Object.values(bucket.key).join('\n'));
    const s3 = { URL: bucket.url, REGION: bucket.region, KEY_FILE: join(data, 's3.key'), CLEAN: 1, PART_MIB: 5 };
    return Object.fromEntries(Object.entries(s3).map(([name, value]) => [`MEDIA_S3_${name}`, value]));
  });
  const recipient = await withBucket.enter('bob');
  t.after(async () => {
    await recipient.close();
    await withBucket.stop();
    bucket.stop();
  });
  const phone = await logIn(t, 'eve', withBucket);
  const bytes = randomBytes(5 * KIB * KIB + 1000);
  const upload = async ({ client }, file) => {
    const attachment = await client.upload({ to: 'bob' }, file);
    return { ...attachment, ...(await client.send({ to: 'bob', attachments: [attachment] })) };
  };
  await assertStored(recipient, await phone.run(upload, bytes), bytes);
  assert.deepEqual(
    phone.requests.map(({ method, sent }) => `${method} ${sent}`),
    [`PUT ${5 * KIB * KIB}`, 'PUT 1000'],
  );
});
