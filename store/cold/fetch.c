/* The table of fetches, and the circuit breaker. */
#include "store/cold/fetch.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/log.h"
#include "mesh/num.h"
#include "mesh/suspects.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_pack.h"
#include "store/apply/model/metrics.h"
#include "store/cold/damage.h"

/* The probe reads an object that does not exist, so that one unreadable segment cannot keep the breaker open. */
#define PROBE_NAME "0000/0-0"

typedef enum fetch_state {
    UNUSED,
    FAILED,
    READING,
    PROBING,  /* the read has failed; a probe tells damage from an outage */
    VERIFIED, /* waits for its turn to be recalled */
    LOGGED
} fetch_state;

typedef struct fetch {
    fetch_state state;
    store_cold_need need; /* the most pressing one */
    mesh_ms since;        /* when it started or failed */
    uint64_t user;        /* mesh_suspects_id of the user who started it, or 0 */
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
    fetch fetches[STORE_COLD_FETCHES_MAX];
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
    return fetcher;
}

void store_cold_fetch_destroy(store_cold_fetcher **fetcher_p)
{
    for (size_t i = 0; i < (*fetcher_p)->n; i++) {
        mesh_buf_fini(&(*fetcher_p)->fetches[i].sealed);
    }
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

/* Returns an unused fetch, or else a failed one. Returns NULL if `limit` fetches are active. */
static fetch *allocate(store_cold_fetcher *fetcher, size_t limit)
{
    size_t active = 0, best = 0;
    for (size_t i = 0; i < STORE_COLD_FETCHES_MAX; i++) {
        active += fetcher->fetches[i].state >= READING ? 1 : 0;
        best = fetcher->fetches[i].state < fetcher->fetches[best].state ? i : best;
    }
    fetcher->n = mesh_max(fetcher->n, best + 1);
    return active < limit ? &fetcher->fetches[best] : NULL;
}

static bool has_share(const store_cold_fetcher *fetcher, uint64_t user)
{
    size_t active = 0;
    for (const fetch *f = fetcher->fetches; f < fetcher->fetches + fetcher->n; f++) {
        active += f->state >= READING && f->user == user ? 1 : 0;
    }
    return user == 0 || active < STORE_COLD_USER_FETCHES;
}

static bool is_deleted(const store_cold_context *cx, const char *id)
{
    store_chat *chat;
    return store_chats_get(cx->fsm->chats, id, &chat) == MESH_OK && chat->deleted;
}

static void start(store_cold_context *cx, fetch *f)
{
    mesh_arena_reset(cx->arena);
    const Store__ColdBlockRow *block = store_cold_context_block(cx, f->chat, f->first_seq);
    if (f->need == STORE_COLD_WAITING_JOB && (block == NULL || is_deleted(cx, f->chat))) {
        f->state = VERIFIED; /* an empty recall resumes the job */
    } else if (block != NULL) {
        store_cold_job *job = store_cold_context_read_job(block);
        job->urgent = true;
        memcpy(f->segment, job->name, sizeof f->segment);
        f->offset = block->offset;
        f->request = store_cold_context_start(cx, &job);
        f->state = READING;
    }
}

static uint64_t user_of(const Mesh__Payer *payer)
{
    return payer != NULL ? mesh_suspects_id(payer->user) : 0;
}

/* Starts a fetch, unless `limit` fetches are active or the user has used up their share. */
static bool add(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, store_cold_need need, uint64_t user,
                size_t limit)
{
    fetch *f = allocate(fetcher, limit);
    if (f == NULL || !has_share(fetcher, user)) {
        return false;
    }
    *f = (fetch){ .need = need, .user = user, .since = fetcher->cx->now.mono, .first_seq = first_seq };
    snprintf(f->chat, sizeof f->chat, "%s", chat);
    start(fetcher->cx, f);
    return true;
}

static bool want(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, store_cold_need need, uint64_t user)
{
    fetch *f = find(fetcher, chat, first_seq);
    if (f != NULL) {
        f->need = need > f->need ? need : f->need;
        return f->state != FAILED && f->state != PROBING;
    }
    const size_t limit = need == STORE_COLD_WAITING_JOB ? STORE_COLD_JOB_FETCHES : STORE_COLD_FETCHES_MAX;
    (void)add(fetcher, chat, first_seq, need, user, limit);
    return true;
}

/* A block from before feature level 13 can end in the next pack. */
static void want_packs(store_cold_fetcher *fetcher, const char *id, uint64_t first_seq, store_cold_need need,
                       uint64_t user)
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
           add(fetcher, chat, first_seq, STORE_COLD_READ, user_of(payer), STORE_COLD_AHEAD_FETCHES);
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
        f->state = FAILED;
    } else if (job != NULL) {
        bool timed_out = job->err != MESH_OK && cx->now.mono >= f->request.deadline;
        record_read(fetcher, f, job);
        count_duration(fetcher, cx->now.mono - f->since);
        f->state = timed_out ? FAILED : receive(cx, f, job);
        f->since = cx->now.mono;
    }
    store_cold_job_destroy(&job);
    if (f->state == FAILED && cx->now.mono >= f->since + STORE_COLD_RETRY_MS) {
        f->state = UNUSED;
    }
    return f->request.id != 0 ? f->request.deadline : f->state == FAILED ? f->since + STORE_COLD_RETRY_MS : MESH_NEVER;
}

static void recall(store_cold_context *cx, fetch *f)
{
    Store__ColdBlockRow block = STORE__COLD_BLOCK_ROW__INIT;
    block.first_seq = f->first_seq;
    block.segment = f->segment;
    block.offset = f->offset;
    store_cold_context_recall(cx, f->chat, &block, &f->sealed);
    mesh_stats_add(cx->fsm->stats, f->need == STORE_COLD_WRITE ? STORE_M_COLD_RECALLS_WRITE : STORE_M_COLD_RECALLS_JOB,
                   1);
    mesh_buf_fini(&f->sealed);
    f->state = LOGGED;
}

void store_cold_fetch_recalled(store_cold_fetcher *fetcher, const Mesh__ColdRecall *applied)
{
    fetch *f = find(fetcher, applied->chat, applied->first_seq);
    if (f != NULL && f->state == LOGGED) {
        f->state = UNUSED;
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
        if ((pack->state == READING || pack->state == VERIFIED) && pack->need != STORE_COLD_READ &&
            store_cold_block_is_pack(pack->first_seq) && pack->since <= f->since + STORE_COLD_FETCH_MS &&
            strcmp(pack->chat, f->chat) == 0) {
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
    for (fetch *f = fetcher->fetches; f < fetcher->fetches + fetcher->n; f++) {
        if (is_ready(fetcher, f) && (first == NULL || precedes(f, first))) {
            first = f;
        }
    }
    if (first != NULL && !store_kv_full(cx->fsm->kv)) {
        if (cx->now.mono >= cx->recall_at) {
            recall(cx, first);
        }
        next = mesh_earlier(next, cx->recall_at);
    }
    return mesh_earlier(next, probe(fetcher));
}
