/* Computes retention cutoffs and builds tombstones. The last row of a chat or inbox is never deleted, so it becomes a
 * tombstone when it expires. */
#include "store/apply/retention/retention_rules.h"

#include "mesh/base/num.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/retention/trusted_time.h"

#define DAY_MS (24ull * 3600 * 1000)

static uint32_t shorter(uint32_t a, uint32_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

uint32_t store_retention_rules_period(uint32_t keep_days, uint32_t previous_keep_days, uint64_t keep_from_ms,
                                      uint64_t now_ms)
{
    return now_ms < keep_from_ms ? previous_keep_days : keep_days;
}

/* Copies the chat's retention settings into the entry, for the inboxes. keep_from_ms is the time at which a shorter
 * period takes effect. A direct chat postpones that time indefinitely (UINT64_MAX) while one user blocks the other.
 * Inboxes need not wait that long, because they only duplicate the chat's rows. The entry's value is therefore capped
 * at STORE_RETENTION_RULES_GRACE_MS from now. */
void store_retention_rules_copy_to_entry(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry)
{
    uint64_t now = store_retention_clock_now(fsm);
    entry->keep_days = chat->keep_days;
    entry->keep_from_ms =
        now < chat->keep_from_ms ? mesh_min(chat->keep_from_ms, now + STORE_RETENTION_RULES_GRACE_MS) : 0;
}

uint64_t store_retention_rules_cutoff(uint64_t now_ms, uint32_t keep_days, uint32_t own_days)
{
    uint64_t keep_ms = shorter(keep_days, own_days) * DAY_MS;
    return keep_ms > 0 && now_ms > keep_ms ? now_ms - keep_ms : 0;
}

/* Takes the time from the entry's ID (see store_entry_append), because the ts_ms of an imported message is its original
 * send time. Falls back to ts_ms if the entry has no ID. */
uint64_t store_retention_rules_id_ms(const Mesh__Entry *entry)
{
    return entry->id != 0 ? store_trusted_time_of_id(entry->id) : entry->ts_ms;
}

uint64_t store_retention_rules_stored_ms(const store_fsm *fsm, const Mesh__Entry *entry)
{
    const uint64_t id_ms = store_retention_rules_id_ms(entry);
    if (entry->stored_ms == 0) {
        return id_ms;
    }
    return mesh_max(entry->stored_ms, mesh_min(fsm->trusted_time.accepted_ms, id_ms));
}

bool store_retention_rules_copy_expired(const store_fsm *fsm, const Mesh__Entry *entry, uint32_t keep_days)
{
    const uint64_t now_ms = store_retention_clock_now(fsm);
    uint64_t before =
        store_retention_rules_cutoff(now_ms, keep_days, now_ms < entry->keep_from_ms ? 0 : entry->keep_days);
    return store_retention_rules_stored_ms(fsm, entry) + STORE_RETENTION_RULES_COPIES_DAYS * DAY_MS < before;
}

bool store_retention_rules_is_expired(store_fsm *fsm, const char *chat_id, uint64_t seq)
{
    store_chat *chat;
    return store_chats_get(fsm->chats, chat_id, &chat) == MESH_OK && seq <= chat->expired_seq;
}

bool store_retention_rules_reference_expired(store_fsm *fsm, const Mesh__Entry *row)
{
    mesh_slot slot = mesh_id_slot(fsm->hash_key, row->chat);
    bool moved_away = !store_fsm_owns(fsm, slot) && fsm->slots[slot].move > 0;
    if (row->reference && moved_away) {
        return store_retention_rules_stored_ms(fsm, row) + DAY_MS < store_retention_clock_now(fsm);
    }
    return store_retention_rules_is_expired(fsm, row->chat, row->seq);
}

/* Edits, reactions and other changes (ENTRY_EDITED and later kinds) must be blanked like messages, because they reveal
 * information about the expired message. */
bool store_retention_rules_has_content(const Mesh__Entry *row)
{
    return (row->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !row->deleted) || row->kind >= MESH__ENTRY_KIND__ENTRY_EDITED;
}

void store_retention_rules_tombstone(Mesh__Entry *row)
{
    static char none[] = "";
    row->kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    row->deleted = true;
    row->body = (ProtobufCBinaryData){ 0 };
    row->n_attachments = row->n_mentions = row->n_users = row->n_user_names = 0;
    row->content_type = row->sender_name = row->name = row->reaction = row->metadata = none;
    row->n_patched_keys = 0;
    row->text_edit = NULL;
    row->via = none;
    row->quote = NULL;
    row->forwarded = NULL;
    row->poll = NULL;
    row->rules = row->previous_rules = NULL;
    row->channel_notice = NULL;
    row->thread_state = NULL;
    row->thread_only = false;
    row->timeline_seq = 0;
    row->role = MESH__ROLE__ROLE_NONE;
    row->chat_deleted = row->mention_all = row->off = row->noted = row->body_elsewhere = row->reference = row->counted =
        row->erased = row->disappeared = row->ends_stream = row->metadata_only = false;
    row->ref_seq = row->thread = row->plain = row->edited_ms = row->edited_seq = row->piece_hash = 0;
}
