/* Translates the jobs of cold storage into S3 requests. Each operation returns false on failure. */
#include "store/cold_io/cold_s3.h"

#include <sodium.h>
#include <stdio.h>

#include "mesh/num.h"
#include "mesh/s3/s3_key_file.h"
#include "mesh/s3/s3_list.h"

typedef struct exchange {
    store_cold_job *job;
    mesh_s3_client *client;
    mesh_s3 s3;
    mesh_ms deadline;  /* for all requests of the job */
    mesh_s3_call call; /* the latest request */
} exchange;

/* Returns the HTTP status, or 0 if there was no response. */
static long send_request(exchange *x, mesh_s3_request request)
{
    mesh_time now = mesh_clock_now();
    request.wall = now.wall;
    request.seconds = MESH_S3_CLIENT_SIGNATURE_S;
    mesh_buf_clear(&x->call.url);
    mesh_buf_clear(&x->call.response);
    mesh_s3_put_url(&x->s3, &request, &x->call.url);
    mesh_buf_put(&x->call.url, "", 1);
    x->call.method = request.method;
    x->call.status = 0;
    x->call.timeout_ms = x->deadline - now.mono;
    if (x->call.size == 0 && x->call.body.size == 0) { /* only the transfer of a segment may take long */
        x->call.timeout_ms = mesh_earlier(x->call.timeout_ms, MESH_S3_CLIENT_ANSWER_MS);
    }
    if (x->call.timeout_ms > 0) {
        mesh_s3_client_run(x->client, &x->call, 1);
    }
    return x->call.status;
}

/* A missing bucket also gives status 404, but that is an outage. */
static bool is_object_missing(const exchange *x)
{
    char code[MESH_S3_LIST_ERROR_SIZE];
    return x->call.status == 404 &&
           strcmp(mesh_s3_list_error(mesh_buf_slice(&x->call.response), code), "NoSuchBucket") != 0;
}

static bool get(exchange *x)
{
    store_cold_job *job = x->job;
    x->call.offset = job->offset;
    x->call.size = job->size;
    long status = send_request(x, (mesh_s3_request){ .method = "GET", .name = job->name });
    if (status != 200 && status != 206) {
        return status == 416; /* the object ends before the range */
    }
    const mesh_buf *body = &x->call.response;
    uint64_t skip = status == 200 ? job->offset : 0; /* 200 brings the whole object */
    if (skip < body->size) {
        mesh_buf_put(&job->data, body->data + skip, mesh_min(body->size - skip, job->size));
    }
    return true;
}

static bool put(exchange *x)
{
    x->call.body = mesh_buf_slice(&x->job->data);
    return send_request(x, (mesh_s3_request){ .method = "PUT", .name = x->job->name }) / 100 == 2;
}

static bool list(exchange *x)
{
    char name[MESH_S3_NAME_SIZE] = "", token[MESH_S3_LIST_TOKEN_SIZE] = "";
    const mesh_s3_request next_page = {
        .method = "GET", .name = "", .list = x->job->name, .list_after = name, .list_token = token
    };
    for (bool more = true; more && x->job->err == MESH_OK;) {
        long status = send_request(x, next_page);
        mesh_slice page = mesh_buf_slice(&x->call.response);
        if (status != 200 || !mesh_s3_list_is_complete(page)) {
            return false;
        }
        more = mesh_s3_list_is_truncated(page);
        mesh_s3_list_token(page, token);
        for (uint64_t size; mesh_s3_list_next_sized(&page, name, &size);) {
            store_cold_job_add_object(x->job, name, size);
        }
    }
    return true;
}

static bool drop(exchange *x)
{
    return send_request(x, (mesh_s3_request){ .method = "DELETE", .name = x->job->name }) / 100 == 2 ||
           is_object_missing(x);
}

static void fail(const exchange *x)
{
    store_cold_job *job = x->job;
    char code[MESH_S3_LIST_ERROR_SIZE];
    job->err = job->op == STORE_COLD_GET && is_object_missing(x) ? MESH_NOT_FOUND : MESH_IO;
    if (x->call.status == 0) {
        snprintf(job->why, sizeof job->why, "no response from cold.s3_url");
    } else {
        mesh_s3_list_error(mesh_buf_slice(&x->call.response), code);
        snprintf(job->why, sizeof job->why, "unexpected response from cold.s3_url: HTTP %ld%s%s", x->call.status,
                 code[0] != '\0' ? " " : "", code);
    }
}

void store_cold_s3_run(const store_cold_s3 *bucket, mesh_s3_client *client, store_cold_job *job)
{
    static bool (*const operations[STORE_COLD_OPS])(exchange *) = {
        [STORE_COLD_GET] = get, [STORE_COLD_PUT] = put, [STORE_COLD_LIST] = list, [STORE_COLD_DELETE] = drop
    };
    exchange x = { .job = job, .client = client, .s3 = { .url = bucket->url } };
    x.deadline = mesh_clock_now().mono + (job->urgent ? STORE_COLD_FETCH_MS : STORE_COLD_JOB_MS);
    memcpy(x.s3.region, bucket->region, sizeof x.s3.region);
    if (mesh_s3_key_file_load(bucket->key_file, &x.s3) != MESH_OK) {
        job->err = MESH_IO;
        snprintf(job->why, sizeof job->why, "cold.s3_key_file must be readable, and " MESH_S3_KEY_FILE_RULE);
    } else if (!operations[job->op](&x)) {
        fail(&x);
    }
    mesh_s3_call_fini(&x.call);
    sodium_memzero(&x.s3, sizeof x.s3);
}
