/* The state machine of the archiver's main thread. An attempt starts in UNREADABLE, EMPTY, STANDBY or PROVING.
 *
 *   from                            to            when
 *   EMPTY                           PROVING       no shard has had an archive, and backup.create allows a new one
 *   EMPTY                           UNREADABLE    the leaders have responded, and either of these is false
 *   PROVING                         WRITING       the leaders have shown that the cluster continues the archive
 *   PROVING, STANDBY, WRITING,      FOREIGN       a shard contradicts the archive
 *     LAST_LOG
 *   PROVING, STANDBY                ADOPTING      likewise, but the shard was restored from the archive's present end
 *   ADOPTING                        LEAVING       the archive is adopted, which the next attempt finds
 *   ADOPTING                        STANDBY,      the lease has not ended, the archive has changed, or it has failed
 *                                   FOREIGN,
 *                                   UNREADABLE
 *   UNREADABLE, STANDBY, FOREIGN    LEAVING       it is time to retry, the config has changed, or the archiver stops
 *   ADOPTING                        LEAVING       the config has changed, or the archiver stops
 *   EMPTY                           LEAVING       likewise, but a stop waits for the leaders while it can
 *   PROVING                         LEAVING       the config has changed, or a stop cannot wait for the leaders
 *   WRITING                         LAST_LOG      the archiver stops
 *   WRITING                         FLUSHING      the config has changed, or the stores are gone
 *   LAST_LOG                        LAST_FILES    every shard's log is stored
 *   LAST_FILES                      LEAVING       the files and the config are stored
 *   LAST_LOG, LAST_FILES            LEAVING       the time for stopping has run out
 *   FLUSHING                        LEAVING       all that was read is stored, or after FLUSH_MS
 *   WRITING, LAST_*, FLUSHING       LEAVING       the session has lost the lease
 *   LEAVING                         ENDED         the lease is released or was never held, or after LEAVE_MS */
#include "command/archive/attempt.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "command/archive/adopt.h"
#include "command/archive/session.h"
#include "command/node/archive_child.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"

#define IDLE_FLUSH_MS (5 * 60 * 1000)
#define FIRST_FLUSH_MS 1000
#define CONF_POLL_MS 1000
#define RETRY_MIN_MS 2000
#define VERDICT_MS 30000 /* a shipper needs many responses to rule out a deposed leader */
#define FLUSH_MS 3000
#define LEAVE_MS 1500
#define PROBLEM(name) MESH__ARCHIVE_PROBLEM__ARCHIVE_##name

typedef enum attempt_state {
    UNREADABLE, /* the archive or its key cannot be read, so there is no session */
    EMPTY,      /* the location is empty, which it also is without its volume; waits for the leaders */
    STANDBY,    /* another archiver has the lease */
    FOREIGN,    /* the archive has another history */
    ADOPTING,   /* waits until all shards have leaders, and have reconciled */
    PROVING,    /* waits for the leaders */
    WRITING,
    LAST_LOG,   /* reads and stores the log up to the moment of the stop */
    LAST_FILES, /* copies the files and the config once more */
    FLUSHING,   /* stores what has been read, and reads no more */
    LEAVING,    /* releases the lease, so that the next archiver need not wait */
    ENDED
} attempt_state;

typedef struct attempt {
    cmd_source *source;
    cmd_attempt_context *context;
    attempt_state state;
    mesh_ms until;         /* the state's timeout, if it has one */
    cmd_attempt_next next; /* EXIT once it is certain that no attempt follows */
    cmd_session *session;
    bool is_empty; /* the archive had no history when the attempt began */
    mesh_ms flush_at, flushed_at, conf_at;
    char why[MESH_FILE_PATH];              /* with EMPTY: the error to log if no archive may start */
    uint64_t renewed_for_ms;               /* the damage for which new bases were requested */
    uint64_t fingerprints[MESH_NODES_MAX]; /* of the archive when the attempt began, by shard (adopt.h) */
} attempt;

/* ---- logging ---- */

static void log_problem(attempt *a, Mesh__ArchiveProblem problem, const char *why)
{
    if (problem == a->context->logged) {
        return;
    }
    a->context->logged = problem;
    if (problem == PROBLEM(UNWRITABLE) || problem == PROBLEM(EMPTY)) {
        mesh_log(MESH_ERROR, "archive_failed", "reason=%s next=%s", why, "the archiver tries again");
    } else if (problem == PROBLEM(STANDBY)) {
        mesh_log(MESH_WARN, "archive_standby", "next=%s", "another archiver writes to the archive; this one waits");
    } else if (problem == PROBLEM(FOREIGN) && a->context->is_superseded) {
        mesh_log(MESH_ERROR, "archive_foreign", "reason=%s next=%s",
                 "a restored copy of this cluster has adopted the archive",
                 "nothing is archived; to keep this cluster, stop the copy and run `parley archive adopt`");
    } else if (problem == PROBLEM(FOREIGN)) {
        mesh_log(MESH_ERROR, "archive_foreign", "reason=%s next=%s",
                 "the archive has the history of another cluster, or of another copy of this one",
                 "nothing is archived; if this cluster was restored or salvaged, run `parley archive adopt`");
    }
}

static void log_incomplete(const char *what)
{
    mesh_log(MESH_WARN, "archive_incomplete", "what=%s next=%s", what, CMD_ARCHIVE_CHILD_ADVICE);
}

static void log_unfinished_shards(const attempt *a)
{
    for (size_t i = 0; i < a->source->n_shards; i++) {
        const store_shipper *shipper = a->source->shippers[i];
        const store_shipper_state *archived = store_shipper_archived(shipper);
        const Mesh__TailSource *leader = store_shipper_source(shipper);
        const uint64_t applied = leader != NULL ? leader->applied : 0;
        if (!store_shipper_has_finished(shipper)) {
            mesh_log(MESH_WARN, "archive_incomplete",
                     "what=%s shard=%zu archived_ms=%" PRIu64 " entries=%" PRIu64 " next=%s",
                     store_shipper_has_base(shipper) ? "the end of the log" : "the base and the log", i,
                     archived->through_ms, applied - mesh_min(archived->index, applied), CMD_ARCHIVE_CHILD_ADVICE);
        }
    }
}

/* Logs what the archive lacks, if the last attempt leaves in its current state. */
static void log_result(const attempt *a)
{
    static const char *const lacks[ENDED] = {
        [UNREADABLE] = "all recent changes, because the archive cannot be read",
        [EMPTY] = "everything, because the archive is empty and a shard has no leader",
        [STANDBY] = "all recent changes, unless the archiver that holds the archive stores them",
        [FOREIGN] = "everything, because the archive has another history",
        [ADOPTING] = "everything since the restore, because the archive is not adopted yet",
        [PROVING] = "all recent changes, because a shard has no leader",
    };
    if (lacks[a->state] != NULL) {
        log_incomplete(lacks[a->state]);
    } else if (a->state != LAST_FILES) {
        log_unfinished_shards(a);
    } else if (cmd_session_last_pass(a->session) != MESH_OK) {
        log_incomplete("the newest files or the config");
    } else {
        mesh_log(MESH_INFO, "archive_finished", "shards=%zu", a->source->n_shards);
    }
}

/* ---- moving objects ---- */

/* All shards report their time together, because a restore needs a time that all of them have reached. */
static void flush(attempt *a, mesh_ms now)
{
    const cmd_source *s = a->source;
    bool is_due = now - a->flushed_at >= IDLE_FLUSH_MS;
    for (size_t i = 0; i < s->n_shards; i++) {
        is_due |= store_shipper_has_entries(s->shippers[i]) || store_shipper_archived(s->shippers[i])->objects == 0;
    }
    if (is_due) {
        for (size_t i = 0; i < s->n_shards; i++) {
            store_shipper_flush(s->shippers[i]);
        }
        a->flushed_at = now;
    }
    a->flush_at = now + a->session->interval_ms;
}

/* Needs the lock. Returns true if the lane has an object afterwards. */
static bool exchange_lane(cmd_session *s, cmd_session_shard *shard, store_shipper *shipper, store_shipper_lane lane)
{
    cmd_session_upload *upload = &shard->lanes[lane];
    if (upload->is_stored) {
        store_shipper_stored(shipper, lane, &upload->object);
        const store_shipper_state *archived = store_shipper_archived(shipper);
        s->heads_changed |= lane == STORE_SHIPPER_LOG || archived->base_run != shard->head.base_run;
        shard->head = *archived;
        *upload = (cmd_session_upload){ 0 };
    }
    if (upload->object == NULL && (upload->object = store_shipper_take(shipper, lane)) != NULL) {
        if (lane == STORE_SHIPPER_LOG) {
            s->tickets++;
        }
        upload->ticket = s->tickets;
        pthread_cond_broadcast(&s->changed);
    }
    return upload->object != NULL;
}

/* Moves objects and reports between the shippers and the session. Returns true while log objects are on their way. */
static bool exchange(attempt *a)
{
    cmd_session *s = a->session;
    bool is_uploading = false;
    pthread_mutex_lock(&s->lock);
    const Mesh__ArchiveProblem problem = cmd_session_problem(s);
    const mesh_ms review_age_ms = s->review_began_at != 0 ? mesh_clock_now().mono - s->review_began_at : 0;
    s->owns[CMD_MIRROR_COLD] = true;
    for (size_t i = 0; i < s->n_shards; i++) {
        store_shipper *shipper = a->source->shippers[i];
        const Mesh__TailSource *leader = store_shipper_source(shipper);
        is_uploading |= exchange_lane(s, &s->shards[i], shipper, STORE_SHIPPER_LOG);
        (void)exchange_lane(s, &s->shards[i], shipper, STORE_SHIPPER_BASE);
        store_shipper_report_superseded(shipper, false);
        store_shipper_report(shipper, problem, cmd_session_files_ms(s));
        store_shipper_report_review(shipper, (uint64_t)mesh_later(review_age_ms, s->review_took_ms));
        if (s->damage_ms != a->renewed_for_ms) {
            store_shipper_renew_base(shipper, s->damage_ms);
        }
        s->owns[CMD_MIRROR_COLD] &= leader != NULL && leader->owns_cold;
        if (i == 0) {
            s->owns[CMD_MIRROR_MEDIA] = leader != NULL && leader->owns_media;
        }
    }
    a->renewed_for_ms = s->damage_ms;
    pthread_mutex_unlock(&s->lock);
    return is_uploading;
}

/* ---- transitions ---- */

static void enter(attempt *a, attempt_state state, mesh_ms until)
{
    a->state = state;
    a->until = until;
}

static mesh_ms retry_time(const attempt *a, mesh_ms now)
{
    return now + mesh_later(mesh_conf_int(a->source->conf, "backup.interval_s") * 1000, RETRY_MIN_MS);
}

static cmd_attempt_stop stop_of(const attempt *a)
{
    return atomic_load(&a->context->stop);
}

static void leave(attempt *a, mesh_ms now)
{
    if (a->next == CMD_ATTEMPT_EXIT && stop_of(a) == CMD_ATTEMPT_FINISH) {
        log_result(a);
    }
    if (a->session != NULL) {
        cmd_session_leave(a->session);
    }
    enter(a, LEAVING, now + LEAVE_MS);
}

/* Decides whether the cluster continues the archive. The previous archiver needs one shard to show that. Any other
 * might run on a clone, and needs all. */
static store_shipper_verdict find_verdict(const attempt *a)
{
    const bool is_trusted = a->session->was_holder;
    bool has_any = false, has_all = true;
    for (size_t i = 0; i < a->source->n_shards; i++) {
        const store_shipper *shipper = a->source->shippers[i];
        const store_shipper_verdict verdict = store_shipper_judge(shipper);
        if (verdict == STORE_SHIPPER_FOREIGN ||
            (!is_trusted && a->state != STANDBY && store_shipper_is_unproven(shipper))) {
            return STORE_SHIPPER_FOREIGN;
        }
        if (a->is_empty || store_shipper_archived(shipper)->run != 0) {
            has_any |= verdict == STORE_SHIPPER_OWN;
            has_all &= verdict == STORE_SHIPPER_OWN;
        }
    }
    return has_any && (has_all || is_trusted || a->is_empty) ? STORE_SHIPPER_OWN : STORE_SHIPPER_UNDECIDED;
}

static bool may_adopt(const attempt *a)
{
    bool has_match = false;
    for (size_t i = 0; i < a->source->n_shards; i++) {
        const Mesh__TailSource *leader = store_shipper_source(a->source->shippers[i]);
        has_match |= leader != NULL && leader->fingerprint == a->fingerprints[i];
    }
    return has_match && (a->state == PROVING || a->state == STANDBY);
}

static void enter_foreign(attempt *a, mesh_ms now)
{
    a->context->is_superseded = false;
    for (size_t i = 0; i < a->source->n_shards; i++) {
        a->context->is_superseded |= store_shipper_is_superseded(a->source->shippers[i]);
    }
    log_problem(a, PROBLEM(FOREIGN), "");
    enter(a, FOREIGN, retry_time(a, now));
}

static void judge(attempt *a, mesh_ms now)
{
    const store_shipper_verdict verdict = find_verdict(a);
    if (verdict == STORE_SHIPPER_FOREIGN && may_adopt(a)) {
        cmd_source_stop_shippers(a->source);
        cmd_source_start_shippers(a->source, NULL);
        enter(a, ADOPTING, MESH_NEVER);
    } else if (verdict == STORE_SHIPPER_FOREIGN) {
        enter_foreign(a, now);
    } else if (verdict == STORE_SHIPPER_OWN && a->state == STANDBY) {
        log_problem(a, PROBLEM(STANDBY), ""); /* not earlier, because it might have turned out to be foreign */
        a->until = mesh_earlier(a->until, retry_time(a, now));
    } else if (verdict == STORE_SHIPPER_OWN && a->state == PROVING) {
        log_problem(a, PROBLEM(FINE), "");
        mesh_log(MESH_INFO, "archive_started", "shards=%zu", a->source->n_shards);
        cmd_session_start(a->session);
        a->context->has_archived = true;
        a->flush_at = now + FIRST_FLUSH_MS;
        enter(a, WRITING, MESH_NEVER);
    }
}

/* Reads where the archive ends, starts the shippers, and enters the first state. */
static void open_archive(attempt *a, bool creates)
{
    cmd_source *s = a->source;
    cmd_catalog catalog = { 0 };
    cmd_storage *storage = cmd_storage_new(s->conf, &a->context->is_overdue);
    store_shipper_state *ends = mesh_alloc(s->n_shards * sizeof *ends);
    mesh_err err = cmd_source_open_archive(s, creates, storage, &catalog);
    const bool is_blank = err == MESH_NOT_FOUND && !creates;
    for (uint32_t shard = 0; shard < s->n_shards && err == MESH_OK; shard++) {
        err = cmd_catalog_find_end(&catalog, shard, &ends[shard]);
        a->fingerprints[shard] = cmd_adopt_fingerprint(catalog.owner, &ends[shard]);
    }
    cmd_source_start_shippers(s, err == MESH_OK ? ends : NULL);
    if (err == MESH_OK) {
        a->session = cmd_session_new(s->saved, mesh_buf_slice(&s->text), s->data, catalog.owner, ends);
        a->is_empty = catalog.n_runs == 0;
    }
    if (is_blank) {
        snprintf(a->why, sizeof a->why, "%s", cmd_storage_why(storage));
        enter(a, EMPTY, retry_time(a, mesh_clock_now().mono));
    } else if (err != MESH_OK) {
        log_problem(a, PROBLEM(UNWRITABLE), cmd_storage_why(storage));
        enter(a, UNREADABLE, retry_time(a, mesh_clock_now().mono));
    } else if (cmd_session_is_held(catalog.owner, a->session->holder)) {
        enter(a, STANDBY, mesh_clock_now().mono + VERDICT_MS);
    } else {
        enter(a, PROVING, MESH_NEVER);
    }
    free(ends);
    cmd_catalog_close(&catalog);
    cmd_storage_destroy(&storage);
}

/* ---- states ---- */

/* A stop ends the wait for a retry, so that one more attempt follows at once. */
static void turn_waiting(attempt *a, mesh_ms now)
{
    const cmd_attempt_stop stop = stop_of(a);
    const bool awaits_leaders = (a->state == PROVING || a->state == EMPTY) && stop == CMD_ATTEMPT_FINISH;
    const bool stops = awaits_leaders ? atomic_load(&a->context->is_overdue) : stop != CMD_ATTEMPT_CONTINUE;
    for (size_t i = 0; i < a->source->n_shards; i++) {
        store_shipper_report(a->source->shippers[i], a->context->logged, 0);
        store_shipper_report_superseded(a->source->shippers[i],
                                        a->context->logged == PROBLEM(FOREIGN) && a->context->is_superseded);
    }
    if (awaits_leaders && stops) {
        a->next = CMD_ATTEMPT_EXIT;
    }
    if (stops || (now >= a->until && !awaits_leaders) || a->next == CMD_ATTEMPT_RELOAD) {
        leave(a, now);
    }
}

/* All shards must respond before a new archive starts, because one that was added or bootstrapped has no mark. */
static void turn_empty(attempt *a, mesh_ms now)
{
    bool has_all = true, was_archived = false;
    for (size_t i = 0; i < a->source->n_shards; i++) {
        const Mesh__TailSource *leader = store_shipper_source(a->source->shippers[i]);
        has_all &= leader != NULL;
        was_archived |= leader != NULL && leader->was_archived;
    }
    const bool may_create =
        !a->context->has_archived && strcmp(mesh_conf_str(a->source->conf, "backup.create"), "on") == 0;
    if (was_archived || (has_all && !may_create)) {
        log_problem(a, was_archived ? PROBLEM(EMPTY) : PROBLEM(UNWRITABLE), a->why);
        enter(a, UNREADABLE, retry_time(a, now));
    } else if (has_all) {
        cmd_source_stop_shippers(a->source);
        open_archive(a, true);
    } else {
        turn_waiting(a, now);
    }
}

static void adopt(attempt *a)
{
    cmd_storage *storage = cmd_storage_new(a->source->conf, &a->context->is_overdue);
    const mesh_err err = cmd_adopt_after_restore(a->source, storage);
    const mesh_ms now = mesh_clock_now().mono;
    if (err == MESH_OK) {
        log_problem(a, PROBLEM(FINE), "");
        mesh_log(MESH_INFO, "archive_adopted", "shards=%zu", a->source->n_shards);
        leave(a, now);
    } else if (err == MESH_AGAIN) {
        log_problem(a, PROBLEM(STANDBY), "");
        enter(a, STANDBY, retry_time(a, now));
    } else if (err == MESH_CONFLICT) {
        enter_foreign(a, now);
    } else {
        log_problem(a, PROBLEM(UNWRITABLE), cmd_storage_why(storage));
        enter(a, UNREADABLE, retry_time(a, now));
    }
    cmd_storage_destroy(&storage);
}

/* The new era at the end of a pause would cause a gap. An archiver that is stopping might not complete its bases. */
static void turn_adopting(attempt *a, mesh_ms now)
{
    bool is_ready = a->next == CMD_ATTEMPT_RETRY && stop_of(a) == CMD_ATTEMPT_CONTINUE;
    for (size_t i = 0; i < a->source->n_shards; i++) {
        const Mesh__TailSource *leader = store_shipper_source(a->source->shippers[i]);
        is_ready &= leader != NULL && !leader->is_paused;
    }
    if (is_ready) {
        adopt(a);
    } else {
        turn_waiting(a, now);
    }
}

static void turn_writing(attempt *a, mesh_ms now)
{
    const cmd_attempt_stop stop = stop_of(a);
    if (now >= a->flush_at) {
        flush(a, now);
    }
    (void)exchange(a);
    if (cmd_session_has_ended(a->session)) {
        leave(a, now);
    } else if (a->next == CMD_ATTEMPT_RELOAD || stop == CMD_ATTEMPT_ABANDON) {
        enter(a, FLUSHING, now + FLUSH_MS);
    } else if (stop == CMD_ATTEMPT_FINISH) {
        for (size_t i = 0; i < a->source->n_shards; i++) {
            store_shipper_finish(a->source->shippers[i]);
        }
        a->next = CMD_ATTEMPT_EXIT;
        enter(a, LAST_LOG, MESH_NEVER);
    }
}

static bool can_finish(const attempt *a)
{
    return !atomic_load(&a->context->is_overdue) && !cmd_session_has_ended(a->session);
}

static void turn_last_log(attempt *a, mesh_ms now)
{
    bool has_finished = true;
    (void)exchange(a);
    for (size_t i = 0; i < a->source->n_shards; i++) {
        has_finished &= store_shipper_has_finished(a->source->shippers[i]);
    }
    if (has_finished) {
        cmd_session_begin_last_pass(a->session);
        enter(a, LAST_FILES, MESH_NEVER);
    } else if (!can_finish(a)) {
        leave(a, now);
    }
}

static void turn_last_files(attempt *a, mesh_ms now)
{
    if (cmd_session_last_pass(a->session) != MESH_AGAIN || !can_finish(a)) {
        leave(a, now);
    }
}

static void turn_flushing(attempt *a, mesh_ms now)
{
    (void)exchange(a); /* frees the lanes, without which a flush cuts nothing */
    flush(a, now);
    if (!exchange(a) || now >= a->until || cmd_session_has_ended(a->session)) {
        leave(a, now);
    }
}

static void turn_leaving(attempt *a, mesh_ms now)
{
    if (a->session == NULL || cmd_session_has_ended(a->session) || now >= a->until) {
        enter(a, ENDED, MESH_NEVER);
    }
}

static const struct {
    void (*turn)(attempt *a, mesh_ms now);
    bool judges; /* the shippers' verdicts can end the state */
    bool ships;  /* the shippers send requests and reports */
    bool idles;  /* it can last, so it saves CPU time while no shipper is busy */
} states[] = {
    [UNREADABLE] = { turn_waiting, .ships = true, .idles = true },
    [EMPTY] = { turn_empty, .ships = true, .idles = true },
    [STANDBY] = { turn_waiting, .judges = true, .ships = true, .idles = true },
    [FOREIGN] = { turn_waiting, .ships = true, .idles = true },
    [ADOPTING] = { turn_adopting, .ships = true, .idles = true },
    [PROVING] = { turn_waiting, .judges = true, .ships = true, .idles = true },
    [WRITING] = { turn_writing, .judges = true, .ships = true, .idles = true },
    [LAST_LOG] = { turn_last_log, .judges = true, .ships = true },
    [LAST_FILES] = { .turn = turn_last_files },
    [FLUSHING] = { .turn = turn_flushing },
    [LEAVING] = { .turn = turn_leaving },
    [ENDED] = { .turn = NULL },
};

/* A config that has changed just before a stop is archived too. */
static void check_conf(attempt *a, mesh_ms now)
{
    if (a->next == CMD_ATTEMPT_RETRY && (now >= a->conf_at || stop_of(a) == CMD_ATTEMPT_FINISH)) {
        a->conf_at = now + CONF_POLL_MS;
        if (cmd_source_has_new_conf(a->source)) {
            a->next = CMD_ATTEMPT_RELOAD;
        }
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    attempt *a = arg;
    check_conf(a, now.mono);
    if (states[a->state].judges) {
        judge(a, now.mono);
    }
    states[a->state].turn(a, now.mono);
    bool is_idle = states[a->state].idles;
    for (size_t i = 0; i < a->source->n_shards && states[a->state].ships; i++) {
        (void)store_shipper_turn(a->source->shippers[i], now, out);
        is_idle &= a->state != WRITING || !store_shipper_is_busy(a->source->shippers[i]);
    }
    cmd_operator_set_idle(a->source->op, is_idle);
    return a->state != ENDED;
}

cmd_attempt_next cmd_attempt_run(cmd_source *source, cmd_attempt_context *context)
{
    attempt a = { .source = source, .context = context };
    a.next = stop_of(&a) == CMD_ATTEMPT_CONTINUE ? CMD_ATTEMPT_RETRY : CMD_ATTEMPT_EXIT;
    open_archive(&a, false);
    cmd_source_run(source, turn, &a);
    if (a.session != NULL) {
        cmd_session_destroy(&a.session);
    }
    cmd_source_stop_shippers(source);
    return stop_of(&a) == CMD_ATTEMPT_ABANDON ? CMD_ATTEMPT_EXIT : a.next;
}
