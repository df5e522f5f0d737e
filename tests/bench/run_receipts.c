/* Cost of delivery and read receipts in 1:1 chats where both users read everything. Runs with and without receipts
 * alternate, so that background noise affects both. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/bench/bench.h"
#include "tests/bench/load.h"

static void put_costs(const cluster_store_counts *before, const cluster_store_counts *after)
{
    double n = (double)(after->messages - before->messages);
    result_put("receipts_rows", (double)(after->rows - before->rows) / n, "per message, with receipts");
    result_put("receipts_row_bytes", (double)(after->row_bytes - before->row_bytes) / n, "bytes of these rows");
    result_put("receipts_messages_per_fsync", n / (double)(after->syncs - before->syncs), "messages");
}

static double measure(const bench_options *options, bool receipts, double seconds)
{
    cluster c;
    load l;
    setenv("PARLEY_EDGE_RECEIPTS", receipts ? "1" : "0", 1);
    cluster_start(&c, options, 2);
    unsetenv("PARLEY_EDGE_RECEIPTS");
    driver *d = cluster_driver(&c, "r", 2 * options->pairs);
    driver_want_state(d);
    driver_connect(d, 0, 2 * options->pairs);
    load_init(&l, d, options->pairs, options->window);
    l.reads = true;
    load_warm_up(&l, 1);
    cluster_store_counts before = cluster_store_counted(&c);
    double cpu[3] = { cluster_cpu(&c, "edge"), cluster_cpu(&c, "router"), cluster_cpu(&c, "store") };
    double rate = load_rate(&l, seconds);
    printf("    receipts %s: %.0f messages/s; cores used: edges %.2f router %.2f store %.2f\n", receipts ? "on" : "off",
           rate, (cluster_cpu(&c, "edge") - cpu[0]) / seconds, (cluster_cpu(&c, "router") - cpu[1]) / seconds,
           (cluster_cpu(&c, "store") - cpu[2]) / seconds);
    load_settle(&l);
    cluster_store_counts after = cluster_store_counted(&c);
    if (receipts) {
        put_costs(&before, &after);
    }
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
    return rate;
}

void figure_receipts(const bench_options *options)
{
    double rates[2] = { 0, 0 };
    for (int i = 0; i < 4; i++) {
        rates[i % 2] += measure(options, i % 2 == 1, options->quick ? 5 : 15) / 2;
    }
    result_put("receipts_one_to_one", rates[1], "messages/s that both users receive and read");
    result_put("receipts_one_to_one_of_none", rates[1] / rates[0], "of the rate without receipts");
}
