/* Finds the base with which each shard's window starts, and deletes what precedes it. */
#include "command/archive/expiry.h"

#include <inttypes.h>
#include <stdlib.h>

#include "command/archive/config_copy.h"
#include "command/archive/rebuild.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"

#define RUN_MAX_MS ((CMD_EXPIRY_BASE_DAYS + 1) * CMD_EXPIRY_DAY_MS) /* each base opens a new run */
#define STEP_MAX_MS (RUN_MAX_MS + CMD_EXPIRY_DAY_MS)

typedef struct pass {
    cmd_expiry *e;
    cmd_catalog catalog;
    uint64_t keep_ms;
    uint64_t horizon_ms;  /* by the clock, the window starts here */
    uint64_t credible_ms; /* the latest time for which the bases of all shards so far account */
} pass;

bool cmd_expiry_clock_is_steady(cmd_expiry_clock *clock, mesh_time now)
{
    const mesh_ms jump_ms = (now.wall - clock->last.wall) - (now.mono - clock->last.mono);
    if (llabs(jump_ms) > CMD_EXPIRY_JUMP_MS) {
        mesh_log(MESH_WARN, "archive_clock_jumped", "jump_s=%" PRId64 " next=%s", jump_ms / 1000,
                 "nothing expires for an hour; check this host's clock");
        clock->steady_at = now.mono + CMD_EXPIRY_JUMP_MS;
    }
    clock->last = now;
    return now.mono >= clock->steady_at;
}

/* ---- choosing ---- */

/* Returns the time from one base to the next, or 0 if only a wrong clock or a long outage explains it. */
static uint64_t credible_step(uint64_t from_ms, uint64_t to_ms)
{
    return from_ms <= to_ms && to_ms - from_ms <= STEP_MAX_MS ? to_ms - from_ms : 0;
}

/* Returns true in *is_intact_p if the whole base can be read. */
static mesh_err check_base(const pass *p, const cmd_catalog_run *run, bool *is_intact_p)
{
    uint64_t bytes = 0;
    const mesh_err err = cmd_rebuild_check_base(p->e->storage, run, 1, 0, &bytes);
    *is_intact_p = err == MESH_OK;
    if (cmd_storage_is_damage(err)) {
        cmd_damage_add(p->e->damage, cmd_storage_why(p->e->storage));
    }
    return err == MESH_IO ? err : MESH_OK;
}

/* Raises *n_p to the newest run whose base is intact and older than the window, if there is one. */
static mesh_err find_first_needed(pass *p, cmd_catalog_run *runs, size_t n, size_t *n_p)
{
    /* A clock that is only some days ahead passes for right. It adds one base, so their number is a further limit. */
    const size_t newer_min = mesh_max(p->e->keep_days / CMD_EXPIRY_BASE_DAYS, 1);
    size_t newer = 0;
    uint64_t age_ms = 0, next_ms = p->e->now_ms;
    for (size_t i = n; i-- > *n_p;) {
        mesh_err err = runs[i].has_base ? cmd_catalog_read_base(&p->catalog, &runs[i]) : MESH_NOT_FOUND;
        bool is_first = false;
        if (err == MESH_OK) {
            const uint64_t time_ms = runs[i].base->time_ms;
            age_ms += credible_step(time_ms, next_ms);
            next_ms = time_ms;
            p->credible_ms = mesh_min(p->credible_ms, time_ms + age_ms);
            p->e->has_future_base |= time_ms > p->e->now_ms + CMD_EXPIRY_JUMP_MS;
            if (i > *n_p && time_ms <= p->horizon_ms && age_ms >= p->keep_ms && newer >= newer_min) {
                err = check_base(p, &runs[i], &is_first);
            }
        }
        if (err == MESH_IO) {
            return err;
        }
        if (is_first) {
            *n_p = i;
        }
        newer += runs[i].has_base;
    }
    return MESH_OK;
}

/* Returns in *n_p how many of a shard's first runs the window does not need. They are followed by a base from before
 * the window that has just been read completely, or no base leads to them. */
static mesh_err count_expired(pass *p, cmd_catalog_run *runs, size_t n, size_t *n_p)
{
    /* A restore to an earlier time can leave a cluster with fewer shards. */
    if (runs->id.shard >= p->e->n_shards && runs[n - 1].id.id + RUN_MAX_MS + p->keep_ms < p->credible_ms) {
        *n_p = n;
        return MESH_OK;
    }
    for (*n_p = 0; *n_p + 1 < n && !runs[*n_p].has_base && runs[*n_p + 1].id.id < p->horizon_ms;) {
        ++*n_p;
    }
    return find_first_needed(p, runs, n, n_p);
}

/* ---- deleting ---- */

/* The marker goes last, so that an interrupted deletion is continued. */
static mesh_err delete_run(const cmd_expiry *e, const cmd_catalog_run *run)
{
    if (!e->may_delete(e->arg)) {
        return MESH_IO;
    }
    mesh_err err = cmd_storage_delete(e->storage, store_archive_object_base(run->id).s);
    if (err == MESH_OK) {
        err = cmd_storage_delete_dir(e->storage, store_archive_object_parts(run->id).s);
    }
    if (err == MESH_OK) {
        err = cmd_storage_delete_dir(e->storage, store_archive_object_logs(run->id).s);
    }
    if (err == MESH_OK) {
        mesh_log(MESH_INFO, "archive_expired", "run=%s", store_archive_object_run(run->id).s);
        err = cmd_storage_delete(e->storage, store_archive_object_run(run->id).s);
    }
    return err;
}

/* Only the newest run can have a base in progress. Another one may have been completed since the listing. */
static mesh_err delete_failed_base(const cmd_expiry *e, const cmd_catalog_run *run)
{
    const mesh_err err = cmd_storage_probe(e->storage, store_archive_object_base(run->id).s);
    return err == MESH_NOT_FOUND ? cmd_storage_delete_dir(e->storage, store_archive_object_parts(run->id).s) : err;
}

static mesh_err expire_shard(pass *p, uint32_t shard)
{
    cmd_expiry *e = p->e;
    size_t n, expired = 0;
    cmd_catalog_run *runs = cmd_catalog_runs_of(&p->catalog, shard, &n);
    for (size_t i = 0; i < n; i++) { /* the markers tell a lost manifest from a failed base */
        if (cmd_catalog_read_marker(&p->catalog, &runs[i]) == MESH_IO) {
            return MESH_IO;
        }
    }
    mesh_err err = n > 0 ? count_expired(p, runs, n, &expired) : MESH_OK;
    for (size_t i = 0; i < n && err == MESH_OK; i++) {
        if (i < expired) {
            err = delete_run(e, &runs[i]);
        } else if (!runs[i].has_base && i + 1 < n) {
            err = delete_failed_base(e, &runs[i]);
        }
    }
    if (expired < n) {
        e->oldest_ms = mesh_min(e->oldest_ms, runs[expired].id.id);
    }
    if (expired < n && runs[expired].base != NULL) { /* the IDs stay ahead once the clock has been */
        e->oldest_ms = mesh_min(e->oldest_ms, runs[expired].base->time_ms);
    }
    e->has_expired |= expired > 0;
    return err;
}

mesh_err cmd_expiry_run(cmd_expiry *e)
{
    pass p = { .e = e, .keep_ms = e->keep_days * CMD_EXPIRY_DAY_MS, .credible_ms = e->now_ms };
    p.horizon_ms = e->oldest_ms = e->now_ms - mesh_min(p.keep_ms, e->now_ms);
    mesh_err err = cmd_catalog_open(&p.catalog, e->storage);
    for (uint32_t shard = 0; shard < cmd_catalog_shards(&p.catalog) && err == MESH_OK; shard++) {
        err = expire_shard(&p, shard);
    }
    cmd_catalog_close(&p.catalog);
    if (err == MESH_OK) {
        err = cmd_config_copy_expire(e->storage, e->oldest_ms);
    }
    return err;
}
