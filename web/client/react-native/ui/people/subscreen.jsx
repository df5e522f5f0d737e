import { Screen, ScreenHeader } from '../base/screen.jsx';
import { useParts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';

/** @typedef {import('../internal.js').Dismiss} Dismiss */

/** @param {import('react').PropsWithChildren<import('../index.js').HeaderProps>} props */
function Subscreen({ children, ...header }) {
  const { Status } = useParts();
  return (
    <Screen>
      <ScreenHeader {...header} />
      <Status />
      {children}
    </Screen>
  );
}

/**
 * Returns a function that shows a step of a screen in a modal, so that the app needs no route for it. Once the user has
 * closed the modal, `dismiss` does nothing, so a late response opens no chat.
 * @param {import('../index.js').ScreenName} screen
 * @returns {(title: string, render: (dismiss: Dismiss) => import('react').ReactNode) => void}
 */
export function useSubscreen(screen) {
  const { present } = useOverlay();
  return (title, render) =>
    present((dismiss) => (
      <Subscreen screen={screen} title={title} onBack={() => dismiss()}>
        {render(dismiss)}
      </Subscreen>
    ));
}
