/* Tests the measurement of a thread's wait for a core. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <unistd.h>

#include "mesh/cpu_wait.h"
#include "tests/fixtures/test.h"

#define RIVAL_MS 200

static atomic_bool is_over;

static void *spin(void *arg)
{
    while (!is_over) {
    }
    return arg;
}

static void yield_for(mesh_ms ms)
{
    for (const mesh_ms end = mesh_clock_now().mono + ms; mesh_clock_now().mono < end;) {
        sched_yield();
    }
}

TEST(time_that_a_rival_spends_on_the_same_core_counts)
{
    if (access("/proc/thread-self/schedstat", R_OK) != 0) {
        skip();
    }
    mesh_cpu_wait wait = { 0 };
    pthread_t rival;
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(pthread_create(&rival, NULL, spin, NULL), 0);
    yield_for(RIVAL_MS / 4);
    const mesh_ms began = mesh_clock_now().mono;
    mesh_cpu_wait_tick(&wait, MESH_CPU_WAIT_WINDOW_MS);
    yield_for(RIVAL_MS);
    mesh_cpu_wait_tick(&wait, 2 * MESH_CPU_WAIT_WINDOW_MS);
    is_over = true;
    pthread_join(rival, NULL);
    const mesh_ms waited_ms = (mesh_ms)(wait.ratio * MESH_CPU_WAIT_WINDOW_MS);
    assert_in_range(waited_ms, RIVAL_MS / 4, 2 * (mesh_clock_now().mono - began));
}
