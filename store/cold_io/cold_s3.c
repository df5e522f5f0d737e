/* Translates the jobs of cold storage into S3 requests. Each operation returns false on failure. */
#include "store/cold_io/cold_s3.h"

#include <sodium.h>
#include <stdio.h>

#include "mesh/base/num.h"
#include "mesh/s3/s3_credentials.h"
#include "mesh/s3/s3_key_file.h"
#include "mesh/s3/s3_list.h"
#include "mesh/text/utf8.h"
#include "store/cold/segment.h"

typedef struct exchange {
    store_cold_job *job;
    mesh_s3_client *client;
    mesh_s3 s3;
    mesh_ms deadline;  /* for all requests of the job */
    mesh_s3_call call; /* the latest request */
} exchange;

static bool send_request(exchange *x, mesh_s3_request request)
{
    x->call.timeout_ms = x->deadline - mesh_clock_now().mono;
    if (x->call.timeout_ms <= 0) {
        snprintf(x->call.why, sizeof x->call.why, "timeout: the listing does not end");
        return false;
    }
    mesh_s3_call_sign(&x->call, &x->s3, request);
    mesh_s3_client_run(x->client, &x->call);
    return x->call.err == MESH_OK;
}

/* Storage may ignore a range and send the whole object with status 200, but a gateway's page has that status too. A
 * whole segment covers the range, and is ciphertext. */
static bool is_gateway_page(const exchange *x)
{
    store_cold_segment_id id;
    const mesh_buf *body = &x->call.response;
    size_t characters;
    return x->call.status == 200 && store_cold_segment_parse(x->job->name, &id) &&
           (body->size < x->job->offset + x->job->size || mesh_utf8_valid(body->data, body->size, &characters));
}

static bool get(exchange *x)
{
    store_cold_job *job = x->job;
    x->call.offset = job->offset;
    x->call.size = job->size;
    if (!send_request(x, (mesh_s3_request){ .method = "GET", .name = job->name })) {
        return false;
    }
    if (is_gateway_page(x)) {
        snprintf(x->call.why, sizeof x->call.why, "HTTP 200: " MESH_S3_CALL_NOT_S3);
        return false;
    }
    const mesh_buf *body = &x->call.response;
    uint64_t skip = x->call.status == 200 ? job->offset : 0; /* 200 brings the whole object */
    if (x->call.status != 416 && skip < body->size) {
        mesh_buf_put(&job->data, body->data + skip, mesh_min(body->size - skip, job->size));
    }
    return true;
}

static bool put(exchange *x)
{
    x->call.body = mesh_buf_slice(&x->job->data);
    return send_request(x, (mesh_s3_request){ .method = "PUT", .name = x->job->name });
}

static bool list(exchange *x)
{
    char name[MESH_S3_NAME_SIZE] = "", token[MESH_S3_LIST_TOKEN_SIZE] = "";
    const mesh_s3_request next_page = {
        .method = "GET", .name = "", .list = x->job->name, .list_after = name, .list_token = token
    };
    const mesh_buf *listed = &x->job->data;
    if (x->job->list_max != 0 && listed->size > 0) {
        const store_cold_object *end = (const store_cold_object *)(const void *)(listed->data + listed->size);
        snprintf(name, sizeof name, "%s", end[-1].name);
    }
    for (bool more = true; more && x->job->err == MESH_OK;) {
        const size_t size_before = listed->size;
        if (!send_request(x, next_page)) {
            return false;
        }
        mesh_slice page = mesh_buf_slice(&x->call.response);
        more = mesh_s3_list_is_truncated(page);
        mesh_s3_list_token(page, token);
        for (uint64_t size; mesh_s3_list_next_sized(&page, name, &size);) {
            if (mesh_s3_strip_prefix(x->s3.prefix, name)) {
                store_cold_job_add_object(x->job, name, size);
            }
        }
        if (x->job->list_max != 0 && listed->size > size_before) {
            x->deadline = mesh_clock_now().mono + STORE_COLD_JOB_MS;
        }
    }
    return true;
}

static bool drop(exchange *x)
{
    return send_request(x, (mesh_s3_request){ .method = "DELETE", .name = x->job->name }) ||
           x->call.err == MESH_NOT_FOUND;
}

void store_cold_s3_init(store_cold_s3 *b, const mesh_conf *conf, const char *section)
{
    b->section = section;
    b->s3 = (mesh_s3){ .url = b->url, .ca_file = b->ca_file, .is_trial = mesh_conf_int(conf, "cluster.trial") != 0 };
    snprintf(b->url, sizeof b->url, "%s", mesh_conf_section_str(conf, section, "s3_url"));
    snprintf(b->ca_file, sizeof b->ca_file, "%s", mesh_conf_section_str(conf, section, "s3_ca_file"));
    snprintf(b->key_file, sizeof b->key_file, "%s", mesh_conf_section_str(conf, section, "s3_key_file"));
    snprintf(b->s3.region, sizeof b->s3.region, "%s", mesh_conf_section_str(conf, section, "s3_region"));
    b->s3.source = mesh_s3_source_of(conf, section);
    mesh_s3_set_prefix(&b->s3, mesh_conf_section_str(conf, section, "s3_prefix"));
}

static bool get_credentials(const store_cold_s3 *bucket, exchange *x)
{
    char why[MESH_S3_PROVIDER_WHY];
    if (x->s3.source == MESH_S3_KEY_FILE && mesh_s3_key_file_load(bucket->key_file, &x->s3) != MESH_OK) {
        snprintf(x->job->why, sizeof x->job->why, "%s.s3_key_file must be readable, and " MESH_S3_KEY_FILE_RULE,
                 bucket->section);
        return false;
    }
    if (!mesh_s3_credentials_await(&x->s3, why)) {
        mesh_s3_provider provider;
        mesh_utf8_format(x->job->why, sizeof x->job->why, "%s.s3_credentials: %s", bucket->section, why);
        /* Only wrong variables are certain to stay wrong. */
        x->job->is_transient = mesh_s3_provider_init(&provider, x->s3.source, x->s3.region, why);
        return false;
    }
    return true;
}

void store_cold_s3_run(const store_cold_s3 *bucket, mesh_s3_client *client, store_cold_job *job)
{
    static bool (*const operations[STORE_COLD_OPS])(exchange *) = {
        [STORE_COLD_GET] = get, [STORE_COLD_PUT] = put, [STORE_COLD_LIST] = list, [STORE_COLD_DELETE] = drop
    };
    exchange x = { .job = job, .client = client, .s3 = bucket->s3 };
    x.deadline = mesh_clock_now().mono + (job->urgent ? STORE_COLD_FETCH_MS : STORE_COLD_JOB_MS);
    if (!get_credentials(bucket, &x)) {
        job->err = MESH_IO;
    } else if (!operations[job->op](&x)) {
        job->err = x.call.err == MESH_NOT_FOUND ? MESH_NOT_FOUND : MESH_IO;
        job->is_transient = x.call.is_transient || x.call.is_expired;
        mesh_utf8_format(job->why, sizeof job->why, "%s.s3_url: %s", bucket->section, x.call.why);
    }
    mesh_s3_call_fini(&x.call);
    sodium_memzero(&x.s3, sizeof x.s3);
}
