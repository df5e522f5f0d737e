/* Recovery from a push outage with a million pending notifications: the time to send them all, the memory used, and the
 * log bytes written. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/clock.h"
#include "mesh/num.h"
#include "tests/bench/gateway.h"
#include "tests/bench/phones.h"

#define PHONES 1000000
#define PHONES_QUICK 20000
#define MEMBERS 1000 /* group size, including the sender */
#define STREAMS 1000
#define WINDOW 4 /* groups being created concurrently */
#define LIMIT_US (3600u * UINT64_C(1000000))
#define HEARTBEAT_MS 5000

/* ---- building the backlog ---- */

typedef struct caller { /* puts all phones into groups and sends one message to each group */
    driver *d;
    unsigned groups, phones, made, answered, written;
} caller;

static void make_group(caller *w)
{
    phone_name names[MEMBERS - 1];
    char *members[MEMBERS - 1], id[24], name[24];
    unsigned first = w->made * (MEMBERS - 1);
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    for (; create.n_members < MEMBERS - 1 && first + create.n_members < w->phones; create.n_members++) {
        names[create.n_members] = phones_name(first + (unsigned)create.n_members);
        members[create.n_members] = names[create.n_members].s;
    }
    (void)snprintf(id, sizeof id, "group%u", w->made);
    (void)snprintf(name, sizeof name, "group %u", w->made++);
    create.client_msg_id = id;
    create.name = name;
    create.members = members;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    driver_request(w->d, driver_get(w->d, 0), &request);
}

/* Handles the ack of a group creation or of the message to that group. */
static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)id;
    caller *w = arg;
    if (w->answered < w->made && sent->seq == 1) {
        w->answered++;
        driver_send(w->d, c, sent->chat, NULL, "wake up");
    } else {
        w->written++;
    }
}

static bool create_groups(void *arg, uint64_t now)
{
    (void)now;
    caller *w = arg;
    while (w->made < w->groups && w->made - w->written < WINDOW) {
        make_group(w);
    }
    return w->written < w->groups;
}

static void write_to_all(const cluster *c, unsigned phones)
{
    static const driver_handler handler = { .sent = on_sent, .turn = create_groups };
    caller w = { .d = cluster_driver(c, "caller", 1),
                 .phones = phones,
                 .groups = (phones + MEMBERS - 2) / (MEMBERS - 1) };
    driver_connect(w.d, 0, 1);
    driver_run(w.d, &handler, &w, mesh_clock_us() + LIMIT_US, 0);
    driver_destroy(&w.d);
    if (w.written < w.groups) {
        fprintf(stderr, "bench: not all phones got a message\n");
        exit(1);
    }
}

/* ---- draining the backlog ---- */

typedef struct drain {
    uint64_t store, push; /* peak memory in bytes */
    double seconds;
} drain;

static drain drain_backlog(const cluster *c, unsigned phones)
{
    drain most = { 0 };
    uint64_t begin = mesh_clock_us(), sent = 0;
    for (uint64_t now = begin; sent < phones; now = mesh_clock_us()) {
        if (now - begin > LIMIT_US) {
            fprintf(stderr, "bench: only %llu notifications were sent\n", (unsigned long long)sent);
            exit(1);
        }
        sent = cluster_counted(c, "parley_store_push_sent_total");
        most.store = mesh_max(most.store, cluster_rss(c, "store"));
        most.push = mesh_max(most.push, cluster_rss(c, "push"));
        most.seconds = (double)(mesh_clock_us() - begin) / 1e6;
    }
    return most;
}

static unsigned node_of(const cluster *c, const char *role)
{
    unsigned i = 0;
    while (strcmp(c->nodes[i].role, role) != 0) {
        i++;
    }
    return i;
}

void figure_push_outage(const bench_options *options)
{
    gateway g;
    cluster c;
    unsigned phones = options->quick ? PHONES_QUICK : PHONES;
    gateway_start(&g, STREAMS);
    cluster_start_as(&c, options, &(cluster_plan){ .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .push = 1 });
    cluster_kill(&c, node_of(&c, "push"));
    uint64_t begin = mesh_clock_us();
    phones_register(&c, phones);
    write_to_all(&c, phones);
    uint64_t backlog_rss = cluster_rss(&c, "store"), log = cluster_counted(&c, "parley_store_log_bytes_total");
    printf("    %u notifications are pending after %.0f s; store: %.0f MiB\n", phones,
           (double)(mesh_clock_us() - begin) / 1e6, (double)backlog_rss / (1 << 20));
    cluster_run(&c, node_of(&c, "push"));
    drain d = drain_backlog(&c, phones);
    log = cluster_counted(&c, "parley_store_log_bytes_total") - log;
    result_put("push_outage_drain", d.seconds, "s until all notifications are sent");
    result_put("push_outage_per_s", phones / d.seconds, "notifications/s");
    result_put("push_outage_store_growth", ((double)d.store - (double)backlog_rss) / (1 << 20), "MiB of store memory");
    result_put("push_outage_node_memory", (double)d.push / (1 << 20), "MiB of push node memory");
    result_put("push_log_bytes", (double)log / phones, "bytes of log per notification");
    cluster_stop(&c);
    gateway_stop(&g);
}
