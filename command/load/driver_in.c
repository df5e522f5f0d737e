/* Decodes the WebSocket frames and events that edges send to the driver's clients, and calls the handler. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/load/driver_state.h"
#include "edge/codec/codec.h"

#define MESSAGE_MAX (16u * 1024 * 1024)
#define HEADERS_MAX 65536

enum { CONTINUATION = 0, TEXT = 1, BINARY = 2, CLOSE = 8, PING = 9 };

static void on_message(driver *d, driver_conn *c, const Client__Message *message, uint64_t now)
{
    if (message->inbox_seq != c->cursor + 1 && !d->reconnects) {
        driver_fail(d, c, "an inbox entry is missing or duplicated");
    }
    c->cursor = message->inbox_seq > c->cursor ? message->inbox_seq : c->cursor;
    bool own = message->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT && strcmp(message->sender, c->user) == 0;
    uint64_t due = now + (own ? DRIVER_ACK_OWN_US : DRIVER_ACK_US);
    c->ack_due_us = c->ack_due_us != 0 && c->ack_due_us < due ? c->ack_due_us : due;
    d->counts.messages++;
    if (d->handler != NULL && d->handler->message != NULL) {
        d->handler->message(d->arg, c, message, now);
    }
    if (c->cursor - c->acked >= DRIVER_ACK_ENTRIES) {
        driver_ack(d, c);
    }
}

static void on_error(driver *d, driver_conn *c, const Client__Event *event)
{
    const Client__Error *error = event->error;
    d->counts.errors++;
    if (d->handler != NULL && d->handler->fault != NULL) {
        d->handler->fault(d->arg, c, event->id, error);
        return;
    }
    fprintf(stderr, "parley: client %s: error %u %s %s\n", c->user, error->code, error->name, error->message);
    if (d->counts.errors > 20 && !d->reconnects) {
        exit(1);
    }
}

static void on_event(driver *d, driver_conn *c, const Client__Event *event, uint64_t now)
{
    if (event->id > c->answered_id) {
        c->answered_id = event->id;
    }
    if (d->handler != NULL && d->handler->event != NULL) {
        d->handler->event(d->arg, c, event, now);
    }
    switch (event->body_case) {
    case CLIENT__EVENT__BODY_WELCOME:
        c->heartbeat_ms = event->welcome->heartbeat_ms;
        break;
    case CLIENT__EVENT__BODY_STATE:
        c->state_seq = event->state->state_seq;
        break;
    case CLIENT__EVENT__BODY_RECONNECT:
        c->due_us = now + 1000 * (event->reconnect->after_ms +
                                  mesh_rand_below(&d->rand, (uint64_t)event->reconnect->jitter_ms + 1));
        break;
    case CLIENT__EVENT__BODY_MESSAGE:
        on_message(d, c, event->message, now);
        break;
    case CLIENT__EVENT__BODY_ACK:
        d->counts.sent++;
        if (d->handler != NULL && d->handler->sent != NULL) {
            d->handler->sent(d->arg, c, event->id, event->ack);
        }
        break;
    case CLIENT__EVENT__BODY_DONE:
        if (d->handler != NULL && d->handler->done != NULL) {
            d->handler->done(d->arg, c);
        }
        break;
    case CLIENT__EVENT__BODY_RESYNC:
        c->cursor = event->resync->inbox_seq;
        c->acked = c->cursor;
        c->era = event->resync->era;
        c->state_seq = 0;
        c->resumes = true;
        break;
    case CLIENT__EVENT__BODY_LIVE:
        if (c->state != DRIVER_LIVE) {
            c->state = DRIVER_LIVE;
            c->failures = 0;
            c->due_us = 0;
            c->answered_id = c->next_id;
            load_watchdog_start(&c->watchdog, now > c->dialed_us ? now - c->dialed_us : 0);
            d->handshakes--;
            d->counts.live++;
            if (d->handler != NULL && d->handler->live != NULL) {
                d->handler->live(d->arg, c);
            }
        }
        break;
    case CLIENT__EVENT__BODY_ERROR:
        on_error(d, c, event);
        break;
    default:
        break;
    }
    if (c->answered_id < c->next_id && event->body_case != CLIENT__EVENT__BODY_PONG) {
        load_watchdog_expect(&c->watchdog, 0, now);
    }
}

const Client__Event *driver_take_event(mesh_slice *rest, mesh_arena *arena)
{
    size_t n = 0, at = 0;
    do {
        n |= (size_t)(rest->data[at] & 0x7f) << (7 * at);
    } while ((rest->data[at++] & 0x80) != 0 && at < rest->size && at < 4);
    ProtobufCMessage *event;
    if (n > rest->size - at ||
        mesh_wire_unpack(&client__event__descriptor, (mesh_slice){ rest->data + at, n }, arena, &event) != MESH_OK) {
        return NULL;
    }
    *rest = (mesh_slice){ rest->data + at + n, rest->size - at - n };
    return (const Client__Event *)event;
}

static const Client__Event *take_json_event(mesh_slice *rest, mesh_arena *arena)
{
    edge_codec_reader reader;
    Client__Event *event = NULL;
    edge_codec_open(&reader, EDGE_JSON, *rest);
    mesh_err err = edge_codec_event(&reader, arena, &event);
    *rest = reader.rest;
    return err == MESH_OK ? event : NULL;
}

static void on_events(driver *d, driver_conn *c, mesh_slice rest, uint64_t now)
{
    while (rest.size > 0 && c->state != DRIVER_IDLE) {
        mesh_arena_reset(d->arena);
        const Client__Event *event = d->json ? take_json_event(&rest, d->arena) : driver_take_event(&rest, d->arena);
        if (event == NULL) {
            driver_fail(d, c, "the server sent a malformed event");
        } else {
            on_event(d, c, event, now);
        }
    }
}

/* Handles one WebSocket frame; `first` is its first byte. Fragments are reassembled because a proxy may split a
 * message, although an edge never does. */
static void on_frame(driver *d, driver_conn *c, uint8_t first, mesh_slice payload, uint64_t now)
{
    unsigned opcode = first & 0x0fu;
    bool final = (first & 0x80) != 0;
    if (opcode == CLOSE) {
        char why[64];
        (void)snprintf(why, sizeof why, "the server closed the connection with code %d",
                       payload.size >= 2 ? payload.data[0] << 8 | payload.data[1] : 1005);
        driver_fail(d, c, why);
    } else if (opcode == PING) {
        driver_pong(d, c, payload);
    } else if (final && (opcode == TEXT || opcode == BINARY)) {
        on_events(d, c, payload, now);
    } else if (opcode <= BINARY) {
        mesh_buf_put(&c->fragments, payload.data, payload.size);
        if (final) {
            on_events(d, c, mesh_buf_slice(&c->fragments), now);
            mesh_buf_clear(&c->fragments);
        }
    }
}

/* Returns the size of the upgrade response, or 0 if it is incomplete or a refusal. */
static size_t read_upgrade(driver *d, driver_conn *c)
{
    const uint8_t *end = memmem(c->in.data, c->in.size, "\r\n\r\n", 4);
    if (end == NULL && c->in.size < HEADERS_MAX) {
        return 0;
    }
    char why[64] = "the response to the upgrade is not HTTP";
    if (end != NULL && end - c->in.data >= 12 && memcmp(c->in.data, "HTTP/1.", 7) == 0) {
        long status = strtol((const char *)c->in.data + 9, NULL, 10);
        if (status == 101) {
            c->state = DRIVER_HELLO;
            driver_hello(d, c);
            return (size_t)(end + 4 - c->in.data);
        }
        (void)snprintf(why, sizeof why, "the upgrade was refused with HTTP status %ld", status);
    }
    driver_fail(d, c, why);
    return 0;
}

/* The parser expects no masking key, because WebSocket servers never mask their frames. */
void driver_read(driver *d, driver_conn *c, uint64_t now)
{
    size_t at = c->state == DRIVER_UPGRADING ? read_upgrade(d, c) : 0;
    while (c->state >= DRIVER_HELLO && c->in.size - at >= 2) {
        const uint8_t *p = c->in.data + at;
        size_t room = c->in.size - at, n = p[1] & 0x7f, head = n == 127 ? 10 : n == 126 ? 4 : 2;
        if (room < head) {
            break;
        }
        n = head == 10 ? (size_t)mesh_get_u64be(p + 2) : head == 4 ? (size_t)(p[2] << 8 | p[3]) : n;
        if (n > MESSAGE_MAX - c->fragments.size) {
            driver_fail(d, c, "the server sent a message of more than 16 MiB");
        } else if (n > room - head) {
            break;
        } else {
            at += head + n;
            on_frame(d, c, p[0], (mesh_slice){ p + head, n }, now);
        }
    }
    if (c->state != DRIVER_IDLE) {
        mesh_buf_shift(&c->in, at);
    }
}
