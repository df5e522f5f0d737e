// Approves a new device of a user without a recovery key. The two devices compare emoji. The library then signs the new
// device and sends it the cross-signing keys.
import { ParleyError } from '../../errors.js';
import { matrix } from '../libraries.js';
import { userIdOf } from './format.js';

const METHODS = [matrix.VerificationMethod.SasV1];

/** @param {matrix.VerificationRequest} request */
const comparisonOf = (request) => /** @type {matrix.Sas | undefined} */ (request.getVerification());

/**
 * @param {matrix.VerificationRequest} request
 * @returns {Omit<import('../../index.js').Approval, 'id'> | undefined}
 */
function progressOf(request) {
  if (request.isCancelled() || request.isPassive() || request.timedOut()) return { state: 'cancelled' };
  if (request.isDone()) return { state: 'done' };
  if (request.phase() === matrix.VerificationRequestPhase.Requested) return { state: 'requested' };
  const emoji = comparisonOf(request)?.emoji();
  return emoji && { state: 'compare', emoji: emoji.map(({ symbol, description }) => ({ symbol, description })) };
}

export class Approvals {
  #olm;
  /** @type {Map<string, {request: matrix.VerificationRequest, reported?: string, isAccepted?: boolean}>} */
  #open = new Map();

  /** @param {import('./olm.js').Olm} olm */
  constructor(olm) {
    this.#olm = olm;
  }

  async request() {
    const { machine, context } = this.#olm;
    const identity = /** @type {matrix.OwnUserIdentity} */ (await machine.getIdentity(await userIdOf(context.user)));
    const [request, message] = await identity.requestVerification(METHODS);
    this.#open.set(request.flowId, { request });
    await this.#olm.submit(message);
    return request.flowId;
  }

  /** @param {string} id @param {boolean} accept */
  async answer(id, accept) {
    const { request, reported } = this.#open.get(id) ?? {};
    if (!request) throw new ParleyError({ name: 'not_found', message: `the approval ${id} has ended` });
    if (!accept) return this.#olm.submit(request.cancel());
    if (reported === 'compare') {
      for (const message of (await comparisonOf(request)?.confirm()) ?? []) await this.#olm.submit(message);
    } else {
      await this.#olm.connect({ members: [this.#olm.context.user] }); // the secrets will need an Olm session
      await this.#olm.submit(request.acceptWithMethods(METHODS));
    }
  }

  /** Performs the steps that need no decision from the user, and reports progress. Call it after each sync. */
  async advance() {
    const { machine, context } = this.#olm;
    const { secrets } = context.state;
    if (secrets?.sealed) return; // an approved device would lack the backup key
    for (const request of secrets ? machine.getVerificationRequests(await userIdOf(context.user)) : [])
      if (!this.#open.has(request.flowId) && progressOf(request)?.state === 'requested')
        this.#open.set(request.flowId, { request });
    for (const [id, approval] of this.#open) {
      const { request } = approval;
      const comparison = comparisonOf(request);
      if (request.weStarted() && request.isReady()) await this.#olm.submit((await request.startSas())?.[1]);
      if (comparison && !comparison.weStarted() && !approval.isAccepted) {
        approval.isAccepted = true;
        await this.#olm.submit(comparison.accept());
      }
      const progress = progressOf(request);
      if (!progress || progress.state === approval.reported) continue;
      approval.reported = progress.state;
      if (progress.state === 'done' || progress.state === 'cancelled') this.#open.delete(id);
      await context.host.emit('approval', { id, ...progress });
    }
  }
}
