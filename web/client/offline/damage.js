import { ParleyError } from '../errors.js';

/** The error of a storage that has closed itself, and that is rebuilt when it is opened again. */
export class Damaged extends ParleyError {
  isDamage = true; // for the plain client, which does not import this module
}

/** @template T @param {() => Promise<T>} work Opens the storage. */
export const retryIfDamaged = (work) =>
  work().catch((error) => (error instanceof Damaged ? work() : Promise.reject(error)));
