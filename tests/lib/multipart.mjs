// A multipart upload as docs/guides/files.md describes it, for tests with different S3 servers.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

export const PART = 5 * 1024 * 1024;
const FILE = { content_type: 'video/mp4' };

/** Sends `upload` for a file to bob, and returns the response. */
export async function requestUpload(server, user, fields, options) {
  const request = { to: 'bob', ...FILE, resumable: true, ...fields };
  return (await server.call(server.token(user), 'upload', request, options)).frame;
}

/** Uploads a file of three parts as ann. The server must have `media.s3_part_mib = 5`. */
export async function checkMultipart(server, bucket) {
  const bytes = randomBytes(2 * PART + 1000);
  const size = bytes.length;
  const { ref } = await requestUpload(server, 'ann', { size });
  const next = () => requestUpload(server, 'ann', { size, ref });
  const put = async (url, body) => (await fetch(url, { method: 'PUT', body })).status;
  let link;
  for (const offset of [0, PART, 2 * PART]) {
    link = await next();
    const part = bytes.subarray(offset, offset + PART);
    assert.deepEqual([link.ref, link.part_offset ?? 0, link.part_size], [ref, offset, part.length], server.log);
    assert.equal(await put(link.url, 'wrong size'), 403);
    assert.equal(await put(link.url, part), 200);
    if (offset === 0) await server.restart();
  }
  for (const time of ['first', 'repeated']) assert.equal((await next()).complete, true, `${time}\n${server.log}`);
  await put(link.url, Buffer.alloc(1000)); // too late to change the file
  assert.deepEqual(await bucket.names(`parley.upload.${/\w{32}/.exec(ref)[0]}`), []);

  const message = { to: 'bob', client_msg_id: 'parts', attachments: [{ ref, size, ...FILE }] };
  const { chat, seq } = (await server.call(server.token('ann'), 'send', message)).frame;
  const { url } = (await server.call(server.token('bob'), 'download', { chat, seq, ref })).frame;
  const rest = await fetch(url, { headers: { Range: 'bytes=1-' } });
  assert.ok(Buffer.from(await rest.arrayBuffer()).equals(bytes.subarray(1)));
}
