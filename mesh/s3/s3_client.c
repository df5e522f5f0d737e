/* Sends batches of requests to S3-compatible storage with libcurl. */
#include "mesh/s3/s3_client.h"

#include <assert.h>
#include <curl/curl.h>
#include <inttypes.h>
#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/http/curl_request.h"
#include "mesh/num.h"

#define ABORT_CHECK_MS 100 /* how often a running request checks the abort flag give_up */

struct mesh_s3_client {
    CURLM *multi;
    const atomic_bool *give_up;
};

void mesh_s3_call_fini(mesh_s3_call *call)
{
    mesh_buf_fini(&call->url);
    mesh_buf_fini(&call->response);
}

static CURL *begin(mesh_s3_call *call, mesh_curl_request *request, struct curl_slist *headers)
{
    *request = (mesh_curl_request){ .plain = true,
                                    .connect_ms = MESH_S3_CLIENT_CONNECT_MS,
                                    .timeout_ms = call->timeout_ms > 0 ? call->timeout_ms : MESH_S3_CLIENT_ANSWER_MS,
                                    .body = &call->response,
                                    .body_max = mesh_max(call->size, MESH_S3_CLIENT_MAX) };
    CURL *easy = mesh_curl_request_new(request, (const char *)call->url.data);
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, call->method);
    if (call->size > 0) {
        char range[48];
        snprintf(range, sizeof range, "%" PRIu64 "-%" PRIu64, call->offset, call->offset + call->size - 1);
        curl_easy_setopt(easy, CURLOPT_RANGE, range);
    }
    if (call->body.data != NULL) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)call->body.size);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, call->body.data);
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    }
    curl_easy_setopt(easy, CURLOPT_PRIVATE, call);
    return easy;
}

static void collect(mesh_s3_client *http)
{
    int left;
    for (const CURLMsg *message; (message = curl_multi_info_read(http->multi, &left)) != NULL;) {
        mesh_s3_call *call;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&call);
        if (message->data.result == CURLE_OK) {
            curl_easy_getinfo(message->easy_handle, CURLINFO_RESPONSE_CODE, &call->status);
        }
    }
}

static void run_some(mesh_s3_client *http, mesh_s3_call *calls, size_t n)
{
    mesh_curl_request requests[MESH_S3_CLIENT_AT_ONCE];
    CURL *easy[MESH_S3_CLIENT_AT_ONCE];
    /* An empty Content-Type header stops libcurl from adding its default, which is the type of an HTML form. */
    struct curl_slist *headers = curl_slist_append(NULL, "Content-Type:");
    int running = 1;
    for (size_t i = 0; i < n; i++) {
        easy[i] = begin(&calls[i], &requests[i], headers);
        curl_multi_add_handle(http->multi, easy[i]);
    }
    while (running > 0 && !atomic_load(http->give_up) && curl_multi_perform(http->multi, &running) == CURLM_OK) {
        collect(http);
        if (running > 0) {
            curl_multi_poll(http->multi, NULL, 0, ABORT_CHECK_MS, NULL);
        }
    }
    for (size_t i = 0; i < n; i++) {
        curl_multi_remove_handle(http->multi, easy[i]);
        curl_easy_cleanup(easy[i]);
    }
    curl_slist_free_all(headers);
}

void mesh_s3_client_run(mesh_s3_client *http, mesh_s3_call *calls, size_t n)
{
    for (size_t i = 0; i < n; i += MESH_S3_CLIENT_AT_ONCE) {
        run_some(http, calls + i, mesh_min(n - i, MESH_S3_CLIENT_AT_ONCE));
    }
}

mesh_s3_client *mesh_s3_client_new(const atomic_bool *give_up)
{
    mesh_s3_client *http = mesh_alloc(sizeof *http);
    http->give_up = give_up;
    http->multi = curl_multi_init();
    assert(http->multi);
    return http;
}

void mesh_s3_client_destroy(mesh_s3_client **http_p)
{
    mesh_s3_client *http = *http_p;
    if (http != NULL) {
        curl_multi_cleanup(http->multi);
        free(http);
        *http_p = NULL;
    }
}
