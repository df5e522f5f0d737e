// The marketplace's front end: products, the user's orders and the chat of the selected order.
import { Client } from '@parley/client';
import { ParleyProvider, useChat, useClient, useConnection, usePresence, useUnread } from '@parley/client/react';
import '@parley/client/ui/react';
import { StrictMode, useState } from 'react';
import { createRoot } from 'react-dom/client';

const user = new URLSearchParams(location.search).get('user') ?? 'ann';
const price = (cents) => `$${(cents / 100).toFixed(2)}`;
const showError = (error) => alert(error.message);

async function api(name, fields = {}) {
  const response = await fetch(`/api/${name}?${new URLSearchParams({ user })}`, {
    method: 'POST',
    body: JSON.stringify(fields),
    signal: name === 'token' ? AbortSignal.timeout(10000) : undefined,
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

function App({ name, products }) {
  const [selected, select] = useState(null);
  const { state } = useConnection();
  const { unread } = useUnread();
  const client = useClient();
  const order = useChat(selected);
  const [isBuying, setIsBuying] = useState(false);
  async function buy(product, clicks) {
    if (clicks > 1) return; // the first order can be complete before the second click of a double click
    setIsBuying(true);
    await api('buy', { product }).then(({ chat }) => select(chat), showError);
    setIsBuying(false);
  }
  return (
    <>
      <h1>Marketplace</h1>
      <p>{`${name} · ${state} · ${unread} unread`}</p>
      <main>
        <nav>
          <h2>Products</h2>
          <ul>
            {products.map(({ title, priceCents, seller }, i) => (
              <li key={title}>
                <button type="button" disabled={seller === user || isBuying} onClick={(e) => buy(i, e.detail)}>
                  Buy {title}, {price(priceCents)}
                </button>
              </li>
            ))}
          </ul>
          <h2>Orders</h2>
          <parley-chat-list client={client} chat={selected} onparley-open={({ detail }) => select(detail.chat)} />
          <Search select={select} />
        </nav>
        {order?.metadata && <Order key={order.id} chat={order} />}
      </main>
    </>
  );
}

function Search({ select }) {
  const [found, setFound] = useState([]);
  function submit(event) {
    event.preventDefault();
    api('search', { query: event.target.query.value }).then(setFound, showError);
  }
  return (
    <form onSubmit={submit}>
      <input name="query" type="search" aria-label="Search" placeholder="Search all orders" required />
      <ul>
        {found.map(({ chat, seq, body }) => (
          <li key={`${chat} ${seq}`}>
            <button type="button" onClick={() => select(chat)}>{`${chat}: ${body}`}</button>
          </li>
        ))}
      </ul>
    </form>
  );
}

// The backend posts a receipt as a message with metadata. Users can also set metadata, but cannot send system messages.
function renderMessage({ system, body, metadata }) {
  if (!system || !metadata?.receipt) return undefined;
  const card = document.createElement('p');
  card.className = 'receipt';
  card.textContent = `${body} Total: ${price(metadata.receipt.priceCents)}`;
  return card;
}

function Order({ chat }) {
  const client = useClient();
  const { priceCents, buyer, seller, status } = chat.metadata;
  const other = user === buyer ? seller : buyer;
  const presence = usePresence([other]).get(other);
  return (
    <section>
      <h2>{`${chat.title}, ${price(priceCents)}, ${status}`}</h2>
      <p>{`${other} is ${presence?.state ?? 'offline'}`}</p>
      {user === seller && status === 'paid' && (
        <button type="button" onClick={() => api('ship', { chat: chat.id }).catch(showError)}>
          Mark as shipped
        </button>
      )}
      <parley-chat client={client} chat={chat.id} renderMessage={renderMessage} no-header />
    </section>
  );
}

const root = createRoot(document.getElementById('root'));
try {
  const { chatUrl, ...session } = await api('session');
  // `file: null` keeps nothing in the browser, because the demo's server starts empty every time.
  const client = new Client({ url: chatUrl, user, token: () => api('token'), file: null });
  await client.connect();
  root.render(
    <StrictMode>
      <ParleyProvider client={client}>
        <App {...session} />
      </ParleyProvider>
    </StrictMode>,
  );
} catch (error) {
  root.render(<p role="alert">{error.message}</p>);
}
