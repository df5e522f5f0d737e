/* Tests the limit on a loop's wakeups. It counts the pauses, because a busy host makes durations unreliable. */
#include <time.h>

#include "mesh/os/loop.h"
#include "tests/fixtures/test.h"

#define TURN_US 900000 /* so long that the loop is always ahead of its pace */

static unsigned pauses;

/* Replaces the C library's function. */
int nanosleep(const struct timespec *requested_time, struct timespec *remaining)
{
    (void)requested_time;
    (void)remaining;
    pauses++;
    return 0;
}

typedef struct run {
    mesh_loop *loop;
    unsigned turns_left;
    bool has_work;
} run;

static mesh_ms turn(void *arg, mesh_time now)
{
    run *r = arg;
    if (--r->turns_left == 0) {
        mesh_loop_stop(r->loop);
    }
    mesh_loop_wake(r->loop);
    return r->has_work ? now.mono : MESH_NEVER;
}

static unsigned pauses_in(unsigned turns, uint64_t turn_us, bool has_work)
{
    run r = { .turns_left = turns, .has_work = has_work };
    r.loop = mesh_loop_new(turn, &r);
    mesh_loop_pace(r.loop, turn_us);
    pauses = 0;
    mesh_loop_run(r.loop);
    mesh_loop_destroy(&r.loop);
    return pauses;
}

TEST(a_loop_pauses_only_after_a_burst_of_wakeups)
{
    assert_int_equal(pauses_in(MESH_LOOP_BURST, TURN_US, false), 0);
    assert_in_range(pauses_in(MESH_LOOP_BURST + 100, TURN_US, false), 50, 100);
}

TEST(a_loop_with_work_left_or_without_a_pace_never_pauses)
{
    assert_int_equal(pauses_in(100, TURN_US, true), 0);
    assert_int_equal(pauses_in(100, 0, false), 0);
}
