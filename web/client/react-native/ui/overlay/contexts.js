import { createContext, useContext } from 'react';

export const OverlayContext = createContext(/** @type {import('../internal.js').Overlay | null} */ (null));
/** True in a screen that `present()` shows. */
export const IsModalContext = createContext(false);
export const IsCoveredContext = createContext(false);
/** Keeps the enclosing modal screen open, until the returned function is called. */
export const HoldModalContext = createContext(() => () => {});

export function useOverlay() {
  const overlay = useContext(OverlayContext);
  if (!overlay) throw new Error('this parley part must be used inside a screen, a MessageList or a Composer');
  return overlay;
}

/** Returns true while `present()` shows another screen on top of this one. */
export const useIsCovered = () => useContext(IsCoveredContext);
