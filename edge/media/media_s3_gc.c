/* Garbage collection for an S3-compatible bucket.
 *
 * A sweep reads the stored cursor, lists the next objects, deletes expired and unreferenced files, collects the
 * references to check, and saves the cursor. */
#include "edge/media/media_s3_gc.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/media/media_s3_client.h"
#include "edge/media/media_s3_list.h"
#include "mesh/alloc.h"

#define SIGNATURE_S 300 /* lifetime of a request signature in seconds, allowing for clock skew */

struct edge_media_s3_gc {
    const edge_media_s3 *s3;
    bool is_cleaned;
    mesh_ms keep_ms;
    atomic_bool give_up;
    /* HTTP clients for recording references and for sweeping, which run in separate threads */
    edge_media_s3_client *marks, *sweeps;
    long status;   /* HTTP status of the last failed request in this sweep, or 200 */
    mesh_buf gone; /* NUL-terminated IDs of this sweep's files that have a ".gone" marker */
};

/* ---- requests ---- */

static void put_url(const edge_media_s3_gc *b, const char *method, const char *name, const char *list,
                    const char *after, mesh_buf *url)
{
    const edge_media_s3_request request = { .method = method,
                                            .name = name,
                                            .wall = mesh_clock_now().wall,
                                            .seconds = SIGNATURE_S,
                                            .list = list,
                                            .list_after = after };
    mesh_buf_clear(url);
    edge_media_s3_put_url(b->s3, &request, url);
    mesh_buf_put(url, "", 1);
}

/* Sends one request of a sweep and returns the HTTP status. `body` is NULL except for PUT. */
static long send_request(edge_media_s3_gc *b, edge_media_call *call, const char *method, const char *name,
                         const char *body)
{
    call->method = method;
    call->body = body;
    put_url(b, method, name, NULL, NULL, &call->url);
    edge_media_s3_client_run(b->sweeps, call, 1);
    if (call->status / 100 != 2 && call->status != 404) {
        b->status = call->status;
    }
    return call->status;
}

static bool put(edge_media_s3_gc *b, const char *name, const char *body)
{
    edge_media_call call = { 0 };
    bool good = send_request(b, &call, "PUT", name, body) / 100 == 2;
    edge_media_call_fini(&call);
    return good;
}

static bool drop(edge_media_s3_gc *b, const char *name)
{
    edge_media_call call = { 0 };
    long status = send_request(b, &call, "DELETE", name, NULL);
    edge_media_call_fini(&call);
    return status / 100 == 2 || status == 404;
}

/* Lists the objects that start with `prefix` and sort after `after` into call->answer. Returns false on failure. */
static bool list(edge_media_s3_gc *b, const char *prefix, const char *after, edge_media_call *call)
{
    call->method = "GET";
    put_url(b, "GET", "", prefix, after, &call->url);
    edge_media_s3_client_run(b->sweeps, call, 1);
    b->status = call->status == 200 ? b->status : call->status;
    return call->status == 200;
}

/* ---- recording references ---- */

void edge_media_s3_gc_mark(edge_media_s3_gc *b, const edge_media_named *named, size_t n, mesh_err *errs)
{
    edge_media_call *calls = mesh_alloc(n * sizeof *calls);
    for (size_t i = 0; i < n; i++) {
        char name[EDGE_MEDIA_OBJECT_SIZE];
        edge_media_s3_list_put_use(&named[i].use, name);
        calls[i].method = "PUT";
        calls[i].body = "";
        put_url(b, "PUT", name, NULL, NULL, &calls[i].url);
    }
    edge_media_s3_client_run(b->marks, calls, n);
    for (size_t i = 0; i < n; i++) {
        errs[i] = calls[i].status / 100 == 2 ? MESH_OK : MESH_IO;
        edge_media_call_fini(&calls[i]);
    }
    free(calls);
}

/* ---- one file ---- */

static edge_media_retention decide_retention(const edge_media_s3_gc *b, const edge_media_metadata *file, mesh_ms wall)
{
    bool is_noted = edge_media_id_is_cleaned(file->id) || edge_media_id_is_old(file->id, b->keep_ms, wall);
    return is_noted ? edge_media_retention_classify(file, b->keep_ms, wall) : EDGE_MEDIA_RETENTION_KEEP;
}

/* Lists the objects of one file. Returns false if the request fails or finds none. */
static bool list_file(edge_media_s3_gc *b, const char *id, edge_media_call *call, edge_media_metadata *file)
{
    char name[EDGE_MEDIA_OBJECT_SIZE];
    *file = (edge_media_metadata){ 0 };
    if (!list(b, id, "", call)) {
        return false;
    }
    for (mesh_slice xml = mesh_buf_slice(&call->response); edge_media_s3_list_next(&xml, name);) {
        (void)edge_media_s3_list_add(file, name);
    }
    return file->id[0] != '\0';
}

/* Deletes the objects of the file `id` whose names start with the ID followed by `note`. An empty `note` deletes the
 * file and all its marker objects. `listing` is the bucket's listing of the file's objects, starting with the file
 * itself. */
static bool drop_all(edge_media_s3_gc *b, edge_media_call *listing, const char *id, const char *note)
{
    char name[EDGE_MEDIA_OBJECT_SIZE] = "";
    edge_media_metadata own = { 0 }; /* used to check that each listed object really belongs to this file */
    bool good = edge_media_s3_list_add(&own, id);
    for (bool has_more = true; good && has_more;) {
        mesh_slice xml = mesh_buf_slice(&listing->response);
        has_more = edge_media_s3_list_is_truncated(xml);
        while (good && edge_media_s3_list_next(&xml, name)) {
            if (edge_media_s3_list_add(&own, name) && strncmp(name + EDGE_MEDIA_ID, note, strlen(note)) == 0) {
                good = drop(b, name);
            }
        }
        mesh_buf_clear(&listing->response);
        good = good && (!has_more || list(b, id, name, listing));
    }
    return good;
}

static bool delete_if_expired(edge_media_s3_gc *b, const char *id, mesh_ms wall)
{
    edge_media_call call = { 0 };
    edge_media_metadata file;
    bool gone = list_file(b, id, &call, &file) && decide_retention(b, &file, wall) == EDGE_MEDIA_RETENTION_DELETE &&
                drop_all(b, &call, id, "") && file.exists;
    edge_media_call_fini(&call);
    return gone;
}

void edge_media_s3_gc_read(edge_media_s3_gc *b, const edge_media_use *last, edge_media_metadata *file)
{
    edge_media_call call = { 0 };
    char prefix[EDGE_MEDIA_ID + 8], name[EDGE_MEDIA_OBJECT_SIZE];
    snprintf(prefix, sizeof prefix, "%s.named.", last->id);
    edge_media_s3_list_put_use(last, name);
    *file = (edge_media_metadata){ 0 };
    file->is_unreadable = !list(b, prefix, name, &call);
    for (mesh_slice xml = mesh_buf_slice(&call.response); edge_media_s3_list_next(&xml, name);) {
        (void)edge_media_s3_list_add(file, name);
    }
    edge_media_call_fini(&call);
}

bool edge_media_s3_gc_settle(edge_media_s3_gc *b, const char *id, bool is_used, mesh_ms wall)
{
    if (is_used && (b->gone.size == 0 || memmem(b->gone.data, b->gone.size, id, EDGE_MEDIA_ID + 1) == NULL)) {
        return false; /* the file is in use and has no ".gone" marker to remove */
    }
    edge_media_call call = { 0 };
    edge_media_metadata file;
    char name[EDGE_MEDIA_OBJECT_SIZE];
    bool deleted = false;
    /* if the file is missing, another edge is deleting it */
    bool known = list_file(b, id, &call, &file) && file.exists;
    edge_media_found found =
        known ? edge_media_retention_decide(file.unreferenced_at, is_used, wall) : EDGE_MEDIA_UNCHANGED;
    if (found == EDGE_MEDIA_FORGET_GONE) {
        (void)drop_all(b, &call, id, ".gone.");
    } else if (found == EDGE_MEDIA_NOTE_GONE) {
        edge_media_s3_list_put_gone(id, wall, name);
        (void)put(b, name, "");
    } else if (found == EDGE_MEDIA_DELETE) {
        deleted = drop_all(b, &call, id, "");
    }
    edge_media_call_fini(&call);
    return deleted;
}

/* ---- sweep ---- */

typedef struct sweep {
    edge_media_s3_gc *b;
    mesh_ms wall;
    edge_media_use *uses;
    size_t n_uses, max;
    size_t deleted;
    mesh_ms begun;                      /* start time of the current full scan */
    char after[EDGE_MEDIA_OBJECT_SIZE]; /* the last object scanned; empty after a completed scan */
} sweep;

static bool read_cursor(sweep *s)
{
    edge_media_call call = { 0 };
    long status = send_request(s->b, &call, "GET", EDGE_MEDIA_S3_GC_CURSOR, NULL);
    mesh_buf_put(&call.response, "", 1);
    if (status == 200) {
        char *rest = NULL;
        s->begun = (mesh_ms)strtoll((const char *)call.response.data, &rest, 10);
        snprintf(s->after, sizeof s->after, "%s", *rest == ' ' ? rest + 1 : "");
    }
    edge_media_call_fini(&call);
    return status == 200 || status == 404;
}

static void save_cursor(const sweep *s)
{
    char text[EDGE_MEDIA_OBJECT_SIZE + 24];
    snprintf(text, sizeof text, "%" PRId64 " %s", (int64_t)s->begun, s->after);
    (void)put(s->b, EDGE_MEDIA_S3_GC_CURSOR, text);
}

/* Processes one file. Returns false if its references do not fit in the batch, which leaves it for the next sweep. */
static bool scan_file(sweep *s, const edge_media_metadata *file)
{
    edge_media_retention is = file->id[0] != '\0' ? decide_retention(s->b, file, s->wall) : EDGE_MEDIA_RETENTION_KEEP;
    if (is == EDGE_MEDIA_RETENTION_DELETE) {
        s->deleted += delete_if_expired(s->b, file->id, s->wall);
    } else if (is == EDGE_MEDIA_RETENTION_CHECK) {
        if (s->n_uses + file->n_uses > s->max) {
            return false;
        }
        memcpy(s->uses + s->n_uses, file->uses, file->n_uses * sizeof *file->uses);
        s->n_uses += file->n_uses;
        mesh_buf_put(&s->b->gone, file->id, file->unreferenced_at > 0 ? sizeof file->id : 0);
    }
    return true;
}

/* Processes one page of the bucket listing. The objects of the last file on the page may continue on the next page, so
 * the cursor stops before that file, unless its objects fill the whole page. Returns false if the sweep should stop. */
static bool scan_page(sweep *s, mesh_slice xml)
{
    edge_media_metadata file = { 0 };
    char name[EDGE_MEDIA_OBJECT_SIZE], last[EDGE_MEDIA_OBJECT_SIZE] = "";
    const bool has_more = edge_media_s3_list_is_truncated(xml);
    bool has_ended = false; /* the page has all remaining objects of at least one file */
    while (edge_media_s3_list_next(&xml, name)) {
        if (!edge_media_s3_list_add(&file, name)) {
            if (!scan_file(s, &file)) {
                return false;
            }
            has_ended = true;
            memcpy(s->after, last, sizeof last);
            file = (edge_media_metadata){ 0 };
            (void)edge_media_s3_list_add(&file, name);
        }
        memcpy(last, name, sizeof last);
    }
    if ((!has_more || !has_ended) && !scan_file(s, &file)) {
        return false;
    }
    if (!has_more) {
        s->after[0] = '\0';
    } else if (!has_ended) {
        snprintf(s->after, sizeof s->after, "%s~", file.id);
    }
    return has_more;
}

size_t edge_media_s3_gc_sweep(edge_media_s3_gc *b, mesh_ms wall, edge_media_use *uses, size_t max, size_t *deleted,
                              long *status)
{
    sweep s = { .b = b, .wall = wall, .uses = uses, .max = max };
    edge_media_call call = { 0 };
    b->status = 200;
    mesh_buf_clear(&b->gone);
    bool has_more = read_cursor(&s) && (s.after[0] != '\0' || wall - s.begun >= EDGE_MEDIA_CHECK_MS);
    if (has_more) {
        bool listed = false;
        s.begun = s.after[0] == '\0' ? wall : s.begun;
        for (int i = 0; i < EDGE_MEDIA_S3_GC_PAGES && has_more; i++) {
            mesh_buf_clear(&call.response);
            has_more = list(b, "", s.after, &call);
            listed = listed || has_more;
            has_more = has_more && scan_page(&s, mesh_buf_slice(&call.response));
        }
        if (listed) {
            save_cursor(&s);
        }
    }
    edge_media_call_fini(&call);
    *deleted = s.deleted;
    *status = b->status;
    return s.n_uses;
}

/* ---- lifecycle ---- */

edge_media_s3_gc *edge_media_s3_gc_new(const edge_media_s3 *s3, bool is_cleaned, mesh_ms keep_ms)
{
    edge_media_s3_gc *b = mesh_alloc(sizeof *b);
    b->s3 = s3;
    b->is_cleaned = is_cleaned;
    b->keep_ms = keep_ms;
    b->marks = edge_media_s3_client_new(&b->give_up);
    b->sweeps = edge_media_s3_client_new(&b->give_up);
    return b;
}

void edge_media_s3_gc_abort(edge_media_s3_gc *b)
{
    atomic_store(&b->give_up, true);
}

bool edge_media_s3_gc_is_cleaned(const edge_media_s3_gc *b)
{
    return b->is_cleaned;
}

void edge_media_s3_gc_destroy(edge_media_s3_gc **b_p)
{
    edge_media_s3_gc *b = *b_p;
    if (b != NULL) {
        edge_media_s3_client_destroy(&b->marks);
        edge_media_s3_client_destroy(&b->sweeps);
        mesh_buf_fini(&b->gone);
        free(b);
        *b_p = NULL;
    }
}
