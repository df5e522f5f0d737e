/* Tests the gauge and the budget for waiting on I/O. */
#include "mesh/os/io_wait.h"
#include "tests/fixtures/test.h"

TEST(gauge_shows_the_oldest_operation_until_a_while_after_its_end)
{
    mesh_io_wait wait = { 0 };
    mesh_io_wait_op hung, quick;
    mesh_io_wait_begin(&wait, &hung, 1000);
    mesh_io_wait_begin(&wait, &quick, 90000);
    assert_int_equal(mesh_io_wait_ms(&wait, 91000), 90000);
    mesh_io_wait_end(&wait, &hung, 92000);
    mesh_io_wait_end(&wait, &quick, 92000);
    assert_int_equal(mesh_io_wait_ms(&wait, 92000 + MESH_IO_WAIT_WINDOW_MS), 91000);

    const mesh_ms later = 92000 + 2 * MESH_IO_WAIT_WINDOW_MS;
    assert_int_equal(mesh_io_wait_ms(&wait, later), 0);
    mesh_io_wait_begin(&wait, &quick, later);
    mesh_io_wait_end(&wait, &quick, later + 5);
    assert_int_equal(mesh_io_wait_ms(&wait, later + 5), 5);
}

TEST(budget_limits_waiting_to_its_share)
{
    enum { BURST_US = 1000, TOTAL_US = 1000000 };
    mesh_io_wait_budget budget = { 0 };
    uint64_t waited_us = 0;
    for (uint64_t now_us = 0; now_us < TOTAL_US;) {
        const uint64_t allowed_us = mesh_io_wait_allowed_us(&budget, BURST_US, now_us);
        mesh_io_wait_charge(&budget, now_us, allowed_us);
        waited_us += allowed_us;
        now_us += allowed_us + 100;
    }
    assert_in_range(waited_us, TOTAL_US / MESH_IO_WAIT_SHARE, TOTAL_US / MESH_IO_WAIT_SHARE + BURST_US);
    assert_int_equal(mesh_io_wait_allowed_us(&budget, BURST_US, 2 * TOTAL_US), BURST_US);
}
