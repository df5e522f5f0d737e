// A page with a client, which renders the hooks for threads.
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Client } from '../../../web/client/index.js';
import {
  ParleyProvider,
  useActiveThreads,
  useMessages,
  useThread,
  useThreadRoot,
  useThreads,
} from '../../../web/client/react/index.js';
import { threads } from '../../../web/client/threads/index.js';

const textsOf = ({ messages, pending }) =>
  [...messages, ...pending.map(({ fields }) => ({ body: `(${fields.body})` }))]
    .flatMap(({ body }) => body ?? [])
    .join();

function Row({ chat, thread, unread }) {
  return `${useThreadRoot(chat, thread)?.body} ${unread}`;
}

function Page({ chat, thread }) {
  const list = useThreads();
  const active = useActiveThreads(chat);
  const panel = useThread(chat, thread);
  return (
    <>
      <p id="timeline">{textsOf(useMessages(chat))}</p>
      <p id="panel">{`${panel.root?.body} ${panel.root?.replies} ${panel.followed?.unread}: ${textsOf(panel)}`}</p>
      <p id="badge">{`${list.available} ${list.unread} ${list.mentions}`}</p>
      <p id="active">{active.map((item) => `${item.lastSeq - thread} ${item.unread}`).join()}</p>
      <p id="list">
        {list.threads.map((item) => (
          <Row key={`${item.chat} ${item.thread}`} {...item} />
        ))}
      </p>
    </>
  );
}

globalThis.start = async ({ url, user, token, hasThreads, ...place }) => {
  const client = new Client({ url, user, token: () => token, threads: hasThreads ? threads : undefined });
  globalThis.client = client;
  createRoot(document.body.appendChild(document.createElement('div'))).render(
    <StrictMode>
      <ParleyProvider client={client}>
        <Page {...place} />
      </ParleyProvider>
    </StrictMode>,
  );
  await client.connect();
};
