import { useCallback, useEffect, useState } from 'react';

/** @typedef {import('react').ComponentRef<typeof import('react-native').TextInput>} TextInput */

/**
 * Follows the cursor of a text field. The prop `selection` stays unset, because it would pull the cursor back whenever
 * a render is slower than the user's typing.
 * @param {{current: TextInput | null}} input
 */
export function useCursor(input) {
  /** It is undefined before the first touch, and while a range is selected. */
  const [position, setPosition] = useState(/** @type {number | undefined} */ (undefined));
  const [move, setMove] = useState(/** @type {{to: number} | undefined} */ (undefined));

  // The effect runs after the field has received the text that the position refers to.
  useEffect(() => {
    /** @type {(TextInput & Partial<Pick<HTMLTextAreaElement, 'setSelectionRange'>>) | null} */
    const field = input.current;
    if (!move || !field) return;
    field.focus();
    if (field.setSelectionRange) field.setSelectionRange(move.to, move.to);
    else field.setSelection(move.to, move.to);
  }, [input, move]);

  /** Focuses the field, and moves the cursor. */
  const moveTo = useCallback((/** @type {number} */ to) => {
    setPosition(to);
    setMove({ to });
  }, []);

  /** @type {import('react-native').TextInputProps['onSelectionChange']} */
  const onSelectionChange = ({ nativeEvent: { selection } }) =>
    setPosition(selection.start === selection.end ? selection.end : undefined);

  return { position, moveTo, onSelectionChange };
}
