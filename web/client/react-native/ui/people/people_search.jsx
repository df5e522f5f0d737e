import { useState } from 'react';
import { StyleSheet } from 'react-native';
import { useClient } from '../../../react/index.js';
import { SearchField } from '../base/search_field.jsx';
import { Spinner } from '../base/spinner.jsx';
import { useParts, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { ActionRow, SectionTitle } from './action_row.jsx';
import { lookUp, usePeople } from './directory.js';
import { PersonList } from './person_list.jsx';

/** @typedef {import('../internal.js').Question} Question */

/**
 * A search field, and the people that it finds.
 * @param {object} props
 * @param {(user: string, query: string) => boolean} props.isOffered
 * @param {(user: string) => Question} props.askUnknown Confirms a typed ID that has no profile, and may be a typo.
 * @param {(user: string) => unknown} props.onPick If it rejects, the error is shown.
 * @param {string[]} [props.selected] Gives the rows check marks.
 * @param {import('react').ReactNode} [props.shortcuts] Rows that precede the people while the field is empty.
 * @param {import('react').ReactNode} [props.children] Shown between the field and the list.
 */
export function PeopleSearch({ isOffered, askUnknown, onPick, selected, shortcuts, children }) {
  const t = useTexts();
  const { useId: offerId } = t; // linters take a call of `useId` for a hook
  const client = useClient();
  const overlay = useOverlay();
  const { Empty } = useParts();
  const [text, setText] = useState('');
  const { query, users, isSearching, newId } = usePeople(text);
  const people = users
    .filter((user) => isOffered(user, query))
    .map((user) => ({ user, isSelected: selected?.includes(user) }));

  /** @param {string} user */
  function pick(user) {
    if (selected) setText(''); // ready for the next name
    return overlay.attempt(() => onPick(user));
  }

  /** @param {string} user */
  async function pickTyped(user) {
    const result = await lookUp(client, user);
    if (result === 'missing') overlay.notify(t.nobodyHasId(user));
    else if (result === 'known' || (await overlay.confirm(askUnknown(user)))) await pick(user);
  }

  const header = !query && (
    <>
      {shortcuts}
      {people.length > 0 && <SectionTitle text={t.people} />}
    </>
  );
  const footer = (
    <>
      {newId && isOffered(newId, query) && (
        <ActionRow icon="person" label={offerId(newId)} run={() => pickTyped(newId)} />
      )}
      {isSearching && <Spinner style={styles.spinner} />}
    </>
  );
  const isEmpty = people.length === 0 && !newId && !isSearching;
  return (
    <>
      <SearchField label={t.nameOrId} value={text} onChangeText={setText} />
      {children}
      {isEmpty ? (
        <>
          {header}
          <Empty screen="NewChat" title={query ? t.nobodyCalled(query) : t.findPeople} text={t.nameOrIdHelp} />
        </>
      ) : (
        <PersonList people={people} onPress={pick} header={header} footer={footer} />
      )}
    </>
  );
}

const styles = StyleSheet.create({
  spinner: { padding: 16 },
});
