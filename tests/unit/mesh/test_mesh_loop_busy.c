/* Tests which parts of a loop's time count as busy. */
#include <unistd.h>

#include "mesh/os/loop.h"
#include "tests/fixtures/test.h"

#define WORK_US 20000
#define WAIT_MS 100
#define TRIES 100

typedef struct run {
    mesh_loop *loop;
    unsigned turns_left;
    useconds_t work_us; /* per turn */
    mesh_ms wait_ms;    /* between turns; MESH_NEVER wakes the loop at once instead */
} run;

static mesh_ms turn(void *arg, mesh_time now)
{
    run *r = arg;
    if (r->work_us > 0) {
        (void)usleep(r->work_us);
    }
    if (--r->turns_left == 0) {
        mesh_loop_stop(r->loop);
    }
    if (r->wait_ms == MESH_NEVER) {
        mesh_loop_wake(r->loop);
        return MESH_NEVER;
    }
    return now.mono + r->wait_ms;
}

typedef struct times {
    double busy_s, elapsed_s;
} times;

static times measure(run r, uint64_t turn_us)
{
    const uint64_t began_us = mesh_clock_us();
    r.loop = mesh_loop_new(turn, &r);
    mesh_loop_pace(r.loop, turn_us);
    mesh_loop_run(r.loop);
    times t = { .busy_s = mesh_loop_busy_seconds(r.loop) };
    t.elapsed_s = (double)(mesh_clock_us() - began_us) / 1e6;
    mesh_loop_destroy(&r.loop);
    return t;
}

/* A loop that loses its core counts as busy, so one idle run among several is enough. */
static bool is_mostly_idle(run r, uint64_t turn_us)
{
    for (unsigned i = 0; i < TRIES; i++) {
        const times t = measure(r, turn_us);
        assert_true(t.busy_s >= 0);
        if (t.busy_s < t.elapsed_s / 2) {
            return true;
        }
    }
    return false;
}

TEST(a_turn_that_blocks_counts_as_busy)
{
    const times t = measure((run){ .turns_left = 3, .work_us = WORK_US }, 0);
    assert_true(t.busy_s >= 3 * WORK_US / 1e6);
    assert_true(t.busy_s <= t.elapsed_s);
}

TEST(waiting_for_events_does_not_count_as_busy)
{
    assert_true(is_mostly_idle((run){ .turns_left = 3, .wait_ms = WAIT_MS }, 0));
}

TEST(pausing_for_the_pace_does_not_count_as_busy)
{
    assert_true(is_mostly_idle((run){ .turns_left = MESH_LOOP_BURST + 5, .wait_ms = MESH_NEVER }, WORK_US));
}
