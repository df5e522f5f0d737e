/* The rows that a store writes for 1:1 messages if both users send delivery and read receipts for everything. */
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

void figure_receipts(const bench_options *options)
{
    cluster c;
    load l;
    cluster_start(&c, options, 2);
    driver *d = cluster_driver(&c, "r", 2 * options->pairs);
    driver_want_state(d);
    driver_connect(d, 0, 2 * options->pairs);
    load_init(&l, d, options->pairs, options->window);
    l.reads = true;
    load_warm_up(&l, 1);
    cluster_store_counts before = cluster_store_counted(&c);
    result_put("receipts_one_to_one", load_rate(&l, options->quick ? 5 : 15), "messages/s");
    load_settle(&l);
    cluster_store_counts after = cluster_store_counted(&c);
    double n = (double)(after.messages - before.messages);
    result_put("receipts_rows", (double)(after.rows - before.rows) / n, "per message, with receipts");
    result_put("receipts_row_bytes", (double)(after.row_bytes - before.row_bytes) / n, "bytes of these rows");
    result_put("receipts_messages_per_fsync", n / (double)(after.syncs - before.syncs), "messages");
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}
