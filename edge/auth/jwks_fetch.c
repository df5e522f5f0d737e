/* Fetches the identity provider's JWK Set. Each fetch runs in a new thread; the event loop joins it and handles the
 * result. */
#include "edge/auth/jwks_fetch.h"

#include <assert.h>
#include <curl/curl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/http/curl_request.h"
#include "mesh/net/ip_filter.h"
#include "mesh/os/log.h"
#include "mesh/os/thread.h"

struct edge_jwks_fetch {
    const char *url, *ca_file; /* borrowed from the config */
    mesh_allow allow;
    edge_jwks_fetched *fetched;
    void *arg;
    uv_timer_t timer;
    uv_async_t ended;
    pthread_t thread;
    bool running;
    unsigned handles; /* number of open libuv handles */
    atomic_bool give_up;
    /* While a fetch is running, only the fetch thread may access the fields below. */
    mesh_buf text;
    char why[CURL_ERROR_SIZE];
};

/* ---- fetch thread ---- */

static int on_progress(void *arg, curl_off_t all, curl_off_t now, curl_off_t up_all, curl_off_t up_now)
{
    edge_jwks_fetch *f = arg;
    (void)all;
    (void)now;
    (void)up_all;
    (void)up_now;
    return atomic_load(&f->give_up);
}

/* Runs one fetch. Leaves f->why empty on success. */
static void *run(void *arg)
{
    mesh_thread_name("edge-jwks");
    edge_jwks_fetch *f = arg;
    mesh_curl_request request = { .ca_file = f->ca_file,
                                  .connect_ms = EDGE_JWKS_CONNECT_MS,
                                  .timeout_ms = EDGE_JWKS_ANSWER_MS,
                                  .body = &f->text,
                                  .body_max = EDGE_JWKS_BYTES_MAX,
                                  .public_only = true,
                                  .allow = &f->allow };
    CURL *easy = mesh_curl_request_new(&request, f->url);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, f->why);
    curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(easy, CURLOPT_XFERINFODATA, f);
    CURLcode code = curl_easy_perform(easy);
    long status = 0;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    if (request.bad_address) {
        (void)snprintf(f->why, sizeof f->why, "the address is not public: see edge.token_jwks_allow");
    } else if (code == CURLE_WRITE_ERROR) {
        (void)snprintf(f->why, sizeof f->why, "larger than 64 KiB");
    } else if (code != CURLE_OK && f->why[0] == '\0') {
        (void)snprintf(f->why, sizeof f->why, "%s", curl_easy_strerror(code));
    } else if (code == CURLE_OK) {
        f->why[0] = '\0';
        if (status != 200) {
            (void)snprintf(f->why, sizeof f->why, "the response status is %ld; expected 200", status);
        }
    }
    curl_easy_cleanup(easy);
    (void)uv_async_send(&f->ended);
    return NULL;
}

/* ---- event loop ---- */

bool edge_jwks_fetch_now(edge_jwks_fetch *f)
{
    if (f == NULL || f->running) {
        return false;
    }
    mesh_buf_clear(&f->text);
    f->why[0] = '\0';
    int rc = pthread_create(&f->thread, NULL, run, f);
    assert(rc == 0);
    f->running = true;
    return true;
}

bool edge_jwks_fetch_is_running(const edge_jwks_fetch *f)
{
    return f != NULL && f->running;
}

static void on_timer(uv_timer_t *timer)
{
    edge_jwks_fetch_now(timer->data);
}

static void on_ended(uv_async_t *async)
{
    edge_jwks_fetch *f = async->data;
    if (!f->running) {
        return;
    }
    (void)pthread_join(f->thread, NULL);
    f->running = false;
    bool good = f->why[0] == '\0';
    if (!good) {
        mesh_log(MESH_WARN, "token_keys_not_fetched", "setting=edge.token_jwks_url error=%s", f->why);
    }
    good = good && f->fetched(f->arg, mesh_buf_slice(&f->text));
    uv_timer_start(&f->timer, on_timer, good ? EDGE_JWKS_FETCH_MS : EDGE_JWKS_RETRY_MS, 0);
}

edge_jwks_fetch *edge_jwks_fetch_new(mesh_loop *loop, const mesh_conf *conf, edge_jwks_fetched *fetched, void *arg)
{
    const char *url = mesh_conf_str(conf, "edge.token_jwks_url");
    if (url[0] == '\0') {
        return NULL;
    }
    edge_jwks_fetch *f = mesh_alloc(sizeof *f);
    f->url = url;
    f->ca_file = mesh_conf_str(conf, "edge.token_jwks_ca_file");
    f->fetched = fetched;
    f->arg = arg;
    if (mesh_ip_filter_parse(mesh_conf_str(conf, "edge.token_jwks_allow"), &f->allow) != MESH_OK) {
        mesh_log(MESH_ERROR, "token_keys_not_fetched",
                 "setting=edge.token_jwks_allow error=must be addresses or ADDRESS/BITS, separated by spaces");
        f->allow.n = 0;
    }
    int rc = uv_timer_init(mesh_loop_uv(loop), &f->timer);
    rc |= uv_async_init(mesh_loop_uv(loop), &f->ended, on_ended);
    assert(rc == 0);
    f->handles = 2;
    f->timer.data = f->ended.data = f;
    edge_jwks_fetch_now(f);
    return f;
}

static void on_closed(uv_handle_t *handle)
{
    edge_jwks_fetch *f = handle->data;
    if (--f->handles == 0) {
        mesh_buf_fini(&f->text);
        free(f);
    }
}

void edge_jwks_fetch_destroy(edge_jwks_fetch **fetch_p)
{
    edge_jwks_fetch *f = *fetch_p;
    if (f == NULL) {
        return;
    }
    atomic_store(&f->give_up, true);
    if (f->running) {
        (void)pthread_join(f->thread, NULL);
    }
    uv_close((uv_handle_t *)&f->timer, on_closed);
    uv_close((uv_handle_t *)&f->ended, on_closed);
    *fetch_p = NULL;
}
