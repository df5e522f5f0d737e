import { useState } from 'react';
import { StyleSheet } from 'react-native';
import { useClient, useNames } from '../../../react/index.js';
import { Button } from '../base/button.jsx';
import { Chip, Chips } from '../base/chips.jsx';
import { Icon } from '../base/icon.jsx';
import { GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { PeopleSearch } from './people_search.jsx';

/**
 * Selects several people, for a new group or an existing one.
 * @param {object} props
 * @param {string[]} [props.members] Those who are in the group already.
 * @param {(count: number) => string} props.actionOf Returns the label of the button.
 * @param {(users: string[]) => Promise<unknown>} props.onSubmit If it rejects, the selection stays.
 */
export function PeoplePicker({ members = [], actionOf, onSubmit }) {
  const t = useTexts();
  const me = useClient().user;
  const names = useNames();
  const { attempt } = useOverlay();
  const [selected, setSelected] = useState(/** @type {string[]} */ ([]));
  const [isBusy, setIsBusy] = useState(false);

  /** @param {string} user */
  const toggle = (user) =>
    setSelected((users) => (users.includes(user) ? users.filter((other) => other !== user) : [...users, user]));

  async function submit() {
    setIsBusy(true);
    await attempt(() => onSubmit(selected));
    setIsBusy(false);
  }

  // The latest choice is first, where it is visible without scrolling.
  const chips = [...selected].reverse().map((user) => (
    <Chip
      key={user}
      text={names.labelOf(user)}
      aria-label={t.leaveOut(names.labelOf(user))}
      onPress={() => toggle(user)}
    >
      <Icon name="close" size={14} />
    </Chip>
  ));
  return (
    <>
      <PeopleSearch
        selected={selected}
        isOffered={(user) => user !== me && !members.includes(user)}
        askUnknown={(user) => ({ title: user, text: t.addIfSure(user), action: t.choose })}
        onPick={toggle}
      >
        {chips.length > 0 && <Chips>{chips}</Chips>}
      </PeopleSearch>
      <Button
        isFilled
        label={actionOf(selected.length)}
        disabled={selected.length === 0 || isBusy}
        aria-busy={isBusy}
        onPress={submit}
        style={styles.button}
      />
    </>
  );
}

const styles = StyleSheet.create({
  button: { flexShrink: 0, marginHorizontal: GUTTER, marginVertical: 8 },
});
