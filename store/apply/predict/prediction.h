/* Predicts the rows that a message will read, so that threads can warm them first (docs/internals/disk-reads.md).
 *
 * A predictor follows its message's handler, but reads only rows that are warm, which means in memory. For any other
 * row it adds a probe, and skips the steps that depend on that row:
 *
 *     store_key_followers(&key, chat->slot, chat->id, root);
 *     const Store__FollowersRow *row = store_prediction_load(p, &key, &store__followers_row__descriptor);
 *     for (size_t i = 0; row != NULL && i < row->n_followers; i++) {
 *         store_key_thread_member(&key, chat->slot, chat->id, row->followers[i]->user);
 *         store_prediction_row(p, &key);
 *     }
 *
 * One run of the predictor is a round. If it has skipped a step, it runs again when the probes have finished.
 *
 * A wrong prediction only costs time. A predictor writes no row, ignores read errors, and changes the caches only as a
 * read request does. It runs between log entries. Only the fields of its message are validated, so any other ID must
 * pass store_prediction_owns or store_prediction_fits before it becomes part of a key. */
#ifndef STORE_PREDICTION_H
#define STORE_PREDICTION_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/predict/warm_set.h"

#define STORE_PREDICTION_PROBES 8192 /* per round; a further round adds the rest */
#define STORE_PREDICTION_ROWS 2000   /* of one scan of a prefix */

typedef struct store_prediction { /* one round */
    store_fsm *fsm;
    mesh_arena *arena;
    const store_warm_set *warm;
    uint32_t mark; /* from store_warm_set_mark, before the first round */
    /* The result. */
    store_kv_jobs *jobs;
    size_t n_jobs, n_probes;
    bool is_incomplete; /* another round is needed */
    uint64_t work;      /* of the probes, and of loading chats and users (store/kv/work.h) */
    const char *author; /* the user who has caused the entry or notice that is being predicted; may be NULL */
    /* private */
    store_kv_job *open; /* the job that takes the next probe; may be NULL */
    unsigned open_cost;
} store_prediction;

typedef void store_predictor(store_prediction *p, const Mesh__Msg *msg);

bool store_prediction_fits(const char *id); /* true if the ID is neither empty nor too long for a key */
/* Returns true if the ID fits and this shard serves it, and sets *slot_p. Danger: a chat or user that is cached while
 * its slot is still arriving would make the replicas diverge. */
bool store_prediction_owns(const store_prediction *p, const char *id, mesh_slot *slot_p);

/* These five functions return true if the rows are warm, and otherwise add a probe. */
bool store_prediction_row(store_prediction *p, const store_key *key);
bool store_prediction_prefix(store_prediction *p, const store_key *prefix);
/* Covers a scan of up to `rows` rows with this prefix, in ascending order from the key `from`. */
bool store_prediction_range(store_prediction *p, const store_key *prefix, const store_key *from, uint64_t rows);
/* `from` ends with a number. Covers a scan of up to `rows` rows that share the part before that number. */
bool store_prediction_scan(store_prediction *p, const store_key *from, store_kv_probe_kind direction, uint64_t rows);
/* Covers `n` consecutive rows from `first` on, which were written in that order and will be read by key. */
bool store_prediction_rows(store_prediction *p, const store_key *first, uint64_t n);

/* Returns is_warm. If that is false, requests another round. */
bool store_prediction_await(store_prediction *p, bool is_warm);
/* Decodes a row that is warm. Returns NULL if it does not exist. */
const void *store_prediction_read(store_prediction *p, const store_key *key, const ProtobufCMessageDescriptor *desc);
/* Like store_prediction_read, for any row. If it is not warm, awaits it and returns NULL. */
const void *store_prediction_load(store_prediction *p, const store_key *key, const ProtobufCMessageDescriptor *desc);

/* These functions return NULL if the result is not warm yet, does not exist or is on another shard. */
store_chat *store_prediction_chat(store_prediction *p, const char *id);
store_user *store_prediction_user(store_prediction *p, const char *id);
const Mesh__Entry *store_prediction_entry(store_prediction *p, const store_chat *chat, uint64_t seq);

/* Covers `n` entries from `first` on, which will be read by key. Returns true if they are warm. */
bool store_prediction_entries(store_prediction *p, const store_chat *chat, uint64_t first, uint64_t n);

#endif
