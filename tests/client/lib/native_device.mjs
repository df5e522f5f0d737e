// A device with the Dart SDK, which stands for the native engines in the agreement test.
import { expectedMessages } from '../../../sdk/conformance/runner/expected.mjs';
import { mismatches } from '../../../sdk/conformance/runner/match.mjs';
import { toWireNames } from '../../../web/client/codec.js';
import { until } from '../../lib/cluster.mjs';
import { dart, driver } from '../../sdk/lib/dart.mjs';
import { LiveDriver } from '../../sdk/lib/live_driver.mjs';

/** Without SDKS, Dart is optional, because the area `server` does not install it. */
export const HAS_NATIVE_DEVICES = process.env.SDKS?.split(' ').includes('dart') ?? Boolean(dart);

const FIELDS = 'title role channel unread mentions readSeq pinnedMessages pinned markedUnread unreadSeq clearedSeq';

/** Returns a pattern that also requires the absence of the other keys in `shown`. */
const exactly = (expected, shown) => ({
  ...Object.fromEntries(Object.keys(shown ?? {}).map((key) => [key, null])),
  ...expected,
});

/** Turns a JavaScript client's chat into a pattern for the one that the driver shows. */
function expectedChat(chat, shown) {
  const fields = Object.fromEntries(FIELDS.split(' ').map((name) => [name, chat[name] ?? null]));
  const { id, role, memberCount, rules, metadata, last } = chat;
  return toWireNames({
    ...fields,
    chat: id,
    ...(role !== 'none' && { memberCount, metadata: exactly(metadata, shown?.metadata) }),
    ...(role !== 'none' && chat.kind === 'group' && { rules }),
    last: { seq: last?.seq ?? null, body: last?.body ?? null, deleted: last?.deleted ?? null },
  });
}

export class NativeDevice extends LiveDriver {
  constructor(server, user, hasThreads) {
    super(driver(), server, user);
    this.threads = hasThreads;
  }

  async connect() {
    this.start();
    await this.shows({ live: true });
  }

  /** Waits until this device shows the same chats and messages as a JavaScript client that has just logged in. */
  async agreesWith(fresh) {
    // A subscriber's inbox does not report every post.
    for (const { id, channel } of fresh.chats) if (channel) await this.#sync(id);
    await this.shows(({ chats }) => ({ chats: fresh.chats.map((chat, i) => expectedChat(chat, chats[i])) }));
    for (const { id } of fresh.chats) {
      let found;
      const agrees = async () => {
        const { messages } = await fresh.history(id, { limit: 200 });
        found = mismatches(expectedMessages(messages.map(toWireNames)), await this.history(id));
        return found.length === 0;
      };
      await until(`${this.user} has the messages of ${id}`, agrees, undefined, () => found.join('\n'));
    }
  }

  async #sync(chat) {
    await this.call('open', { chat });
    await this.history(chat);
    await this.call('open', { chat: '' });
  }
}
