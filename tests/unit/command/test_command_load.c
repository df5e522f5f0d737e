/* Tests the parts of `parley load` that need no server: schedule, search, histograms, verification and results. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/load/result.h"
#include "command/load/text.h"
#include "command/load/verify.h"
#include "command/load/watchdog.h"
#include "tests/fixtures/test.h"

int cmd_load_run(int argc, char **argv);

TEST(messages_that_were_due_during_a_stall_keep_their_scheduled_times)
{
    load_schedule s = load_schedule_make(5000, 1000000, 1000);
    uint64_t due, n = 0;
    assert_false(load_schedule_next(&s, 4999, &due));
    for (; load_schedule_next(&s, 505000, &due); n++) {
        assert_int_equal(due, 5000 + n * 1000);
    }
    assert_int_equal(n, 501);
    while (load_schedule_next(&s, UINT64_MAX, &due)) {
        n++;
    }
    assert_int_equal(n, 1000);
}

static double search_for(double capacity, double rate)
{
    load_search s = { 0 };
    while (rate > 0) {
        rate = load_schedule_search(&s, rate, rate <= capacity);
        assert_true(s.steps <= LOAD_STEPS_MAX);
    }
    return s.passed;
}

TEST(search_finds_the_capacity_within_five_percent_from_above_and_below)
{
    for (unsigned capacity = 7; capacity < 300000; capacity = capacity * 3 + 1) {
        double found = search_for(capacity, 1000);
        assert_true(found <= capacity && found * 1.05 >= capacity);
    }
    assert_true(search_for(0, 1000) == 0);
    assert_true(search_for(1e12, 1e6) == LOAD_RATE_MAX);
}

TEST(percentiles_are_never_too_low_and_at_most_one_bucket_too_high)
{
    static load_histogram h;
    assert_int_equal(load_histogram_quantile(&h, 0.5), 0);
    for (uint64_t i = 1; i <= 1000; i++) {
        load_histogram_add(&h, i * i, 1);
    }
    for (uint64_t i = 1; i <= 1000; i++) {
        assert_in_range(load_histogram_quantile(&h, (double)i / 1000), i * i, i * i + i * i / 64);
    }
    load_histogram_add(&h, UINT64_MAX, 1);
    assert_true(load_histogram_quantile(&h, 1) == UINT64_MAX);
}

typedef struct chat {
    load_verify v;
    uint64_t last_seq[2];
    load_delivery sent[2];
} chat;

/* Sends two messages to two devices. They are acknowledged with the seqs 1 and 2. */
static void begin(chat *c)
{
    *c = (chat){ .last_seq = { 0 } };
    load_verify_init(&c->v, 2, 2);
    for (unsigned i = 0; i < 2; i++) {
        load_message *m = load_verify_open(&c->v, 2);
        c->sent[i] = (load_delivery){ m->slot, m->number, i + 1, 0 };
        load_verify_acked(&c->v, m, i + 1);
    }
}

static void deliver(chat *c, unsigned message, uint32_t device, uint64_t seq)
{
    load_delivery delivery = { c->sent[message].slot, c->sent[message].number, seq, device };
    load_verify_delivered(&c->v, delivery, &c->last_seq[device]);
}

static void end(chat *c, uint64_t lost, uint64_t duplicated, uint64_t reordered)
{
    load_verify_counts counts = load_verify_close(&c->v);
    assert_int_equal(counts.lost, lost);
    assert_int_equal(counts.duplicated, duplicated);
    assert_int_equal(counts.reordered, reordered);
    load_verify_fini(&c->v);
}

TEST(message_whose_seq_was_given_to_another_is_lost)
{
    chat c;
    begin(&c);
    deliver(&c, 1, 0, 1);
    deliver(&c, 1, 1, 1);
    end(&c, 2, 0, 2);
}

TEST(message_that_was_stored_twice_is_duplicated_even_after_its_slot_is_reused)
{
    chat c;
    begin(&c);
    assert_null(load_verify_open(&c.v, 2));
    deliver(&c, 0, 0, 1);
    deliver(&c, 0, 0, 1);
    deliver(&c, 0, 1, 1);
    assert_int_equal(load_verify_open(&c.v, 2)->slot, c.sent[0].slot);
    deliver(&c, 1, 0, 2);
    deliver(&c, 1, 1, 2);
    deliver(&c, 0, 1, 3);
    end(&c, 0, 2, 0);
}

TEST(late_message_is_reordered_but_not_lost)
{
    chat c;
    begin(&c);
    deliver(&c, 0, 0, 1);
    deliver(&c, 1, 0, 2);
    deliver(&c, 1, 1, 2);
    deliver(&c, 0, 1, 1);
    end(&c, 0, 0, 1);
}

TEST(unacknowledged_message_may_arrive_or_not)
{
    chat c = { .last_seq = { 0 } };
    load_verify_init(&c.v, 2, 2);
    const load_message *m = load_verify_open(&c.v, 2);
    c.sent[0] = (load_delivery){ m->slot, m->number, 1, 0 };
    deliver(&c, 0, 0, 1);
    load_verify_counts counts = load_verify_close(&c.v);
    assert_int_equal(counts.unacknowledged, 1);
    assert_int_equal(counts.lost, 0);
    deliver(&c, 0, 1, 1);
    end(&c, 0, 0, 0);
}

TEST(bodies_are_words_of_the_requested_mean_size)
{
    mesh_buf corpus = { 0 };
    size_t total = 0;
    load_text_generate(&corpus);
    for (uint64_t i = 1; i <= 1000; i++) {
        mesh_slice body = load_text_body(&corpus, i, 80);
        assert_in_range(body.size, 40, 120);
        assert_non_null(memchr(body.data, ' ', body.size));
        assert_int_equal(load_text_body(&corpus, i, 1).size, 1);
        total += body.size;
    }
    assert_in_range(total, 77000, 83000);
    mesh_buf_fini(&corpus);
}

static load_result *result_with(int64_t started_ms, uint64_t latency_us, uint64_t samples)
{
    load_result *r =
        load_result_new(&(load_plan){ .scenario = load_plan_scenario("direct"), .users = 10, .devices = 1 });
    r->started_ms = started_ms;
    r->seconds = 2;
    r->counts[LOAD_ACKNOWLEDGED] = samples;
    load_histogram_add(&r->latencies[LOAD_DELIVERY], latency_us, samples);
    load_result_point(r, 1)->values[LOAD_SERIES_ACKNOWLEDGED] = (double)samples;
    return r;
}

TEST(merged_results_have_the_percentiles_of_all_samples)
{
    load_result *a = result_with(11000, 100, 990), *b = result_with(10000, 300000, 10),
                *late = result_with(20000, 1, 1);
    mesh_buf json = { 0 }, failures = { 0 };
    b->counts[LOAD_LOST] = 3;
    load_json_write(b, (mesh_slice){ 0 }, &json);
    load_result *copy = load_json_read(mesh_buf_slice(&json));
    assert_null(load_json_read((mesh_slice){ json.data, json.size / 2 }));
    assert_false(load_result_merge(a, late));
    assert_true(load_result_merge(a, copy));
    assert_true(load_result_ms(a, LOAD_DELIVERY, 0.99) == 0.1 && load_result_ms(a, LOAD_DELIVERY, 0.999) == 300);
    assert_true(a->seconds == 3 && a->plan.users == 20 && a->n_points == 3);
    assert_true(a->points[1].values[LOAD_SERIES_ACKNOWLEDGED] == 10 &&
                a->points[2].values[LOAD_SERIES_ACKNOWLEDGED] == 990);
    assert_false(load_result_judge(a, &(load_thresholds){ { 0, 200000, 200000 }, 0 }, &failures));
    mesh_buf_put(&failures, "", 1);
    assert_string_equal((const char *)failures.data,
                        "lost deliveries: 3\ndelivery p99.9 is 300.0 ms; the threshold is 200 ms\n");
    load_result *all[] = { a, b, late, copy };
    for (size_t i = 0; i < 4; i++) {
        load_result_destroy(&all[i]);
    }
    mesh_buf_fini(&json);
    mesh_buf_fini(&failures);
}

static void write_result(char *path_template, int64_t started_ms)
{
    load_result *r = result_with(started_ms, 100, 10);
    mesh_buf json = { 0 };
    load_json_write(r, (mesh_slice){ 0 }, &json);
    int fd = mkstemp(path_template);
    assert_true(fd >= 0 && write(fd, json.data, json.size) == (ssize_t)json.size);
    close(fd);
    mesh_buf_fini(&json);
    load_result_destroy(&r);
}

TEST(merge_rejects_a_result_that_is_given_twice)
{
    char a[] = "/tmp/parley-load-XXXXXX", b[] = "/tmp/parley-load-XXXXXX", copy[] = "/tmp/parley-load-XXXXXX";
    char load[] = "load", merge[] = "merge";
    write_result(a, 10000);
    write_result(b, 10001);
    write_result(copy, 10001);
    int distinct = cmd_load_run(4, (char *[]){ load, merge, a, b, NULL });
    int repeated = cmd_load_run(4, (char *[]){ load, merge, a, a, NULL });
    int copied = cmd_load_run(5, (char *[]){ load, merge, a, b, copy, NULL });
    unlink(a);
    unlink(b);
    unlink(copy);
    assert_int_equal(distinct, 0);
    assert_int_equal(repeated, 2);
    assert_int_equal(copied, 2);
}

TEST(generator_is_the_bottleneck_if_it_is_busy_or_its_lag_dominates)
{
    load_result *r = result_with(0, 1, 1);
    assert_false(load_result_is_generator_bound(r));
    r->cpu = 0.95;
    assert_true(load_result_is_generator_bound(r));
    r->cpu = 0.1;
    load_histogram_add(&r->latencies[LOAD_LAG], 20000, 1);
    load_histogram_add(&r->latencies[LOAD_ACK], 22000, 1);
    assert_true(load_result_is_generator_bound(r));
    load_histogram_add(&r->latencies[LOAD_ACK], 900000, 1);
    assert_false(load_result_is_generator_bound(r));
    load_result_destroy(&r);
}

TEST(report_escapes_text_from_the_server)
{
    load_result *r = result_with(0, 1, 1);
    mesh_buf page = { 0 };
    load_result_problem(r, "refused", "<script>\033 1", 1);
    load_result_problem(r, "refused", "<script>\033 22", 1);
    load_report_write(r, (mesh_slice){ 0 }, &page);
    mesh_buf_put(&page, "", 1);
    assert_non_null(strstr((const char *)page.data, "2 x refused: &#60;script>? 1\n"));
    assert_null(strstr((const char *)page.data, "<script"));
    mesh_buf_fini(&page);
    load_result_destroy(&r);
}

#define SECOND_US UINT64_C(1000000)

/* Returns the time of the watchdog's next action, to a millisecond. */
static uint64_t await_action(load_watchdog *w, uint64_t now, load_watchdog_action expected)
{
    const uint64_t limit = now + 600 * SECOND_US;
    load_watchdog_action action;
    while ((action = load_watchdog_turn(w, now)) == LOAD_WATCHDOG_WAIT && now < limit) {
        now += 1000;
    }
    assert_int_equal(action, expected);
    return now;
}

static uint64_t time_to_close(load_watchdog *w, size_t bytes, uint64_t now)
{
    load_watchdog_expect(w, bytes, now);
    return await_action(w, await_action(w, now, LOAD_WATCHDOG_PING), LOAD_WATCHDOG_CLOSE) - now;
}

TEST(silent_request_causes_a_ping_and_a_pong_keeps_the_connection)
{
    load_watchdog w = { 0 };
    load_watchdog_expect(&w, 0, SECOND_US);
    load_watchdog_expect(&w, 0, SECOND_US + 500000);
    assert_int_equal(await_action(&w, SECOND_US, LOAD_WATCHDOG_PING), 2 * SECOND_US);
    load_watchdog_received(&w, 2 * SECOND_US + 1000);
    (void)await_action(&w, 3 * SECOND_US, LOAD_WATCHDOG_WAIT);
}

TEST(each_timeout_doubles_the_next_until_a_minute_passes_without_one)
{
    load_watchdog w = { 0 };
    assert_int_equal(time_to_close(&w, 0, SECOND_US), 4 * SECOND_US);
    assert_int_equal(time_to_close(&w, 0, 10 * SECOND_US), 7 * SECOND_US);
    assert_int_equal(time_to_close(&w, 0, 80 * SECOND_US), 4 * SECOND_US);
}

TEST(slow_links_and_large_requests_get_more_time)
{
    load_watchdog slow = { 0 }, loaded = { 0 };
    load_watchdog_start(&slow, 2 * SECOND_US);
    assert_int_equal(time_to_close(&slow, 0, SECOND_US), 12 * SECOND_US);
    assert_int_equal(time_to_close(&loaded, 8000, SECOND_US), 6 * SECOND_US);
}
