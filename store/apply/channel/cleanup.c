/* Deletes a channel's obsolete reaction, dedupe and slow mode rows in bounded steps. */
#include "store/apply/channel/cleanup.h"

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/retention/retention_clock.h"

enum { REACTIONS, DEDUPE, COOLDOWNS, TABLES }; /* the tables that a cleanup pass visits, in order */

typedef struct step {
    store_fsm *fsm;
    store_chat *chat;
    size_t left;       /* rows that this step may still visit */
    uint64_t gone_seq; /* seq of the most recent post that this step found to be deleted */
} step;

bool store_cleanup_covers(const store_chat *chat)
{
    return chat->channel || chat->removals > 0;
}

void store_cleanup_schedule(store_fsm *fsm, store_chat *chat)
{
    if (store_cleanup_covers(chat) && chat->cleanup_ms == 0) {
        chat->cleanup_ms = store_retention_clock_now(fsm) + STORE_CLEANUP_DELAY_MS;
        store_chat_save(chat, fsm->rows);
    }
}

bool store_cleanup_is_due(const Store__ChatRow *row, uint64_t now_ms)
{
    return row->cleanup_at.len > 0 || (row->cleanup_ms != 0 && row->cleanup_ms <= now_ms);
}

/* Builds the prefix of the chat's rows in a table. */
static void prefix_of(const store_chat *chat, unsigned table, store_key *key)
{
    if (table == REACTIONS) {
        store_key_own_notes(key, chat->slot, chat->id, 0);
        key->size -= sizeof(uint64_t);
    } else if (table == DEDUPE) {
        store_key_dedupe(key, chat->slot, chat->id, "", "");
        key->size--; /* remove the zero byte after the empty sender, so that the prefix matches all senders */
    } else {
        store_key_cooldown(key, chat->slot, chat->id, "");
    }
}

/* Reads a row again, because an iterator does not see the changes of the current log entry. Returns NULL if the row
 * no longer exists. */
static const void *current_row(store_fsm *fsm, const store_key *key, const ProtobufCMessageDescriptor *desc)
{
    mesh_arena_reset(fsm->row_arena);
    return store_row_load(fsm, key, desc, fsm->row_arena);
}

static bool post_is_gone(step *s, uint64_t seq)
{
    Mesh__Entry *post;
    if (seq <= s->chat->expired_seq || seq == s->gone_seq) {
        return true;
    }
    mesh_arena_reset(s->fsm->row_arena);
    /* A cold post keeps its reactions. */
    mesh_err err = store_entry_read_row(s->fsm, s->fsm->row_arena, s->chat->id, seq, STORE_ON_COLD_SKIP, &post);
    if (err != MESH_OK) {
        s->fsm->error = err == MESH_NOT_FOUND ? s->fsm->error : MESH_CORRUPT;
        return false;
    }
    s->gone_seq = post->deleted ? seq : s->gone_seq;
    return post->deleted;
}

static bool dedupe_is_obsolete(const step *s, const store_key *key)
{
    const Store__DedupeRow *row = current_row(s->fsm, key, &store__dedupe_row__descriptor);
    return row != NULL && row->seq <= s->chat->expired_seq && row->seq > s->chat->deleted_seq;
}

static bool cooldown_is_obsolete(const step *s, const store_key *key)
{
    const Store__CooldownRow *row = current_row(s->fsm, key, &store__cooldown_row__descriptor);
    if (row != NULL && row->posted_ms + s->chat->slow_s * (uint64_t)1000 > s->fsm->stamp) {
        store_cleanup_schedule(s->fsm, s->chat);
        return false;
    }
    return row != NULL;
}

/* Deletes the scan's row if it is obsolete. Skips all reactions to a post that still exists. */
static void visit(step *s, unsigned table, store_scan *scan, const store_key *prefix)
{
    store_key key;
    store_key_from(&key, scan->key);
    uint64_t seq = table == REACTIONS ? mesh_get_u64be(key.data + prefix->size) : 0;
    if (table == REACTIONS && !post_is_gone(s, seq)) {
        store_key_own_notes(&key, s->chat->slot, s->chat->id, seq + 1);
        store_scan_from(scan, store_key_slice(&key));
        return;
    }
    if (table == REACTIONS || (table == DEDUPE ? dedupe_is_obsolete(s, &key) : cooldown_is_obsolete(s, &key))) {
        store_rows_remove(s->fsm->rows, &key);
        store_kv_deleted(s->fsm->kv, store_key_slice(&key), key.size);
        s->fsm->entry.needs_purge = true;
    }
}

/* Cleans up the chat's rows in one table, starting at the key `from`. Returns true if it reached the end of the table.
 * Otherwise sets chat->cleanup_at to the key at which the next step continues. */
static bool visit_table(step *s, unsigned table, const store_key *prefix, mesh_slice from)
{
    store_scan scan = store_scan_prefix(s->fsm->kv, prefix);
    for (store_scan_from(&scan, from); store_scan_next(&scan) && s->left > 0; s->left--) {
        visit(s, table, &scan, prefix);
    }
    mesh_buf_clear(&s->chat->cleanup_at);
    if (scan.valid) {
        mesh_buf_put(&s->chat->cleanup_at, scan.key.data, scan.key.size);
    }
    return store_fsm_close_scan(s->fsm, &scan);
}

void store_cleanup_step(store_fsm *fsm, store_chat *chat)
{
    step s = { .fsm = fsm, .chat = chat, .left = STORE_CLEANUP_ROWS };
    if (chat->cleanup_at.size == 0) {
        if (chat->cleanup_ms == 0 || chat->cleanup_ms > store_retention_clock_now(fsm)) {
            return;
        }
        /* The pass starts now. Clear its scheduled time, so that another pass can be scheduled for rows that become
         * obsolete later. */
        chat->cleanup_ms = 0;
    }
    bool complete = true;
    for (unsigned table = 0; table < TABLES && complete; table++) {
        store_key prefix;
        prefix_of(chat, table, &prefix);
        bool resumes = chat->cleanup_at.size > 0;
        bool skips = resumes ? chat->cleanup_at.data[0] != prefix.data[0] : table == DEDUPE && chat->expired_seq == 0;
        if (!skips) {
            complete =
                visit_table(&s, table, &prefix, resumes ? mesh_buf_slice(&chat->cleanup_at) : store_key_slice(&prefix));
        }
    }
    chat->cleanup_steps++;
    store_chat_save(chat, fsm->rows);
}
