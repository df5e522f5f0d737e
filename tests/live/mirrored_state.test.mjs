// Checks that docs/internals/mirrored-state.md names a repair for each counter that mirrors another shard's state.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { schema } from '../lib/versions.mjs';

const words = (text) => text.match(/\w+/g) ?? [];

// The rows that a shard keeps about a user or chat of another shard, each with the numbers that mirror nothing.
const OWN_NUMBERS = {
  MemberRow: 'role frozen_read_seq posted_ms',
  SubscriberRow: 'posted_ms known notify queue_number updated_seq joined_version news_seq earlier_seq',
  UserChatRow: 'inbox_seq request import_seq import_ms',
  ForwardsRow: '',
  BlockerRow: '',
  TokenRow: '',
  ChainStartRow: '',
  ChatState: 'muted_until_ms marked_ms votes',
  Restriction: '',
  ThreadState: 'thread alert_inbox_seq',
  ThreadReplies: '',
};
// All other messages of store.proto. A new one belongs either here or above.
const OWN_ROWS = words(`
  HardRow SnapRow ConfirmedRow AppliedRow TrustedTime ShardRow ReconciliationRow ChatRow ChatRulesRow RemovalRow Span
  CooldownRow DedupeRow ReactionCount NoteRow OwnNoteRow DeletedRow ThreadRow FollowersRow Follower ThreadMemberRow
  ActiveThreadsRow ActiveThread ThreadFloorRow ThreadCountRow NoticeQueueRow WaitingRow PassRow ColdBlock ColdBlockRow
  ColdIdsRow ColdJobRow ColdTrashRow ColdErasRow ColdDamageRow OwnerRow BackupRow UserRow BanCleanupRow ErasingRow
  RevokedRow TotalsRow PushRow DeviceRow LoginRow PersonRow LargeAvatarRow SpentRow KeyringRow KeyringDevice EvictedRow
  PublicKeysRow PrekeyRow UploadsRow MailboxRow MailboxShareRow BackupKeyRow CopyRow EraseNameRow SweepRow OutboxItem
  OutboxRow SlotRow ArchivePosition ArchiveRun ArchiveLog ArchiveBase ArchiveFile ArchiveHead ArchiveOwner
  ArchiveDamage SearchJournalRow SearchFilterRow FindingsRow InheritedVersion LinkFloorRow ArchiveMarkRow`);

const numbersOf = (file) =>
  [...schema(file)]
    .filter(([, { what }]) => /\b(u?int|fixed)(32|64)$/.test(what))
    .map(([key, { name }]) => ({ row: key.split(' ')[0], name }));
const stored = numbersOf('store');
const counters = [...stored, ...numbersOf('mesh')].filter(
  ({ row, name }) => row in OWN_NUMBERS && !words(OWN_NUMBERS[row]).includes(name),
);

const table = readFileSync('docs/internals/mirrored-state.md', 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| '))
  .slice(1)
  .map((line) => line.split('|').slice(1, -1))
  .map(([rows, fields, ...repairs]) => ({ rows: words(rows), fields: words(fields), repairs }));

test('the table has each counter, and no other', () => {
  const lists = (line, { row, name }) => line.rows.includes(row) && line.fields.includes(name);
  const missing = counters.filter((counter) => !table.some((line) => lists(line, counter)));
  assert.deepEqual(missing, []);
  const exists = (line, field) => counters.some(({ row, name }) => line.rows.includes(row) && name === field);
  assert.deepEqual(
    table.flatMap((line) => line.fields.filter((field) => !exists(line, field))),
    [],
  );
});

test('each stored row with a number is classified', () => {
  const unknown = stored.filter(({ row }) => !(row in OWN_NUMBERS) && !OWN_ROWS.includes(row));
  assert.deepEqual(unknown, []);
});

test('each line names both repairs, and their functions exist', () => {
  const source = readdirSync('store', { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.c'))
    .map((path) => readFileSync(`store/${path}`, 'utf8'))
    .join('\n');
  for (const { fields, repairs } of table) {
    assert.equal(repairs.filter((text) => text.trim() !== '').length, 2, `${fields} lacks a repair`);
    for (const [, name] of repairs.join().matchAll(/`(\w+)`/g))
      assert.ok(new RegExp(`^\\w.* \\*?${name}\\(`, 'm').test(source), `store/ has no function ${name}`);
  }
});
