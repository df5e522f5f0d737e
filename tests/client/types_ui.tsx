// Compile-time checks of @parley/client/ui. types.test.mjs runs them.
import type { Client, Message } from '../../web/client/index.js';
import { Chat, ChatList } from '../../web/client/ui/react-dom.js';
import { setTranslations } from '../../web/client/ui/react.js';

export async function inPlainDom(client: Client) {
  const chat = document.createElement('parley-chat');
  chat.client = client;
  chat.token = async () => 'jwt';
  chat.renderMessage = ({ body }) => body?.toUpperCase();
  document.addEventListener('parley-open', ({ detail }) => (chat.chat = detail.chat));
  // @ts-expect-error a list shows no messages
  document.createElement('parley-chat-list').renderMessage = () => '';
  await setTranslations('de', { send: 'Senden', left: (name: string) => `${name} ist gegangen` });
}

type Offer = { price: number };
const price = ({ metadata }: Message<Offer>) => metadata?.price.toFixed(2);

export const inReact = (client: Client<Offer>) => (
  <main>
    <parley-chat-list client={client} for="chat" onparley-open={({ detail }) => detail.chat.length} />
    <parley-chat id="chat" client={client} renderMessage={price} no-files ref={(chat) => void chat?.peer} />
    {/* @ts-expect-error there is no such theme */}
    <parley-chat theme="blue" />
    {/* @ts-expect-error the hook returns a DOM node */}
    <parley-chat renderMessage={() => <b>offer</b>} />
  </main>
);

export const withComponents = (client: Client<Offer>) => (
  <main>
    <ChatList client={client} onUnread={({ count }) => count.toFixed()} actions={(all) => all.slice(1)} />
    <Chat client={client} lazy no-files renderExtra={({ metadata }) => <b>{metadata?.price.toFixed(2)}</b>} />
    {/* @ts-expect-error an action needs a label */}
    <Chat actions={() => [{ id: 'buy', run() {} }]} />
  </main>
);

export const withoutFormulas = [<parley-chat key="element" no-formulas />, <Chat key="component" no-formulas />];
