// BlobModule.kt and FileReaderModule.kt. A Blob's bytes stay on the native side.
import { randomUUID } from 'node:crypto';

export default function blob() {
  const stored = new Map();

  /** Returns the descriptor of a new blob. */
  function store(bytes, blobId = randomUUID()) {
    stored.set(blobId, Buffer.from(bytes));
    return { blobId, offset: 0, size: bytes.length };
  }

  // Like Arrays.copyOfRange(), it fills a range beyond the end with zeros.
  function read({ blobId, offset, size }) {
    if (!stored.has(blobId)) throw new Error('The specified blob is invalid');
    return Buffer.concat([stored.get(blobId).subarray(offset)], size);
  }

  const bytesOf = ({ type, data }) => (type === 'blob' ? read(data) : Buffer.from(data));
  return {
    modules: {
      BlobModule: {
        // Expo's projects declare no provider, so URL.createObjectURL() throws.
        getConstants: () => ({}),
        addNetworkingHandler() {},
        createFromParts: (parts, id) => void store(Buffer.concat(Array.from(parts, bytesOf)), id),
        release: (id) => void stored.delete(id),
      },
      FileReaderModule: {
        readAsText: async (data) => read(data).toString(),
        readAsDataURL: async (data) =>
          `data:${data.type || 'application/octet-stream'};base64,${read(data).toString('base64')}`,
      },
    },
    controls: { blobs: { store, read } },
  };
}
