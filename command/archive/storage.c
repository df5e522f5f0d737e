/* Runs the requests of an archive as jobs of the directory and bucket code in store/cold_io. */
#include "command/archive/storage.h"

#include <errno.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/node/account.h"
#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/text/utf8.h"
#include "store/cold_io/cold_dir.h"
#include "store/cold_io/cold_s3.h"

#define RETRY_MS 250
#define RETRY_MAX_MS 5000
#define GIVE_UP_CHECK_MS 50
#define WARNING_MS 30000 /* between two warnings of a process */

struct cmd_storage {
    char location[2 * MESH_SETTING_MAX + 2], key_file[MESH_SETTING_MAX + 1];
    store_cold_s3 bucket;
    mesh_s3_client *client; /* NULL for a directory */
    const atomic_bool *give_up;
    bool is_patient;
    cmd_backup_space space;
    cmd_seal_key key;
    mesh_buf sealed, plain;
    char why[MESH_FILE_PATH];
};

cmd_storage *cmd_storage_new(const mesh_conf *conf, const atomic_bool *give_up)
{
    static const atomic_bool never;
    cmd_storage *s = mesh_alloc(sizeof *s);
    const char *url = mesh_conf_str(conf, "backup.s3_url"), *prefix = mesh_conf_str(conf, "backup.s3_prefix");
    snprintf(s->key_file, sizeof s->key_file, "%s", mesh_conf_str(conf, "backup.key_file"));
    if (url[0] == '\0') {
        snprintf(s->location, sizeof s->location, "%s", mesh_conf_str(conf, "backup.dir"));
        return s;
    }
    snprintf(s->location, sizeof s->location, "%s%s%s", url, prefix[0] != '\0' ? "/" : "", prefix);
    store_cold_s3_init(&s->bucket, conf, "backup");
    s->give_up = give_up != NULL ? give_up : &never;
    s->client = mesh_s3_client_new(&s->bucket.s3, s->give_up);
    return s;
}

cmd_storage *cmd_storage_clone(const cmd_storage *from, const atomic_bool *give_up)
{
    cmd_storage *s = mesh_alloc(sizeof *s);
    memcpy(s->location, from->location, sizeof s->location);
    memcpy(s->key_file, from->key_file, sizeof s->key_file);
    s->key = from->key;
    s->is_patient = from->is_patient;
    s->give_up = give_up;
    if (from->client != NULL) {
        s->bucket = from->bucket;
        s->bucket.s3.url = s->bucket.url;
        s->bucket.s3.ca_file = s->bucket.ca_file;
        s->client = mesh_s3_client_new(&s->bucket.s3, give_up);
    }
    return s;
}

void cmd_storage_be_patient(cmd_storage *s)
{
    s->is_patient = true;
}

void cmd_storage_destroy(cmd_storage **storage_p)
{
    cmd_storage *s = *storage_p;
    if (s != NULL) {
        mesh_s3_client_destroy(&s->client);
        mesh_buf_fini(&s->sealed);
        mesh_buf_fini(&s->plain);
        sodium_memzero(&s->key, sizeof s->key);
        free(s);
        *storage_p = NULL;
    }
}

const char *cmd_storage_location(const cmd_storage *s)
{
    return s->location;
}

const char *cmd_storage_why(const cmd_storage *s)
{
    return s->why;
}

mesh_err cmd_storage_fail(cmd_storage *s, mesh_err err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(s->why, sizeof s->why, format, args);
    va_end(args);
    return err;
}

void cmd_storage_protect(cmd_storage *s, cmd_backup_space space)
{
    s->space = space;
}

mesh_err cmd_storage_read_key(cmd_storage *s)
{
    cmd_account_begin_read();
    const mesh_err err = cmd_seal_key_read(s->key_file, &s->key);
    cmd_account_end_read();
    if (err == MESH_OK) {
        return err;
    }
    return cmd_storage_fail(s, MESH_IO, "%s: %s", s->key_file,
                            err == MESH_MALFORMED ? CMD_SEAL_KEY_RULE : mesh_permission_strerror(s->key_file));
}

const cmd_seal_key *cmd_storage_key(const cmd_storage *s)
{
    return &s->key;
}

static void warn_of_retry(const store_cold_job *job, mesh_ms left_ms)
{
    static _Atomic mesh_ms quiet_until;
    const mesh_ms now = mesh_clock_now().mono;
    mesh_ms until = atomic_load(&quiet_until);
    if (now >= until && atomic_compare_exchange_strong(&quiet_until, &until, now + WARNING_MS)) {
        fprintf(stderr, "parley: warning: %s; retrying for up to %d s\n", job->why, (int)((left_ms + 999) / 1000));
    }
}

static void run_in_bucket(const cmd_storage *s, store_cold_job *job)
{
    store_cold_s3_run(&s->bucket, s->client, job);
    mesh_ms failed_at = mesh_clock_now().mono;
    for (size_t retries = 0; s->is_patient && job->err == MESH_IO && job->is_transient; retries++) {
        const mesh_ms left_ms = failed_at + CMD_STORAGE_PATIENCE_MS - mesh_clock_now().mono;
        if (left_ms <= 0 || atomic_load(s->give_up)) {
            return;
        }
        warn_of_retry(job, left_ms);
        const mesh_ms retry_at = mesh_clock_now().mono + mesh_backoff(RETRY_MS, RETRY_MAX_MS, retries);
        while (mesh_clock_now().mono < retry_at && !atomic_load(s->give_up)) {
            usleep(GIVE_UP_CHECK_MS * 1000);
        }
        const size_t size_before = job->data.size;
        job->err = MESH_OK;
        job->is_transient = false;
        store_cold_s3_run(&s->bucket, s->client, job);
        if (job->data.size > size_before) { /* a listing has advanced */
            failed_at = mesh_clock_now().mono;
        }
    }
}

/* The job's data is `data`, which keeps its memory from call to call. */
static mesh_err run(cmd_storage *s, store_cold_job_op op, const char *name, size_t size, mesh_buf *data)
{
    store_cold_job job = { .op = op, .keeps_drafts = cmd_account_lacks_reads(), .size = size, .data = *data };
    job.list_max = CMD_STORAGE_LIST_MAX;
    snprintf(job.name, sizeof job.name, "%s", name);
    if (op == STORE_COLD_GET || op == STORE_COLD_LIST) {
        cmd_account_begin_read();
    }
    if (s->client != NULL) {
        run_in_bucket(s, &job);
    } else {
        store_cold_dir_run(s->location, s->location, &job);
    }
    cmd_account_end_read();
    *data = job.data;
    if (job.err == MESH_IO && s->client == NULL && errno == EACCES) {
        char path[MESH_FILE_PATH];
        mesh_utf8_format(path, sizeof path, "%s/%s", s->location, name);
        return cmd_storage_fail(s, MESH_IO, "%s: %s", path, mesh_permission_strerror(path));
    }
    if (job.err == MESH_NOT_FOUND) {
        return cmd_storage_fail(s, job.err, "%s is missing", name);
    }
    return job.err == MESH_OK ? MESH_OK : cmd_storage_fail(s, MESH_IO, "%s", store_cold_job_why(&job));
}

mesh_err cmd_storage_put(cmd_storage *s, const char *name, mesh_slice plain)
{
    const bool is_small = strchr(name, '/') == NULL; /* such as the owner object, which only replaces itself */
    if (s->client == NULL && !is_small && cmd_backup_space_is_short(&s->space, s->location, plain.size)) {
        return cmd_storage_fail(s, MESH_IO, "%s is on the disk of a store, which needs the remaining space",
                                s->location);
    }
    cmd_seal(&s->key, name, plain, &s->sealed);
    return run(s, STORE_COLD_PUT, name, 0, &s->sealed);
}

mesh_err cmd_storage_put_message(cmd_storage *s, const char *name, const void *header, mesh_slice body)
{
    mesh_buf plain = { 0 };
    store_archive_object_pack(header, body, &plain);
    const mesh_err err = cmd_storage_put(s, name, mesh_buf_slice(&plain));
    mesh_buf_fini(&plain);
    return err;
}

mesh_err cmd_storage_get(cmd_storage *s, const char *name, mesh_slice *plain_p)
{
    mesh_buf_clear(&s->sealed);
    mesh_err err = run(s, STORE_COLD_GET, name, STORE_ARCHIVE_OBJECT_MAX + CMD_SEAL_OVERHEAD, &s->sealed);
    if (err != MESH_OK) {
        return err;
    }
    err = cmd_seal_open(&s->key, name, mesh_buf_slice(&s->sealed), &s->plain);
    *plain_p = mesh_buf_slice(&s->plain);
    switch (err) {
    case MESH_OK:
        return err;
    case MESH_DENIED:
        return cmd_storage_fail(s, err, "%s was not encrypted with the key in %s", name, s->key_file);
    case MESH_UNSUPPORTED:
        return cmd_storage_fail(s, MESH_CORRUPT, "%s was altered, or written by a later release", name);
    default:
        return cmd_storage_fail(s, MESH_CORRUPT, "%s is truncated or altered, or is a copy of another object", name);
    }
}

mesh_err cmd_storage_get_message(cmd_storage *s, const char *name, const ProtobufCMessageDescriptor *desc,
                                 mesh_arena *arena, void *header_p, mesh_slice *body_p)
{
    mesh_slice plain;
    const mesh_err err = cmd_storage_get(s, name, &plain);
    if (err == MESH_OK && store_archive_object_unpack(plain, desc, arena, header_p, body_p) != MESH_OK) {
        return cmd_storage_fail(s, MESH_CORRUPT, "%s has an invalid header", name);
    }
    return err;
}

mesh_err cmd_storage_probe(cmd_storage *s, const char *name)
{
    mesh_buf_clear(&s->sealed);
    return run(s, STORE_COLD_GET, name, 1, &s->sealed);
}

mesh_err cmd_storage_delete(cmd_storage *s, const char *name)
{
    return run(s, STORE_COLD_DELETE, name, 0, &s->sealed);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const store_cold_object *)a)->name, ((const store_cold_object *)b)->name);
}

mesh_err cmd_storage_list(cmd_storage *s, const char *dir, cmd_storage_listing *listing)
{
    mesh_buf data = { 0 };
    const mesh_err err = run(s, STORE_COLD_LIST, dir, 0, &data);
    if (err != MESH_OK) {
        mesh_buf_fini(&data);
        *listing = (cmd_storage_listing){ 0 };
        return MESH_IO;
    }
    *listing = (cmd_storage_listing){ (store_cold_object *)(void *)data.data, data.size / sizeof *listing->objects };
    if (listing->n > 1) {
        qsort(listing->objects, listing->n, sizeof *listing->objects, by_name);
    }
    return MESH_OK;
}

mesh_err cmd_storage_delete_dir(cmd_storage *s, const char *dir)
{
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(s, dir, &listing);
    for (size_t i = 0; i < listing.n && err == MESH_OK; i++) {
        err = cmd_storage_delete(s, listing.objects[i].name);
    }
    free(listing.objects);
    if (err == MESH_OK && s->client == NULL) {
        char path[MESH_FILE_PATH];
        mesh_utf8_format(path, sizeof path, "%s/%s", s->location, dir);
        (void)rmdir(path);
    }
    return err;
}
