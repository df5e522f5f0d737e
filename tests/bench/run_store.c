/* Loads a store without edges or clients. This process acts as the cluster's only router: it holds a lease, sends
 * 1:1 messages to the leader as fast as a window allows, and confirms the deliveries from the outbox.
 * For store_users, it also acts as the devices of many users, which ack and read the messages. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/data.h"
#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/rand.h"
#include "mesh/link/link.h"
#include "mesh/version.h"
#include "tests/bench/bench.h"

#define PAIRS_MAX 2000
#define LEASE_MS 500
#define LEASE_CORR 1
#define SEND_CORR 2 /* first correlation ID of sends */
#define LIMIT_MS 30000
#define FILL_PAUSE_MS 50 /* after a rejected message */
#define SLOT_PAIRS 100   /* number of chats that store_alone_fill_slot writes to */
#define FILL_RUN 16      /* consecutive messages per chat */
#define USERS_WINDOW 500 /* requests in flight */

typedef struct population { /* users 2n and 2n + 1 share a chat */
    unsigned users, attached;
    uint64_t messages; /* number of messages to measure, after each user has sent one */
    double cpu;        /* the store's CPU seconds when the measurement began */
    const cluster *cluster;
} population;

typedef struct alone {
    mesh_loop *loop;
    mesh_link *link;
    mesh_out *out;
    uint64_t boot, epoch, corr;
    mesh_peer leader;
    unsigned pairs, waiting;
    mesh_qid users[2 * PAIRS_MAX], chats[PAIRS_MAX];
    uint64_t sent, answered;
    mesh_ms next_lease;
    uint64_t fill;        /* number of messages to store; 0 with a population */
    mesh_ms paused_until; /* after the store rejects a message, a fill sends nothing until this time */
    mesh_ms limit;        /* the run fails at this time */
    mesh_rand rand;
    population *population; /* NULL if the users have no devices */
} alone;

static void die(const char *what)
{
    fprintf(stderr, "bench: store without edges: %s\n", what);
    exit(1);
}

static void put_lease(alone *a, mesh_time now)
{
    static char name[] = "router1";
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = name;
    lease.boot = a->boot;
    /* Report this release's feature level. Otherwise the store would write rows in the format of earlier releases. */
    lease.level = STORE_GROUP_LEVEL;
    MESH_MSG(msg, LEASE, lease, &lease);
    msg.corr = LEASE_CORR;
    msg.epoch = a->epoch;
    mesh_out_put(a->out, a->leader, &msg);
    a->next_lease = now.mono + LEASE_MS;
}

static void put_request(alone *a, Mesh__Msg *msg, char *key)
{
    msg->corr = SEND_CORR + a->corr++;
    msg->epoch = a->epoch;
    msg->key = key;
    mesh_out_put(a->out, a->leader, msg);
    a->waiting++;
}

static void put_message(alone *a, char *user, char *peer, char *chat)
{
    uint8_t body[] = "sixty-four bytes of text, as one line of a lively room may be...";
    static char type[] = "text/plain";
    char id[32];
    (void)snprintf(id, sizeof id, "m%llu", (unsigned long long)a->sent++);
    /* A fill uses random message IDs, so that they differ from those of earlier fills, and random texts, which compress
     * poorly. */
    if (a->fill > 0) {
        (void)snprintf(id, sizeof id, "%016llx", (unsigned long long)mesh_rand_next(&a->rand));
        for (size_t k = 0; k < sizeof body - 1; k++) {
            body[k] = (uint8_t)('a' + mesh_rand_below(&a->rand, 26));
        }
    }
    Mesh__Send send = MESH__SEND__INIT;
    send.user = user;
    send.peer = peer;
    send.chat = chat;
    send.client_msg_id = id;
    send.content_type = type;
    send.body.data = body;
    send.body.len = sizeof body - 1;
    MESH_MSG(msg, SEND, send, &send);
    put_request(a, &msg, chat);
}

static void put_send(alone *a)
{
    unsigned i = (unsigned)(a->sent / FILL_RUN % a->pairs);
    put_message(a, a->users[2 * i].s, a->users[2 * i + 1].s, a->chats[i].s);
}

/* ---- users with devices ---- */

static char device[] = "phone";

static mesh_qid user_at(uint64_t index)
{
    mesh_qid user;
    (void)snprintf(user.s, sizeof user.s, "default/user-%u", (unsigned)index);
    return user;
}

static void put_attach(alone *a, unsigned index)
{
    mesh_qid user = user_at(index);
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = user.s;
    attach.device = device;
    attach.session = index + 1;
    attach.fresh = attach.state = attach.receipts = attach.active = true;
    MESH_MSG(msg, ATTACH, attach, &attach);
    put_request(a, &msg, user.s);
}

static void put_read_and_ack(alone *a, const Mesh__Entry *entry, const Mesh__Recipient *to)
{
    Mesh__Read read = MESH__READ__INIT;
    read.user = to->user;
    read.chat = entry->chat;
    read.seq = entry->seq;
    read.receipts = read.active = true;
    MESH_MSG(read_msg, READ, read, &read);
    put_request(a, &read_msg, entry->chat);

    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = to->user;
    ack.device = device;
    ack.inbox_seq = to->inbox_seq;
    ack.receipts = ack.active = ack.online = true;
    MESH_MSG(ack_msg, INBOX_ACK, inbox_ack, &ack);
    put_request(a, &ack_msg, to->user);
}

/* Attaches all users, lets each send one message, and then measures messages from random users. */
static void drive_users(alone *a, population *p)
{
    while (a->waiting < USERS_WINDOW && p->attached < p->users) {
        put_attach(a, p->attached++);
    }
    while (a->waiting < USERS_WINDOW && a->sent < p->users + p->messages) {
        if (a->sent == p->users) {
            p->cpu = cluster_cpu_exact(p->cluster, "store");
        }
        uint64_t index = a->sent < p->users ? a->sent : mesh_rand_below(&a->rand, p->users);
        mesh_qid user = user_at(index), peer = user_at(index ^ 1), chat;
        mesh_id_direct(user.s, peer.s, &chat);
        put_message(a, user.s, peer.s, chat.s);
    }
    if (a->waiting == 0) {
        mesh_loop_stop(a->loop);
    }
}

/* ---- the router ---- */

/* Confirms a delivery. All inboxes are on the leader's shard, so the store has already written them together with the
 * message. */
static void on_deliver(alone *a, mesh_peer from, const Mesh__Deliver *deliver)
{
    Mesh__Delivered done = MESH__DELIVERED__INIT;
    done.item = deliver->item;
    done.parcel = deliver->parcel;
    for (size_t i = 0; i < deliver->n_users; i++) {
        done.retry = done.retry || deliver->era == 0 || deliver->users[i]->inbox_seq == 0;
        if (a->population != NULL && !done.retry && strcmp(deliver->users[i]->user, deliver->entry->sender) != 0) {
            put_read_and_ack(a, deliver->entry, deliver->users[i]);
        }
    }
    MESH_MSG(msg, DELIVERED, delivered, &done);
    msg.epoch = a->epoch;
    mesh_out_put(a->out, from, &msg);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    (void)packed;
    alone *a = arg;
    switch (msg->body_case) {
    case MESH__MSG__BODY_LEADING:
        a->leader = from;
        put_lease(a, now);
        break;
    case MESH__MSG__BODY_RING:
        a->epoch = msg->ring->n_routers > 0 && msg->ring->epoch > a->epoch ? msg->ring->epoch : a->epoch;
        break;
    case MESH__MSG__BODY_SENT:
        a->limit = a->fill > 0 ? now.mono + LIMIT_MS : a->limit;
        a->answered++;
        a->waiting--;
        break;
    case MESH__MSG__BODY_ATTACHED:
    case MESH__MSG__BODY_DONE:
        a->limit = now.mono + LIMIT_MS;
        a->waiting--;
        break;
    case MESH__MSG__BODY_DELIVER:
        on_deliver(a, from, msg->deliver);
        break;
    case MESH__MSG__BODY_FAULT:
        /* A fill does not retry a rejected message. It pauses, and then sends a new one instead. */
        if (msg->corr >= SEND_CORR && a->fill > 0) {
            a->waiting--;
            a->paused_until = now.mono + FILL_PAUSE_MS;
        } else if (msg->corr >= SEND_CORR) {
            fprintf(stderr, "bench: fault %u %s\n", msg->fault->code, msg->fault->detail);
            die("refused");
        }
        break;
    default:
        break;
    }
}

static void on_up(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    (void)arg;
    (void)peer;
    (void)boot;
    (void)now;
}

static void on_down(void *arg, mesh_peer peer, mesh_time now)
{
    (void)arg;
    (void)peer;
    (void)now;
}

static void drive_fill(alone *a, mesh_ms now)
{
    while (now >= a->paused_until && a->waiting < PAIRS_MAX && a->answered + a->waiting < a->fill) {
        put_send(a);
    }
    if (a->answered >= a->fill) {
        mesh_loop_stop(a->loop);
    }
}

static mesh_ms turn(void *arg, mesh_time now)
{
    alone *a = arg;
    bool more = mesh_link_receive(a->link, now);
    if (now.mono >= a->limit) {
        die("timed out");
    }
    if (a->leader != MESH_NO_PEER && now.mono >= a->next_lease) {
        put_lease(a, now);
    }
    bool is_ready = a->epoch > 0 && a->leader != MESH_NO_PEER; /* the ring can arrive first */
    if (is_ready && a->population != NULL) {
        drive_users(a, a->population);
    } else if (is_ready) {
        drive_fill(a, now.mono);
    }
    mesh_link_send(a->link, a->out, now);
    mesh_ms next = mesh_link_tick(a->link, now);
    return more ? now.mono : (next < now.mono + 100 ? next : now.mono + 100);
}

static void name_all(alone *a)
{
    for (unsigned i = 0; i < a->pairs; i++) {
        (void)snprintf(a->users[2 * i].s, sizeof a->users[0].s, "default/a%u", i);
        (void)snprintf(a->users[2 * i + 1].s, sizeof a->users[0].s, "default/b%u", i);
        mesh_id_direct(a->users[2 * i].s, a->users[2 * i + 1].s, &a->chats[i]);
    }
}

/* Chooses the user IDs of each pair so that the pair's chat is in `slot`, and both inboxes are on the first of two
 * shards. */
static void name_in_slot(alone *a, const mesh_hash_key *key, mesh_slot slot)
{
    for (unsigned i = 0, n = 0; i < a->pairs; n++) {
        char *from = a->users[2 * i].s, *to = a->users[2 * i + 1].s;
        (void)snprintf(from, sizeof a->users[0].s, "default/a%u", n);
        (void)snprintf(to, sizeof a->users[0].s, "default/b%u", n);
        if (mesh_id_slot(key, from) < MESH_SLOTS / 2 && mesh_id_slot(key, to) < MESH_SLOTS / 2) {
            mesh_id_direct(from, to, &a->chats[i]);
            i += mesh_id_slot(key, a->chats[i].s) == slot ? 1 : 0;
        }
    }
}

/* Runs until `fill` messages are stored. All chats are in `slot`; pass MESH_SLOTS to allow any slot. If p is not NULL,
 * it defines the run instead. */
static void run(const cluster *c, unsigned pairs, uint64_t fill, mesh_slot slot, population *p)
{
    static const mesh_link_handler handler = { .message = on_message, .up = on_up, .down = on_down };
    alone *a = mesh_alloc(sizeof *a);
    a->limit = mesh_clock_now().mono + LIMIT_MS;
    a->fill = fill;
    a->population = p;
    a->rand = (mesh_rand){ mesh_rand_seed() };
    a->boot = mesh_rand_seed();
    a->leader = MESH_NO_PEER;
    a->pairs = pairs;
    char path[128], keys[128];
    (void)snprintf(path, sizeof path, "%s/cluster.conf", c->dir);
    (void)snprintf(keys, sizeof keys, "%s/keys", c->dir);
    mesh_conf *conf = cmd_data_conf(path);
    if (conf == NULL || mesh_link_setup(conf, keys) != MESH_OK) {
        die("cannot set up the link");
    }
    slot < MESH_SLOTS ? name_in_slot(a, mesh_conf_hash_key(conf), slot) : name_all(a);
    a->out = mesh_out_new(mesh_conf_nodes(conf));
    a->loop = mesh_loop_new(turn, a);
    if (mesh_link_new(a->loop, conf, mesh_conf_find(conf, "router1"), a->boot, &handler, a, &a->link) != MESH_OK) {
        die("cannot set up the link");
    }
    for (unsigned i = 0; i < c->n; i++) {
        if (strcmp(c->nodes[i].role, "store") == 0 && c->nodes[i].shard == 0) {
            mesh_link_dial(a->link, mesh_conf_find(conf, c->nodes[i].name));
        }
    }
    mesh_loop_run(a->loop);
    mesh_link_destroy(&a->link);
    mesh_loop_destroy(&a->loop);
    mesh_out_destroy(&a->out);
    mesh_link_teardown();
    mesh_conf_destroy(&conf);
    free(a);
}

void store_alone_fill(const cluster *c, uint64_t messages)
{
    run(c, PAIRS_MAX, messages, MESH_SLOTS, NULL);
}

void store_alone_fill_slot(const cluster *c, mesh_slot slot, uint64_t messages)
{
    run(c, SLOT_PAIRS, messages, slot, NULL);
}

/* Records and returns the store's CPU time for a message with its read receipt and ack, in microseconds. */
static double measure_users(const bench_options *options, unsigned users)
{
    cluster c;
    cluster_start_stores(&c, options, &(cluster_plan){ .edges = 1, .routers = 1, .shards = 1, .replicas = 1 });
    population p = { .users = users, .messages = options->quick ? 100000 : 1000000, .cluster = &c };
    run(&c, 0, 0, MESH_SLOTS, &p);
    double us = (cluster_cpu_exact(&c, "store") - p.cpu) * 1e6 / (double)p.messages;
    printf("    %u users: %.0f MiB resident\n", users, (double)cluster_rss(&c, "store") / (1024 * 1024));
    cluster_stop(&c);
    char name[64];
    (void)snprintf(name, sizeof name, "store_users_%u_cpu", users);
    result_put(name, us, "us/message");
    return us;
}

void figure_store_users(const bench_options *options)
{
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        double few = measure_users(options, 10000);
        result_put("store_users_ratio", measure_users(options, 100000) / few, "ratio");
    }
}
