/* Keeps the generations of a connection pool. Their sockets share one epoll descriptor. */
#include "mesh/http/curl_pool.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/queue.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"
#include "mesh/os/log.h"

#define EVENTS 64 /* events per epoll_wait */

/* libcurl 7.88 has no connection IDs, so the local port identifies a connection. */
typedef struct connection {
    uint64_t port;
    mesh_ms answered_at;
    bool is_http1;
} connection;

typedef struct mesh_curl_generation {
    LIST_ENTRY(mesh_curl_generation) link;
    CURLM *multi;
    int epoll; /* borrowed from the pool */
    uint32_t id;
    size_t calls;
} generation;

struct mesh_curl_pool {
    LIST_HEAD(generation_list, mesh_curl_generation) generations; /* newest first */
    mesh_table *connections; /* by port; one per port at most, so it needs no eviction */
    unsigned per_host, idle;
    int epoll;
    uint32_t last_id;
    mesh_ms renewable_at;
    bool is_http1; /* of the last response */
};

/* ---- generations ---- */

/* An event carries the generation's ID in its upper half, and the socket in its lower half. */
static int watch_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *socket_arg)
{
    const generation *g = arg;
    (void)easy;
    (void)socket_arg;
    struct epoll_event event = { .events =
                                     (what & CURL_POLL_IN ? EPOLLIN : 0u) | (what & CURL_POLL_OUT ? EPOLLOUT : 0u),
                                 .data.u64 = (uint64_t)g->id << 32 | (uint32_t)fd };
    if (what == CURL_POLL_REMOVE) {
        (void)epoll_ctl(g->epoll, EPOLL_CTL_DEL, fd, NULL);
    } else if (epoll_ctl(g->epoll, EPOLL_CTL_MOD, fd, &event) != 0) {
        (void)epoll_ctl(g->epoll, EPOLL_CTL_ADD, fd, &event); /* if this fails, the call times out */
    }
    return 0;
}

static void add_generation(mesh_curl_pool *pool)
{
    generation *g = mesh_alloc(sizeof *g);
    g->epoll = pool->epoll;
    g->id = ++pool->last_id;
    g->multi = curl_multi_init();
    assert(g->multi != NULL);
    curl_multi_setopt(g->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl_multi_setopt(g->multi, CURLMOPT_SOCKETDATA, g);
    curl_multi_setopt(g->multi, CURLMOPT_MAX_HOST_CONNECTIONS, (long)pool->per_host);
    if (pool->idle > 0) {
        curl_multi_setopt(g->multi, CURLMOPT_MAXCONNECTS, (long)pool->idle);
    }
    LIST_INSERT_HEAD(&pool->generations, g, link);
}

static void destroy_generation(generation *g)
{
    assert(g->calls == 0);
    LIST_REMOVE(g, link);
    curl_multi_cleanup(g->multi);
    free(g);
}

/* ---- silent connections ---- */

static uint64_t port_of(const mesh_curl_call *call)
{
    long port = 0;
    curl_easy_getinfo(call->easy, CURLINFO_LOCAL_PORT, &port);
    return (uint16_t)port;
}

static void note_response(mesh_curl_pool *pool, const mesh_curl_call *call, mesh_ms now)
{
    const uint64_t port = port_of(call);
    connection *c = mesh_table_get(pool->connections, mesh_table_u64(&port));
    if (c == NULL) {
        c = mesh_alloc(sizeof *c);
        c->port = port;
        mesh_table_put(pool->connections, mesh_table_u64(&c->port), c);
    }
    long version = CURL_HTTP_VERSION_NONE;
    curl_easy_getinfo(call->easy, CURLINFO_HTTP_VERSION, &version);
    c->answered_at = now;
    c->is_http1 = pool->is_http1 = version < CURL_HTTP_VERSION_2_0;
}

/* Returns true if a call that has timed out was sent, and its connection has been silent since then. libcurl itself
 * closes an HTTP/1.1 connection after a timeout. Only a response shows the version, so a connection without one is
 * assumed to be like the last that had one. */
static bool was_silent(const mesh_curl_pool *pool, const mesh_curl_call *call)
{
    curl_off_t sent_after = 0;
    long status = 0;
    curl_easy_getinfo(call->easy, CURLINFO_PRETRANSFER_TIME_T, &sent_after);
    curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
    if (sent_after == 0 || status != 0) {
        return false;
    }
    const uint64_t port = port_of(call);
    const connection *c = mesh_table_get(pool->connections, mesh_table_u64(&port));
    return c != NULL ? !c->is_http1 && c->answered_at <= call->started_at : !pool->is_http1;
}

static void renew(mesh_curl_pool *pool, const mesh_curl_call *call, mesh_ms now)
{
    const char *address = NULL;
    curl_easy_getinfo(call->easy, CURLINFO_PRIMARY_IP, &address);
    mesh_log(MESH_INFO, "http_connections_renewed", "address=%s waited_ms=%lld", address != NULL ? address : "",
             (long long)(now - call->started_at));
    pool->renewable_at = now + MESH_CURL_POOL_RENEW_MS;
    add_generation(pool);
}

static void note_result(mesh_curl_pool *pool, const mesh_curl_call *call)
{
    const mesh_ms now = mesh_clock_now().mono;
    const bool renewable = call->generation == LIST_FIRST(&pool->generations) && now >= pool->renewable_at;
    if (call->result == CURLE_OK) {
        note_response(pool, call, now);
    } else if (call->result == CURLE_OPERATION_TIMEDOUT && renewable && was_silent(pool, call)) {
        renew(pool, call, now);
    }
}

/* ---- calls ---- */

void mesh_curl_pool_start(mesh_curl_pool *pool, mesh_curl_call *call)
{
    call->generation = LIST_FIRST(&pool->generations);
    call->generation->calls++;
    call->started_at = mesh_clock_now().mono;
    curl_easy_setopt(call->easy, CURLOPT_PRIVATE, call);
    CURLMcode code = curl_multi_add_handle(call->generation->multi, call->easy);
    assert(code == CURLM_OK);
}

void mesh_curl_pool_cancel(mesh_curl_pool *pool, mesh_curl_call *call)
{
    generation *g = call->generation;
    if (g == NULL) {
        return;
    }
    call->generation = NULL;
    curl_multi_remove_handle(g->multi, call->easy);
    g->calls--;
    if (g->calls == 0 && g != LIST_FIRST(&pool->generations)) {
        destroy_generation(g);
    }
}

mesh_curl_call *mesh_curl_pool_take(mesh_curl_pool *pool)
{
    for (generation *g = LIST_FIRST(&pool->generations); g != NULL; g = LIST_NEXT(g, link)) {
        int left;
        const CURLMsg *message = curl_multi_info_read(g->multi, &left);
        if (message != NULL) {
            mesh_curl_call *call;
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&call);
            call->result = message->data.result;
            note_result(pool, call);
            mesh_curl_pool_cancel(pool, call);
            return call;
        }
    }
    return NULL;
}

/* ---- I/O ---- */

int mesh_curl_pool_fd(const mesh_curl_pool *pool)
{
    return pool->epoll;
}

mesh_ms mesh_curl_pool_timeout(const mesh_curl_pool *pool)
{
    mesh_ms timeout = MESH_NEVER;
    for (generation *g = LIST_FIRST(&pool->generations); g != NULL; g = LIST_NEXT(g, link)) {
        long ms = -1;
        curl_multi_timeout(g->multi, &ms);
        if (ms >= 0) {
            timeout = mesh_earlier(timeout, ms);
        }
    }
    return timeout;
}

static int flags_of(uint32_t events)
{
    return (events & (EPOLLIN | EPOLLHUP) ? CURL_CSELECT_IN : 0) | (events & EPOLLOUT ? CURL_CSELECT_OUT : 0) |
           (events & EPOLLERR ? CURL_CSELECT_ERR : 0);
}

void mesh_curl_pool_run(mesh_curl_pool *pool)
{
    struct epoll_event events[EVENTS];
    int running;
    const int n = epoll_wait(pool->epoll, events, EVENTS, 0);
    for (generation *g = LIST_FIRST(&pool->generations); g != NULL; g = LIST_NEXT(g, link)) {
        for (int i = 0; i < n; i++) {
            if (events[i].data.u64 >> 32 == g->id) {
                const curl_socket_t fd = (curl_socket_t)(events[i].data.u64 & UINT32_MAX);
                curl_multi_socket_action(g->multi, fd, flags_of(events[i].events), &running);
            }
        }
        curl_multi_socket_action(g->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    }
}

/* ---- lifecycle ---- */

mesh_curl_pool *mesh_curl_pool_new(unsigned per_host, unsigned idle)
{
    mesh_curl_pool *pool = mesh_alloc(sizeof *pool);
    pool->per_host = per_host;
    pool->idle = idle;
    pool->connections = mesh_table_new(NULL);
    pool->epoll = epoll_create1(EPOLL_CLOEXEC);
    assert(pool->epoll >= 0);
    add_generation(pool);
    return pool;
}

void mesh_curl_pool_destroy(mesh_curl_pool **pool_p)
{
    mesh_curl_pool *pool = *pool_p;
    if (pool == NULL) {
        return;
    }
    destroy_generation(LIST_FIRST(&pool->generations));
    assert(LIST_EMPTY(&pool->generations));
    for (connection *c; (c = mesh_table_take(pool->connections)) != NULL;) {
        free(c);
    }
    mesh_table_destroy(&pool->connections);
    close(pool->epoll);
    free(pool);
    *pool_p = NULL;
}
