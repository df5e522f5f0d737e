/* Collects probes into jobs, and mirrors the loading of chats and users. */
#include "store/apply/predict/prediction.h"

#include <string.h>

#include "mesh/base/num.h"

/* Jobs run in parallel, but each costs a thread switch. A job is closed at about the cost of loading one chat. */
#define JOB_COST 5
#define GET_COST 1
#define SCAN_COST 2

bool store_prediction_fits(const char *id)
{
    return id[0] != '\0' && strlen(id) <= MESH_QID_MAX;
}

bool store_prediction_owns(const store_prediction *p, const char *id, mesh_slot *slot_p)
{
    *slot_p = mesh_id_slot(p->fsm->hash_key, id);
    return store_prediction_fits(id) && store_fsm_owns(p->fsm, *slot_p);
}

/* ---- probes ---- */

static void add(store_prediction *p, store_kv_probe probe)
{
    if (p->n_probes == STORE_PREDICTION_PROBES) {
        p->is_incomplete = true;
        return;
    }
    if (p->open == NULL || p->open_cost >= JOB_COST) {
        p->open = store_kv_job_new();
        p->open_cost = 0;
        STAILQ_INSERT_TAIL(p->jobs, p->open, link);
        p->n_jobs++;
    }
    store_kv_job_add(p->open, probe);
    p->open_cost += probe.kind == STORE_KV_GET ? GET_COST : SCAN_COST;
    p->n_probes++;
    p->work += STORE_WORK_LOOKUP;
}

static bool require(store_prediction *p, store_kv_probe probe)
{
    const bool is_warm = store_warm_set_has(p->warm, p->mark, probe);
    if (!is_warm) {
        add(p, probe);
    }
    return is_warm;
}

static store_kv_probe scan_probe(const store_key *from, store_kv_probe_kind direction, uint64_t rows)
{
    return (store_kv_probe){ direction, store_key_slice(from), (uint32_t)mesh_min(rows, STORE_PREDICTION_ROWS),
                             (uint32_t)(from->size - sizeof(uint64_t)) };
}

bool store_prediction_row(store_prediction *p, const store_key *key)
{
    return store_rows_is_in_memory(p->fsm->rows, key) ||
           require(p, (store_kv_probe){ .kind = STORE_KV_GET, .key = store_key_slice(key) });
}

bool store_prediction_range(store_prediction *p, const store_key *prefix, const store_key *from, uint64_t rows)
{
    return require(p, (store_kv_probe){ STORE_KV_FORWARD, store_key_slice(from),
                                        (uint32_t)mesh_min(rows, STORE_PREDICTION_ROWS), (uint32_t)prefix->size });
}

bool store_prediction_prefix(store_prediction *p, const store_key *prefix)
{
    return store_prediction_range(p, prefix, prefix, STORE_PREDICTION_ROWS);
}

bool store_prediction_scan(store_prediction *p, const store_key *from, store_kv_probe_kind direction, uint64_t rows)
{
    return require(p, scan_probe(from, direction, rows));
}

bool store_prediction_rows(store_prediction *p, const store_key *first, uint64_t n)
{
    if (n == 1) {
        return store_prediction_row(p, first);
    }
    return store_rows_is_in_memory(p->fsm->rows, first) || store_prediction_scan(p, first, STORE_KV_FORWARD, n);
}

/* ---- reading ---- */

bool store_prediction_await(store_prediction *p, bool is_warm)
{
    p->is_incomplete = p->is_incomplete || !is_warm;
    return is_warm;
}

const void *store_prediction_read(store_prediction *p, const store_key *key, const ProtobufCMessageDescriptor *desc)
{
    const void *row;
    return store_rows_read(p->fsm->rows, key, desc, p->arena, &row) == MESH_OK ? row : NULL;
}

const void *store_prediction_load(store_prediction *p, const store_key *key, const ProtobufCMessageDescriptor *desc)
{
    return store_prediction_await(p, store_prediction_row(p, key)) ? store_prediction_read(p, key, desc) : NULL;
}

/* ---- chats ---- */

static store_kv_probe last_entry_probe(store_key *key, mesh_slot slot, const char *chat)
{
    store_key_entry(key, slot, chat, UINT64_MAX);
    return scan_probe(key, STORE_KV_BACKWARD, 1);
}

static bool require_chat(store_prediction *p, mesh_slot slot, const char *id)
{
    store_key key;
    p->open = NULL;
    store_key_chat(&key, slot, id);
    bool is_warm = store_prediction_row(p, &key);
    is_warm &= require(p, last_entry_probe(&key, slot, id));
    store_key_members(&key, slot, id);
    is_warm &= store_prediction_prefix(p, &key);
    return is_warm;
}

store_chat *store_prediction_chat(store_prediction *p, const char *id)
{
    mesh_slot slot;
    if (!store_prediction_owns(p, id, &slot)) {
        return NULL;
    }
    store_chat *chat = store_chats_cached(p->fsm->chats, id);
    if (chat != NULL || !mesh_qid_chat_valid(id) || !store_prediction_await(p, require_chat(p, slot, id))) {
        return chat;
    }
    const uint64_t before = store_fsm_work(p->fsm);
    const mesh_err err = store_chats_get(p->fsm->chats, id, &chat);
    p->work += store_fsm_work(p->fsm) - before;
    return err == MESH_OK ? chat : NULL;
}

bool store_prediction_entries(store_prediction *p, const store_chat *chat, uint64_t first, uint64_t n)
{
    store_key key;
    if (first == chat->head_seq && store_warm_set_has(p->warm, p->mark, last_entry_probe(&key, chat->slot, chat->id))) {
        return true;
    }
    bool is_warm = true;
    if (first <= chat->cold_seq) {
        store_key_cold_block(&key, chat->slot, chat->id, first);
        is_warm = store_prediction_scan(p, &key, STORE_KV_BACKWARD, 1);
    }
    store_key_entry(&key, chat->slot, chat->id, first);
    is_warm &= store_prediction_rows(p, &key, n);
    return is_warm;
}

const Mesh__Entry *store_prediction_entry(store_prediction *p, const store_chat *chat, uint64_t seq)
{
    if (seq == 0 || seq > chat->head_seq || !store_prediction_await(p, store_prediction_entries(p, chat, seq, 1))) {
        return NULL;
    }
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, seq);
    return store_prediction_read(p, &key, &mesh__entry__descriptor);
}

/* ---- users ---- */

static bool require_user(store_prediction *p, mesh_slot slot, const char *id)
{
    store_key key, inbox;
    store_key_user(&key, slot, id);
    store_key_inbox(&inbox, slot, id, UINT64_MAX);
    bool is_warm = store_prediction_row(p, &key);
    is_warm &= store_prediction_scan(p, &inbox, STORE_KV_BACKWARD, 1);
    if (!is_warm || store_prediction_read(p, &key, &store__user_row__descriptor) != NULL) {
        return is_warm;
    }
    /* A user without a row may be a placeholder (store/apply/model/placeholder_user.h). */
    store_key_inboxes(&key, slot, id);
    is_warm = store_prediction_prefix(p, &key);
    store_key_devices(&key, slot, id);
    is_warm &= store_prediction_prefix(p, &key);
    store_key_user_chats(&key, slot, id);
    is_warm &= store_prediction_prefix(p, &key);
    return is_warm;
}

store_user *store_prediction_user(store_prediction *p, const char *id)
{
    mesh_slot slot;
    if (!store_prediction_owns(p, id, &slot)) {
        return NULL;
    }
    store_user *user = store_users_cached(p->fsm->users, id);
    if (user != NULL || !mesh_qid_valid(id) || !store_prediction_await(p, require_user(p, slot, id))) {
        return user;
    }
    const uint64_t before = store_fsm_work(p->fsm);
    const mesh_err err = store_users_get(p->fsm->users, id, &user);
    p->work += store_fsm_work(p->fsm) - before;
    return err == MESH_OK ? user : NULL;
}
