/* Tests the listener with real sockets. A full edge stops listening, so that other edges on the same port get the
 * connections, and resumes when it has capacity. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/listener.h"
#include "tests/fixtures/test.h"

#define CAPACITY 10
#define CALLS 40
#define WAIT_MS 20000 /* maximum time that a test waits for an event */

static const char REQUEST[] = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n";

typedef struct fixture {
    uv_loop_t uv;
    edge_http_static *http;
    edge_listener *full, *other;
    int port;
    int silent[CAPACITY]; /* idle connections that fill the edge */
} fixture;

static edge_listener *listen_on(fixture *f, int port, size_t max)
{
    static const edge_http_conn_handler handler = { .open = NULL };
    edge_listener *l;
    edge_listener_conf conf = { .uv = &f->uv,
                                .host = "127.0.0.1",
                                .port = port,
                                .reuse_port = true,
                                .max_sockets = max,
                                .max_per_address = 1000,
                                .origins = "",
                                .http = f->http };
    assert_int_equal(edge_listener_new(&conf, &handler, f, &l), MESH_OK);
    return l;
}

/* Connects to the port. Returns -1 if the connection is refused. */
static int dial(const fixture *f)
{
    struct sockaddr_in to = { .sin_family = AF_INET,
                              .sin_port = htons((uint16_t)f->port),
                              .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    if (connect(fd, (struct sockaddr *)&to, sizeof to) != 0) {
        assert_int_equal(errno, ECONNREFUSED);
        close(fd);
        return -1;
    }
    return fd;
}

static void turn(fixture *f)
{
    uv_run(&f->uv, UV_RUN_NOWAIT);
    (void)edge_listener_tick(f->full, mesh_clock_now().mono);
}

/* Requests /healthz. Returns the HTTP status, or 0 if the connection was reset. */
static unsigned ask(fixture *f, int fd)
{
    char answer[1024] = "";
    ssize_t n = send(fd, REQUEST, sizeof REQUEST - 1, MSG_NOSIGNAL);
    mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
    do {
        assert_true(mesh_clock_now().mono < give_up);
        turn(f);
        n = recv(fd, answer, sizeof answer - 1, MSG_DONTWAIT);
    } while (n < 0 && errno == EAGAIN);
    unsigned status = 0;
    (void)sscanf(answer, "HTTP/1.1 %u", &status);
    close(fd);
    return status;
}

static int setup(void **state)
{
    static fixture fixture_;
    fixture *f = &fixture_;
    memset(f, 0, sizeof *f);
    assert_int_equal(uv_loop_init(&f->uv), 0);
    assert_int_equal(edge_http_static_new("", &f->http), MESH_OK);
    f->full = listen_on(f, 0, CAPACITY);
    f->port = edge_listener_port(f->full);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    fixture *f = *state;
    edge_listener_destroy(&f->full);
    edge_listener_destroy(&f->other);
    edge_http_static_destroy(&f->http);
    for (int i = 0; i < 100 && uv_loop_close(&f->uv) != 0; i++) {
        uv_run(&f->uv, UV_RUN_NOWAIT);
    }
    return 0;
}

static void fill(fixture *f)
{
    for (int i = 0; i < CAPACITY; i++) {
        f->silent[i] = dial(f);
        assert_true(f->silent[i] >= 0);
    }
    for (mesh_ms give_up = mesh_clock_now().mono + WAIT_MS; edge_listener_accepts(f->full);) {
        assert_true(mesh_clock_now().mono < give_up);
        turn(f);
    }
}

TEST_WITH(a_full_edge_leaves_the_port_to_the_other, setup, teardown)
{
    fixture *f = *state;
    fill(f);
    f->other = listen_on(f, f->port, 1000);
    /* If the full edge still listened, SO_REUSEPORT would send it half of these connections. */
    for (int i = 0; i < CALLS; i++) {
        assert_int_equal(ask(f, dial(f)), 200);
    }
    close(f->silent[0]);
    while (!edge_listener_accepts(f->full)) {
        turn(f);
    }
    edge_listener_stop(f->other);
    assert_int_equal(ask(f, dial(f)), 200); /* the first edge listens again */
}

TEST_WITH(backlog_of_a_full_edge_gets_503, setup, teardown)
{
    fixture *f = *state;
    int late[CALLS];
    for (int i = 0; i < CAPACITY; i++) {
        f->silent[i] = dial(f);
    }
    for (int i = 0; i < CALLS; i++) {
        late[i] = dial(f);
        assert_true(late[i] >= 0);
    }
    for (int i = 0; i < CALLS; i++) {
        assert_int_equal(ask(f, late[i]), 503);
    }
    assert_int_equal(dial(f), -1); /* no other listener, so the connection is refused */
}

TEST_WITH(backlog_of_a_draining_edge_gets_503, setup, teardown)
{
    fixture *f = *state;
    int fd = dial(f);
    edge_listener_stop(f->full);
    assert_int_equal(ask(f, fd), 503);
    assert_int_equal(dial(f), -1);
}

TEST_WITH(an_edge_without_descriptors_leaves_the_port, setup, teardown)
{
    fixture *f = *state;
    struct rlimit old, none;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &old), 0);
    f->other = listen_on(f, f->port, 1000);
    edge_listener_stop(f->other);
    int fd = dial(f);
    none = (struct rlimit){ .rlim_cur = 3, .rlim_max = old.rlim_max };
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    for (int i = 0; i < 1000 && edge_listener_accepts(f->full); i++) {
        turn(f);
    }
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &old), 0);
    assert_false(edge_listener_accepts(f->full));
    assert_int_equal(dial(f), -1);
    /* The waiting connection gets a TCP reset instead of a response, so the client can try another edge immediately. */
    assert_int_equal(ask(f, fd), 0);
    for (mesh_ms give_up = mesh_clock_now().mono + WAIT_MS; !edge_listener_accepts(f->full);) {
        assert_true(mesh_clock_now().mono < give_up);
        turn(f);
    }
    assert_int_equal(ask(f, dial(f)), 200);
}
