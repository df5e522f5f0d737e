/* Follows a shard's leader, and decides when a run is opened and a base is taken. */
#include "store/archive/shipper.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "store/apply/fsm.h"
#include "store/archive/base_copy.h"
#include "store/kv/kv_rows.h"
#include "store/replica/rank.h"
#include "store/replica/tail.h"

#define REPORT_MS 1000
#define CLOCK_SKEW_MS (10 * 60 * 1000)
/* Consecutive responses, at least STORE_SHIPPER_POLL_MS apart, from leaders that lack archived entries. A deposed
 * leader steps down long before it has sent this many. */
#define SHORT_RESPONSES_MAX 12
#define BASE_RETRY_MS 1000
#define BASE_RETRY_MAX_MS (10 * 60 * 1000)

typedef struct base_attempt {
    store_base_copy *copy; /* NULL between attempts */
    store_ranked source;
    uint64_t time_ms;   /* for the manifest; 0 until the leader has confirmed the base's index */
    uint64_t applied;   /* the leader's index at time_ms */
    uint64_t log_bytes; /* at the start of the attempt */
    bool is_finishing;  /* the manifest is out */
    uint64_t wanted;    /* the index after which the run for the next attempt starts; 0 if it has no run yet */
    uint64_t run;       /* the run of the latest attempt; a run holds only one */
    size_t failures;
    mesh_ms retry_at;
} base_attempt;

typedef enum reading {
    FOLLOWING,
    FINISHING, /* until a response reaches the end of the log, and there is a base */
    FINISHED
} reading;

struct store_shipper {
    store_shipper_conf conf;
    mesh_rand rand;
    bool is_passive, is_unproven, is_superseded;
    store_shipper_verdict verdict;
    reading reading;
    store_shipper_state read, stored; /* including what is only in memory, and without it */
    /* The log lane. */
    mesh_buf entries; /* the body of the next log object */
    uint64_t entries_after;
    store_archive_object *queue;
    bool is_out[STORE_SHIPPER_LANES];
    /* The stores. */
    mesh_peer stores[MESH_REPLICAS_MAX];
    mesh_ms heard_at[MESH_REPLICAS_MAX];
    store_rank ranks[MESH_REPLICAS_MAX];
    size_t n_stores, leader; /* `leader` is an index into `stores`, and may be a guess */
    uint64_t corr;           /* of the pending request for entries; 0 if there is none */
    mesh_ms ask_at, report_at;
    uint64_t review_ms;
    bool reports_superseded;
    bool must_verify;         /* the next response must repeat the last entry, because it may come from another log */
    bool is_behind;           /* the last response did not reach the end of the log */
    unsigned short_responses; /* see SHORT_RESPONSES_MAX */
    Mesh__TailSource source;
    Mesh__Generation generation;
    base_attempt base;
    uint64_t base_after_ms;
    Mesh__ArchiveProblem problem;
    uint64_t through_max_ms;
};

store_shipper *store_shipper_new(const store_shipper_conf *conf, const store_shipper_state *state)
{
    store_shipper *s = mesh_alloc(sizeof *s);
    s->conf = *conf;
    s->rand.state = conf->seed;
    s->is_passive = state == NULL;
    s->read = s->stored = state != NULL ? *state : (store_shipper_state){ 0 };
    s->n_stores = mesh_conf_stores(conf->conf, conf->shard, s->stores);
    s->must_verify = true;
    s->through_max_ms = UINT64_MAX;
    return s;
}

void store_shipper_destroy(store_shipper **shipper_p)
{
    store_shipper *s = *shipper_p;
    if (s == NULL) {
        return;
    }
    for (store_archive_object *object; (object = s->queue) != NULL;) {
        s->queue = object->next;
        store_archive_object_destroy(&object);
    }
    store_base_copy_destroy(&s->base.copy, NULL);
    mesh_buf_fini(&s->entries);
    free(s);
    *shipper_p = NULL;
}

/* ---- the log lane ---- */

static store_archive_run_id current_run(const store_shipper *s)
{
    return (store_archive_run_id){ s->conf.shard, s->read.run };
}

static Store__ArchivePosition position_of(const store_shipper *s)
{
    Store__ArchivePosition position = STORE__ARCHIVE_POSITION__INIT;
    position.index = s->read.index;
    position.hash = s->read.hash;
    return position;
}

static void enqueue(store_shipper *s, store_archive_name name, const void *header, mesh_slice body)
{
    store_archive_object **end = &s->queue;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = store_archive_object_new(name, header, body);
    (*end)->run = s->read.run;
    (*end)->objects = s->read.objects;
    (*end)->index = s->entries_after = s->read.index;
    (*end)->through_ms = s->read.through_ms;
}

static void cut_object(store_shipper *s)
{
    Store__ArchivePosition last = position_of(s);
    Store__ArchiveLog header = STORE__ARCHIVE_LOG__INIT;
    header.after = s->entries_after;
    header.last = &last;
    header.log_bytes = s->read.log_bytes;
    s->read.objects++;
    enqueue(s, store_archive_object_log(current_run(s), s->read.objects, s->read.through_ms), &header,
            mesh_buf_slice(&s->entries));
    mesh_buf_clear(&s->entries);
}

static bool is_lane_empty(const store_shipper *s)
{
    return s->queue == NULL && !s->is_out[STORE_SHIPPER_LOG];
}

static bool has_news(const store_shipper *s)
{
    return s->entries.size > 0 || s->read.through_ms != s->stored.through_ms;
}

void store_shipper_flush(store_shipper *s)
{
    if (s->verdict == STORE_SHIPPER_OWN && is_lane_empty(s) && has_news(s)) {
        cut_object(s);
    }
}

/* Opens a run that continues the current one, or else starts at the leader's latest entry. */
static void open_run(store_shipper *s, bool continues)
{
    Store__ArchiveRun header = STORE__ARCHIVE_RUN__INIT;
    if (s->entries.size > 0) {
        cut_object(s);
    }
    header.base_run = s->stored.base_run;
    if (continues) {
        header.previous = s->read.run;
        header.previous_objects = s->read.objects;
    } else {
        s->read = (store_shipper_state){ .run = s->read.run,
                                         .index = s->source.applied,
                                         .gap_ms = s->read.era != 0 ? s->source.now_ms : 0 };
    }
    s->read.run = mesh_max(s->read.run + 1, s->source.now_ms);
    s->read.objects = 0;
    Store__ArchivePosition after = position_of(s);
    header.era = s->read.era = s->source.era;
    s->read.generation = mesh_generation_of(&s->generation);
    header.generation = s->read.generation.number;
    header.generation_id = s->read.generation.id;
    header.after = &after;
    header.log_bytes = s->read.log_bytes;
    header.gap_ms = s->read.gap_ms;
    enqueue(s, store_archive_object_run(current_run(s)), &header, (mesh_slice){ 0 });
    s->verdict = STORE_SHIPPER_OWN;
}

static void start_over(store_shipper *s, const char *reason)
{
    s->is_unproven |= s->verdict == STORE_SHIPPER_UNDECIDED && s->read.run != 0;
    if (s->read.run != 0) {
        mesh_log(MESH_WARN, "archive_gap", "shard=%" PRIu32 " archived_ms=%" PRIu64 " reason=%s next=%s", s->conf.shard,
                 s->read.through_ms, reason, "a new base follows; the time in between cannot be restored");
    }
    store_base_copy_destroy(&s->base.copy, NULL);
    s->base = (base_attempt){ 0 };
    open_run(s, false);
}

/* ---- reading the log ---- */

static uint64_t hash_of(const Mesh__TailEntry *entry)
{
    uint8_t sum[crypto_generichash_BYTES_MIN];
    (void)crypto_generichash(sum, sizeof sum, entry->payload.data, entry->payload.len, NULL, 0);
    return mesh_get_u64be(sum) | 1;
}

static void take_entries(store_shipper *s, const Mesh__TailEntries *body, size_t first)
{
    for (size_t i = first; i < body->n_entries; i++) {
        const Mesh__TailEntry *entry = body->entries[i];
        uint8_t key[16];
        mesh_put_u64be(key, entry->index);
        mesh_put_u64be(key + 8, entry->term);
        store_kv_rows_put(&s->entries, (mesh_slice){ key, sizeof key },
                          (mesh_slice){ entry->payload.data, entry->payload.len });
        s->read.log_bytes += entry->payload.len;
    }
    const Mesh__TailEntry *last = body->n_entries > first ? body->entries[body->n_entries - 1] : NULL;
    if (last != NULL) {
        s->read.index = last->index;
        s->read.hash = hash_of(last);
    }
    if (!body->more) {
        s->read.through_ms = s->source.now_ms;
    } else if (last != NULL && last->payload.len >= STORE_STAMP_SIZE) {
        s->read.through_ms = store_fsm_stamp_of(last->payload.data);
    }
}

/* A new era within one generation is in the shard's own log. The shard has lost the end of that log, or has reconciled.
 */
static bool is_same_generation(const store_shipper *s)
{
    return s->generation.id != 0 && s->generation.id == s->read.generation.id &&
           s->generation.number == s->read.generation.number;
}

static void refuse(store_shipper *s, const char *reason)
{
    s->verdict = STORE_SHIPPER_FOREIGN;
    mesh_log(MESH_DEBUG, "archive_differs", "shard=%" PRIu32 " reason=%s", s->conf.shard, reason);
}

static bool repeats_last_entry(const store_shipper *s, const Mesh__TailEntries *body)
{
    return body->n_entries > 0 && body->entries[0]->index == s->read.index && hash_of(body->entries[0]) == s->read.hash;
}

/* Handles the leader's response if it has the archived history. Returns true if another request should follow at once.
 */
static bool continue_log(store_shipper *s, const Mesh__TailEntries *body)
{
    const bool repeats = body->after != s->read.index;
    if (body->gone && repeats) {
        s->is_unproven |= s->verdict == STORE_SHIPPER_UNDECIDED;
        s->read.hash = 0;
        return true;
    }
    if (body->gone) {
        start_over(s, "the stores have deleted log entries that were not archived");
        return true;
    }
    if (repeats && !repeats_last_entry(s, body)) {
        refuse(s, "the archive has other entries than the shard");
        return false;
    }
    /* The marker records the generation, which can change within an era, as when an upgrade is finalized. */
    if (s->verdict == STORE_SHIPPER_UNDECIDED || s->generation.id != s->read.generation.id ||
        s->generation.number != s->read.generation.number || s->source.era != s->read.era) {
        s->base.wanted = 0;
        open_run(s, true);
    }
    s->must_verify = false;
    take_entries(s, body, repeats);
    return body->more;
}

static bool on_entries(store_shipper *s, const Mesh__TailEntries *body)
{
    if (s->read.run != 0 && s->source.era != s->read.era && !is_same_generation(s)) {
        refuse(s, "the shard is of another generation or cluster");
        return false;
    }
    const bool has_new_era = s->source.era != s->read.era;
    if (has_new_era && s->read.index > 1 && s->read.hash != 0 && body->after == s->read.index) {
        s->must_verify = true;
        return true;
    }
    if (s->read.index == 0 || (has_new_era && !repeats_last_entry(s, body))) {
        start_over(s, s->read.index == 0 ? "the newest objects are damaged" : "the shard has lost the end of its log");
        return true;
    }
    return continue_log(s, body);
}

static void take_source(store_shipper *s, const Mesh__TailSource *source)
{
    const mesh_generation generation = mesh_generation_of(source->generation);
    s->source = *source;
    mesh__generation__init(&s->generation);
    s->generation.number = generation.number;
    s->generation.id = generation.id;
    s->source.generation = &s->generation;
    const uint64_t base_index = s->base.copy != NULL ? store_base_copy_index(s->base.copy) : 0;
    if (base_index != 0 && s->base.time_ms == 0 && source->applied >= base_index) {
        s->base.time_ms = source->now_ms;
        s->base.applied = source->applied;
    }
}

/* Returns true if the leader lacks what is archived. It may be deposed, or have missed a restore, without knowing it.
 */
static bool is_short(const store_shipper *s, const Mesh__TailSource *source)
{
    const mesh_generation generation = mesh_generation_of(source->generation);
    return source->era == s->read.era
               ? source->applied < s->read.index
               : generation.id == s->read.generation.id && generation.number < s->read.generation.number;
}

static void on_response(store_shipper *s, size_t store, const Mesh__Msg *msg, mesh_time now)
{
    const Mesh__TailEntries *body = msg->tail_entries;
    s->heard_at[store] = now.mono;
    s->ranks[store] = store_rank_from_message(body->findings);
    if (s->corr == 0 || msg->corr != s->corr) { /* the response to a report */
        if (body->source != NULL && store != s->leader && s->corr == 0) {
            s->leader = store;
            s->must_verify = true;
        }
        return;
    }
    s->corr = 0;
    s->is_behind = false;
    const bool leads = body->source != NULL && body->source->applied != 0 && store_tail_is_valid(body);
    if (!leads || is_short(s, body->source)) {
        if (leads && (s->n_stores == 1 || ++s->short_responses >= SHORT_RESPONSES_MAX)) {
            refuse(s, "the archive has later entries than the shard");
            s->is_superseded = body->source->era != s->read.era;
        }
        s->leader = (store + 1) % s->n_stores;
        s->must_verify = true;
    } else {
        s->short_responses = 0;
        take_source(s, body->source);
        s->is_behind = !s->is_passive && on_entries(s, body);
        if (s->reading == FINISHING && !s->is_behind && s->verdict == STORE_SHIPPER_OWN && store_shipper_has_base(s)) {
            s->reading = FINISHED;
        }
    }
    s->ask_at = now.mono + (s->is_behind ? 0 : STORE_SHIPPER_POLL_MS);
}

void store_shipper_message(store_shipper *s, mesh_peer from, const Mesh__Msg *msg, mesh_time now)
{
    for (size_t i = 0; i < s->n_stores && msg->body_case == MESH__MSG__BODY_TAIL_ENTRIES; i++) {
        if (s->stores[i] == from) {
            on_response(s, i, msg, now);
        }
    }
    if (s->base.copy != NULL) {
        store_base_copy_message(s->base.copy, from, msg);
    }
}

/* ---- bases ---- */

static bool needs_base(const store_shipper *s)
{
    const store_shipper_state *r = &s->read;
    /* A base from the future, by a clock that has since been corrected, would never grow old. */
    return r->base_ms == 0 || r->base_ms < s->base_after_ms || s->source.now_ms >= r->base_ms + s->conf.base_age_ms ||
           r->base_ms > s->source.now_ms + CLOCK_SKEW_MS ||
           r->log_bytes >= mesh_max(r->base_bytes, s->conf.base_log_bytes);
}

/* Prefers the best rank and then a follower. Takes the next responding store after each failure. */
static store_ranked base_source(const store_shipper *s, mesh_time now)
{
    store_ranked sources[MESH_REPLICAS_MAX];
    size_t n = 0;
    for (size_t i = 0; i < s->n_stores; i++) {
        if (i != s->leader && s->heard_at[i] != 0 && now.mono - s->heard_at[i] < 2 * REPORT_MS) {
            sources[n++] = (store_ranked){ s->stores[i], s->ranks[i] };
        }
    }
    sources[n++] = (store_ranked){ s->stores[s->leader], s->ranks[s->leader] };
    store_rank_sort(sources, n);
    return sources[s->base.failures % n];
}

/* A base gets a run of its own, so that the log before it can expire with the previous base. It waits until that run is
 * stored, which shows that the archive works. */
static void begin_base(store_shipper *s, mesh_time now)
{
    if (s->base.wanted == 0 && (s->base.run == s->read.run || s->read.objects > 0)) {
        open_run(s, true);
    }
    if (s->base.wanted == 0) {
        s->base.wanted = s->entries_after;
    }
    if (s->stored.run != s->read.run) {
        return;
    }
    const store_ranked source = base_source(s, now);
    const store_base_copy_conf conf = { .cluster = mesh_conf_str(s->conf.conf, "cluster.name"),
                                        .run = current_run(s),
                                        .store = source.peer,
                                        .corr = mesh_rand_next(&s->rand) | 1,
                                        .era = s->read.era,
                                        .wanted = s->base.wanted,
                                        .part_bytes = s->conf.object_bytes };
    s->base = (base_attempt){ .copy = store_base_copy_new(&conf),
                              .source = source,
                              .log_bytes = s->read.log_bytes,
                              .run = s->read.run,
                              .failures = s->base.failures };
}

static mesh_ms base_turn(store_shipper *s, mesh_time now, mesh_out *out)
{
    base_attempt *b = &s->base;
    if (b->copy == NULL && !s->is_out[STORE_SHIPPER_BASE] && now.mono >= b->retry_at && needs_base(s)) {
        begin_base(s, now);
    }
    const char *failure = b->copy != NULL ? store_base_copy_failure(b->copy) : NULL;
    if (failure != NULL) {
        mesh_log(MESH_WARN, "archive_base_failed", "shard=%" PRIu32 " reason=%s next=%s", s->conf.shard, failure,
                 "the archiver tries again");
        store_base_copy_destroy(&b->copy, out);
        b->retry_at = now.mono + mesh_backoff(BASE_RETRY_MS, BASE_RETRY_MAX_MS, b->failures++);
    }
    return b->copy != NULL ? store_base_copy_turn(b->copy, now, out) : MESH_NEVER;
}

static store_archive_object *take_base(store_shipper *s)
{
    base_attempt *b = &s->base;
    store_archive_object *part = b->copy != NULL ? store_base_copy_take(b->copy) : NULL;
    if (part != NULL || b->copy == NULL || store_base_copy_manifest(b->copy) == NULL || b->time_ms == 0) {
        return part;
    }
    /* The manifest's time counts as restorable, so the log up to that time is stored first. */
    if (mesh_max(store_base_copy_index(b->copy), s->stored.index) < b->applied) {
        if (s->entries.size > 0) {
            store_shipper_flush(s);
        }
        return NULL;
    }
    const store_archive_run_id run = { s->conf.shard, b->run };
    Store__ArchiveBase manifest = *store_base_copy_manifest(b->copy);
    manifest.time_ms = b->time_ms;
    b->is_finishing = true;
    return store_archive_object_new(store_archive_object_base(run), &manifest, (mesh_slice){ 0 });
}

static void finish_base(store_shipper *s)
{
    const Store__ArchiveBase *manifest = store_base_copy_manifest(s->base.copy);
    mesh_log(MESH_INFO, "archive_base_done", "shard=%" PRIu32 " index=%" PRIu64 " bytes=%" PRIu64, s->conf.shard,
             manifest->index, manifest->bytes);
    store_rank_log_source(s->conf.conf, s->base.source);
    s->read.base_ms = s->stored.base_ms = s->base.time_ms;
    s->read.base_bytes = s->stored.base_bytes = manifest->bytes;
    s->stored.base_run = s->base.run;
    s->read.log_bytes -= s->base.log_bytes;
    s->base_after_ms = 0;
    store_base_copy_destroy(&s->base.copy, NULL);
    s->base = (base_attempt){ .run = s->base.run };
}

/* ---- the owner's side ---- */

store_archive_object *store_shipper_take(store_shipper *s, store_shipper_lane lane)
{
    if (s->is_out[lane] || s->verdict != STORE_SHIPPER_OWN) {
        return NULL;
    }
    store_archive_object *object = lane == STORE_SHIPPER_BASE ? take_base(s) : s->queue;
    if (lane == STORE_SHIPPER_LOG && object != NULL) {
        s->queue = object->next;
        object->next = NULL;
    }
    s->is_out[lane] = object != NULL;
    return object;
}

void store_shipper_stored(store_shipper *s, store_shipper_lane lane, store_archive_object **object_p)
{
    const store_archive_object *object = *object_p;
    s->is_out[lane] = false;
    if (lane == STORE_SHIPPER_LOG) {
        s->stored.run = object->run;
        s->stored.objects = object->objects;
        s->stored.index = object->index;
        s->stored.through_ms = object->through_ms;
    } else if (s->base.is_finishing) {
        finish_base(s);
    }
    store_archive_object_destroy(object_p);
}

bool store_shipper_has_entries(const store_shipper *s)
{
    return s->read.index != s->stored.index;
}

void store_shipper_finish(store_shipper *s)
{
    s->reading = FINISHING;
    s->corr = 0; /* the pending response may have been sent before the last commit */
    s->ask_at = 0;
}

bool store_shipper_has_finished(const store_shipper *s)
{
    return s->reading == FINISHED && is_lane_empty(s) && !has_news(s);
}

bool store_shipper_has_base(const store_shipper *s)
{
    return s->read.base_ms != 0;
}

bool store_shipper_is_busy(const store_shipper *s)
{
    return s->is_behind || s->base.copy != NULL;
}

static uint64_t archived_ms(const store_shipper *s)
{
    if (s->read.base_ms == 0 || s->verdict != STORE_SHIPPER_OWN) {
        return 0;
    }
    /* The archive of an idle shard is current without another object. */
    const bool is_current = !store_shipper_has_entries(s) && is_lane_empty(s);
    const uint64_t through_ms = is_current ? s->read.through_ms : s->stored.through_ms;
    return mesh_min(mesh_min(mesh_max(through_ms, s->read.base_ms), s->source.now_ms), s->through_max_ms);
}

static void ask(const store_shipper *s, size_t store, uint64_t after, uint64_t corr, mesh_out *out)
{
    Mesh__ArchiveReport report = MESH__ARCHIVE_REPORT__INIT;
    Mesh__TailAsk body = MESH__TAIL_ASK__INIT;
    const bool lacks_base = s->verdict == STORE_SHIPPER_OWN && s->read.base_ms == 0;
    report.problem = s->problem == MESH__ARCHIVE_PROBLEM__ARCHIVE_FINE && lacks_base
                         ? MESH__ARCHIVE_PROBLEM__ARCHIVE_NO_BASE
                         : s->problem;
    /* The hold also covers the entry that a restarted archiver compares. */
    const bool writes = s->problem < MESH__ARCHIVE_PROBLEM__ARCHIVE_STANDBY;
    report.hold = writes && s->stored.index > 1 ? s->stored.index - 1 : 0;
    report.archived_ms = archived_ms(s);
    report.gap_ms = s->read.gap_ms;
    report.review_ms = s->review_ms;
    report.is_superseded = s->reports_superseded;
    body.after = after;
    body.archive = &report;
    MESH_MSG(msg, TAIL_ASK, tail_ask, &body);
    msg.corr = corr;
    mesh_out_put(out, s->stores[store], &msg);
}

mesh_ms store_shipper_turn(store_shipper *s, mesh_time now, mesh_out *out)
{
    if (s->entries.size >= s->conf.object_bytes || s->reading != FOLLOWING) {
        store_shipper_flush(s);
    }
    const bool reads = s->entries.size < s->conf.object_bytes && s->verdict != STORE_SHIPPER_FOREIGN &&
                       s->reading != FINISHED && (s->queue == NULL || s->queue->next == NULL);
    s->must_verify = s->must_verify || !reads; /* a pause can hide that the store was replaced */
    if (reads && now.mono >= s->ask_at) {
        if (s->corr != 0) { /* a timeout */
            s->leader = (s->leader + 1) % s->n_stores;
            s->must_verify = true;
        }
        s->corr = mesh_rand_next(&s->rand) | 1;
        s->ask_at = now.mono + (s->source.era != 0 ? STORE_TAIL_TIMEOUT_MS : REPORT_MS);
        const bool repeats = s->must_verify && s->read.hash != 0 && s->read.index > 1;
        ask(s, s->leader, s->is_passive ? 0 : s->read.index - repeats, s->corr, out);
    }
    if (now.mono >= s->report_at) {
        s->report_at = now.mono + REPORT_MS;
        for (size_t i = 0; i < s->n_stores; i++) {
            ask(s, i, 0, 0, out);
        }
    }
    mesh_ms next = MESH_NEVER;
    if (s->verdict == STORE_SHIPPER_OWN && (s->reading == FOLLOWING || !store_shipper_has_base(s))) {
        next = base_turn(s, now, out);
    }
    return mesh_earlier(mesh_earlier(next, s->report_at), reads ? s->ask_at : MESH_NEVER);
}

void store_shipper_report(store_shipper *s, Mesh__ArchiveProblem problem, uint64_t through_max_ms)
{
    s->problem = problem;
    s->through_max_ms = through_max_ms;
}

void store_shipper_report_review(store_shipper *s, uint64_t duration_ms)
{
    s->review_ms = duration_ms;
}

void store_shipper_report_superseded(store_shipper *s, bool is_superseded)
{
    s->reports_superseded = is_superseded;
}

void store_shipper_renew_base(store_shipper *s, uint64_t before_ms)
{
    /* By the leader's clock, the new base could still be older than a time from another host. */
    s->base_after_ms = mesh_min(before_ms, s->source.now_ms);
}

store_archive_object *store_shipper_adopt(store_shipper *s, uint64_t newest)
{
    s->read.run = newest;
    open_run(s, false);
    return store_shipper_take(s, STORE_SHIPPER_LOG);
}

store_shipper_verdict store_shipper_judge(const store_shipper *s)
{
    return s->verdict;
}

bool store_shipper_is_unproven(const store_shipper *s)
{
    return s->is_unproven;
}

bool store_shipper_is_superseded(const store_shipper *s)
{
    return s->is_superseded;
}

const store_shipper_state *store_shipper_archived(const store_shipper *s)
{
    return &s->stored;
}

const Mesh__TailSource *store_shipper_source(const store_shipper *s)
{
    return s->source.era != 0 ? &s->source : NULL;
}
