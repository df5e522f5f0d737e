// Starts and ends the ringing of a call in a direct chat. Your media service carries the audio and video.
// The key needs read, send and as. Take `caller` and `user` from your own login session.

/**
 * @typedef {import('@parley/client/server').Backend} Backend
 * @typedef {{chat: string, seq: number, caller: string, room: string}} Call
 */

/**
 * Posts the call, and rings the other user. A retry with the same room posts nothing, but can ring again.
 * Users can write any metadata, so the media service must itself know who may enter a room.
 * @param {Backend} backend
 * @param {{chat: string, caller: string, room: string}} call `room` is unique to this call, such as a UUID.
 * @param {(callee: string, call: Call) => unknown} ring Sends your VoIP push. It also rings in a muted chat.
 * @returns {Promise<Call>}
 */
export async function startCall(backend, { chat, caller, room }, ring) {
  const { peer: callee } = await backend.call('chat.get', { chat, as: caller });
  if (!callee) throw new Error(`${chat} is not a direct chat`);
  const { seq } = await backend.call('send', {
    chat,
    as: caller,
    moderated: true, // a ban from the tenant then applies
    clientMsgId: room,
    body: 'Call', // for notifications, and for clients without calls
    metadata: { call: 'ringing', room, callee }, // a WebRTC offer also fits, up to 8,192 bytes in all
  });
  const call = { chat, seq, caller, room };

  // Your push bypasses parley's rules, so look at the chat as the callee, who gets no message from a blocked user.
  const { request } = await backend.call('chat.get', { chat, as: callee });
  const { messages = [] } = await backend.call('history', { chat, as: callee, around: seq, limit: 1 });
  if (!request && messages.some((message) => message.seq === seq && message.metadata?.call === 'ringing'))
    await ring(callee, call);
  return call;
}

/**
 * Answers, declines or cancels a call. All devices get `changed`, and stop ringing. Only the first decision succeeds;
 * a later one rejects with `conflict`.
 * @param {Backend} backend
 * @param {Call} call
 * @param {string} user The callee, or the caller for `missed`.
 * @param {'answered' | 'declined' | 'missed'} outcome
 */
export async function endRinging(backend, { chat, seq, caller }, user, outcome) {
  const cancels = user === caller && outcome === 'missed';
  await backend.call('message.edit', {
    chat,
    seq,
    as: caller,
    metadataOnly: true,
    ifMetadata: { call: 'ringing', ...(!cancels && { callee: user }) },
    metadataPatch: { call: outcome },
  });
}
