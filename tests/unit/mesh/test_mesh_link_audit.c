/* Tests that the audit log records each operator action and its result, regardless of log level and rate limit. */
#include <fcntl.h>

#include "mesh/os/os_user.h"
#include "mesh/wire/fault.h"
#include "tests/fixtures/mesh/link.h"

/* Number of slot move commands. It exceeds the log's per-second rate limit, which must not apply to audit events. */
#define MOVES 300

static node router, ops;
static char log_text[65536];

static void open_both(void)
{
    start(&router, conf, ROUTER1, 900);
    start(&ops, conf, OPS, 300);
    link_dial(&ops, ROUTER1);
    TURN_UNTIL(&ops, &router, ops.ups == 1 && router.ups == 1);
}

/* Sends a request from the operator and responds with `fault`, or with Done if it is FAULT_NONE. */
static void exchange(Mesh__Msg *msg, mesh_fault fault)
{
    Mesh__Done done = MESH__DONE__INIT;
    Mesh__Fault refusal = MESH__FAULT__INIT;
    MESH_MSG(good, DONE, done, &done);
    MESH_MSG(bad, FAULT, fault, &refusal);
    Mesh__Msg *answer = fault == FAULT_NONE ? &good : &bad;
    uint64_t asked = router.got, answered = ops.got;
    refusal.code = (uint32_t)fault;
    answer->corr = msg->corr;
    mesh_out_put(ops.out, ROUTER1, msg);
    TURN_UNTIL(&ops, &router, router.got > asked);
    mesh_out_put(router.out, router.last_up, answer);
    TURN_UNTIL(&ops, &router, ops.got > answered);
}

static void ask_revoke(const char *user, uint64_t corr, mesh_fault fault)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = (char *)(uintptr_t)user;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.corr = corr;
    exchange(&msg, fault);
}

/* Counts the occurrences of a string in the captured log. */
static size_t count(const char *what)
{
    size_t n = 0;
    for (const char *at = log_text; (at = strstr(at, what)) != NULL; at++) {
        n++;
    }
    return n;
}

TEST(an_action_is_logged_with_its_result)
{
    char line[512];
    capture c;
    open_both();
    capture_start(&c);
    ask_revoke("default/ann", 1, FAULT_BUSY);
    ask_revoke("default/ann", 2, FAULT_BUSY); /* a retry logs no additional lines */
    ask_revoke("default/ann", 3, FAULT_NONE);
    ask_revoke("default/bob", 4, FAULT_NONE);
    (void)capture_stop(&c, log_text, sizeof log_text);
    static const char *const results[] = { "asked", "busy", "done" };
    for (size_t i = 0; i < 3; i++) {
        snprintf(line, sizeof line, " event=audit by=%s action=revoke on=default/ann result=%s\n", mesh_os_user(),
                 results[i]);
        assert_int_equal(count(line), 1);
    }
    assert_int_equal(count("on=default/bob result=done\n"), 1);
    assert_int_equal(count("event=audit"), 5);
    stop(&ops);
    stop(&router);
}

TEST(audit_log_is_not_rate_limited)
{
    capture c;
    open_both();
    capture_start(&c);
    for (uint32_t i = 0; i < MOVES; i++) {
        Mesh__SlotMove move = MESH__SLOT_MOVE__INIT;
        move.slot = i + 1;
        MESH_MSG(msg, SLOT_MOVE, slot_move, &move);
        mesh_out_put(ops.out, ROUTER1, &msg);
    }
    TURN_UNTIL(&ops, &router, router.got == MOVES);
    (void)capture_stop(&c, log_text, sizeof log_text);
    assert_int_equal(count("action=move-slot"), MOVES);
    stop(&ops);
    stop(&router);
}

TEST(reading_metrics_is_not_audited)
{
    capture c;
    open_both();
    Mesh__Operate order = MESH__OPERATE__INIT;
    order.op = MESH__OPERATE_OP__OPERATE_STATS;
    order.node = "edge1";
    MESH_MSG(msg, OPERATE, operate, &order);
    msg.corr = 7;
    capture_start(&c);
    exchange(&msg, FAULT_NONE);
    (void)capture_stop(&c, log_text, sizeof log_text);
    assert_string_equal(log_text, "");
    stop(&ops);
    stop(&router);
}

/* A failure to write the log must be visible in the metrics. */
TEST(lost_lines_are_counted)
{
    const char row[] = "parley_log_lost_total{node=\"n\"}";
    int full = open("/dev/full", O_WRONLY), saved = dup(STDERR_FILENO);
    open_both();
    uint64_t before = stat_of(router.link, row);
    assert_true(full >= 0 && saved >= 0 && dup2(full, STDERR_FILENO) >= 0);
    ask_revoke("default/ann", 1, FAULT_NONE);
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    close(full);
    close(saved);
    assert_int_equal(stat_of(router.link, row), before + 2);
    stop(&ops);
    stop(&router);
}

int main(void)
{
    return test_run(link_setup, link_teardown);
}
