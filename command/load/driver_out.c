/* Encodes the requests of the driver's clients. driver.c writes them to the sockets. */
#include <stdio.h>

#include "command/load/driver_state.h"
#include "edge/codec/codec.h"
#include "mesh/base/clock.h"
#include "mesh/text/ulid.h"

#define OUTPUT_MAX (64u * 1024 * 1024) /* unsent bytes per client */

void driver_mark(driver *d, driver_conn *c)
{
    if (!c->dirty) {
        c->dirty = true;
        d->dirty[d->n_dirty++] = c;
    }
}

/* Appends a WebSocket frame. A zero mask is valid and avoids the masking work. */
static void put_websocket(mesh_buf *out, uint8_t first, mesh_slice payload)
{
    uint8_t head[14] = { first };
    size_t n = payload.size, size = 2;
    if (n < 126) {
        head[1] = (uint8_t)(0x80 | n);
    } else if (n < 65536) {
        head[1] = 0x80 | 126;
        head[2] = (uint8_t)(n >> 8);
        head[3] = (uint8_t)n;
        size = 4;
    } else {
        head[1] = 0x80 | 127;
        mesh_put_u64be(head + 2, n);
        size = 10;
    }
    mesh_buf_put(out, head, size + 4);
    mesh_buf_put(out, payload.data, n);
}

static void queue(driver *d, driver_conn *c, uint8_t first, mesh_slice payload)
{
    if (c->state < DRIVER_HELLO && d->reconnects) {
        return;
    }
    if (c->out.size > OUTPUT_MAX) {
        driver_fail(d, c, "the server has stopped reading");
        return;
    }
    put_websocket(&c->out, first, payload);
    driver_mark(d, c);
}

void driver_pong(driver *d, driver_conn *c, mesh_slice payload)
{
    queue(d, c, 0x8a, payload);
}

/* Returns true if a request of this kind needs an ID. No ID is needed if there is no response, or if the response can
 * be recognized by its type. */
static bool needs_id(Client__Request__BodyCase kind)
{
    return kind != CLIENT__REQUEST__BODY_ACK && kind != CLIENT__REQUEST__BODY_PING &&
           kind != CLIENT__REQUEST__BODY_FOCUS && kind != CLIENT__REQUEST__BODY_TYPING;
}

void driver_put_frame(const Client__Request *request, mesh_buf *out)
{
    edge_codec_put_request(EDGE_PROTOBUF, request, out);
}

static void add_request(driver *d, const Client__Request *request)
{
    edge_codec_put_request(d->json ? EDGE_JSON : EDGE_PROTOBUF, request, &d->frame);
}

static void add_ack(driver *d, driver_conn *c)
{
    Client__Ack ack = CLIENT__ACK__INIT;
    ack.inbox_seq = c->cursor;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_ACK;
    request.ack = &ack;
    add_request(d, &request);
    c->acked = c->cursor;
    c->acked_us = mesh_clock_us();
    c->ack_due_us = 0;
}

/* Queues the added requests as one WebSocket message. */
static void queue_added(driver *d, driver_conn *c)
{
    queue(d, c, d->json ? 0x81 : 0x82, mesh_buf_slice(&d->frame));
}

uint64_t driver_request(driver *d, driver_conn *c, Client__Request *request)
{
    request->id = needs_id(request->body_case) ? ++c->next_id : 0;
    mesh_buf_clear(&d->frame);
    if (c->ack_due_us != 0 && mesh_clock_us() - c->acked_us >= DRIVER_ACK_US) {
        add_ack(d, c);
    }
    add_request(d, request);
    queue_added(d, c);
    if (d->reconnects && request->id != 0) {
        load_watchdog_expect(&c->watchdog, d->frame.size, mesh_clock_us());
    }
    return request->id;
}

static uint64_t put_send(driver *d, driver_conn *c, const char *id, const char *chat, const char *to, const char *body)
{
    static char none[] = "";
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = chat != NULL ? (char *)(uintptr_t)chat : none;
    send.to = to != NULL ? (char *)(uintptr_t)to : none;
    send.client_msg_id = (char *)(uintptr_t)id;
    send.body = (char *)(uintptr_t)body;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return driver_request(d, c, &request);
}

uint64_t driver_send(driver *d, driver_conn *c, const char *chat, const char *to, const char *body)
{
    char id[MESH_ULID_SIZE];
    mesh_ulid_new((uint64_t)mesh_clock_now().wall, id);
    return put_send(d, c, id, chat, to, body);
}

uint64_t driver_send_as(driver *d, driver_conn *c, const char *client_msg_id, const char *to, const char *body)
{
    return put_send(d, c, client_msg_id, NULL, to, body);
}

void driver_ack(driver *d, driver_conn *c)
{
    mesh_buf_clear(&d->frame);
    add_ack(d, c);
    queue_added(d, c);
}

void driver_hello(driver *d, driver_conn *c)
{
    char device[24] = "bench", *features[2];
    if (c->index % d->devices > 0) {
        (void)snprintf(device, sizeof device, "bench%u", c->index % d->devices);
    }
    Client__Cursor cursor = CLIENT__CURSOR__INIT;
    cursor.era = c->era;
    cursor.inbox_seq = c->cursor;
    cursor.state_seq = c->state_seq;
    Client__Hello hello = CLIENT__HELLO__INIT;
    hello.token = c->token;
    hello.device = device;
    hello.cursor = c->resumes ? &cursor : NULL;
    hello.attempt = d->reconnects ? c->dials : 0;
    hello.features = features;
    if (d->wants_state) {
        features[hello.n_features++] = "state";
    }
    if (d->wants_channels) {
        features[hello.n_features++] = "channels";
    }
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HELLO;
    request.hello = &hello;
    driver_request(d, c, &request);
}

void driver_ping(driver *d, driver_conn *c)
{
    Client__Ping ping = CLIENT__PING__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_PING;
    request.ping = &ping;
    driver_request(d, c, &request);
}
