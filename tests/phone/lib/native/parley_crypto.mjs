// The reference app's module for the encryption library. The app lacks it, unless the option `crypto` supplies one.
export default function parleyCrypto({ options }) {
  const instances = new Map();
  let lastHandle = 0;
  const ParleyCrypto = {
    async create() {
      instances.set(++lastHandle, options.crypto());
      return lastHandle;
    },
    step: async (handle, input) => instances.get(handle).step(input),
    async close(handle) {
      await instances.get(handle)?.close();
      instances.delete(handle);
    },
  };
  return {
    expoModules: { ParleyCrypto: options.crypto ? ParleyCrypto : null },
    stop: () => instances.forEach((instance) => instance.kill()),
  };
}
