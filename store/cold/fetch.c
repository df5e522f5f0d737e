/* The table of fetches, and the circuit breaker. */
#include "store/cold/fetch.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/fair_queue.h"
#include "mesh/os/log.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_pack.h"
#include "store/apply/model/metrics.h"
#include "store/cold/damage.h"

/* The probe reads an object that does not exist, so that one unreadable segment cannot keep the breaker open. */
#define PROBE_NAME "0000/0-0"
#define TABLE_SIZE (STORE_COLD_FETCHES_MAX + STORE_COLD_QUEUED_MAX)

typedef enum fetch_state {
    UNUSED,
    FAILED,
    QUEUED,
    READING,
    PROBING,  /* the read has failed; a probe tells damage from an outage */
    VERIFIED, /* waits for its turn to be recalled */
    LOGGED
} fetch_state;

typedef struct fetch {
    fetch_state state;
    store_cold_need need; /* the most pressing one */
    mesh_ms since;        /* when it was queued, started or failed */
    mesh_fair_item share; /* from QUEUED on */
    char chat[MESH_QID_MAX + 1];
    uint64_t first_seq;
    char segment[STORE_COLD_NAME_MAX + 1];
    uint32_t offset;
    store_cold_request request;
    mesh_buf sealed;
    char why[STORE_COLD_ERROR_SIZE]; /* the read has failed */
} fetch;

struct store_cold_fetcher {
    store_cold_context *cx;
    fetch fetches[TABLE_SIZE];
    mesh_fair_queue *shares;
    size_t n; /* the fetches from this index on are unused */
    unsigned failures;
    char failed_segment[STORE_COLD_NAME_MAX + 1]; /* of the last fetch that counts in `failures` */
    store_cold_request probe;
    mesh_ms probe_at;
    mesh_ms uncounted_ms; /* the fraction of a second that the metric's sum does not include yet */
};

store_cold_fetcher *store_cold_fetch_new(store_cold_context *cx)
{
    store_cold_fetcher *fetcher = mesh_alloc(sizeof *fetcher);
    fetcher->cx = cx;
    fetcher->shares = mesh_fair_queue_new(cx->fsm->hash_key);
    return fetcher;
}

void store_cold_fetch_destroy(store_cold_fetcher **fetcher_p)
{
    for (size_t i = 0; i < (*fetcher_p)->n; i++) {
        mesh_buf_fini(&(*fetcher_p)->fetches[i].sealed);
    }
    mesh_fair_queue_destroy(&(*fetcher_p)->shares);
    free(*fetcher_p);
    *fetcher_p = NULL;
}

/* ---- the circuit breaker ---- */

bool store_cold_fetch_is_down(const store_cold_fetcher *fetcher)
{
    return fetcher->failures == STORE_COLD_FAILURES_MAX;
}

static void update_breaker(store_cold_fetcher *fetcher, const store_cold_job *job)
{
    uint32_t shard = fetcher->cx->fsm->shard;
    bool was_down = store_cold_fetch_is_down(fetcher);
    fetcher->probe_at = fetcher->cx->now.mono + STORE_COLD_RETRY_MS;
    if (store_cold_context_reached(job)) {
        fetcher->failures = 0;
        fetcher->failed_segment[0] = '\0';
        if (was_down) {
            mesh_log(MESH_INFO, "cold_store_up", "shard=%u", shard);
        }
    } else if (!was_down && ++fetcher->failures == STORE_COLD_FAILURES_MAX) {
        mesh_log(MESH_ERROR, "cold_store_down", "shard=%u reason=%s", shard, job->why);
    }
}

/* One slow segment can fail many fetches at once, which is no sign of an outage. */
static void record_read(store_cold_fetcher *fetcher, const fetch *f, const store_cold_job *job)
{
    if (store_cold_context_reached(job) || strcmp(f->segment, fetcher->failed_segment) != 0) {
        memcpy(fetcher->failed_segment, f->segment, sizeof f->segment);
        update_breaker(fetcher, job);
    }
}

/* Probes from the first failure on, so that the breaker follows the cold store even if clients stop asking. */
static mesh_ms probe(store_cold_fetcher *fetcher)
{
    store_cold_job *job = store_cold_context_poll(fetcher->cx, &fetcher->probe);
    if (job != NULL) {
        update_breaker(fetcher, job);
        store_cold_job_destroy(&job);
    }
    if (fetcher->failures == 0) {
        return MESH_NEVER;
    }
    if (fetcher->probe.id == 0 && fetcher->cx->now.mono >= fetcher->probe_at) {
        job = store_cold_job_new(STORE_COLD_GET, PROBE_NAME);
        job->urgent = true;
        job->size = 1;
        fetcher->probe = store_cold_context_start(fetcher->cx, &job);
    }
    return fetcher->probe.id != 0 ? fetcher->probe.deadline : fetcher->probe_at;
}

/* ---- starting a fetch ---- */

static fetch *find(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq)
{
    for (fetch *f = fetcher->fetches; f < fetcher->fetches + fetcher->n; f++) {
        if (f->state != UNUSED && f->first_seq == first_seq && strcmp(f->chat, chat) == 0) {
            return f;
        }
    }
    return NULL;
}

/* All transitions use this function. */
static void move(store_cold_fetcher *fetcher, fetch *f, fetch_state state)
{
    f->state = state;
    if (state < QUEUED) {
        mesh_fair_queue_remove(fetcher->shares, &f->share);
    } else {
        mesh_fair_queue_set(&f->share, state == QUEUED ? MESH_FAIR_WAITING : MESH_FAIR_RUNNING);
    }
}

static bool is_queued(const void *data)
{
    const fetch *f = data;
    return f->state == QUEUED;
}

/* Returns an unused fetch, a failed one, or else a queued one of an owner with more than its share. Returns NULL if
 * there is none. */
static fetch *allocate(store_cold_fetcher *fetcher, mesh_fair_owner owner)
{
    size_t best = 0;
    for (size_t i = 1; i < TABLE_SIZE && fetcher->fetches[best].state != UNUSED; i++) {
        best = fetcher->fetches[i].state < fetcher->fetches[best].state ? i : best;
    }
    fetcher->n = mesh_max(fetcher->n, best + 1);
    fetch *f = &fetcher->fetches[best];
    return f->state < QUEUED ? f : mesh_fair_queue_excess(fetcher->shares, owner, is_queued);
}

static bool is_deleted(const store_cold_context *cx, const char *id)
{
    store_chat *chat;
    return store_chats_get(cx->fsm->chats, id, &chat) == MESH_OK && chat->deleted;
}

/* Returns the next state of the fetch. */
static fetch_state start(store_cold_context *cx, fetch *f)
{
    mesh_arena_reset(cx->arena);
    const Store__ColdBlockRow *block = store_cold_context_block(cx, f->chat, f->first_seq);
    f->since = cx->now.mono;
    if (f->need == STORE_COLD_WAITING_JOB && (block == NULL || is_deleted(cx, f->chat))) {
        return VERIFIED; /* an empty recall resumes the job */
    }
    if (block == NULL) {
        return UNUSED;
    }
    store_cold_job *job = store_cold_context_read_job(block);
    job->urgent = true;
    memcpy(f->segment, job->name, sizeof f->segment);
    f->offset = block->offset;
    f->request = store_cold_context_start(cx, &job);
    return READING;
}

static bool has_slot(const store_cold_fetcher *fetcher, size_t limit)
{
    return mesh_fair_queue_running(fetcher->shares) < limit;
}

/* Gives the free slots to queued fetches. Returns the earliest deadline of these. */
static mesh_ms start_queued(store_cold_fetcher *fetcher)
{
    mesh_ms next = MESH_NEVER;
    fetch *f;
    while (has_slot(fetcher, STORE_COLD_FETCHES_MAX) && (f = mesh_fair_queue_next(fetcher->shares)) != NULL) {
        bool is_stale = store_cold_fetch_is_down(fetcher) || fetcher->cx->now.mono >= f->since + STORE_COLD_FETCH_MS;
        move(fetcher, f, is_stale ? UNUSED : start(fetcher->cx, f));
        if (f->state == READING) {
            next = mesh_earlier(next, f->request.deadline);
        }
    }
    return next;
}

static const char *user_of(const Mesh__Payer *payer)
{
    return payer != NULL ? payer->user : "";
}

/* Starts or queues a fetch. Returns false if the queue is full and the user has their share of it. */
static bool add(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, store_cold_need need,
                const char *user)
{
    const mesh_fair_owner owner = mesh_fair_queue_owner(chat, user);
    fetch *f = allocate(fetcher, owner);
    if (f == NULL) {
        return false;
    }
    move(fetcher, f, UNUSED);
    *f = (fetch){ .need = need, .since = fetcher->cx->now.mono, .first_seq = first_seq };
    snprintf(f->chat, sizeof f->chat, "%s", chat);
    mesh_fair_queue_add(fetcher->shares, &f->share, owner, f);
    move(fetcher, f, QUEUED);
    (void)start_queued(fetcher);
    return true;
}

static bool want(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, store_cold_need need,
                 const char *user)
{
    fetch *f = find(fetcher, chat, first_seq);
    if (f != NULL) {
        f->need = need > f->need ? need : f->need;
        return f->state != FAILED && f->state != PROBING;
    }
    if (need != STORE_COLD_WAITING_JOB || has_slot(fetcher, STORE_COLD_JOB_FETCHES)) {
        (void)add(fetcher, chat, first_seq, need, user);
    }
    return true;
}

/* A block from before feature level 13 can end in the next pack. */
static void want_packs(store_cold_fetcher *fetcher, const char *id, uint64_t first_seq, store_cold_need need,
                       const char *user)
{
    store_cold_context *cx = fetcher->cx;
    store_chat *chat;
    if (store_chats_get(cx->fsm->chats, id, &chat) != MESH_OK || chat->deleted || first_seq > chat->packed_seq) {
        return;
    }
    mesh_arena_reset(cx->arena);
    const Store__ColdBlockRow *block = store_cold_context_block(cx, id, first_seq);
    const uint64_t ends[] = { first_seq, block != NULL ? block->last_seq : first_seq };
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        const Store__ColdBlockRow *pack = store_cold_pack_find(cx->fsm, chat, ends[i]);
        if (pack != NULL) {
            (void)want(fetcher, id, pack->first_seq, need, user);
        }
    }
}

bool store_cold_fetch_want(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, store_cold_need need,
                           const Mesh__Payer *payer)
{
    if (store_cold_fetch_is_down(fetcher)) {
        return false;
    }
    const fetch *f = find(fetcher, chat, first_seq);
    if (need != STORE_COLD_READ && (f == NULL || f->need == STORE_COLD_READ)) {
        want_packs(fetcher, chat, first_seq, need, user_of(payer));
    }
    return want(fetcher, chat, first_seq, need, user_of(payer));
}

bool store_cold_fetch_ahead(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, const Mesh__Payer *payer)
{
    return fetcher->failures == 0 && find(fetcher, chat, first_seq) == NULL &&
           has_slot(fetcher, STORE_COLD_AHEAD_FETCHES) &&
           add(fetcher, chat, first_seq, STORE_COLD_READ, user_of(payer));
}

/* ---- finishing a fetch ---- */

static void count_duration(store_cold_fetcher *fetcher, mesh_ms took)
{
    static const mesh_ms buckets[] = { 25, 200, 1000, MESH_NEVER };
    mesh_stats *stats = fetcher->cx->fsm->stats;
    for (unsigned i = 0; i < sizeof buckets / sizeof *buckets; i++) {
        mesh_stats_add(stats, STORE_M_COLD_FETCH_25_MS + i, took <= buckets[i] ? 1 : 0);
    }
    fetcher->uncounted_ms += took;
    mesh_stats_add(stats, STORE_M_COLD_FETCH_SUM, (uint64_t)fetcher->uncounted_ms / 1000);
    fetcher->uncounted_ms %= 1000;
    mesh_stats_add(stats, STORE_M_COLD_FETCH_COUNT, 1);
}

/* Verifies and caches the block that the job has read, and returns the next state of the fetch. */
static fetch_state receive(store_cold_context *cx, fetch *f, const store_cold_job *job)
{
    mesh_arena_reset(cx->arena);
    const Store__ColdBlockRow *block = store_cold_context_block(cx, f->chat, f->first_seq);
    if (block == NULL || block->offset != f->offset || strcmp(block->segment, f->segment) != 0) {
        return UNUSED; /* the block was recalled in the meantime */
    }
    if (job->err != MESH_OK ||
        !store_cold_cache_put(cx->fsm->cold_cache, block, mesh_buf_slice(&job->data), cx->conf->cache_bytes)) {
        store_cold_job *claim = store_cold_context_owner_job(cx, STORE_COLD_GET, MESH_OWNER_CLAIM);
        f->request = store_cold_context_start(cx, &claim);
        snprintf(f->why, sizeof f->why, "%s", store_cold_job_why(job));
        return PROBING;
    }
    store_cold_damage_verified(cx, f->segment, f->offset + 1);
    if (f->need == STORE_COLD_READ) {
        return UNUSED;
    }
    mesh_buf_put(&f->sealed, job->data.data, job->data.size);
    return VERIFIED;
}

static mesh_ms advance(store_cold_fetcher *fetcher, fetch *f)
{
    store_cold_context *cx = fetcher->cx;
    store_cold_job *job = store_cold_context_poll(cx, &f->request);
    if (job != NULL && f->state == PROBING) {
        if (store_cold_context_probe_passed(cx, job)) {
            update_breaker(fetcher, job);
            store_cold_damage_found(cx, f->segment, f->offset + 1, f->why);
        }
        move(fetcher, f, FAILED);
    } else if (job != NULL) {
        bool timed_out = job->err != MESH_OK && cx->now.mono >= f->request.deadline;
        record_read(fetcher, f, job);
        count_duration(fetcher, cx->now.mono - f->since);
        move(fetcher, f, timed_out ? FAILED : receive(cx, f, job));
        f->since = cx->now.mono;
    }
    store_cold_job_destroy(&job);
    if (f->state == FAILED && cx->now.mono >= f->since + STORE_COLD_RETRY_MS) {
        move(fetcher, f, UNUSED);
    }
    return f->request.id != 0 ? f->request.deadline : f->state == FAILED ? f->since + STORE_COLD_RETRY_MS : MESH_NEVER;
}

static void recall(store_cold_fetcher *fetcher, fetch *f)
{
    store_cold_context *cx = fetcher->cx;
    Store__ColdBlockRow block = STORE__COLD_BLOCK_ROW__INIT;
    block.first_seq = f->first_seq;
    block.segment = f->segment;
    block.offset = f->offset;
    store_cold_context_recall(cx, f->chat, &block, &f->sealed);
    mesh_stats_add(cx->fsm->stats, f->need == STORE_COLD_WRITE ? STORE_M_COLD_RECALLS_WRITE : STORE_M_COLD_RECALLS_JOB,
                   1);
    mesh_buf_fini(&f->sealed);
    move(fetcher, f, LOGGED);
}

void store_cold_fetch_recalled(store_cold_fetcher *fetcher, const Mesh__ColdRecall *applied)
{
    fetch *f = find(fetcher, applied->chat, applied->first_seq);
    if (f != NULL && f->state == LOGGED) {
        move(fetcher, f, UNUSED);
    }
}

/* Returns true if the fetch can be recalled now. A block waits for the packs of its chat, except for much later ones.
 */
static bool is_ready(const store_cold_fetcher *fetcher, const fetch *f)
{
    if (f->state != VERIFIED || store_cold_block_is_pack(f->first_seq)) {
        return f->state == VERIFIED;
    }
    for (const fetch *pack = fetcher->fetches; pack < fetcher->fetches + fetcher->n; pack++) {
        if ((pack->state == QUEUED || pack->state == READING || pack->state == VERIFIED) &&
            pack->need != STORE_COLD_READ && store_cold_block_is_pack(pack->first_seq) &&
            pack->since <= f->since + STORE_COLD_FETCH_MS && strcmp(pack->chat, f->chat) == 0) {
            return false;
        }
    }
    return true;
}

static bool precedes(const fetch *a, const fetch *b)
{
    return a->need != b->need ? a->need > b->need : a->since < b->since;
}

mesh_ms store_cold_fetch_turn(store_cold_fetcher *fetcher)
{
    store_cold_context *cx = fetcher->cx;
    mesh_ms next = MESH_NEVER;
    fetch *first = NULL;
    for (fetch *f = fetcher->fetches; f < fetcher->fetches + fetcher->n; f++) {
        next = mesh_earlier(next, advance(fetcher, f));
    }
    next = mesh_earlier(next, start_queued(fetcher));
    for (fetch *f = fetcher->fetches; f < fetcher->fetches + fetcher->n; f++) {
        if (is_ready(fetcher, f) && (first == NULL || precedes(f, first))) {
            first = f;
        }
    }
    if (first != NULL && !store_kv_full(cx->fsm->kv)) {
        if (cx->now.mono >= cx->recall_at) {
            recall(fetcher, first);
        }
        next = mesh_earlier(next, cx->recall_at);
    }
    return mesh_earlier(next, probe(fetcher));
}
