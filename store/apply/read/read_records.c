/* Collects a user's account, devices, reports, reactions and invite links for an export. */
#include "store/apply/read/read_records.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/invite.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/reports.h"
#include "store/apply/common/entry.h"
#include "store/apply/encryption/keyring.h"
#include "store/apply/read/read_push.h"

static mesh_err has_rows(store_fsm *fsm, const store_user *user, char table, bool *found_p)
{
    store_key key;
    mesh_slice value;
    store_key_owner_row(&key, table, user->slot, user->id);
    const mesh_err err = store_rows_get(fsm->rows, &key, false, &value);
    *found_p = err == MESH_OK;
    if (err != MESH_NOT_FOUND) {
        return err;
    }
    store_key_owner_rows(&key, table, user->slot, user->id);
    return store_scan_any(fsm->kv, &key, found_p);
}

mesh_err store_read_records_exist(store_fsm *fsm, const store_user *user, bool *exists_p)
{
    const store_tables tables = store_tables_list(STORE_TABLES_EXPORTED);
    mesh_err err = MESH_OK;
    *exists_p = false;
    for (const char *table = tables.letters; *table != '\0' && err == MESH_OK && !*exists_p; table++) {
        if (store_tables_contain(STORE_TABLES_OF_USERS, (uint8_t)*table)) {
            err = has_rows(fsm, user, *table, exists_p);
        }
    }
    return err;
}

/* ---- the user's shard ---- */

static void add_token_id(mesh_arena *arena, const char *jti, Mesh__DeviceRecord *record)
{
    if (jti != NULL && jti[0] != '\0') {
        record->token_ids[record->n_token_ids++] = mesh_arena_strdup(arena, jti);
    }
}

static Mesh__DeviceRecord *device_record(mesh_arena *arena, const store_device *device)
{
    Mesh__DeviceRecord *record = mesh_arena_alloc(arena, sizeof *record);
    mesh__device_record__init(record);
    record->device = mesh_arena_strdup(arena, device->id);
    record->used_ms = device->used_ms;
    record->seen_ms = device->seen_ms;
    if (device->login != NULL) {
        record->token_issued_ms = device->login->issued_ms;
        record->token_ids = mesh_arena_alloc(arena, 2 * sizeof *record->token_ids);
        add_token_id(arena, device->login->jti, record);
        add_token_id(arena, device->login->bound_jti, record);
    }
    return record;
}

static Mesh__RevocationRecord *revocation_record(mesh_arena *arena, const char *device, const char *jti, uint64_t ms)
{
    Mesh__RevocationRecord *record = mesh_arena_alloc(arena, sizeof *record);
    mesh__revocation_record__init(record);
    record->device = mesh_arena_strdup(arena, device);
    record->token_id = mesh_arena_strdup(arena, jti);
    record->ts_ms = ms;
    return record;
}

static void list_logins(mesh_arena *arena, const store_user *user, Mesh__AccountRecords *records)
{
    records->devices = mesh_arena_alloc(arena, (user->n_devices + 1) * sizeof *records->devices);
    for (size_t i = 0; i < user->n_devices; i++) {
        records->devices[records->n_devices++] = device_record(arena, &user->devices[i]);
    }
    records->revocations = mesh_arena_alloc(arena, (user->n_revoked + 1) * sizeof *records->revocations);
    if (user->revoked_ms != 0) {
        records->revocations[records->n_revocations++] = revocation_record(arena, "", "", user->revoked_ms);
    }
    for (size_t i = 0; i < user->n_revoked; i++) {
        const store_revoked *one = &user->revoked[i];
        records->revocations[records->n_revocations++] = revocation_record(arena, one->device, one->jti, one->ms);
    }
}

static void list_key_devices(store_fsm *fsm, mesh_arena *arena, const store_user *user, Mesh__AccountRecords *records)
{
    const Store__KeyringRow ring = store_keyring_load(fsm, arena, user->id).row;
    records->backup_keys = ring.backup_keys;
    records->key_devices = mesh_arena_alloc(arena, (ring.n_devices + 1) * sizeof *records->key_devices);
    for (size_t i = 0; i < ring.n_devices; i++) {
        Mesh__KeyDeviceRecord *record = mesh_arena_alloc(arena, sizeof *record);
        mesh__key_device_record__init(record);
        record->id = ring.devices[i]->id;
        record->device = ring.devices[i]->login;
        record->used_ms = ring.devices[i]->used_ms;
        records->key_devices[records->n_key_devices++] = record;
    }
}

/* Returns NULL if a row is unreadable. */
static Mesh__PushTold *read_pushes(store_fsm *fsm, mesh_arena *arena, const store_user *user)
{
    Mesh__PushAsk ask = MESH__PUSH_ASK__INIT;
    Mesh__Msg answer = MESH__MSG__INIT;
    ask.user = user->id;
    store_read_push_log(fsm, arena, &ask, 0, &answer); /* at time 0, no line of the log is too old */
    return answer.body_case == MESH__MSG__BODY_PUSH_TOLD ? answer.push_told : NULL;
}

mesh_err store_read_records_of_account(store_fsm *fsm, mesh_arena *arena, store_user *user,
                                       Mesh__AccountRecords **records_p)
{
    Store__PersonRow person = STORE__PERSON_ROW__INIT;
    store_key key;
    store_key_person(&key, user->slot, user->id);
    if (store_rows_fill(fsm->rows, &key, false, arena, &person.base) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        return MESH_CORRUPT;
    }
    Mesh__AccountRecords *records = *records_p = mesh_arena_alloc(arena, sizeof *records);
    mesh__account_records__init(records);
    records->has_password = person.password[0] != '\0';
    records->deleted_ms = person.gone_ms;
    records->seen_ms = user->seen_ms;
    list_logins(arena, user, records);
    list_key_devices(fsm, arena, user, records);
    records->pushes = read_pushes(fsm, arena, user);
    return records->pushes != NULL ? fsm->error : MESH_CORRUPT;
}

/* ---- a chat's shard ---- */

static void read_membership(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                            Mesh__ChatRecords *records)
{
    const store_member *member = store_subscriber_lookup(fsm, arena, chat, user);
    if (member == NULL) {
        return;
    }
    records->role = member->role;
    records->subscriber = member->subscriber;
    const Store__SubscriberRow *row = member->subscriber ? store_subscriber_get(fsm, arena, chat, user) : NULL;
    const char *alias = row != NULL ? row->alias : member->alias;
    records->alias = mesh_arena_strdup(arena, alias != NULL ? alias : "");
}

static void list_invites(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                         Mesh__ChatRecords *records)
{
    const Mesh__InviteList *list = store_invite_rows_load(fsm, arena, chat, fsm->read_ms);
    records->invites = list->invites;
    for (size_t i = 0; i < list->n_invites; i++) {
        Mesh__Invite *invite = list->invites[i];
        if (strcmp(invite->creator, user) == 0) {
            invite->hash.len = mesh_min(invite->hash.len, MESH_INVITE_ID);
            records->invites[records->n_invites++] = invite;
        }
    }
}

static void add_report(mesh_arena *arena, uint64_t seq, const Mesh__Complaint *complaint, Mesh__ChatRecords *records)
{
    Mesh__ReportRecord **reports = mesh_arena_alloc(arena, (records->n_reports + 1) * sizeof *reports);
    for (size_t i = 0; i < records->n_reports; i++) {
        reports[i] = records->reports[i];
    }
    Mesh__ReportRecord *record = reports[records->n_reports++] = mesh_arena_alloc(arena, sizeof *record);
    mesh__report_record__init(record);
    record->seq = seq;
    record->ts_ms = complaint->ts_ms;
    record->reason = mesh_arena_strdup(arena, complaint->reason);
    records->reports = reports;
}

static void end_page(Mesh__ChatRecords *records, uint64_t last_seq)
{
    records->next = last_seq;
    while (records->n_reactions > 0 && records->reactions[records->n_reactions - 1]->seq > last_seq) {
        records->n_reactions--;
    }
}

/* Lists the reports up to the end of the page, and ends the page earlier if there are too many. */
static mesh_err list_reports(store_fsm *fsm, mesh_arena *arena, const Mesh__RecordsRead *ask,
                             Mesh__ChatRecords *records)
{
    store_key first;
    store_key_report(&first, fsm->slot, ask->chat, ask->after + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &first);
    for (size_t n = 0; store_scan_next(&scan) && store_reports_is_message_key(scan.key); n++) {
        const uint64_t seq = store_key_number(scan.key);
        if (records->next != 0 && seq > records->next) {
            break;
        }
        if (n == STORE_RECORDS_REPORTS) {
            end_page(records, seq - 1);
            break;
        }
        mesh_arena_reset(fsm->row_arena);
        const Mesh__ReportItem *item = store_scan_unpack(&scan, &mesh__report_item__descriptor, fsm->row_arena);
        for (size_t i = 0; item != NULL && i < item->n_complaints; i++) {
            if (strcmp(item->complaints[i]->user, ask->user) == 0) {
                add_report(arena, seq, item->complaints[i], records);
            }
        }
    }
    return store_scan_close(&scan, MESH_OK);
}

static mesh_err add_reactions(store_fsm *fsm, mesh_arena *arena, const Mesh__RecordsRead *ask, uint64_t seq,
                              Mesh__ChatRecords *records)
{
    Store__OwnNoteRow own = STORE__OWN_NOTE_ROW__INIT;
    store_key key;
    store_key_own_note(&key, fsm->slot, ask->chat, seq, ask->user);
    const mesh_err err = store_rows_fill(fsm->rows, &key, false, arena, &own.base);
    if (err == MESH_OK && (own.n_reactions > 0 || own.hidden)) {
        Mesh__ReactionRecord *record = mesh_arena_alloc(arena, sizeof *record);
        mesh__reaction_record__init(record);
        record->seq = seq;
        record->reactions = own.reactions;
        record->n_reactions = own.n_reactions;
        record->ts_ms = own.reacted_ms;
        record->hidden = own.hidden;
        records->reactions[records->n_reactions++] = record;
    }
    return err;
}

/* A message has a row for each user who has reacted, so this scans the rows of the counts, of which it has one. Both
 * kinds stay local when the message is cold. */
static mesh_err list_reactions(store_fsm *fsm, mesh_arena *arena, const Mesh__RecordsRead *ask,
                               Mesh__ChatRecords *records)
{
    store_key prefix, after;
    store_key_owner_rows(&prefix, STORE_TABLE_NOTE, fsm->slot, ask->chat);
    store_key_note(&after, fsm->slot, ask->chat, ask->after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&after));
    records->reactions = mesh_arena_alloc(arena, STORE_RECORDS_MESSAGES * sizeof *records->reactions);
    mesh_err err = MESH_OK;
    uint64_t seq = 0;
    for (size_t n = 0; store_scan_next(&scan) && n < STORE_RECORDS_MESSAGES && err == MESH_OK; n++) {
        seq = store_key_number(scan.key);
        err = add_reactions(fsm, arena, ask, seq, records);
    }
    records->next = scan.valid ? seq : 0;
    return store_scan_close(&scan, err);
}

static mesh_err read_first_page(store_fsm *fsm, mesh_arena *arena, const Mesh__RecordsRead *ask,
                                Mesh__ChatRecords *records)
{
    store_chat *chat;
    const mesh_err err = store_chats_get(fsm->chats, ask->chat, &chat);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    read_membership(fsm, arena, chat, ask->user, records);
    list_invites(fsm, arena, chat, ask->user, records);
    return MESH_OK;
}

void store_read_records_of_chat(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__RecordsRead *ask = msg->records_read;
    Mesh__ChatRecords *records = mesh_arena_alloc(arena, sizeof *records);
    mesh__chat_records__init(records);
    mesh_err err = ask->after == 0 ? read_first_page(fsm, arena, ask, records) : MESH_OK;
    if (err == MESH_OK) {
        err = list_reactions(fsm, arena, ask, records);
    }
    if (err == MESH_OK) {
        err = list_reports(fsm, arena, ask, records);
    }
    if (err != MESH_OK || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_CHAT_RECORDS;
    answer->chat_records = records;
}
