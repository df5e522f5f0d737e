// What a guest may do with each request type (docs/guides/authentication.md#guests). Every type must be in one list.
// An allowed request must give a guest nothing outside the chats that the guest was added to, even if they are open.
const words = (text) => text.trim().split(/\s+/);

export const DENIED_TO_GUESTS = words(`
  chat.create chat.add chat.invite chat.browse user.search cards
  tenant.get tenant.plan tenant.suspend tenant.usage
  user.set user.list chat.list user.presence user.revoke user.ban user.bans reports report.resolve user.erase
  user.erased user.export chat.import`);

export const ALLOWED_TO_GUESTS = words(`
  hello refresh ack state ping connect about
  send history search read read.all who stream.append stream.finish stream.stop
  message.edit message.delete message.react message.pin upload download
  threads chat.threads thread.follow thread.read
  chats chat.get unread members chat.update chat.delete chat.remove chat.leave chat.role chat.rules chat.answer
  chat.convert chat.notify heads
  chat.join chat.peek chat.preview chat.invites chat.uninvite chat.ban chat.bans
  chat.mute chat.pin chat.archive chat.unread chat.clear chat.tag draft settings
  profile card.set card block blocks report
  contact.add contact.remove contacts audience status watch focus typing chat.event
  devices device.logout device.push push.remove pushes
  keys.set keys.query keys.claim keys.send keys.sync keys.backup keys.restore
  account.create account.login account.code account.password account.logout account.delete`);

/** Lets every user except a guest join the fixture's chats. With `asRoom`, its main chat becomes an open room. */
async function openChats(f, asRoom) {
  const change = async (type, chat, fields) => {
    const client_msg_id = `open-${type}`;
    const { status, frame } = await f.server.post(f.server.adminKey, type, { chat, client_msg_id, ...fields });
    if (status !== 200) throw new Error(JSON.stringify(frame));
  };
  const room = { join: 'anyone', read: 'anyone', post: 'member' };
  if (asRoom) await change('chat.convert', f.chat, { channel: true });
  await change('chat.rules', f.chat, asRoom ? room : { join: 'anyone' });
  await change('chat.rules', f.emptyChat, { join: 'anyone' });
  await change('chat.rules', f.channel, room);
}

// A guest cannot start the direct chat that some rows write to.
const guest = (name, relation, prepare) => ({
  name,
  relation,
  guest: true,
  token: (f) => f.token({ rights: 'parley-guest' }),
  prepare: async (f) => {
    await f.server.backend('chat.create', { as: f.user, client_msg_id: 'direct', kind: 'direct', members: [f.peer] });
    await prepare?.(f);
  },
});

export const guestCredentials = [
  guest("a guest's token", 'owner'),
  guest("a guest's token, outside open chats", 'outsider', (f) => openChats(f, true)),
  guest("a guest's token, after removal from open chats", 'removed', (f) => openChats(f, false)),
];
