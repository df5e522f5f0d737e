/* Admin HTTP server for metrics and health checks. The code in command/node/ starts the server. One process can
 * run several nodes, which share this server. Each node calls mesh_admin_join and gets a `member` struct here.
 *
 * For each request, libmicrohttpd's thread sets the `asked` flag of every member and wakes that node's event loop.
 * Each loop then writes its node's metrics and readiness into its member struct. The HTTP thread builds the response
 * from all members. */
#include "mesh/admin/admin.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/net/host.h"
#include "mesh/os/log.h"
#include "mesh/os/system.h"

#define BACKLOG 16

typedef struct member {
    mesh_admin *admin;
    mesh_admin_node node;
    bool joined;
    bool asked;
    mesh_buf metrics;    /* the node's metrics, as it last reported them */
    const char *missing; /* why the node last reported not being ready; NULL if it was ready */
    const char *blocks_rollout;
} member;

struct mesh_admin {
    struct MHD_Daemon *daemon;
    char url[MESH_HOST_MAX + 16];
    size_t expected;
    pthread_mutex_t lock;
    pthread_cond_t answered;
    size_t n;
    member members[]; /* has `expected` elements */
};

/* ---- called in the nodes' threads ---- */

/* The callbacks run without the lock. One that waits for a disk would otherwise block the HTTP thread too. */
static void report_status(void *arg)
{
    member *m = arg;
    pthread_mutex_lock(&m->admin->lock);
    const bool asked = m->asked;
    pthread_mutex_unlock(&m->admin->lock);
    if (!asked) {
        return;
    }
    /* The HTTP thread reads these fields only after `asked` is cleared. */
    m->metrics.size = 0;
    m->node.metrics(m->node.arg, &m->metrics);
    m->missing = m->node.missing(m->node.arg);
    m->blocks_rollout = !m->missing && m->node.blocks_rollout ? m->node.blocks_rollout(m->node.arg) : NULL;
    pthread_mutex_lock(&m->admin->lock);
    m->asked = false;
    pthread_cond_signal(&m->admin->answered);
    pthread_mutex_unlock(&m->admin->lock);
}

void mesh_admin_join(mesh_admin *admin, const mesh_admin_node *node)
{
    if (admin == NULL) {
        return;
    }
    pthread_mutex_lock(&admin->lock);
    assert(admin->n < admin->expected);
    member *m = &admin->members[admin->n++];
    m->admin = admin;
    m->node = *node;
    m->joined = true;
    pthread_mutex_unlock(&admin->lock);
    mesh_loop_watch_wake(node->loop, report_status, m);
}

void mesh_admin_leave(mesh_admin *admin, mesh_loop *loop)
{
    for (size_t i = 0; admin != NULL && i < admin->expected; i++) {
        member *m = &admin->members[i];
        pthread_mutex_lock(&admin->lock);
        if (m->joined && m->node.loop == loop) {
            m->joined = false;
            m->asked = false;
            pthread_cond_signal(&admin->answered);
            mesh_loop_watch_wake(loop, NULL, NULL);
        }
        pthread_mutex_unlock(&admin->lock);
    }
}

/* ---- called in the HTTP thread, with the lock held ---- */

static bool all_answered(const mesh_admin *admin)
{
    for (size_t i = 0; i < admin->n; i++) {
        if (admin->members[i].asked) {
            return false;
        }
    }
    return true;
}

/* Asks every node's loop for its metrics and readiness, and waits up to ADMIN_ANSWER_MS. A node whose `asked` flag is
 * still set afterwards is unresponsive. */
static void query_nodes(mesh_admin *admin)
{
    for (size_t i = 0; i < admin->n; i++) {
        member *m = &admin->members[i];
        if (m->joined) {
            m->asked = true;
            mesh_loop_wake(m->node.loop);
        }
    }
    const mesh_ms end = mesh_clock_now().mono + ADMIN_ANSWER_MS;
    const struct timespec until = { .tv_sec = end / 1000, .tv_nsec = end % 1000 * 1000000 };
    while (!all_answered(admin) && pthread_cond_timedwait(&admin->answered, &admin->lock, &until) == 0) {
    }
}

static const char *state_of(const member *m)
{
    if (!m->joined) {
        return "stopped";
    }
    if (m->asked) {
        return "not responding";
    }
    return mesh_loop_stopping() ? "draining" : m->missing;
}

static unsigned print_live(const mesh_admin *admin, mesh_buf *out)
{
    unsigned status = 200;
    for (size_t i = 0; i < admin->n; i++) {
        bool stuck = admin->members[i].asked;
        mesh_buf_printf(out, "%s: %s\n", admin->members[i].node.name, stuck ? "not responding" : "live");
        status = stuck ? 503 : status;
    }
    return status;
}

static unsigned print_states(const mesh_admin *admin, bool rollout, mesh_buf *out)
{
    unsigned status = admin->n == admin->expected ? 200 : 503;
    if (status != 200) {
        mesh_buf_puts(out, "starting\n");
    }
    for (size_t i = 0; i < admin->n; i++) {
        const char *state = state_of(&admin->members[i]);
        state = state == NULL && rollout ? admin->members[i].blocks_rollout : state;
        mesh_buf_printf(out, "%s: %s\n", admin->members[i].node.name, state != NULL ? state : "ready");
        status = state != NULL ? 503 : status;
    }
    return status;
}

static unsigned print_ready(const mesh_admin *admin, mesh_buf *out)
{
    return print_states(admin, false, out);
}

static unsigned print_rollout(const mesh_admin *admin, mesh_buf *out)
{
    return print_states(admin, true, out);
}

static unsigned print_metrics(const mesh_admin *admin, mesh_buf *out)
{
    mesh_buf pages[MESH_NODES_MAX];
    size_t n = 0;
    mesh_buf_puts(out,
                  "# HELP parley_ready 1 if the node is ready to serve and is not draining. Only on the admin port.\n"
                  "# TYPE parley_ready gauge\n");
    for (size_t i = 0; i < admin->n; i++) {
        const member *m = &admin->members[i];
        mesh_buf_printf(out, "parley_ready{node=\"%s\"} %d\n", m->node.name, state_of(m) == NULL);
        if (m->joined && !m->asked) {
            pages[n++] = m->metrics;
        }
    }
    mesh_buf_puts(out, "# HELP parley_draining 1 if the node is shutting down. Only on the admin port.\n"
                       "# TYPE parley_draining gauge\n");
    for (size_t i = 0; i < admin->n; i++) {
        mesh_buf_printf(out, "parley_draining{node=\"%s\"} %d\n", admin->members[i].node.name, mesh_loop_stopping());
    }
    mesh_buf_puts(out, "# HELP parley_blocked 1 if the node's event loop does not respond.\n"
                       "# TYPE parley_blocked gauge\n");
    for (size_t i = 0; i < admin->n; i++) {
        mesh_buf_printf(out, "parley_blocked{node=\"%s\"} %d\n", admin->members[i].node.name, admin->members[i].asked);
    }
    mesh_admin_merge(pages, n, out);
    return 200;
}

static unsigned print_page(mesh_admin *admin, const char *path, mesh_buf *out)
{
    static const struct {
        const char *path;
        unsigned (*print)(const mesh_admin *admin, mesh_buf *out);
    } pages[] = { { "/metrics", print_metrics },
                  { "/health/live", print_live },
                  { "/health/ready", print_ready },
                  { "/health/rollout", print_rollout } };
    for (size_t i = 0; i < sizeof pages / sizeof *pages; i++) {
        if (strcmp(path, pages[i].path) == 0) {
            pthread_mutex_lock(&admin->lock);
            query_nodes(admin);
            unsigned status = pages[i].print(admin, out);
            pthread_mutex_unlock(&admin->lock);
            return status;
        }
    }
    mesh_buf_puts(out, "not found; available paths are /metrics, /health/live, /health/ready and /health/rollout\n");
    return 404;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *connection, const char *path, const char *method,
                                  const char *version, const char *body, size_t *body_size, void **request)
{
    (void)version;
    (void)body;
    (void)body_size;
    (void)request;
    mesh_buf text = { 0 };
    unsigned status = 405;
    if (strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0) {
        status = print_page(arg, path, &text);
    } else {
        mesh_buf_puts(&text, "only GET and HEAD are allowed\n");
    }
    struct MHD_Response *response = MHD_create_response_from_buffer(text.size, text.data, MHD_RESPMEM_MUST_COPY);
    mesh_buf_fini(&text);
    if (response == NULL) {
        return MHD_NO;
    }
    (void)MHD_add_response_header(response, "Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    if (status == 405) {
        (void)MHD_add_response_header(response, "Allow", "GET, HEAD");
    }
    enum MHD_Result result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

/* ---- start and stop ---- */

static int open_socket(const struct addrinfo *at)
{
    int on = 1;
    int fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
                    bind(fd, at->ai_addr, at->ai_addrlen) != 0 || listen(fd, BACKLOG) != 0)) {
        int saved = errno;
        close(fd);
        errno = saved;
        return -1;
    }
    return fd;
}

static void describe(mesh_admin *admin, int fd)
{
    struct sockaddr_storage self = { 0 };
    socklen_t size = sizeof self;
    char host[INET6_ADDRSTRLEN] = "";
    char port[8] = "";
    (void)getsockname(fd, (struct sockaddr *)&self, &size);
    (void)getnameinfo((struct sockaddr *)&self, size, host, sizeof host, port, sizeof port,
                      NI_NUMERICHOST | NI_NUMERICSERV);
    if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0) {
        strcpy(host, self.ss_family == AF_INET6 ? "::1" : "127.0.0.1");
    }
    (void)snprintf(admin->url, sizeof admin->url, self.ss_family == AF_INET6 ? "http://[%s]:%s" : "http://%s:%s", host,
                   port);
}

static mesh_err refuse(const char *at, const char *why, mesh_err err)
{
    mesh_log(MESH_ERROR, "admin_failed", "address=%s error=%s", at, why);
    return err;
}

mesh_err mesh_admin_new(const char *at, size_t nodes, mesh_admin **admin_p)
{
    mesh_host host;
    if (mesh_host_split(at, &host) != MESH_OK) {
        return refuse(at, "the address must be PORT or HOST:PORT", MESH_MALFORMED);
    }
    const char *name = host.name[0] == '\0' ? "127.0.0.1" : mesh_system_listen_host(host.name);
    memmove(host.name, name, strlen(name) + 1);
    struct addrinfo *found = mesh_host_find(&host);
    int fd = found != NULL ? open_socket(found) : -1;
    const char *why = found == NULL ? "no such host" : strerror(errno);
    if (found != NULL) {
        freeaddrinfo(found);
    }
    if (fd < 0) {
        return refuse(at, why, MESH_IO);
    }
    mesh_admin *admin = mesh_alloc(sizeof *admin + nodes * sizeof *admin->members);
    admin->expected = nodes;
    pthread_mutex_init(&admin->lock, NULL);
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&admin->answered, &monotonic);
    pthread_condattr_destroy(&monotonic);
    describe(admin, fd);
    admin->daemon =
        MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_AUTO, 0, NULL, NULL, on_request, admin,
                         MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT, (unsigned)ADMIN_CONNECTIONS_MAX,
                         MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)ADMIN_IDLE_S, MHD_OPTION_END);
    if (admin->daemon == NULL) {
        close(fd);
        mesh_admin_destroy(&admin);
        return refuse(at, "libmicrohttpd failed to start", MESH_IO);
    }
    mesh_log(MESH_INFO, "admin_open", "url=%s", admin->url);
    *admin_p = admin;
    return MESH_OK;
}

void mesh_admin_destroy(mesh_admin **admin_p)
{
    mesh_admin *admin = *admin_p;
    if (admin == NULL) {
        return;
    }
    if (admin->daemon != NULL) {
        MHD_stop_daemon(admin->daemon); /* also closes the socket */
    }
    for (size_t i = 0; i < admin->n; i++) {
        mesh_buf_fini(&admin->members[i].metrics);
    }
    pthread_cond_destroy(&admin->answered);
    pthread_mutex_destroy(&admin->lock);
    free(admin);
    *admin_p = NULL;
}

const char *mesh_admin_url(const mesh_admin *admin)
{
    return admin->url;
}
