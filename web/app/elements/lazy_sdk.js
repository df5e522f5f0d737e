// Stand-ins for parts of the SDK that most pages never use, which load those parts at their first use. The bundles that
// edges serve give them to the SDK (scripts/web/bundling.mjs), so that the npm package needs no import().
import { ParleyError } from '../../client/errors.js';
import { importModule, OnDemand } from '../text/on_demand.js';

/** @template T @param {() => Promise<T>} load */
export function required(load) {
  const part = new OnDemand((query) => importModule(load, query));
  return async () => {
    const loaded = await part.load();
    if (!loaded) throw new ParleyError({ name: 'offline', message: 'a part of the script could not be loaded' });
    return loaded;
  };
}

const writer = required(() => import('../../client/streams/writer.js'));
const own = required(() => import('../../client/storage/own.js'));

/** @type {typeof import('../../client/streams/writer.js').writeStream} */
export const writeStream = async (...args) => (await writer()).writeStream(...args);

/** @type {Pick<typeof import('../../client/storage/own.js').OwnRows, 'open'>} */
export const OwnRows = { open: async (...args) => (await own()).OwnRows.open(...args) };
