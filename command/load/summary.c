/* The text summary of a load test. */
#include "command/load/result.h"

static unsigned long long count(const load_result *r, load_count which)
{
    return r->counts[which];
}

static void put_plan(const load_result *r, mesh_buf *out)
{
    const load_plan *p = &r->plan;
    mesh_buf_printf(out, "scenario     %s: ", p->scenario->name);
    if (p->scenario->channel) {
        mesh_buf_printf(out, "%u subscribers, %u viewers", p->subscribers, p->users - p->posters);
    } else {
        mesh_buf_printf(out, "%u users", p->users);
    }
    if (p->group_size > 0) {
        mesh_buf_printf(out, ", groups of %u", p->group_size);
    }
    mesh_buf_printf(out, ", %.7g messages/s for %g s, %s", p->rate, (double)p->duration_us / 1e6,
                    p->json ? "JSON" : "protobuf");
    if (r->processes > 1) {
        mesh_buf_printf(out, ", %u processes", r->processes);
    }
    mesh_buf_printf(out, "\nconnections  %llu, opened in %.1f s; %llu unexpected disconnects\n",
                    (unsigned long long)p->users * p->devices, r->connect_s, count(r, LOAD_DISCONNECTS));
}

static void put_counts(const load_result *r, mesh_buf *out)
{
    mesh_buf_printf(out, "messages     %llu scheduled, %llu acknowledged (%.0f/s), %llu errors\n",
                    count(r, LOAD_SCHEDULED), count(r, LOAD_ACKNOWLEDGED), load_result_rate(r, LOAD_ACKNOWLEDGED),
                    count(r, LOAD_ERRORS));
    if (r->plan.in_flight > 0) {
        mesh_buf_printf(out, "skipped      %llu, to keep at most %u in flight\n", count(r, LOAD_SKIPPED),
                        r->plan.in_flight);
    }
    mesh_buf_printf(out, "deliveries   %llu (%.0f/s): %llu lost, %llu duplicated, %llu reordered, %llu corrupted\n",
                    count(r, LOAD_DELIVERED), load_result_rate(r, LOAD_DELIVERED), count(r, LOAD_LOST),
                    count(r, LOAD_DUPLICATED), count(r, LOAD_REORDERED), count(r, LOAD_CORRUPTED));
    if (r->plan.receipts) {
        mesh_buf_printf(out, "activity     %llu read receipts sent, %llu typing and %llu presence events received\n",
                        count(r, LOAD_RECEIPTS), count(r, LOAD_TYPING_EVENTS), count(r, LOAD_PRESENCE_EVENTS));
    }
    mesh_buf_printf(out, "generator    %.0f%% of one core\n", r->cpu * 100);
}

static void put_latencies(const load_result *r, mesh_buf *out)
{
    mesh_buf_printf(out, "\n%-12s %9s %9s %9s %9s %11s\n", "latency (ms)", "p50", "p99", "p99.9", "max", "samples");
    for (load_latency i = 0; i < LOAD_LATENCIES; i++) {
        if (r->latencies[i].count > 0) {
            mesh_buf_printf(out, "%-12s %9.1f %9.1f %9.1f %9.1f %11llu\n", load_latency_names[i],
                            load_result_ms(r, i, 0.5), load_result_ms(r, i, 0.99), load_result_ms(r, i, 0.999),
                            load_result_ms(r, i, 1), (unsigned long long)r->latencies[i].count);
        }
    }
}

static void put_steps(const load_result *r, mesh_buf *out)
{
    bool bound = false, failed = false;
    mesh_buf_printf(out, "\n%-12s %9s %9s\n", "rate tried", "achieved", "p99 (ms)");
    for (const load_step *s = r->steps; s < r->steps + r->n_steps; s++) {
        mesh_buf_printf(out, "%-12.0f %9.0f %9.1f  %s%s\n", s->rate, s->achieved, s->p99_ms,
                        s->passed ? "passed" : "failed", s->generator_bound ? " (generator is the bottleneck)" : "");
        failed = failed || !s->passed;
        /* Only the last failed step decides `bound`, because that step has the lowest rate that failed. */
        bound = s->passed ? bound : s->generator_bound;
    }
    if (r->max_rate > 0) {
        mesh_buf_printf(out, "maximum      %s%.0f messages/s\n", bound || !failed ? "at least " : "", r->max_rate);
    } else {
        mesh_buf_puts(out, "maximum      no rate met the thresholds\n");
    }
}

void load_summary_write(const load_result *r, mesh_slice failures, mesh_buf *out)
{
    put_plan(r, out);
    put_counts(r, out);
    put_latencies(r, out);
    if (r->n_steps > 0) {
        put_steps(r, out);
    }
    mesh_buf_puts(out, "\n");
    for (const load_problem *p = r->problems; p < r->problems + r->n_problems; p++) {
        mesh_buf_printf(out, "%-12s %llu x %s: %s\n", load_result_is_limit(p) ? "limit hit" : "problem",
                        (unsigned long long)p->count, p->name, p->message);
    }
    if (r->generator_bound) {
        mesh_buf_puts(out, "warning      The generator is the bottleneck, so these figures understate the cluster.\n"
                           "             Give it a core of its own, or split the test with --part.\n");
    }
    for (size_t at = 0; at < failures.size; at++) {
        if (at == 0 || failures.data[at - 1] == '\n') {
            mesh_buf_puts(out, "FAILED       ");
        }
        mesh_buf_put(out, failures.data + at, 1);
    }
    mesh_buf_puts(out, failures.size == 0 ? "PASSED\n" : "");
}
