/* State machine for HTTP file uploads and downloads.
 *
 * A worker thread owns a transfer from the call of uv_queue_work until the callback on_worked runs. At all other times,
 * the event loop owns the transfer. */
#include "edge/http/http_media.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/http/http_tus.h"
#include "edge/media/media_reservations.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/fair_queue.h"
#include "mesh/os/log.h"
#include "mesh/os/stats.h"
#include "mesh/wire/fault.h"

enum { STAT_TRANSFERS, STAT_UPLOADS, STAT_DOWNLOADS, STAT_REFUSED, STATS };

static const mesh_stat_info STAT_INFOS[STATS] = {
    [STAT_TRANSFERS] = { "parley_edge_transfers", "File uploads and downloads in progress.", MESH_GAUGE, NULL },
    [STAT_UPLOADS] = { "parley_edge_uploads_total", "Completed file uploads.", MESH_COUNTER, NULL },
    [STAT_DOWNLOADS] = { "parley_edge_downloads_total", "Completed downloads of a file or a range.", MESH_COUNTER,
                         NULL },
    [STAT_REFUSED] = { "parley_edge_transfers_refused_total", "File requests that got an error response.", MESH_COUNTER,
                       NULL },
};

typedef struct transfer {
    uv_work_t work;
    mesh_io_wait_op step;
    uv_poll_t poll;
    edge_media_conns *set;
    TAILQ_ENTRY(transfer) all;
    mesh_fair_item share; /* waits for a worker thread, or runs in one */
    edge_conn_limit *address;
    edge_http_media_io m;
    edge_media_end end;  /* result of the last I/O step */
    bool is_waiting;     /* waits for its socket */
    bool reserves_space; /* a PUT that has reserved disk space, or is about to */
    mesh_ms deadline;    /* idle timeout; applies while is_waiting is true and in the LINGER stage */
    mesh_buf request;    /* `head` points into this buffer */
    edge_http_head head;
    /* ID of the pending query that asks the store whether the user named in the signed URL is banned; 0 if there is
     * none. The transfer waits for the response until `deadline`. */
    uint64_t check;
    bool is_held; /* a HEAD that waits for a PATCH of the same upload, until `deadline` */
} transfer;

TAILQ_HEAD(transfer_list, transfer);

struct edge_media_conns {
    edge_media_conns_conf conf;
    struct transfer_list all;
    mesh_fair_queue *shares;
    size_t count;
    size_t checking; /* transfers that wait for a ban check */
    size_t held;     /* transfers with is_held */
    bool stopping;
    mesh_ms scan_at;
    mesh_ms job_started_at; /* of the latest job */
    mesh_io_wait dir_wait;
    mesh_stats *stats;
    edge_media_reservations *reservations;
    edge_media_verified *recent;
};

/* ---- worker threads ---- */

static void work(uv_work_t *job)
{
    transfer *t = job->data;
    t->end = edge_http_media_io_work(&t->m);
}

/* ---- event loop: state transitions ---- */

static void on_worked(uv_work_t *job, int status);

static void start_jobs(edge_media_conns *set)
{
    transfer *t;
    while (mesh_fair_queue_running(set->shares) < EDGE_MEDIA_JOBS && (t = mesh_fair_queue_next(set->shares)) != NULL) {
        mesh_fair_queue_set(&t->share, MESH_FAIR_RUNNING);
        set->job_started_at = mesh_clock_now().mono;
        mesh_io_wait_begin(&set->dir_wait, &t->step, set->job_started_at);
        t->work.data = t;
        int rc = uv_queue_work(set->conf.uv, &t->work, work, on_worked);
        assert(rc == 0);
    }
}

static void queue(transfer *t)
{
    t->is_waiting = false;
    mesh_fair_queue_set(&t->share, MESH_FAIR_WAITING);
    start_jobs(t->set);
}

static void move(transfer *t, edge_media_stage stage)
{
    t->m.stage = stage;
    queue(t);
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* Closes the transfer's files (its CLOSE stage) on the event loop thread. This blocks the loop, so it is used only
 * during shutdown. */
static void close_now(transfer *t)
{
    t->m.stage = EDGE_MEDIA_CLOSE;
    (void)edge_http_media_io_work(&t->m);
}

/* Frees a transfer after its CLOSE stage. */
static void end(transfer *t)
{
    edge_media_conns *set = t->set;
    TAILQ_REMOVE(&set->all, t, all);
    mesh_fair_queue_remove(set->shares, &t->share);
    set->count--;
    mesh_buf_fini(&t->request);
    mesh_buf_fini(&t->m.reply);
    uv_close((uv_handle_t *)&t->poll, on_closed); /* stops polling now and frees t later */
    (void)close(t->m.fd);
    set->conf.release(set->conf.release_arg, t->address);
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
    (void)events;
    transfer *t = poll->data;
    uv_poll_stop(poll);
    /* The bytes that arrived before a reset can still be read, and a resumable upload keeps them. */
    status < 0 && t->m.stage != EDGE_MEDIA_RECEIVE ? move(t, EDGE_MEDIA_CLOSE) : queue(t);
}

static void await_socket(transfer *t)
{
    bool reads = t->m.stage == EDGE_MEDIA_RECEIVE || t->m.stage == EDGE_MEDIA_LINGER;
    if (uv_poll_start(&t->poll, reads ? UV_READABLE : UV_WRITABLE, on_socket) != 0) {
        move(t, EDGE_MEDIA_CLOSE);
        return;
    }
    t->is_waiting = true;
    if (t->m.stage != EDGE_MEDIA_LINGER) {
        t->deadline = mesh_clock_now().mono + EDGE_MEDIA_IDLE_MS;
    }
}

static void refuse(transfer *t, uint32_t fault, unsigned status, const char *detail)
{
    mesh_stats_add(t->set->stats, STAT_REFUSED, 1);
    t->reserves_space = false;
    mesh_buf_clear(&t->m.reply);
    edge_http_media_response_put_error(fault, status, detail, &t->head, t->m.file.size, &t->m.reply);
    t->m.span = (edge_media_span){ 0 };
    move(t, EDGE_MEDIA_RESPOND);
}

static void refuse_offset(transfer *t)
{
    refuse(t, FAULT_CONFLICT, 409, "Upload-Offset is not the number of stored bytes; get it with HEAD");
}

static void refuse_as_locked(transfer *t)
{
    refuse(t, FAULT_BUSY, 423, "another request is writing to this upload");
}

static void refuse_by_disk(transfer *t)
{
    if (t->m.is_resumable && t->m.err == MESH_AGAIN) {
        refuse_as_locked(t);
        return;
    }
    if (t->m.is_resumable && t->m.err == MESH_NOT_FOUND) {
        refuse_offset(t);
        return;
    }
    if (t->m.err == MESH_NOT_FOUND) {
        refuse(t, FAULT_NOT_FOUND, 0, "this file has not been uploaded yet, or was deleted");
        return;
    }
    mesh_log(MESH_WARN, "media_failed", "id=%s error=%s", t->m.link.id, mesh_err_name(t->m.err));
    refuse(t, t->m.err == MESH_NO_SPACE ? FAULT_DISK_FULL : FAULT_UNAVAILABLE, 0,
           t->m.err == MESH_CORRUPT ? "this file is damaged, and unavailable until the operator repairs it" : NULL);
}

static void begin_upload(transfer *t)
{
    static const char continue_100[] = "HTTP/1.1 100 Continue\r\n\r\n";
    if (t->head.awaits_continue && t->m.early.size == 0) {
        /* Ask the client to send the body. A failed send is ignored, because the client sends the body anyway after
         * a short wait. */
        (void)send(t->m.fd, continue_100, sizeof continue_100 - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    t->m.span.to = t->m.chunked ? t->m.link.size : t->m.span.from + t->head.length;
    if (t->m.chunked) {
        edge_http_body_open(&t->m.chunks, 0, 0);
    }
    move(t, EDGE_MEDIA_RECEIVE);
}

static void respond_offset(transfer *t, uint64_t offset)
{
    edge_http_tus_put_offset(&t->head, offset, t->m.link.size, &t->m.reply);
    t->m.span = (edge_media_span){ 0 };
    move(t, EDGE_MEDIA_RESPOND);
}

/* Rejects the requests that wait for more of the same resumable upload. Their client has given up on them. */
static void refuse_earlier(const transfer *t)
{
    for (transfer *other = TAILQ_FIRST(&t->set->all); other != NULL; other = TAILQ_NEXT(other, all)) {
        if (other->is_waiting && other->m.is_resumable && other->m.stage == EDGE_MEDIA_RECEIVE &&
            strcmp(other->m.link.id, t->m.link.id) == 0) {
            uv_poll_stop(&other->poll);
            refuse_as_locked(other);
        }
    }
}

static void resume_upload(transfer *t)
{
    if (t->head.method == EDGE_PATCH && t->m.span.from != t->m.offset) {
        refuse_offset(t);
    } else if (t->head.method == EDGE_HEAD || t->m.offset == t->m.link.size) {
        respond_offset(t, t->m.offset);
    } else {
        refuse_earlier(t);
        move(t, EDGE_MEDIA_OPEN);
    }
}

static void end_upload(transfer *t)
{
    t->reserves_space = false;
    if (t->m.span.from == t->m.link.size) {
        mesh_stats_add(t->set->stats, STAT_UPLOADS, 1);
        edge_media_reservations_forget(t->set->reservations, t->m.link.id);
    }
    if (t->m.is_resumable) {
        respond_offset(t, t->m.span.from);
        return;
    }
    edge_http_media_response_put_done(t->head.origin, &t->m.reply);
    t->m.span = (edge_media_span){ 0 };
    move(t, EDGE_MEDIA_RESPOND);
}

static void begin_download(transfer *t)
{
    edge_media_part_of part = edge_http_media_response_span(&t->head, t->m.link.id, t->m.file.size, &t->m.span);
    if (part == EDGE_MEDIA_NOTHING) {
        refuse(t, FAULT_INVALID, 416, "the range starts after the end of the file");
        return;
    }
    edge_http_media_response_put_file(&t->m.link, part, t->m.span, t->m.file.size, t->head.origin, &t->m.reply);
    if (t->head.method == EDGE_HEAD) {
        t->m.span = (edge_media_span){ 0 };
    }
    move(t, part == EDGE_MEDIA_CACHED ? EDGE_MEDIA_RESPOND : EDGE_MEDIA_VERIFY);
}

/* Advances to the next stage after t->m.stage has completed. */
static void advance(transfer *t)
{
    switch (t->m.stage) {
    case EDGE_MEDIA_LOCATE:
        resume_upload(t);
        break;
    case EDGE_MEDIA_OPEN:
        t->m.link.upload ? begin_upload(t) : begin_download(t);
        break;
    case EDGE_MEDIA_RECEIVE:
        move(t, EDGE_MEDIA_FINISH);
        break;
    case EDGE_MEDIA_FINISH:
        end_upload(t);
        break;
    case EDGE_MEDIA_VERIFY:
        move(t, EDGE_MEDIA_RESPOND);
        break;
    case EDGE_MEDIA_RESPOND:
    case EDGE_MEDIA_SEND:
        if (t->m.span.from < t->m.span.to) {
            move(t, EDGE_MEDIA_SEND);
            break;
        }
        mesh_stats_add(t->set->stats, STAT_DOWNLOADS, t->m.stage == EDGE_MEDIA_SEND);
        (void)shutdown(t->m.fd, SHUT_WR);
        t->deadline = mesh_clock_now().mono + EDGE_MEDIA_LINGER_MS;
        move(t, EDGE_MEDIA_LINGER);
        break;
    case EDGE_MEDIA_LINGER:
        move(t, EDGE_MEDIA_CLOSE);
        break;
    case EDGE_MEDIA_CLOSE:
    default:
        end(t);
        break;
    }
}

/* Returns true if a PATCH may have received bytes that it has not written yet. A client that retries at once would
 * otherwise get an outdated offset, and send its next PATCH in vain. */
static bool is_catching_up(const edge_media_conns *set, const char *id)
{
    for (const transfer *t = TAILQ_FIRST(&set->all); t != NULL; t = TAILQ_NEXT(t, all)) {
        if (t->head.method == EDGE_PATCH && !t->is_waiting && t->m.stage <= EDGE_MEDIA_FINISH &&
            strcmp(t->m.link.id, id) == 0) {
            return true;
        }
    }
    return false;
}

static void release(transfer *t)
{
    t->is_held = false;
    t->set->held--;
    move(t, EDGE_MEDIA_LOCATE);
}

/* Releases the HEAD requests that need not wait any longer for the upload `id`. A client can have thousands of them
 * held, so this must not search the transfers once for each. */
static void release_held(edge_media_conns *set, const char *id)
{
    const mesh_ms now = mesh_clock_now().mono;
    const bool is_behind = set->held > 0 && is_catching_up(set, id);
    for (transfer *t = TAILQ_FIRST(&set->all); t != NULL && set->held > 0; t = TAILQ_NEXT(t, all)) {
        if (t->is_held && (!is_behind || now >= t->deadline) && strcmp(t->m.link.id, id) == 0) {
            release(t);
        }
    }
}

static void on_worked(uv_work_t *job, int status)
{
    (void)status;
    transfer *t = job->data;
    edge_media_conns *set = t->set;
    mesh_io_wait_end(&set->dir_wait, &t->step, mesh_clock_now().mono);
    mesh_fair_queue_set(&t->share, MESH_FAIR_IDLE);
    if (t->m.is_resumable && t->m.part.fd >= 0) {
        edge_media_reservations_renew(set->reservations, t->m.link.id, t->m.span.from, mesh_clock_now().mono);
    }
    if (set->stopping) {
        close_now(t);
        end(t);
        return;
    }
    if (t->m.record_changed && set->conf.on_record != NULL) {
        set->conf.on_record(set->conf.release_arg);
    }
    t->m.record_changed = false;
    const bool is_open_patch = t->head.method == EDGE_PATCH && t->m.stage != EDGE_MEDIA_CLOSE; /* CLOSE frees t */
    switch (t->end) {
    case EDGE_MEDIA_DONE:
        advance(t);
        break;
    case EDGE_MEDIA_MORE: {
        bool late = t->m.stage == EDGE_MEDIA_LINGER && mesh_clock_now().mono >= t->deadline;
        late ? move(t, EDGE_MEDIA_CLOSE) : queue(t);
        break;
    }
    case EDGE_MEDIA_WAIT:
        await_socket(t);
        break;
    case EDGE_MEDIA_FAILED:
        refuse_by_disk(t);
        break;
    case EDGE_MEDIA_BAD_BODY:
        refuse(t, FAULT_INVALID, 0,
               "the chunked body must be well-formed and have the size given in the upload request");
        break;
    case EDGE_MEDIA_LOST:
    default:
        move(t, EDGE_MEDIA_CLOSE);
        break;
    }
    if (is_open_patch) {
        release_held(set, t->m.link.id);
    }
    start_jobs(set);
}

/* ---- requests ---- */

static unsigned count_uploads(const edge_media_conns *set, const char *id)
{
    const transfer *t;
    unsigned n = 0;
    TAILQ_FOREACH(t, &set->all, all)
    {
        n += t->reserves_space && strcmp(t->m.link.id, id) == 0;
    }
    return n;
}

/* Asks the store whether the user in the signed URL is banned. Returns true if the query was sent; the transfer must
 * then wait for the response. */
static bool begin_check(transfer *t)
{
    const edge_media_conns_conf *conf = &t->set->conf;
    if (conf->check_user != NULL && mesh_qid_valid(t->m.link.user)) {
        t->check = conf->check_user(conf->release_arg, t->m.link.user);
        t->deadline = mesh_clock_now().mono + EDGE_MEDIA_BAN_CHECK_MS;
        t->set->checking += t->check != 0;
    }
    return t->check != 0;
}

static void begin_transfer(transfer *t)
{
    if (t->m.is_resumable && t->head.method == EDGE_HEAD && is_catching_up(t->set, t->m.link.id)) {
        t->is_held = true;
        t->set->held++;
        t->deadline = mesh_clock_now().mono + EDGE_MEDIA_OFFSET_MS;
    } else {
        move(t, t->m.is_resumable ? EDGE_MEDIA_LOCATE : EDGE_MEDIA_OPEN);
    }
}

static void end_check(transfer *t, bool banned)
{
    t->check = 0;
    t->set->checking--;
    if (banned) {
        refuse(t, FAULT_BANNED, 0, NULL);
    } else {
        begin_transfer(t);
    }
}

bool edge_media_conns_on_response(edge_media_conns *set, const Mesh__Msg *msg)
{
    bool fault = msg->body_case == MESH__MSG__BODY_FAULT;
    if (set == NULL || set->checking == 0 || msg->corr == 0 ||
        (!fault && msg->body_case != MESH__MSG__BODY_BLOCK_LIST)) {
        return false;
    }
    for (transfer *t = TAILQ_FIRST(&set->all); t != NULL; t = TAILQ_NEXT(t, all)) {
        if (t->check == msg->corr) {
            end_check(t, fault && msg->fault->code == FAULT_BANNED);
            return true;
        }
    }
    return false;
}

static bool exceeds_share(const transfer *t, mesh_fair_owner owner)
{
    const edge_media_conns_conf *conf = &t->set->conf;
    return conf->max_transfers != NULL && mesh_qid_valid(t->m.link.user) &&
           mesh_fair_queue_tenant_items(t->set->shares, owner) > conf->max_transfers(conf->release_arg, t->m.link.user);
}

static bool is_suspended(const transfer *t)
{
    const edge_media_conns_conf *conf = &t->set->conf;
    return conf->is_suspended != NULL && conf->is_suspended(conf->release_arg, t->m.link.user);
}

static void validate_request(transfer *t)
{
    const bool is_put = t->head.method == EDGE_PUT, upload = is_put || t->m.is_resumable;
    const char *error = edge_media_signed_url_read(edge_media_key(t->set->conf.media), upload, t->head.path,
                                                   t->head.query, mesh_clock_now().wall, &t->m.link);
    const mesh_fair_owner owner = mesh_fair_queue_owner(t->m.link.user, t->m.link.user);
    mesh_fair_queue_add(t->set->shares, &t->share, owner, t);
    unsigned status = 0;
    if (error == NULL && t->m.is_resumable) {
        status = edge_http_tus_validate(&t->head, t->m.link.size, &t->m.span.from, &error);
    }
    if (error != NULL) {
        refuse(t, status != 0 ? FAULT_INVALID : FAULT_DENIED, status, error);
    } else if (!upload && is_suspended(t)) { /* a client would give up the message of a rejected upload */
        refuse(t, FAULT_SUSPENDED, 0, NULL);
    } else if (is_put && !t->m.chunked && t->head.length != t->m.link.size) {
        refuse(t, FAULT_INVALID, 0, "Content-Length must equal the size given in the upload request");
    } else if (is_put && count_uploads(t->set, t->m.link.id) >= EDGE_MEDIA_UPLOADS_PER_URL) {
        refuse(t, FAULT_BUSY, 0, "too many concurrent uploads to this URL");
    } else if (exceeds_share(t, owner)) {
        refuse(t, FAULT_BUSY, 0, "this tenant has too many concurrent file transfers");
    } else {
        t->reserves_space = is_put;
        if (!begin_check(t)) {
            begin_transfer(t);
        }
    }
}

void edge_media_conns_add(edge_media_conns *set, int fd, edge_conn_limit *address, mesh_slice request)
{
    transfer *t = mesh_alloc(sizeof *t);
    t->set = set;
    t->address = address;
    t->m.dir = edge_media_get_dir(set->conf.media);
    t->m.recent = set->recent;
    t->m.fd = fd;
    t->m.part.fd = t->m.file.fd = -1;
    mesh_buf_put(&t->request, request.data, request.size);
    if (uv_poll_init(set->conf.uv, &t->poll, fd) != 0) {
        (void)close(fd);
        set->conf.release(set->conf.release_arg, address);
        mesh_buf_fini(&t->request);
        free(t);
        return;
    }
    t->poll.data = t;
    TAILQ_INSERT_TAIL(&set->all, t, all);
    set->count++;
    size_t size;
    mesh_err err = edge_http_head_parse(mesh_buf_slice(&t->request), &t->head, &size);
    assert(err == MESH_OK); /* parsing cannot fail: edge/http/http_conn.c has already parsed these bytes */
    t->m.early = (mesh_slice){ t->request.data + size, t->request.size - size };
    t->m.chunked = t->head.body && t->head.length == 0;
    t->m.is_resumable = edge_http_tus_is_request(&t->head);
    validate_request(t);
}

/* ---- lifecycle ---- */

edge_media_conns *edge_media_conns_new(const edge_media_conns_conf *conf)
{
    edge_media_conns *set = mesh_alloc(sizeof *set);
    set->conf = *conf;
    set->stats = mesh_stats_new(STAT_INFOS, STATS);
    set->reservations = edge_media_reservations_new(conf->uv, edge_media_get_dir(conf->media));
    set->recent = edge_media_verified_new();
    TAILQ_INIT(&set->all);
    set->shares = mesh_fair_queue_new(NULL);
    return set;
}

void edge_media_conns_destroy(edge_media_conns **conns_p)
{
    edge_media_conns *set = *conns_p;
    if (set == NULL) {
        return;
    }
    set->stopping = true;
    for (transfer *t = TAILQ_FIRST(&set->all), *after; t != NULL; t = after) {
        after = TAILQ_NEXT(t, all);
        if (t->share.state != MESH_FAIR_RUNNING) {
            close_now(t);
            end(t);
        }
    }
    while (mesh_fair_queue_running(set->shares) > 0) {
        uv_run(set->conf.uv, UV_RUN_ONCE);
    }
    edge_media_reservations_destroy(&set->reservations);
    edge_media_verified_destroy(&set->recent);
    mesh_fair_queue_destroy(&set->shares);
    mesh_stats_destroy(&set->stats);
    free(set);
    *conns_p = NULL;
}

size_t edge_media_conns_count(const edge_media_conns *set)
{
    return set != NULL ? set->count : 0;
}

bool edge_media_conns_are_stuck(const edge_media_conns *set, mesh_ms now)
{
    return set != NULL && mesh_fair_queue_running(set->shares) == EDGE_MEDIA_JOBS &&
           now - set->job_started_at >= EDGE_MEDIA_STUCK_MS;
}

mesh_io_wait *edge_media_conns_dir_wait(edge_media_conns *set)
{
    return set != NULL ? &set->dir_wait : NULL;
}

/* The status is 503 and not 408, because tus clients retry a lost connection and a 5xx status, but not a 408. */
static void time_out(transfer *t)
{
    uv_poll_stop(&t->poll);
    if (t->m.stage == EDGE_MEDIA_RECEIVE) {
        refuse(t, FAULT_UNAVAILABLE, 0, "the upload has timed out, because no data arrived for 30 s; retry it");
    } else {
        move(t, EDGE_MEDIA_CLOSE);
    }
}

static mesh_ms check_deadlines(edge_media_conns *set, mesh_ms now)
{
    if (set->count == 0) {
        return MESH_NEVER;
    }
    if (now < set->scan_at) {
        return set->scan_at;
    }
    for (transfer *t = TAILQ_FIRST(&set->all), *after; t != NULL; t = after) {
        after = TAILQ_NEXT(t, all);
        if (t->check != 0 && now >= t->deadline) {
            end_check(t, false);
        } else if (t->is_held && now >= t->deadline) {
            release(t);
        } else if (t->is_waiting && now >= t->deadline) {
            time_out(t);
        }
    }
    set->scan_at = now + EDGE_MEDIA_SCAN_MS;
    return set->scan_at;
}

mesh_ms edge_media_conns_tick(edge_media_conns *set, mesh_ms now)
{
    if (set == NULL) {
        return MESH_NEVER;
    }
    return mesh_earlier(check_deadlines(set, now), edge_media_reservations_tick(set->reservations, now));
}

void edge_media_conns_print_stats(edge_media_conns *set, const char *node, mesh_buf *out)
{
    if (set != NULL) {
        mesh_stats_set(set->stats, STAT_TRANSFERS, set->count);
        mesh_stats_print(set->stats, node, out);
        mesh_io_wait_print(&set->dir_wait, "parley_edge_media_wait_seconds",
                           "Duration of the longest current or recent operation in media.dir.", node, out);
    }
}
