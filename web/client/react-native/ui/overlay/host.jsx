// Shows the menus, dialogs, notices and modal screens of one screen. Each screen has its own host, because iOS cannot
// present a modal from the app's root while a navigator presents one. Opening an overlay does not render the screen.
import { useState } from 'react';
import { Keyboard } from 'react-native';
import { withoutGaps } from '../actions.js';
import { useParts } from '../contexts.js';
import { IsCoveredContext, OverlayContext } from './contexts.js';
import { ConfirmDialog, PromptDialog } from './dialog.jsx';
import { ModalScreen } from './modal_screen.jsx';
import { Notice } from './notice.jsx';
import { problemOf } from './problem.js';

/**
 * @typedef {import('react').PropsWithChildren} PropsWithChildren
 * @typedef {import('react').ReactElement} ReactElement
 * @typedef {import('../index.js').MenuProps} MenuProps
 * @typedef {import('../internal.js').Overlay} Overlay
 * @typedef {{popup?: ReactElement, screen?: ReactElement, notice?: ReactElement}} Layers
 * @typedef {(key: number, close: () => void) => ReactElement} Render
 */

/** @param {MenuProps} props */
function MenuPart(props) {
  const { Menu } = useParts();
  return <Menu {...props} />;
}

/**
 * @param {import('react').Dispatch<import('react').SetStateAction<Layers>>} setLayers
 * @returns {Overlay}
 */
function createOverlay(setLayers) {
  let lastKey = 0;

  /** Replaces the content of a layer. @param {keyof Layers} layer @param {Render} render */
  function show(layer, render) {
    const close = () => setLayers((layers) => (layers[layer] === element ? { ...layers, [layer]: undefined } : layers));
    const element = render(++lastKey, close);
    if (layer !== 'notice') Keyboard.dismiss();
    setLayers((layers) => ({ ...layers, [layer]: element }));
  }

  /** @type {Overlay['notify']} */
  const notify = (text) => show('notice', (key, close) => <Notice key={key} text={text} onClose={close} />);

  /** @type {Overlay['attempt']} */
  async function attempt(work) {
    try {
      await work();
    } catch (error) {
      if (Object(error).name !== 'cancelled') notify(problemOf(error));
    }
  }

  /** @template {{run: () => unknown}} Item @param {Item} item */
  const guarded = (item) => ({ ...item, run: () => attempt(() => item.run()) });

  return {
    notify,
    attempt,
    menu(menu) {
      const actions = withoutGaps(menu.actions).map(guarded);
      const reactions = menu.reactions?.map(guarded);
      if (actions.length === 0 && !reactions?.length && !menu.text) return;
      show('popup', (key, close) => (
        <MenuPart key={key} {...menu} actions={actions} reactions={reactions} onClose={close} />
      ));
    },
    confirm: (question) =>
      new Promise((resolve) => {
        show('popup', (key, close) => (
          <ConfirmDialog key={key} question={question} onClose={close} onAnswer={resolve} />
        ));
      }),
    prompt: (prompt) =>
      new Promise((resolve) => {
        show('popup', (key, close) => <PromptDialog key={key} prompt={prompt} onClose={close} onAnswer={resolve} />);
      }),
    present: (render) => show('screen', (key, close) => <ModalScreen key={key} render={render} onClose={close} />),
  };
}

/** @param {PropsWithChildren} props */
export function OverlayHost({ children }) {
  const [{ popup, screen, notice }, setLayers] = useState(/** @type {Layers} */ ({}));
  const [overlay] = useState(() => createOverlay(setLayers));
  return (
    <OverlayContext.Provider value={overlay}>
      <IsCoveredContext.Provider value={screen !== undefined}>{children}</IsCoveredContext.Provider>
      {notice}
      {popup}
      {screen}
    </OverlayContext.Provider>
  );
}
