// The pages of elements_frameworks.test.mjs. Each dialog has one button and then the chat, or the reverse.
import MuiDialog from '@mui/material/Dialog';
import * as Radix from '@radix-ui/react-dialog';
import Modal from 'bootstrap/js/src/modal.js';
import { createContext, StrictMode, useContext, useEffect, useRef, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { Chat, ChatList } from '../../web/client/ui/react-dom.js';

const CENTERED = { position: 'fixed', top: '50%', left: '50%', width: 500, transform: 'translate(-50%, -50%)' };

const dialogs = {
  Radix: ({ close, children }) => (
    <Radix.Root open onOpenChange={close}>
      <Radix.Portal>
        <Radix.Overlay style={{ position: 'fixed', inset: 0 }} />
        <Radix.Content style={CENTERED} aria-describedby={undefined}>
          <Radix.Title>Help</Radix.Title>
          {children}
        </Radix.Content>
      </Radix.Portal>
    </Radix.Root>
  ),
  MUI: ({ close, children }) => (
    <MuiDialog open fullWidth onClose={close} transitionDuration={0}>
      {children}
    </MuiDialog>
  ),
  Bootstrap({ close, children }) {
    const ref = useRef();
    useEffect(() => {
      ref.current.addEventListener('hidden.bs.modal', close);
      Modal.getOrCreateInstance(ref.current).show();
    }, [close]);
    return (
      <div className="modal" tabIndex={-1} ref={ref}>
        <div className="modal-dialog">
          <div className="modal-content">{children}</div>
        </div>
      </div>
    );
  },
  Native: ({ close, children }) => (
    <dialog ref={(node) => node?.showModal()} onClose={close} style={{ width: 500 }}>
      {children}
    </dialog>
  ),
};

export function InDialog({ kind, isChatFirst, ...props }) {
  const [isOpen, setOpen] = useState(true);
  const Dialog = dialogs[kind];
  const button = (
    <button id="other" type="button">
      Other
    </button>
  );
  return (
    <>
      <a href="/before">Before</a>
      {isOpen && (
        <Dialog close={() => setOpen(false)}>
          {!isChatFirst && button}
          <Chat id="a" {...props}>
            <button id="slotted" slot="header-actions" type="button">
              Slotted
            </button>
          </Chat>
          {isChatFirst && button}
        </Dialog>
      )}
      <a href="/after">After</a>
    </>
  );
}

const Currency = createContext('');
export const mounted = { offers: 0 };

function Offer({ body, onAccept }) {
  const [note, setNote] = useState('');
  useEffect(() => {
    mounted.offers++;
    return () => mounted.offers--;
  }, []);
  return (
    <label>
      {useContext(Currency) + JSON.parse(body)}
      <input
        value={note}
        onChange={(e) => setNote(e.target.value)}
        onKeyDown={(e) => e.key === 'Enter' && onAccept(note)}
      />
    </label>
  );
}

export function Inbox({ client }) {
  const [chat, setChat] = useState('');
  const [accepted, setAccepted] = useState('');
  const [unread, setUnread] = useState();
  return (
    <Currency.Provider value="€">
      <output>{unread} unread</output>
      <ChatList client={client} onOpen={({ chat }) => setChat(chat)} onUnread={({ count }) => setUnread(count)} />
      <Chat
        id="a"
        client={client}
        chat={chat}
        renderMessage={({ body, metadata }) => metadata?.offer && <Offer body={body} onAccept={setAccepted} />}
        renderExtra={() => accepted && <small>{accepted}</small>}
      />
    </Currency.Provider>
  );
}

export function show(Page, props) {
  const root = createRoot(document.body.appendChild(document.createElement('div')));
  root.render(
    <StrictMode>
      <Page {...props} />
    </StrictMode>,
  );
  return root;
}
