/* Walks through the chats of a slot, and through the old local entries of each. */
#include "store/cold/range.h"

#include <stdio.h>

#include "store/apply/cold/cold_block.h"
#include "store/apply/common/retention_clock.h"
#include "store/apply/common/retention_rules.h"
#include "store/apply/common/webhook_queue.h"

typedef struct run { /* consecutive idle entries */
    uint64_t first, n;
    uint64_t stored_ms; /* of the first */
    size_t bytes;
    bool full;
} run;

static void next_chat(store_cold_visit *v, store_cold_finder *finder)
{
    store_scan scan = store_cold_visit_scan(v, STORE_TABLE_CHAT);
    store_scan_after(&scan, store_key_slice(&v->cursor));
    if (store_scan_next(&scan)) {
        snprintf(finder->range.chat, sizeof finder->range.chat, "%.*s", (int)(scan.key.size - STORE_KEY_SLOT),
                 (const char *)scan.key.data + STORE_KEY_SLOT);
        finder->next = 2; /* entry 1 always stays local */
        finder->kept.n = 0;
    }
    finder->done = store_cold_visit_close(v, &scan);
}

/* Reads the run that starts at the next local entry, and advances finder->next. */
static run read_run(store_cold_visit *v, store_cold_finder *finder)
{
    run r = { 0 };
    store_key key;
    store_key_entry(&key, v->slot, finder->range.chat, finder->next);
    store_scan scan = store_scan_numbered(v->cx->fsm->kv, &key);
    finder->next = 0;
    while (finder->next == 0 && store_scan_next(&scan)) {
        uint64_t seq = store_key_number(scan.key);
        const Mesh__Entry *entry = store_scan_unpack(&scan, &mesh__entry__descriptor, v->cx->arena);
        r.full = r.n == STORE_COLD_BLOCK_ENTRIES || r.bytes + scan.value.size > STORE_COLD_BLOCK_BYTES;
        v->rows -= 1 + (long)(scan.value.size / 1024);
        if (entry == NULL || store_retention_rules_stored_ms(entry) > v->task->idle_before_ms) {
            break; /* all later entries are younger */
        }
        if (r.n > 0 && (r.full || seq != r.first + r.n)) {
            finder->next = seq;
        } else if (r.full || store_cold_select_idle_since(entry) > v->task->idle_before_ms) {
            finder->next = seq + 1;
        } else {
            r.first = r.n == 0 ? seq : r.first;
            r.stored_ms = r.n == 0 ? store_retention_rules_stored_ms(entry) : r.stored_ms;
            r.bytes += scan.value.size;
            r.n++;
        }
    }
    store_fsm_close_scan(v->cx->fsm, &scan);
    return r;
}

static bool is_large_enough(const store_cold_visit *v, const run *r)
{
    uint64_t waited_until = r->stored_ms + STORE_COLD_RANGE_WAIT_DAYS * STORE_COLD_DAY_MS;
    return r->n > 0 && (!v->task->daily || r->full ||
                        (r->n >= STORE_COLD_RANGE_MIN && waited_until <= store_retention_clock_now(v->cx->fsm)));
}

/* Expiry recalls a block, which is not worth it after only a few days. */
static bool expires_soon(const store_cold_visit *v, const store_chat *chat, const run *r)
{
    const store_fsm *fsm = v->cx->fsm;
    uint64_t days = v->task->daily ? v->cx->conf->after_days : 0;
    uint64_t then = store_retention_clock_now(fsm) + days * STORE_COLD_DAY_MS;
    uint32_t own = store_retention_rules_period(chat->keep_days, chat->previous_keep_days, chat->keep_from_ms, then);
    return r->stored_ms <
           store_retention_rules_cutoff(then, (uint32_t)mesh_conf_int(fsm->conf, "store.keep_days"), own);
}

/* Returns true if the webhook cursor in this row is at an old entry. */
static bool is_behind(store_cold_visit *v, const store_chat *chat, store_key *key)
{
    const Mesh__HookNews *cursor = store_row_load(v->cx->fsm, key, &mesh__hook_news__descriptor, v->cx->arena);
    if (cursor == NULL) {
        return false;
    }
    store_key_entry(key, chat->slot, chat->id, cursor->seq);
    const Mesh__Entry *entry = store_row_load(v->cx->fsm, key, &mesh__entry__descriptor, v->cx->arena);
    /* An entry that is up to a day younger can refer to an old one without having marked it as used. */
    return entry == NULL || store_retention_rules_stored_ms(entry) <= v->task->idle_before_ms + STORE_COLD_DAY_MS;
}

/* Webhooks read only local entries. */
static bool is_owed_to_webhook(store_cold_visit *v, const store_chat *chat, const run *r)
{
    store_fsm *fsm = v->cx->fsm;
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        store_key key;
        store_key_webhook_update(&key, chat->slot, chat->id, fsm->hooks[i].name, STORE_WEBHOOK_QUEUE_DUE, "", 0);
        const Mesh__HookNews *unchecked = store_row_load(fsm, &key, &mesh__hook_news__descriptor, v->cx->arena);
        store_key_webhook(&key, chat->slot, chat->id, fsm->hooks[i].name);
        if ((unchecked != NULL && unchecked->seq < r->first + r->n) || is_behind(v, chat, &key)) {
            return true;
        }
    }
    return false;
}

/* Ends the run before its first entry that must stay local. */
static void cut_at_kept(store_cold_visit *v, store_cold_finder *finder, const store_chat *chat, run *r)
{
    if (finder->kept.n == 0) {
        mesh_arena_reset(finder->arena);
        finder->kept = store_cold_select_kept(v->cx->fsm, finder->arena, chat);
        v->rows -= (long)finder->kept.n;
    }
    uint64_t seq = r->first;
    while (seq < r->first + r->n && !store_cold_select_keeps(finder->kept, seq, seq)) {
        seq++;
    }
    if (seq < r->first + r->n) {
        r->n = seq - r->first;
        r->full = r->n >= STORE_COLD_RANGE_MIN;
        while (store_cold_select_keeps(finder->kept, seq, seq)) {
            finder->next = ++seq;
        }
    }
}

bool store_cold_range_find(store_cold_visit *v, store_cold_finder *finder)
{
    store_fsm *fsm = v->cx->fsm;
    store_chat *chat;
    if (finder->next == 0) {
        next_chat(v, finder);
        return false;
    }
    run r = read_run(v, finder);
    if (!is_large_enough(v, &r)) {
        return false; /* most chats end here, without being loaded */
    }
    if (store_chats_get(fsm->chats, finder->range.chat, &chat) != MESH_OK || !store_cold_select_allows(fsm, chat) ||
        is_owed_to_webhook(v, chat, &r)) {
        finder->next = 0;
        return false;
    }
    cut_at_kept(v, finder, chat, &r);
    finder->range.first = r.first;
    finder->range.head_seq = chat->head_seq;
    finder->range.last = r.first + r.n - 1;
    return is_large_enough(v, &r) && !expires_soon(v, chat, &r) &&
           store_cold_select_pack(fsm, chat, r.first, finder->range.last, &v->cx->plain);
}
