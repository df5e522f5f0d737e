/* Tests the measurement of a thread's wait for a core. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <time.h>
#include <unistd.h>

#include "mesh/os/cpu_wait.h"
#include "tests/fixtures/test.h"

#define RIVAL_MS 200

static atomic_bool is_over;

static void *spin(void *arg)
{
    while (!is_over) {
    }
    return arg;
}

static mesh_ms cpu_ms_of(pthread_t thread)
{
    clockid_t id;
    struct timespec used;
    assert_int_equal(pthread_getcpuclockid(thread, &id), 0);
    assert_int_equal(clock_gettime(id, &used), 0);
    return (mesh_ms)used.tv_sec * 1000 + used.tv_nsec / 1000000;
}

/* Counts the rival's CPU time, because no thread waits for a core while the process is suspended. */
static void yield_to(pthread_t rival, mesh_ms ms)
{
    for (const mesh_ms end = cpu_ms_of(rival) + ms; cpu_ms_of(rival) < end;) {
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
    yield_to(rival, RIVAL_MS / 4);
    const mesh_ms began = mesh_clock_now().mono;
    mesh_cpu_wait_tick(&wait, MESH_CPU_WAIT_WINDOW_MS);
    yield_to(rival, RIVAL_MS);
    mesh_cpu_wait_tick(&wait, 2 * MESH_CPU_WAIT_WINDOW_MS);
    is_over = true;
    pthread_join(rival, NULL);
    const mesh_ms waited_ms = (mesh_ms)(wait.ratio * MESH_CPU_WAIT_WINDOW_MS);
    assert_in_range(waited_ms, RIVAL_MS / 4, 2 * (mesh_clock_now().mono - began));
}
