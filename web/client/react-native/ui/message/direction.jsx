// Lays a text out in its own direction, which may differ from that of the screens.
import { useMemo } from 'react';
import { DirectedView } from '../base/directed_view.jsx';
import { TextsContext, useTexts } from '../contexts.js';

const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/;

/** Returns the direction of the first letter, if there is one. @param {string} text */
export function directionOf(text) {
  const [letter] = /\p{L}/u.exec(text) ?? [];
  if (!letter) return undefined;
  return RIGHT_TO_LEFT.test(letter) ? 'rtl' : 'ltr';
}

/** @param {{direction?: 'ltr' | 'rtl', children: import('react').ReactNode}} props */
export function Direction({ direction, children }) {
  const t = useTexts();
  const isOpposite = direction !== undefined && direction !== t.direction;
  const texts = useMemo(() => (isOpposite ? { ...t, direction } : t), [t, isOpposite, direction]);
  if (!isOpposite) return children;
  return (
    <TextsContext.Provider value={texts}>
      <DirectedView>{children}</DirectedView>
    </TextsContext.Provider>
  );
}
