/* Notifications per second that a push node sends over one and over ten connections. The node's code runs in this
 * process without links to stores; this file submits the jobs and counts the results. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "mesh/wire/wire.h"
#include "push/gateway.h"
#include "store/push/pusher.h"
#include "tests/bench/bench.h"
#include "tests/bench/gateway.h"

#define WARM_MS 2000
#define FILES 200 /* upper bound of this process's file descriptors */

typedef struct node {
    mesh_loop *loop;
    mesh_out *out;
    mesh_arena *arena;
    push_gateway *gateway;
    uint64_t asked, answered, sent, before;
    mesh_ms begin, end;
} node;

static void die(const char *what)
{
    fprintf(stderr, "bench: push node: %s\n", what);
    exit(1);
}

/* Submits a job for one device with one new message, as a store would. */
static void submit_job(node *n, mesh_time now)
{
    char user[32], token[24];
    Mesh__PushJob job = MESH__PUSH_JOB__INIT;
    Mesh__PushDevice device = MESH__PUSH_DEVICE__INIT, *devices = &device;
    Mesh__PushTarget target = MESH__PUSH_TARGET__INIT;
    Mesh__PushChat chat = MESH__PUSH_CHAT__INIT, *chats = &chat;
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    (void)snprintf(user, sizeof user, "default/u%llu", (unsigned long long)n->asked);
    (void)snprintf(token, sizeof token, "%016llx", (unsigned long long)n->asked);
    target.platform = MESH__PUSH_PLATFORM__PUSH_APNS;
    target.token = token;
    device.device = (char *)(uintptr_t) "phone";
    device.number = 1;
    device.target = &target;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.sender = (char *)(uintptr_t) "default/ann";
    entry.ts_ms = (uint64_t)now.wall;
    chat.chat = (char *)(uintptr_t) "default/room";
    chat.messages = 1;
    chat.last = &entry;
    job.user = user;
    job.badge = 1;
    job.devices = &devices;
    job.chats = &chats;
    job.n_devices = job.n_chats = 1;
    job.wishes = &wishes;
    MESH_MSG(msg, PUSH_JOB, push_job, &job);
    msg.corr = ++n->asked;
    mesh_buf packed = { 0 };
    mesh_wire_pack(&msg, &packed);
    push_core_job(push_gateway_core(n->gateway), 0, &msg, mesh_buf_slice(&packed), now, n->out);
    mesh_buf_fini(&packed);
}

static void collect_results(node *n)
{
    mesh_peer peer;
    mesh_buf frame;
    while (mesh_out_take(n->out, &peer, &frame)) {
        mesh_frame_reader reader;
        Mesh__Msg *msg;
        mesh_arena_reset(n->arena);
        mesh_err err = mesh_frame_open(&reader, mesh_buf_slice(&frame));
        while (err == MESH_OK && (err = mesh_frame_next(&reader, n->arena, &msg, NULL)) == MESH_OK) {
            n->answered++;
            n->sent += msg->push_fates->fates[0]->verdict == MESH__PUSH_VERDICT__PUSH_SENT;
        }
        mesh_buf_fini(&frame);
    }
}

static mesh_ms turn(void *arg, mesh_time now)
{
    node *n = arg;
    while (now.mono < n->end && n->asked - n->answered < STORE_PUSH_OUT_MAX) {
        submit_job(n, now);
    }
    mesh_ms next = push_core_turn(push_gateway_core(n->gateway), now, n->out);
    push_gateway_send(n->gateway, now);
    collect_results(n);
    n->before = now.mono < n->begin ? n->sent : n->before;
    if (now.mono >= n->end) {
        mesh_loop_stop(n->loop);
    }
    return next < n->end ? next : n->end;
}

static unsigned connections_to(const gateway *g)
{
    unsigned n = 0;
    for (int fd = 3; fd < FILES; fd++) {
        struct sockaddr_in peer = { 0 };
        socklen_t size = sizeof peer;
        n += getpeername(fd, (struct sockaddr *)&peer, &size) == 0 && ntohs(peer.sin_port) == g->port;
    }
    return n;
}

/* Returns the notifications per second with PUSH_WINDOW_MAX requests in flight. */
static double measure(const char *connections, unsigned streams, mesh_ms ms)
{
    gateway g;
    gateway_start(&g, streams);
    mesh_conf *conf = mesh_conf_new();
    char why[200];
    setenv("PARLEY_CLUSTER_HASH_KEY", "00000000000000000000000000000000", 1);
    if (mesh_conf_load(conf, "/dev/null", why, sizeof why) != MESH_OK ||
        mesh_conf_set(conf, "push.connections", connections) != MESH_OK) {
        die(why);
    }
    unsetenv("PARLEY_CLUSTER_HASH_KEY");
    mesh_ms now = mesh_clock_now().mono;
    node n = { .out = mesh_out_new(1), .arena = mesh_arena_new(), .begin = now + WARM_MS, .end = now + WARM_MS + ms };
    n.loop = mesh_loop_new(turn, &n);
    if (push_gateway_new(n.loop, conf, n.out, &n.gateway) != MESH_OK) {
        die("gateway");
    }
    mesh_loop_run(n.loop);
    printf("    %u connections, %llu sent, %llu failed\n", connections_to(&g), (unsigned long long)n.sent,
           (unsigned long long)(n.answered - n.sent));
    push_gateway_destroy(&n.gateway);
    mesh_loop_destroy(&n.loop);
    mesh_out_destroy(&n.out);
    mesh_arena_destroy(&n.arena);
    mesh_conf_destroy(&conf);
    gateway_stop(&g);
    return (double)(n.sent - n.before) / ((double)ms / 1e3);
}

void figure_push_sent(const bench_options *options)
{
    mesh_ms ms = options->quick ? 3000 : 15000;
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        result_put("push_sent_one_connection", measure("1", PUSH_WINDOW_MAX, ms), "notifications/s");
        result_put("push_sent_ten_connections", measure("10", PUSH_WINDOW_MAX / 10, ms), "notifications/s");
    }
}
