/* Computes retention cutoffs. Also turns the expired last row of a chat or inbox into a tombstone. */
#include "store/apply/common/retention_rules.h"

#include "mesh/num.h"
#include "store/apply/common/retention_clock.h"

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

/* keep_from_ms is the time at which a shorter retention period takes effect. While one user of a direct chat blocks the
 * other, the chat postpones that time indefinitely (UINT64_MAX). Inboxes need no such postponement, because their rows
 * only duplicate the chat's rows. The entry's keep_from_ms is therefore at most one grace period from now. */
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

/* The entry's ID encodes the time at which the entry was stored (store_entry_append). ts_ms is used only if there is no
 * ID, because an imported message keeps its original timestamp in ts_ms. */
uint64_t store_retention_rules_stored_ms(const Mesh__Entry *entry)
{
    return entry->id != 0 ? entry->id >> 22 : entry->ts_ms;
}

bool store_retention_rules_copy_expired(const Mesh__Entry *entry, uint64_t now_ms, uint32_t keep_days)
{
    uint64_t before =
        store_retention_rules_cutoff(now_ms, keep_days, now_ms < entry->keep_from_ms ? 0 : entry->keep_days);
    return store_retention_rules_stored_ms(entry) + STORE_RETENTION_RULES_COPIES_DAYS * DAY_MS < before;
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
        return store_retention_rules_stored_ms(row) + DAY_MS < store_retention_clock_now(fsm);
    }
    return store_retention_rules_is_expired(fsm, row->chat, row->seq);
}

/* Edits, reactions and other changes (ENTRY_EDITED and later kinds) count as content too, because they describe a
 * message that has expired. */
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
    row->quote = NULL;
    row->forwarded = NULL;
    row->rules = NULL;
    row->channel_notice = NULL;
    row->role = MESH__ROLE__ROLE_NONE;
    row->chat_deleted = row->mention_all = row->off = row->noted = row->body_elsewhere = row->reference = row->counted =
        row->erased = false;
    row->ref_seq = row->thread = row->plain = row->edited_ms = row->edited_seq = 0;
}
