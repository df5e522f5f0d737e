import { BackdropContext } from '../contexts.js';

/**
 * Declares which background its children are on, so that `useTheme()` returns text colors for it. It draws nothing.
 * @param {{name: import('../internal.js').BackdropName, children?: import('react').ReactNode}} props
 */
export function Backdrop({ name, children }) {
  return <BackdropContext.Provider value={name}>{children}</BackdropContext.Provider>;
}
