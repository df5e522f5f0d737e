/* Looks after the files in `media.dir` or a bucket: edge/serve.c calls it in every turn, edge/handler/handle_media.c
 * has the files to be marked and the stores' answers.
 *
 * A shelf: SWEEP (thread) -> its uses are asked for -> all were answered, or time is up -> SETTLE (thread) -> further
 * uses of files whose first ones are gone are asked for, and so on. Files are marked by a thread of their own, because
 * a sweep may take long and clients wait for their acks. */
#include "edge/media_gc.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "edge/core/core.h"
#include "edge/core/response.h"
#include "edge/media/media_bucket.h"
#include "edge/media/media_clock.h"
#include "mesh/alloc.h"
#include "mesh/log.h"
#include "mesh/num.h"

#define CONNECT_MS 1000

typedef enum word { NOTHING, USED, NOT_USED } word; /* of a store on a use */

struct edge_media_gc {
    uv_loop_t *uv;
    const edge_media_dir *dir; /* one of these two is NULL */
    edge_media_bucket *bucket;
    edge_core *core;
    mesh_out *out;
    bool is_marking, is_sweeping, stopping;
    bool doubts; /* the clock */
    mesh_ms sweep_at;
    mesh_time calendar; /* edge/media/media_clock.h: when a sweep began; wall 0: there is none */
    mesh_ms ask_until;  /* 0: nothing is asked */
    size_t n_heard;
    unsigned shelf; /* the next one */
    /* the thread's that marks, while it works */
    uv_work_t marking;
    edge_media_named named[EDGE_MEDIA_MARKS];
    mesh_err errs[EDGE_MEDIA_MARKS];
    size_t n_named;
    /* the other thread's: SWEEP or SETTLE */
    uv_work_t sweeping;
    mesh_ms wall;                          /* of the sweep; in a directory the calendar's (edge/media/media_clock.h) */
    mesh_ms clock;                         /* the edge's, when the sweep began */
    mesh_ms own;                           /* as edge_media_clock_now has it */
    edge_media_use uses[EDGE_MEDIA_LOOKS]; /* those of one file stand together */
    uint64_t corrs[EDGE_MEDIA_LOOKS];      /* of the questions for them; 0: it was not asked */
    word words[EDGE_MEDIA_LOOKS];
    size_t n_uses;
    edge_media_use more[EDGE_MEDIA_LOOKS]; /* what has to be asked for next */
    size_t n_more;
    size_t n_deleted;
    long status; /* of a bucket */
};

/* ---- in the thread ---- */

static void mark(uv_work_t *request)
{
    edge_media_gc *keep = request->data;
    if (keep->bucket != NULL) {
        edge_media_bucket_mark(keep->bucket, keep->named, keep->n_named, keep->errs);
        return;
    }
    for (size_t i = 0; i < keep->n_named; i++) {
        keep->errs[i] = edge_media_usage_add(keep->dir, &keep->named[i].use);
    }
}

/* All uses up to this one are gone. True: there are more, which are asked for next. */
static bool goes_on(edge_media_gc *keep, const edge_media_use *last, bool *is_clear)
{
    edge_media_facts file;
    if (keep->dir != NULL) {
        edge_media_usage_read(keep->dir, last->id, last->next, &file);
    } else {
        edge_media_bucket_read(keep->bucket, last, &file);
    }
    *is_clear = !file.is_unclear && keep->n_more + file.n_uses <= EDGE_MEDIA_LOOKS;
    if (*is_clear) {
        memcpy(keep->more + keep->n_more, file.uses, file.n_uses * sizeof *file.uses);
        keep->n_more += file.n_uses;
    }
    return *is_clear && file.n_uses > 0;
}

/* A file of which not every use was heard of is looked at another time, unless one of them was found. */
static void settle(uv_work_t *request)
{
    edge_media_gc *keep = request->data;
    keep->n_more = 0;
    for (size_t i = 0, next; i < keep->n_uses; i = next) {
        const char *id = keep->uses[i].id;
        bool is_used = false;
        bool is_known = true;
        for (next = i; next < keep->n_uses && strcmp(keep->uses[next].id, id) == 0; next++) {
            is_used = is_used || keep->words[next] == USED;
            is_known = is_known && keep->words[next] != NOTHING;
        }
        if (!is_used && is_known && goes_on(keep, &keep->uses[next - 1], &is_known)) {
            continue;
        }
        if (!is_used && !is_known) {
            if (keep->dir != NULL) {
                edge_media_usage_postpone(keep->dir, id, keep->wall);
            }
        } else if (keep->dir != NULL) {
            keep->n_deleted += edge_media_usage_settle(keep->dir, id, is_used, keep->wall);
        } else {
            keep->n_deleted += edge_media_bucket_settle(keep->bucket, id, is_used, keep->wall);
        }
    }
}

static void sweep(uv_work_t *request)
{
    edge_media_gc *keep = request->data;
    if (keep->bucket != NULL) {
        keep->n_uses = edge_media_bucket_sweep(keep->bucket, keep->wall, keep->uses, EDGE_MEDIA_LOOKS, &keep->n_deleted,
                                               &keep->status);
        return;
    }
    keep->wall = edge_media_clock_now(keep->dir, keep->own, keep->wall);
    keep->n_deleted = edge_media_usage_sweep(keep->dir, keep->shelf, keep->wall);
    keep->n_uses = edge_media_usage_due(keep->dir, keep->shelf, keep->wall, keep->uses, EDGE_MEDIA_LOOKS);
}

/* ---- in the loop ---- */

static void tell_doubt(edge_media_gc *keep, mesh_ms wall)
{
    mesh_ms ahead = wall - keep->wall;
    bool doubts = ahead > EDGE_MEDIA_LEAP_MS || ahead < -EDGE_MEDIA_LEAP_MS;
    if (doubts && !keep->doubts) {
        mesh_log(MESH_WARN, "clock_leapt", "ahead_h=%" PRId64 " reason=%s next=%s", (int64_t)(ahead / 3600000),
                 "the edge's clock shows a much later or earlier time than media.dir/clock",
                 "if it is wrong, set it right within three days: until then no file is deleted because of it");
    }
    keep->doubts = doubts;
}

static void start(edge_media_gc *keep, uv_work_t *request, uv_work_cb work, uv_after_work_cb done)
{
    request->data = keep;
    int rc = uv_queue_work(keep->uv, request, work, done);
    assert(rc == 0);
}

static void on_marked(uv_work_t *request, int status)
{
    (void)status;
    edge_media_gc *keep = request->data;
    mesh_time now = mesh_clock_now();
    size_t failed = 0, last = 0;
    keep->is_marking = false;
    for (size_t i = 0; i < keep->n_named && !keep->stopping; i++) {
        if (keep->errs[i] == MESH_OK) {
            edge_response_marked(keep->core, &keep->named[i], now, keep->out);
        } else {
            edge_response_not_marked(keep->core, &keep->named[i], now, keep->out);
            failed++;
            last = i;
        }
    }
    if (failed > 0) {
        mesh_log(MESH_WARN, "media_not_marked", "files=%zu id=%s error=%s", failed, keep->named[last].use.id,
                 mesh_err_name(keep->errs[last]));
    }
}

static void start_marks(edge_media_gc *keep)
{
    edge_media_named *named = keep->named;
    keep->n_named = 0;
    while (keep->n_named < EDGE_MEDIA_MARKS && edge_handle_media_next(keep->core, &named[keep->n_named])) {
        keep->n_named++;
    }
    if (keep->n_named > 0) {
        keep->is_marking = true;
        start(keep, &keep->marking, mark, on_marked);
    }
}

static void ask(edge_media_gc *keep)
{
    memset(keep->words, 0, sizeof keep->words);
    keep->n_heard = 0;
    keep->ask_until = keep->n_uses > 0 ? mesh_clock_now().mono + EDGE_MEDIA_ASK_MS : 0;
    for (size_t i = 0; i < keep->n_uses; i++) {
        keep->corrs[i] = edge_handle_media_use(keep->core, &keep->uses[i], keep->out);
    }
}

static void tell_deleted(edge_media_gc *keep)
{
    keep->is_sweeping = false;
    if (keep->n_deleted > 0) {
        mesh_log(MESH_INFO, "media_deleted", "files=%zu", keep->n_deleted);
    }
    keep->n_deleted = 0;
}

static void on_settled(uv_work_t *request, int status)
{
    (void)status;
    edge_media_gc *keep = request->data;
    tell_deleted(keep);
    if (!keep->stopping) {
        memcpy(keep->uses, keep->more, keep->n_more * sizeof *keep->uses);
        keep->n_uses = keep->n_more;
        ask(keep);
    }
}

static void on_swept(uv_work_t *request, int status)
{
    (void)status;
    edge_media_gc *keep = request->data;
    tell_deleted(keep);
    if (keep->dir != NULL && !keep->stopping) {
        tell_doubt(keep, keep->clock);
        keep->calendar.wall = keep->wall;
        edge_handle_media_date(keep->core, keep->calendar);
    }
    if (keep->bucket != NULL && keep->status != 200 && !keep->stopping) {
        mesh_log(MESH_WARN, "media_not_cleaned", "status=%ld", keep->status);
    }
    if (!keep->stopping) {
        ask(keep);
    }
}

static void hear(edge_media_gc *keep)
{
    edge_media_told told;
    while (edge_handle_media_heard(keep->core, &told)) {
        for (size_t i = 0; i < keep->n_uses; i++) {
            if (keep->words[i] == NOTHING && keep->corrs[i] == told.corr) {
                keep->words[i] = told.is_used ? USED : NOT_USED;
                keep->n_heard++;
            }
        }
    }
}

mesh_ms edge_media_gc_turn(edge_media_gc *keep, mesh_time now)
{
    if (keep == NULL) {
        return MESH_NEVER;
    }
    if (keep->dir != NULL && keep->calendar.wall == 0) { /* the first turn: nothing was uploaded yet */
        keep->calendar = (mesh_time){ now.mono, edge_media_clock_now(keep->dir, 0, now.wall) };
        edge_handle_media_date(keep->core, keep->calendar);
    }
    if (!keep->is_marking) {
        start_marks(keep);
    }
    if (keep->is_sweeping) { /* its end begins a turn, as that of the marks */
        return MESH_NEVER;
    }
    hear(keep);
    if (keep->ask_until != 0 && (keep->n_heard == keep->n_uses || now.mono >= keep->ask_until)) {
        keep->ask_until = 0;
        keep->is_sweeping = true;
        start(keep, &keep->sweeping, settle, on_settled);
    } else if (keep->ask_until == 0 && now.mono >= keep->sweep_at) {
        if (!edge_core_connected(keep->core)) { /* nobody would say who uses a file */
            return now.mono + CONNECT_MS;
        }
        keep->sweep_at = now.mono + EDGE_MEDIA_SWEEP_MS;
        keep->wall = keep->clock = now.wall;
        keep->own = keep->calendar.wall + now.mono - keep->calendar.mono;
        keep->calendar.mono = now.mono;
        keep->shelf = (keep->shelf + 1) % EDGE_MEDIA_SHELVES;
        keep->is_sweeping = true;
        start(keep, &keep->sweeping, sweep, on_swept);
    }
    return keep->ask_until != 0 ? keep->ask_until : keep->sweep_at;
}

edge_media_gc *edge_media_gc_new(uv_loop_t *uv, const edge_media *media, edge_core *core, mesh_out *out)
{
    edge_media_gc *keep = mesh_alloc(sizeof *keep);
    keep->uv = uv;
    keep->dir = edge_media_get_dir(media);
    keep->bucket = edge_media_get_bucket(media);
    keep->sweep_at = keep->bucket == NULL || edge_media_is_cleaned(media) ? 0 : MESH_NEVER;
    keep->core = core;
    keep->out = out;
    /* Edges that start often, or together, begin at different shelves. */
    keep->shelf = (unsigned)(mesh_clock_now().wall / EDGE_MEDIA_SWEEP_MS % EDGE_MEDIA_SHELVES);
    return keep;
}

void edge_media_gc_destroy(edge_media_gc **keep_p)
{
    edge_media_gc *keep = *keep_p;
    if (keep != NULL) {
        keep->stopping = true;
        if (keep->bucket != NULL) {
            edge_media_bucket_give_up(keep->bucket);
        }
        while (keep->is_marking || keep->is_sweeping) {
            uv_run(keep->uv, UV_RUN_ONCE);
        }
        free(keep);
        *keep_p = NULL;
    }
}
