/* Tests the admin port: health checks and metrics for nodes that are running, stalled or still starting. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/admin/admin.h"
#include "tests/fixtures/fake_clock.h"
#include "tests/fixtures/test.h"

static _Atomic(const char *) lack;

static void print_metrics(void *arg, mesh_buf *out)
{
    mesh_buf_printf(out, "# HELP x X.\n# TYPE x gauge\nx{node=\"%s\"} 1\n", (const char *)arg);
}

static const char *missing(void *arg)
{
    (void)arg;
    return atomic_load(&lack);
}

typedef struct role {
    mesh_admin *admin;
    mesh_loop *loop;
    pthread_t thread;
    bool busy; /* runs turns without sleeping */
} role;

static atomic_bool ending;

static mesh_ms turn(void *arg, mesh_time now)
{
    role *r = arg;
    if (atomic_load(&ending)) {
        mesh_loop_stop(r->loop);
    }
    return r->busy ? now.mono : MESH_NEVER;
}

static void *run(void *arg)
{
    role *r = arg;
    mesh_loop_run(r->loop);
    mesh_admin_leave(r->admin, r->loop);
    return NULL;
}

static void make(role *r, mesh_admin *admin, bool is_busy)
{
    *r = (role){ .admin = admin, .busy = is_busy };
    r->loop = mesh_loop_new(turn, r);
}

static void join(const role *r, const char *name)
{
    mesh_admin_node node = { name, r->loop, print_metrics, missing, (void *)(uintptr_t)name, NULL };
    mesh_admin_join(r->admin, &node);
}

static void start(role *r)
{
    assert_int_equal(pthread_create(&r->thread, NULL, run, r), 0);
}

/* Sends a GET request and returns the whole response, which is valid until the next call. */
static const char *ask(const mesh_admin *admin, const char *path)
{
    static char answer[8192];
    char request[128];
    struct sockaddr_in to = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    to.sin_port = htons((uint16_t)atoi(strrchr(mesh_admin_url(admin), ':') + 1));
    int n = snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", path);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    assert_int_equal(send(fd, request, (size_t)n, 0), n);
    size_t size = 0;
    for (ssize_t got = 1; got > 0; size += (size_t)got) {
        got = recv(fd, answer + size, sizeof answer - 1 - size, 0);
        assert_true(got >= 0);
    }
    answer[size] = '\0';
    close(fd);
    return answer;
}

/* Like ask(), but tries up to three times if the response lacks `wanted` and took at least ADMIN_ANSWER_MS. If a node's
 * thread happens to pause for that long, the admin port correctly reports the node as not responding. */
static const char *ask_for(const mesh_admin *admin, const char *path, const char *wanted)
{
    for (int tries = 1;; tries++) {
        mesh_ms began = mesh_clock_now().mono;
        const char *answer = ask(admin, path);
        if (strstr(answer, wanted) != NULL || mesh_clock_now().mono - began < ADMIN_ANSWER_MS || tries == 3) {
            return answer;
        }
    }
}

static void expect_metric(const mesh_admin *admin, const char *lines)
{
    assert_non_null(strstr(ask_for(admin, "/metrics", lines), lines));
}

static void expect(const mesh_admin *admin, const char *path, const char *status, const char *body)
{
    const char *answer = ask_for(admin, path, body);
    assert_memory_equal(answer, status, strlen(status));
    assert_string_equal(strstr(answer, "\r\n\r\n") + 4, body);
}

TEST(health_and_metrics_are_collected_in_each_node_loop)
{
    static role a, b;
    mesh_admin *admin;
    assert_int_equal(mesh_admin_new("0", 2, &admin), MESH_OK);
    expect(admin, "/health/live", "HTTP/1.1 200 ", "");
    expect(admin, "/health/ready", "HTTP/1.1 503 ", "starting\n");

    make(&a, admin, true);
    make(&b, admin, false);
    join(&a, "a");
    start(&a);
    expect(admin, "/health/ready", "HTTP/1.1 503 ", "starting\na: ready\n");
    join(&b, "b"); /* its loop is not running yet */
    expect(admin, "/health/live", "HTTP/1.1 503 ", "a: live\nb: not responding\n");

    start(&b);
    expect(admin, "/health/live", "HTTP/1.1 200 ", "a: live\nb: live\n");
    expect(admin, "/health/ready", "HTTP/1.1 200 ", "a: ready\nb: ready\n");
    expect_metric(admin, "# TYPE x gauge\nx{node=\"a\"} 1\nx{node=\"b\"} 1\n");
    atomic_store(&lack, "lacks a friend");
    expect(admin, "/health/ready", "HTTP/1.1 503 ", "a: lacks a friend\nb: lacks a friend\n");
    atomic_store(&lack, NULL);
    mesh_loop_stop_all();
    expect(admin, "/health/ready", "HTTP/1.1 503 ", "a: draining\nb: draining\n");
    expect_metric(admin, "parley_draining{node=\"a\"} 1\n");

    atomic_store(&ending, true);
    mesh_loop_wake(b.loop);
    pthread_join(a.thread, NULL);
    pthread_join(b.thread, NULL);
    expect(admin, "/health/ready", "HTTP/1.1 503 ", "a: stopped\nb: stopped\n");
    mesh_admin_destroy(&admin);
    mesh_loop_destroy(&a.loop);
    mesh_loop_destroy(&b.loop);
}

TEST(a_step_of_the_wall_clock_does_not_shorten_the_wait_for_a_node)
{
    static role stalled;
    mesh_admin *admin;
    assert_int_equal(mesh_admin_new("0", 1, &admin), MESH_OK);
    make(&stalled, admin, false);
    join(&stalled, "a");

    const mesh_time began = mesh_clock_now();
    fake_clock_stop((mesh_time){ began.mono, began.wall - 60000 }); /* the system's clock is a minute ahead of this */
    expect(admin, "/health/live", "HTTP/1.1 503 ", "a: not responding\n");
    assert_true(fake_clock_real(CLOCK_MONOTONIC) - began.mono >= ADMIN_ANSWER_MS);

    mesh_admin_leave(admin, stalled.loop);
    mesh_admin_destroy(&admin);
    mesh_loop_destroy(&stalled.loop);
}

TEST(metrics_pages_are_merged)
{
    static const char *const texts[] = { "# HELP a A.\n# TYPE a gauge\na 1\na 2\n# HELP b B.\n# TYPE b gauge\nb 1\n",
                                         "# HELP ab AB.\n# TYPE ab gauge\nab 1\n# HELP a A.\n# TYPE a gauge\na 3\n" };
    mesh_buf pages[2] = { { 0 }, { 0 } };
    mesh_buf out = { 0 };
    for (size_t i = 0; i < 2; i++) {
        mesh_buf_puts(&pages[i], texts[i]);
    }
    mesh_admin_merge(pages, 2, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data,
                        "# HELP a A.\n# TYPE a gauge\na 1\na 2\na 3\n# HELP b B.\n# TYPE b gauge\nb 1\n"
                        "# HELP ab AB.\n# TYPE ab gauge\nab 1\n");
    mesh_buf_fini(&pages[0]);
    mesh_buf_fini(&pages[1]);
    mesh_buf_fini(&out);
}

TEST(invalid_or_busy_admin_address_is_an_error)
{
    mesh_admin *admin, *second;
    assert_int_equal(mesh_admin_new("127.0.0.1", 1, &admin), MESH_MALFORMED);
    assert_int_equal(mesh_admin_new("[::1]:0", 1, &admin), MESH_OK);
    assert_memory_equal(mesh_admin_url(admin), "http://[::1]:", 13);
    assert_int_equal(mesh_admin_new(mesh_admin_url(admin) + 7, 1, &second), MESH_IO);
    mesh_admin_destroy(&admin);
}
