// Asks the user to approve a change of plan with buttons. The model can only propose the change.

export const PLANS = ['Hobby', 'Pro', 'Business'];

/** Returns the metadata patch that puts the buttons on a reply. @param {string} plan */
export const proposalOf = (plan) => ({
  plan,
  'parley.buttons': [
    { id: 'approve', label: `Switch to ${plan}` },
    { id: 'decline', label: 'Keep my plan' },
  ],
});

/** @param {{metadata?: Record<string, unknown>}} message */
export const buttonOf = ({ metadata }) => metadata?.['parley.button'];

/**
 * Records a click on its card, and carries out an approval. Returns the outcome, or nothing if the click is invalid or
 * was not the first. Any member or agent can send such a reply with any text, so only its sender and the button's ID
 * count. Repeating a call completes one that a crash has interrupted, so a billing system should get the click's ID as
 * its idempotency key.
 * @param {import('@parley/client/server').Backend} parley
 * @param {string} user The only user who may decide.
 * @param {{chat: string, seq: number, metadata?: Record<string, any>}} card One of the bot's messages.
 * @param {{sender?: string, via?: string, messageId?: string, metadata?: Record<string, unknown>}} click
 */
export async function decide(parley, user, { chat, seq, metadata }, click) {
  const { plan, done } = metadata;
  const id = buttonOf(click);
  if (!plan || click.sender !== user || click.via || (id !== 'approve' && id !== 'decline')) return undefined;
  const outcome = id === 'approve' ? `Approved: your plan is now ${plan}.` : 'Declined: your plan stays the same.';
  if (done) return metadata.click === click.messageId ? outcome : undefined; // such as after Regenerate
  const card = { chat, seq, metadataOnly: true };
  try {
    await parley.call('message.edit', {
      ...card,
      clientMsgId: `click-${click.messageId}`,
      ifMetadata: { 'parley.outcome': null },
      metadataPatch: { 'parley.outcome': outcome, click: click.messageId },
    });
  } catch (error) {
    if (error.name === 'conflict') return undefined;
    throw error;
  }
  if (id === 'approve') {
    await parley.call('user.set', { user, metadata: { plan } }); // a real backend calls its billing system
    await parley.call('message.edit', {
      ...card,
      clientMsgId: `done-${click.messageId}`,
      metadataPatch: { done: true },
    });
  }
  return outcome;
}
