/* A simulated client that validates everything it receives. It uses the real codec and keeps every entry. It
 * immediately reports these violations: a gap or duplicate in its inbox sequence, an entry that differs from an earlier
 * copy, an unexpected resync, and a response to an unknown request. */
#include "tests/simulator/impl.h"

#include "edge/codec/codec.h"
#include "edge/common/close_codes.h"
#include "mesh/wire/fault.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLOSE_FINAL(code) ((code) >= 4000 && (code) < 4100)

static void connect_now(sim *s, void *arg, uint64_t tag);

/* ---- token ---- */

static void base64(const void *p, size_t n, mesh_buf *out)
{
    size_t room = sodium_base64_encoded_len(n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    char *at = (char *)mesh_buf_grow(out, room);
    sodium_bin2base64(at, room, p, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    out->size -= room - strlen(at);
}

static void put_token(const sim_client *c, mesh_buf *out)
{
    static const char head[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    char claims[256];
    const long long issued_s = c->issued_s != 0 ? c->issued_s : SIM_WALL_MS / 1000 - 60;
    snprintf(claims, sizeof claims, "{\"exp\":%lld,\"iat\":%lld,\"sub\":\"%s\",\"tenant\":\"%s\"%s}",
             sim_time(c->s).wall / 1000 + 360000LL, issued_s, c->user, c->tenant ? c->tenant : "default",
             c->app ? ",\"app\":true" : "");
    base64(head, strlen(head), out);
    mesh_buf_puts(out, ".");
    base64(claims, strlen(claims), out);
    crypto_auth_hmacsha256_state mac;
    uint8_t sum[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_init(&mac, (const uint8_t *)SIM_TOKEN_KEY, strlen(SIM_TOKEN_KEY));
    crypto_auth_hmacsha256_update(&mac, out->data, out->size);
    crypto_auth_hmacsha256_final(&mac, sum);
    mesh_buf_puts(out, ".");
    base64(sum, sizeof sum, out);
    *mesh_buf_grow(out, 1) = 0;
}

/* ---- connection ---- */

static void leave_when_live(sim *s, void *arg, uint64_t tag)
{
    sim_client *c = arg;
    if (s->settling) {
        return;
    }
    if (sim_live(c)) {
        sim_bye(c);
    } else {
        sim_at(s, s->now + 50000, leave_when_live, c, tag);
    }
}

/* Creates the extra device through which the checker reads a user's inbox. The device connects once while the inbox is
 * empty and then stays offline until the final check. It acks nothing, so the store cannot trim the inbox, and the
 * checker can read every entry. */
static void make_reader(sim *s, const char *user)
{
    for (sim_client *c = s->clients; c; c = c->next) {
        if (strcmp(c->user, user) == 0) {
            return;
        }
    }
    sim_reader_show(sim_client_new(s, user, SIM_READER));
}

void sim_reader_show(sim_client *c)
{
    sim_hello(c, NULL);
    leave_when_live(c->s, c, 0);
}

sim_client *sim_client_new(sim *s, const char *user, const char *device)
{
    if (strcmp(device, SIM_READER) != 0 && !s->conf.no_readers) {
        make_reader(s, user);
    }
    sim_client *c = mesh_alloc(sizeof *c);
    c->s = s;
    snprintf(c->user, sizeof c->user, "%s", user);
    snprintf(c->device, sizeof c->device, "%s", device);
    snprintf(c->name, sizeof c->name, "%s/%s", user, device);
    c->arena = mesh_arena_new();
    c->log = mesh_alloc(sizeof *c->log);
    c->ops_end = &c->ops;
    c->codec = sim_random(s, 2) ? EDGE_JSON : EDGE_PROTOBUF;
    *s->clients_end = c;
    s->clients_end = &c->next;
    return c;
}

sim_client *sim_clients(sim *s)
{
    return s->clients;
}

void sim_clients_fini(sim *s)
{
    while (s->ops) {
        sim_op *op = s->ops;
        s->ops = op->next_all;
        free(op);
    }
    while (s->clients) {
        sim_client *c = s->clients;
        s->clients = c->next;
        sim_state_forget(c);
        sim_watch_end(c);
        mesh_arena_destroy(&c->arena);
        mesh_buf_fini(c->log);
        free(c->log);
        free(c->got);
        free(c);
    }
}

void sim_client_put(sim_client *c, const Client__Request *request)
{
    mesh_buf bytes = { 0 };
    edge_codec_put_request(c->codec, request, &bytes);
    sim_socket_send(c->socket, mesh_buf_slice(&bytes));
    mesh_buf_fini(&bytes);
}

/* Returns a strictly increasing attempt number for the next hello. The number is based on the wall clock, as in a
 * client that cannot store a counter. */
static uint64_t next_attempt(const sim_client *c)
{
    uint64_t wall = (uint64_t)(SIM_WALL_MS + sim_now(c->s) - SIM_EPOCH_MS);
    return wall > c->attempt ? wall : c->attempt + 1;
}

static void send_hello(sim_client *c)
{
    Client__Cursor cursor = CLIENT__CURSOR__INIT;
    Client__Hello hello = CLIENT__HELLO__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    mesh_buf token = { 0 };
    static char state[] = "state";
    static char streams[] = "streams"; /* implies "edits" */
    static char requests[] = "requests";
    static char channels[] = "channels";
    static char threads[] = "threads";
    char *features[] = { state, streams, requests, c->channels ? channels : threads, threads };
    put_token(c, &token);
    cursor.era = c->era;
    cursor.inbox_seq = c->cursor;
    cursor.state_seq = c->state_seq;
    hello.features = features;
    hello.n_features = c->plain ? 0 : 3u + c->channels + c->threads;
    hello.token = (char *)token.data;
    hello.device = c->device;
    hello.cursor = c->has_cursor ? &cursor : NULL;
    hello.state = c->hello_activity = c->activity;
    hello.attempt = c->attempt = c->uncounted ? 0 : next_attempt(c);
    request.id = ++c->next_id;
    request.body_case = CLIENT__REQUEST__BODY_HELLO;
    request.hello = &hello;
    c->has_hello_cursor = c->has_cursor;
    c->acked = c->cursor > c->acked ? c->cursor : c->acked; /* sending a cursor acks all entries up to it */
    c->said_hello = true;
    c->hellos++;
    c->state = SIM_HELLO;
    sim_trace(c->s, "%s: hello to %s, cursor %" PRIu64, c->name, c->edge, c->has_cursor ? c->cursor : 0);
    sim_client_put(c, &request);
    mesh_buf_fini(&token);
}

static sim_node *choose_edge(sim_client *c)
{
    sim *s = c->s;
    sim_node *alive[MESH_NODES_MAX];
    size_t n = 0;
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *e = &s->nodes[i];
        bool wanted = !c->sticky || strcmp(e->name, c->edge) == 0;
        if (e->role == MESH_EDGE && e->alive && !e->draining && wanted) {
            alive[n++] = e;
        }
    }
    return n ? alive[sim_random(s, n)] : NULL;
}

static void connect_to(sim_client *c, sim_node *edge)
{
    snprintf(c->edge, sizeof c->edge, "%s", edge->name);
    c->state = SIM_CONNECTING;
    c->connected = sim_now(c->s);
    c->retry_timer++;
    c->socket = sim_socket_open(c, edge);
    send_hello(c);
}

void sim_client_connect_later(sim_client *c, mesh_ms ms)
{
    sim_at(c->s, c->s->now + ms * 1000, connect_now, c, ++c->retry_timer);
}

static void connect_now(sim *s, void *arg, uint64_t tag)
{
    sim_client *c = arg;
    (void)s;
    if (tag != c->retry_timer || c->socket || c->stay_away) {
        return;
    }
    sim_node *edge = choose_edge(c);
    if (edge) {
        connect_to(c, edge);
    } else {
        sim_client_connect_later(c, 200);
    }
}

void sim_client_offline(sim_client *c)
{
    c->socket = NULL;
    c->state = SIM_OFFLINE;
    c->ack_timer++;
    c->ack_due = false;
    c->looked = c->active && c->cursor > c->looked ? c->cursor : c->looked;
    c->active = false;
    sim_op_disconnected(c);
}

/* Returns true if another client has the same user and device ID. */
static bool has_rival(const sim_client *c)
{
    for (const sim_client *other = c->s->clients; other; other = other->next) {
        if (other != c && strcmp(other->name, c->name) == 0) {
            return true;
        }
    }
    return false;
}

void sim_client_cut(sim_client *c, uint16_t code)
{
    sim_trace(c->s, "%s: closed by %s with %u", c->name, c->edge, code);
    sim_client_offline(c);
    c->close_code = code;
    /* If no other client has this device ID, the session can only have been replaced by this client's own earlier
     * hello, which must never happen. */
    if (code == EDGE_CLOSE_REPLACED && !has_rival(c)) {
        sim_violation(c->s, "%s was closed as replaced, but no other client uses its device ID", c->name);
    }
    c->replaced += code == EDGE_CLOSE_REPLACED;
    if (!c->stay_away && !CLOSE_FINAL(code)) {
        c->reconnects++;
        sim_client_connect_later(c, (mesh_ms)sim_between(c->s, 20, 400));
    }
}

void sim_hello(sim_client *c, const char *edge)
{
    c->stay_away = false;
    if (c->socket) {
        sim_bye(c);
        c->stay_away = false;
    }
    if (edge && sim_node_find(c->s, edge)->alive) {
        connect_to(c, sim_node_find(c->s, edge));
    } else {
        sim_client_connect_later(c, 0);
    }
}

void sim_bye(sim_client *c)
{
    c->stay_away = true;
    c->retry_timer++;
    if (c->socket) {
        sim_trace(c->s, "%s: closes", c->name);
        sim_socket_close(c->socket);
        sim_client_offline(c);
    }
}

void sim_vanish(sim_client *c)
{
    c->stay_away = true;
    c->retry_timer++;
    if (c->socket) {
        sim_trace(c->s, "%s: vanishes", c->name);
        c->socket->client = NULL;
        sim_client_offline(c);
    }
}

void sim_forget(sim_client *c, uint64_t back)
{
    assert(!c->socket);
    uint64_t least = c->acked > c->first ? c->acked : c->first;
    c->cursor = c->cursor > least + back ? c->cursor - back : least < c->cursor ? least : c->cursor;
}

bool sim_live(const sim_client *c)
{
    return c->state == SIM_LIVE;
}

/* ---- acks and pings ---- */

static void ack_now(sim *s, void *arg, uint64_t tag)
{
    sim_client *c = arg;
    if (tag != c->ack_timer || !c->socket || c->state < SIM_WELCOME) {
        return;
    }
    c->ack_due = false;
    if (c->acked >= c->cursor) {
        return;
    }
    c->acked = c->cursor;
    Client__Ack ack = CLIENT__ACK__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ack.inbox_seq = c->cursor;
    request.body_case = CLIENT__REQUEST__BODY_ACK;
    request.ack = &ack;
    sim_trace(s, "%s: ack %" PRIu64, c->name, c->cursor);
    sim_client_put(c, &request);
}

void sim_client_plan_ack(sim_client *c)
{
    if (!c->mute && !c->ack_due) {
        c->ack_due = true;
        sim_at(c->s, c->s->now + sim_between(c->s, 0, c->ack_ms * 1000), ack_now, c, ++c->ack_timer);
    }
}

void sim_mute(sim_client *c, bool mute)
{
    c->mute = mute;
    if (!mute && c->socket && c->state >= SIM_WELCOME && c->acked < c->cursor) {
        sim_client_plan_ack(c);
    }
}

void sim_client_ping(sim *s, void *client, uint64_t tag)
{
    sim_client *c = client;
    if (!c->socket || c->hellos != tag) {
        return;
    }
    Client__Ping body = CLIENT__PING__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_PING;
    request.ping = &body;
    sim_client_put(c, &request);
    sim_at(s, s->now + SIM_PING_MS * 1000, sim_client_ping, c, tag);
}
