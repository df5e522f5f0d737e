import { IconButton } from '../base/button.jsx';
import { useTexts } from '../contexts.js';

/** @param {import('../index.js').SendButtonProps} props */
export function SendButton({ disabled, isEditing, onPress }) {
  const t = useTexts();
  const label = isEditing ? t.save : t.send;
  return (
    <IconButton icon={isEditing ? 'check' : 'send'} label={label} isFilled disabled={disabled} onPress={onPress} />
  );
}
