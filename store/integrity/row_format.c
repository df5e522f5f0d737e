/* Maps each table to the type of its values. docs/internals/storage-keys.md describes the keys. */
#include "store/integrity/row_format.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "mesh/text/hex.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/encryption/keyring.h"

#define NUMBER_SIZE sizeof(uint64_t)

typedef const ProtobufCMessageDescriptor *row_type; /* NULL if a value is empty, or is no protobuf message */

/* The tables whose rows have one type. Some of their rows are empty, which decodes as any type. */
static const row_type types[UINT8_MAX + 1] = {
    [STORE_TABLE_FORWARDS] = &store__forwards_row__descriptor,
    [STORE_TABLE_FORWARD_ORIGIN] = &mesh__forwarded__descriptor,
    [STORE_TABLE_FOLLOWERS] = &store__followers_row__descriptor,
    [STORE_TABLE_THREAD_MEMBER] = &store__thread_member_row__descriptor,
    [STORE_TABLE_FOLLOWED] = &mesh__thread_state__descriptor,
    [STORE_TABLE_THREAD_FLOOR] = &store__thread_floor_row__descriptor,
    [STORE_TABLE_THREAD_COUNT] = &store__thread_count_row__descriptor,
    [STORE_TABLE_ACTIVE_THREADS] = &store__active_threads_row__descriptor,
    [STORE_TABLE_BAN_CLEANUP] = &store__ban_cleanup_row__descriptor,
    [STORE_TABLE_WEBHOOK_COPY] = &mesh__hook_copy__descriptor,
    [STORE_TABLE_CHAIN_STEP] = &mesh__marks__descriptor,
    [STORE_TABLE_CHAIN_START] = &store__chain_start_row__descriptor,
    [STORE_TABLE_BAN] = &mesh__ban__descriptor,
    [STORE_TABLE_COLD_BLOCK] = &store__cold_block_row__descriptor,
    [STORE_TABLE_COLD_IDS] = &store__cold_ids_row__descriptor,
    [STORE_TABLE_ERASE_NAME] = &store__erase_name_row__descriptor,
    [STORE_TABLE_COLD_JOB] = &store__cold_job_row__descriptor,
    [STORE_TABLE_WEBHOOKS] = &mesh__hooks__descriptor,
    [STORE_TABLE_WEBHOOK_QUEUE] = &mesh__hook_news__descriptor,
    [STORE_TABLE_INVITES] = &mesh__invite_list__descriptor,
    [STORE_TABLE_LINK_FLOOR] = &store__link_floor_row__descriptor,
    [STORE_TABLE_USER_BAN] = &mesh__user_ban__descriptor,
    [STORE_TABLE_PEERS] = &mesh__group_peers__descriptor,
    [STORE_TABLE_LARGE_AVATAR] = &store__large_avatar_row__descriptor,
    [STORE_TABLE_PASS] = &store__pass_row__descriptor,
    [STORE_TABLE_OWNER] = &store__owner_row__descriptor,
    [STORE_TABLE_COOLDOWN] = &store__cooldown_row__descriptor,
    [STORE_TABLE_COLD_DAMAGE] = &store__cold_damage_row__descriptor,
    [STORE_TABLE_REMOVAL] = &store__removal_row__descriptor,
    [STORE_TABLE_SUBSCRIBER] = &store__subscriber_row__descriptor,
    [STORE_TABLE_TOTALS] = &store__totals_row__descriptor,
    [STORE_TABLE_DELETED] = &store__deleted_row__descriptor,
    [STORE_TABLE_SWEEP] = &store__sweep_row__descriptor,
    [STORE_TABLE_COPY] = &store__copy_row__descriptor,
    [STORE_TABLE_COPY_LONG] = &mesh__entry__descriptor,
    [STORE_TABLE_SEARCH_FILTER] = &store__search_filter_row__descriptor,
    [STORE_TABLE_TOKEN] = &store__token_row__descriptor,
    [STORE_TABLE_BLOCKER] = &store__blocker_row__descriptor,
    [STORE_TABLE_CHAT] = &store__chat_row__descriptor,
    [STORE_TABLE_DEDUPE] = &store__dedupe_row__descriptor,
    [STORE_TABLE_RING] = &mesh__ring__descriptor,
    [STORE_TABLE_USER] = &store__user_row__descriptor,
    [STORE_TABLE_INBOX] = &mesh__entry__descriptor,
    [STORE_TABLE_PUSH_RESULT] = &mesh__push_line__descriptor,
    [STORE_TABLE_STATE] = &mesh__state_item__descriptor,
    [STORE_TABLE_ENTRY] = &mesh__entry__descriptor,
    [STORE_TABLE_NOTE] = &store__note_row__descriptor,
    [STORE_TABLE_OUTBOX] = &store__outbox_row__descriptor,
    [STORE_TABLE_MEMBER] = &store__member_row__descriptor,
    [STORE_TABLE_REPORT] = &mesh__report_item__descriptor,
    [STORE_TABLE_OWN_NOTE] = &store__own_note_row__descriptor,
    [STORE_TABLE_SLOT] = &store__slot_row__descriptor,
    [STORE_TABLE_USER_CHAT] = &store__user_chat_row__descriptor,
    [STORE_TABLE_DEVICE] = &store__device_row__descriptor,
    [STORE_TABLE_MOVED_DELIVERY] = &store__outbox_row__descriptor,
    [STORE_TABLE_LEGACY_COPY] = &mesh__entry__descriptor,
    [STORE_TABLE_TARGET] = &mesh__push_target__descriptor,
    [STORE_TABLE_PERSON] = &store__person_row__descriptor,
};

#define TABLE_NAME(name, letter, ...) [letter] = #name,
static const char *const names[UINT8_MAX + 1] = { STORE_TABLES(TABLE_NAME) };

/* Returns the part of the key that follows its first ID and that ID's zero byte. */
static mesh_slice after_id(mesh_slice key)
{
    const uint8_t *end =
        key.size > STORE_KEY_SLOT ? memchr(key.data + STORE_KEY_SLOT, 0, key.size - STORE_KEY_SLOT) : NULL;
    return end != NULL ? (mesh_slice){ end + 1, (size_t)(key.data + key.size - end - 1) } : (mesh_slice){ 0 };
}

static row_type shard_type(mesh_slice key)
{
    switch (key.size > 1 ? key.data[1] : '\0') {
    case '\0':
        return &store__shard_row__descriptor;
    case 'a':
        return &store__archive_mark_row__descriptor;
    case 'b':
        return &store__backup_row__descriptor;
    case 'c':
        return &store__reconciliation_row__descriptor;
    case 'g':
        return &mesh__generation__descriptor;
    case 'i':
        return &mesh__search_checkpoint__descriptor;
    case 'j':
        return &store__search_journal_row__descriptor;
    case 'k':
        return &mesh__retention_period__descriptor;
    case 'p':
        return key.size == 2 ? &mesh__tenant_version__descriptor : &mesh__tenant_bucket__descriptor;
    case 't':
        return &mesh__tenant_index_fill__descriptor;
    default:
        return NULL;
    }
}

/* After the set's number comes a kind and a number, or a session ID. */
static row_type keyring_type(mesh_slice rest)
{
    if (rest.size == 0) {
        return &store__keyring_row__descriptor;
    }
    return rest.size == 2 * NUMBER_SIZE + 1 ? store_keyring_descriptor((store_keyring_kind)rest.data[NUMBER_SIZE])
                                            : &store__backup_key_row__descriptor;
}

static row_type type_of(mesh_slice key)
{
    switch (key.data[0]) {
    case STORE_TABLE_SHARD:
        return shard_type(key);
    case STORE_TABLE_KEYRING:
        return keyring_type(after_id(key));
    case STORE_TABLE_WAITING:
        return store_key_number(key) == 0 ? &store__notice_queue_row__descriptor : &store__waiting_row__descriptor;
    case STORE_TABLE_COLD_SWEEP:
        return after_id(key).size == 0 ? &store__cold_eras_row__descriptor : &store__cold_trash_row__descriptor;
    default:
        return types[key.data[0]];
    }
}

bool store_row_format_is_valid(mesh_slice key, mesh_slice value, mesh_arena *arena)
{
    if (key.size == 0 || key.size > STORE_KEY_MAX || names[key.data[0]] == NULL ||
        (key.data[0] == STORE_TABLE_WAITING && key.size < NUMBER_SIZE)) {
        return false;
    }
    mesh_arena_reset(arena);
    if (key.data[0] == STORE_TABLE_FENCE) {
        return value.size == NUMBER_SIZE;
    }
    if (key.data[0] == STORE_TABLE_COLD_BLOCK) {
        return store_cold_index_unpack(value, arena) != NULL;
    }
    const row_type type = type_of(key);
    if (type == NULL || store_row_unpack(value, type, arena) != NULL) {
        return true;
    }
    /* A session ID can be as long as a kind and a number. */
    return key.data[0] == STORE_TABLE_KEYRING && after_id(key).size > 0 &&
           store_row_unpack(value, &store__backup_key_row__descriptor, arena) != NULL;
}

bool store_row_format_owner(mesh_slice key, mesh_qid *owner)
{
    /* A key of the due index has a time before its chat. */
    const size_t start = STORE_KEY_SLOT + (key.size > 0 && key.data[0] == STORE_TABLE_DUE ? NUMBER_SIZE : 0);
    const size_t size = key.size > start ? strnlen((const char *)key.data + start, key.size - start) : 0;
    *owner = (mesh_qid){ 0 };
    if (size > 0 && size <= MESH_QID_MAX) {
        memcpy(owner->s, key.data + start, size);
    }
    return mesh_qid_valid(owner->s);
}

static void describe_owner(mesh_slice key, mesh_buf *out)
{
    mesh_qid owner;
    if (!store_row_format_owner(key, &owner)) {
        return;
    }
    const bool of_chats = store_tables_contain(STORE_TABLES_OF_CHATS, key.data[0]);
    const bool of_users = store_tables_contain(STORE_TABLES_OF_USERS, key.data[0]);
    if (of_chats || of_users) {
        mesh_buf_printf(out, ", %s %s", !of_users ? "chat" : !of_chats ? "user" : "chat or user", owner.s);
    }
}

bool store_row_format_is_message(mesh_slice key)
{
    return after_id(key).size == NUMBER_SIZE && key.data[0] == STORE_TABLE_ENTRY;
}

static void put_lower_case(const char *name, mesh_buf *out)
{
    for (; *name != '\0'; name++) {
        mesh_buf_printf(out, "%c", tolower(*name));
    }
}

void store_row_format_describe(mesh_slice key, mesh_buf *out)
{
    const char *name = key.size > 0 && names[key.data[0]] != NULL ? names[key.data[0]] : "UNKNOWN";
    mesh_buf_puts(out, "table ");
    put_lower_case(name, out);
    describe_owner(key, out);
    if (store_row_format_is_message(key)) {
        mesh_buf_printf(out, ", seq %" PRIu64, store_key_number(key));
    }
    mesh_buf_puts(out, ", key ");
    mesh_hex_put(out, key.data, key.size);
}

static const char *kind_name(Mesh__EntryKind kind)
{
    const ProtobufCEnumDescriptor *kinds = &mesh__entry_kind__descriptor;
    for (size_t i = 0; i < kinds->n_values; i++) {
        if (kinds->values[i].value == (int)kind) {
            return kinds->values[i].name + strlen("ENTRY_");
        }
    }
    return "unknown";
}

void store_row_format_describe_value(mesh_slice key, mesh_slice value, mesh_arena *arena, mesh_buf *out)
{
    if (!store_row_format_is_valid(key, value, arena)) {
        mesh_buf_puts(out, "a bad row");
        return;
    }
    mesh_buf_printf(out, "%zu bytes", value.size);
    if (type_of(key) != &mesh__entry__descriptor) {
        return;
    }
    const Mesh__Entry *entry = store_row_unpack(value, &mesh__entry__descriptor, arena);
    mesh_buf_printf(out, ", seq %" PRIu64 ", kind ",
                    store_row_format_is_message(key) ? store_key_number(key) : entry->seq);
    put_lower_case(kind_name(entry->kind), out);
    if (entry->deleted) {
        mesh_buf_puts(out, ", deleted");
    }
}
