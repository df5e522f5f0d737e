/* Tests that slow DNS lookups run in parallel. This program replaces getaddrinfo, so it sends no queries. */
#include <netdb.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "mesh/http/resolve.h"
#include "tests/fixtures/fixture.h"

#define WAIT_MS 20000

static atomic_int started, timed_out;
static int answers;
static mesh_loop *loop;

/* Blocks until all lookups have started. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the C library uses reserved names */
int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **list)
{
    (void)host;
    (void)port;
    (void)hints;
    (void)list;
    atomic_fetch_add(&started, 1);
    for (int ms = 0; atomic_load(&started) < MESH_RESOLVE_LOOKUPS; ms++) {
        if (ms == WAIT_MS) {
            atomic_fetch_add(&timed_out, 1);
            break;
        }
        usleep(1000);
    }
    return EAI_AGAIN;
}

static void on_done(void *arg, mesh_http_error trouble, const char *pins)
{
    (void)arg;
    (void)trouble;
    (void)pins;
    if (++answers == MESH_RESOLVE_LOOKUPS) {
        mesh_loop_stop(loop);
    }
}

static mesh_ms turn(void *arg, mesh_time now)
{
    (void)arg;
    (void)now;
    return MESH_NEVER;
}

TEST(all_permitted_lookups_run_at_the_same_time)
{
    const mesh_allow allow = { .n = 0 };
    loop = mesh_loop_new(turn, NULL);
    mesh_resolver *resolver = mesh_resolver_new(loop, &allow);
    for (int i = 0; i < MESH_RESOLVE_LOOKUPS; i++) {
        char port[16];
        snprintf(port, sizeof port, "%d", 1000 + i);
        mesh_resolve(resolver, "localhost", port, on_done, NULL);
    }
    mesh_loop_run(loop);
    mesh_resolver_destroy(&resolver);
    mesh_loop_destroy(&loop);
    assert_int_equal(atomic_load(&started), MESH_RESOLVE_LOOKUPS);
    assert_int_equal(atomic_load(&timed_out), 0);
}
