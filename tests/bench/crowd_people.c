/* The clients of crowd.h: they connect with a watch list, disconnect, and send messages to each other. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "edge/auth/jwt.h"
#include "edge/codec/codec.h"
#include "mesh/alloc.h"
#include "mesh/num.h"
#include "tests/bench/crowd.h"

static void send_request(crowd *c, crowd_node *n, edge_session_id id, const Client__Request *request)
{
    mesh_buf bytes = { 0 };
    edge_codec_put_request(EDGE_PROTOBUF, request, &bytes);
    edge_core_input(n->edge, id, mesh_buf_slice(&bytes), crowd_time(c->now), n->out);
    mesh_buf_fini(&bytes);
}

/* Sends a presence watch list of CROWD_WATCHES contacts. A given user always watches the same contacts. */
static void send_watch(crowd *c, crowd_node *n, edge_session_id id, unsigned user)
{
    char names[CROWD_WATCHES][16];
    char *users[CROWD_WATCHES];
    for (unsigned i = 0; i < CROWD_WATCHES; i++) {
        uint64_t mixed = ((uint64_t)user * CROWD_CONTACTS + i) * 0x9e3779b97f4a7c15u;
        (void)snprintf(names[i], sizeof names[i], "u%u", (unsigned)((mixed >> 32) % c->people));
        users[i] = names[i];
    }
    Client__Watch watch = CLIENT__WATCH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    watch.users = users;
    watch.n_users = CROWD_WATCHES;
    request.id = 2;
    request.body_case = CLIENT__REQUEST__BODY_WATCH;
    request.watch = &watch;
    send_request(c, n, id, &request);
}

void crowd_connect(crowd *c, unsigned user)
{
    crowd_user *u = &c->users[user];
    do {
        u->edge = (uint16_t)crowd_random(c, c->plan.edges);
    } while (c->nodes[u->edge].dead);
    crowd_node *n = &c->nodes[u->edge];
    char name[16];
    (void)snprintf(name, sizeof name, "u%u", user);
    char *token = edge_jwt_create(crowd_key(), name, NULL, NULL, crowd_time(c->now).wall / 1000, 24 * 3600);
    uint64_t begin = crowd_cpu_ns();
    mesh_err err = edge_core_open(n->edge, EDGE_PROTOBUF, token, crowd_time(c->now), &u->session);
    assert(err == MESH_OK);
    Client__Cursor cursor = CLIENT__CURSOR__INIT;
    Client__Hello hello = CLIENT__HELLO__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    cursor.era = 1;
    hello.device = (char *)(uintptr_t) "phone";
    hello.cursor = &cursor;
    hello.attempt = c->now;
    request.id = 1;
    request.body_case = CLIENT__REQUEST__BODY_HELLO;
    request.hello = &hello;
    send_request(c, n, u->session, &request);
    if (c->looks && user >= CROWD_PROBES) {
        send_watch(c, n, u->session, user);
    }
    u->back_at = 0;
    uint64_t took = crowd_cpu_ns() - begin;
    n->cpu_ns += took;
    n->busy_until = mesh_max(n->busy_until, c->now) + took / 1000;
    n->next_turn = 0;
    free(token);
}

void crowd_watch(crowd *c, unsigned user)
{
    crowd_node *n = &c->nodes[c->users[user].edge];
    send_watch(c, n, c->users[user].session, user);
    n->next_turn = 0;
}

void crowd_leave(crowd *c, unsigned user)
{
    crowd_user *u = &c->users[user];
    edge_core_closed(c->nodes[u->edge].edge, u->session, crowd_time(c->now), c->nodes[u->edge].out);
    c->nodes[u->edge].next_turn = 0;
    u->session = 0;
}

void crowd_probe(crowd *c, unsigned user)
{
    const crowd_user *u = &c->users[user];
    if (c->asked_at[user] != 0 || u->session == 0) {
        return;
    }
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    char id[32], to[16];
    (void)snprintf(id, sizeof id, "%llu", (unsigned long long)c->now);
    (void)snprintf(to, sizeof to, "u%u", (user + 1) % CROWD_PROBES);
    send.to = to;
    send.client_msg_id = id;
    send.body = (char *)(uintptr_t) "hello";
    request.id = 3;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    c->asked_at[user] = c->now;
    send_request(c, &c->nodes[u->edge], u->session, &request);
    c->nodes[u->edge].next_turn = 0;
}

void crowd_note_ack(crowd *c, edge_session_id id, uint64_t at)
{
    for (unsigned i = 0; i < CROWD_PROBES; i++) {
        if (c->users[i].session == id && c->asked_at[i] != 0) {
            if (c->n_took == c->cap_took) {
                c->cap_took = c->cap_took * 2 + 1024;
                c->took = mesh_realloc(c->took, c->cap_took * sizeof *c->took);
            }
            c->took[c->n_took++] = (uint32_t)(at - c->asked_at[i]);
            c->asked_at[i] = 0;
        }
    }
}
