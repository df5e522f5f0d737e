// Creates a Blob from bytes. React Native's constructor refuses them, and a substitute class would not do: FileReader,
// fetch and URL.createObjectURL accept only a Blob whose bytes are in the native blob store.
import { ParleyError } from '../errors.js';
import { toBase64 } from '../offline/copies.js';

/** @typedef {(bytes: Uint8Array<ArrayBuffer>, type: string) => Promise<Blob>} BlobFactory */

/** Works on the web, and where an app has replaced the global class. @type {BlobFactory} */
const byConstructor = async (bytes, type) => new Blob([bytes], { type });

/** Works in Expo 57, whose `Response.blob()` calls the same native function. @type {BlobFactory} */
async function byExpo(bytes, type) {
  const { ExpoFetchModule } = /** @type {any} */ (globalThis).expo.modules;
  const data = { blobId: await ExpoFetchModule.unstable_createBlobData(bytes), offset: 0, size: bytes.length };
  // slice() registers the bytes, so that they are released when the result is garbage collected.
  return Object.assign(new Blob(), { data }).slice(0, bytes.length, type);
}

/** Works on iOS. Android cannot request a data URL. @type {BlobFactory} */
const byDataUrl = (bytes, type) =>
  new Promise((done, fail) => {
    const request = new XMLHttpRequest();
    request.open('GET', `data:application/octet-stream;base64,${toBase64(bytes)}`);
    request.responseType = 'blob';
    request.onload = () => done(request.response.slice(0, bytes.length, type));
    request.onerror = () => fail(new Error('cannot read a data URL'));
    request.send();
  });

async function findFactory() {
  for (const factory of [byConstructor, byExpo, byDataUrl]) {
    const probe = await factory(new Uint8Array(1), '').catch(() => undefined);
    if (probe?.size === 1) return factory;
  }
  return undefined;
}

/** @type {ReturnType<typeof findFactory> | undefined} */
let found;

function platformFactory() {
  found ??= findFactory();
  return found;
}

export const canCreateBlobs = async () => Boolean(await platformFactory());

/** @type {BlobFactory} */
export async function createBlob(bytes, type) {
  const factory = await platformFactory();
  if (factory) return factory(bytes, type);
  throw new ParleyError({
    name: 'unsupported',
    message: 'this version of React Native cannot create a Blob from a decrypted file; use fileDataUrl()',
  });
}
