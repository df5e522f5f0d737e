// Replies once to each encrypted message, including those that arrive while the bot is not running.
// usage: RECOVERY_KEY=KEY node examples/encrypted_bot.mjs URL USER TOKEN
import { Client } from '@parley/client';
import { encryption } from '@parley/client/encryption';

const [url, user, token] = process.argv.slice(2);
const recoveryKey = process.env.RECOVERY_KEY;
if (!recoveryKey) throw new Error('set RECOVERY_KEY to a key from newRecoveryKey()');

const bot = new Client({ url, user, token: () => token, file: `${user}.log`, encryption: encryption({ recoveryKey }) });
bot.on('message', async (message) => {
  const { chat, seq, kind, sender, messageId, encrypted } = message;
  if (kind !== 'text' || sender === user || !encrypted) return;
  while (message?.undecryptable === 'waiting') {
    await new Promise((done) => setTimeout(done, 500)); // the key is late, for example during a failover
    message = (await bot.history(chat, { around: seq })).messages.find((one) => one.seq === seq);
  }
  if (message?.body) await bot.send({ chat, body: `You wrote: ${message.body}`, clientMsgId: `re-${messageId}` });
});
bot.on('error', console.error);
await bot.connect();
await bot.live();
console.log(await bot.encryption.loaded());
