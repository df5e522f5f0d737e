/* Encodes the requests of the benchmark's clients. driver.c writes them to the sockets. */
#include <stdio.h>

#include "tests/bench/driver_state.h"

void driver_mark(driver *d, driver_conn *c)
{
    if (!c->dirty) {
        c->dirty = true;
        d->dirty[d->n_dirty++] = c;
    }
}

/* Appends a binary WebSocket message. A zero mask is valid and avoids the masking work. */
static void put_websocket(mesh_buf *out, const mesh_buf *payload)
{
    uint8_t head[8] = { 0x82 };
    size_t n = payload->size, size = 2;
    if (n < 126) {
        head[1] = (uint8_t)(0x80 | n);
    } else {
        head[1] = 0x80 | 126;
        head[2] = (uint8_t)(n >> 8);
        head[3] = (uint8_t)n;
        size = 4;
    }
    mesh_buf_put(out, head, size);
    mesh_buf_put(out, "\0\0\0\0", 4);
    mesh_buf_put(out, payload->data, n);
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
    size_t n = mesh_wire_size(request);
    uint8_t length[2] = { (uint8_t)(n | 0x80), (uint8_t)(n >> 7) };
    if (n < 128) {
        length[0] = (uint8_t)n;
        mesh_buf_put(out, length, 1);
    } else {
        mesh_buf_put(out, length, 2);
    }
    mesh_wire_pack(request, out);
}

uint64_t driver_request(driver *d, driver_conn *c, Client__Request *request)
{
    request->id = needs_id(request->body_case) ? ++c->next_id : 0;
    mesh_buf_clear(&d->frame);
    driver_put_frame(request, &d->frame);
    put_websocket(&c->out, &d->frame);
    driver_mark(d, c);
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
    char id[40];
    (void)snprintf(id, sizeof id, "%016llx%016llx", (unsigned long long)c->era, (unsigned long long)c->next_id);
    return put_send(d, c, id, chat, to, body);
}

uint64_t driver_send_as(driver *d, driver_conn *c, const char *client_msg_id, const char *to, const char *body)
{
    return put_send(d, c, client_msg_id, NULL, to, body);
}

void driver_ack(driver *d, driver_conn *c)
{
    Client__Ack ack = CLIENT__ACK__INIT;
    ack.inbox_seq = c->cursor;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_ACK;
    request.ack = &ack;
    driver_request(d, c, &request);
    c->acked = c->cursor;
    c->waiting_us = 0;
    d->counts.acks++;
}

void driver_want_state(driver *d)
{
    d->wants_state = true;
}

void driver_hello(driver *d, driver_conn *c)
{
    Client__Hello hello = CLIENT__HELLO__INIT;
    hello.token = c->token;
    hello.device = "bench";
    hello.features = (char *[]){ "state" };
    hello.n_features = d->wants_state ? 1 : 0;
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
