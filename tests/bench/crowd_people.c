/* The clients of crowd.h: they connect with a watch list, and disconnect. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "edge/auth/jwt.h"
#include "edge/codec/codec.h"
#include "mesh/base/num.h"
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
    u->edge = (uint16_t)crowd_random(c, c->plan.edges);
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
    if (c->looks) {
        send_watch(c, n, u->session, user);
    }
    u->back_at = 0;
    uint64_t took = crowd_cpu_ns() - begin;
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
