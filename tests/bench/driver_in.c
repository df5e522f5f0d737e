/* Decodes the events that edges send to the benchmark's clients and calls the handler. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/bench/driver_state.h"

static void on_message(driver *d, driver_conn *c, const Client__Message *message, uint64_t now)
{
    if (message->inbox_seq != c->cursor + 1) {
        driver_fail(c, "an inbox entry is missing or duplicated");
    }
    c->cursor = message->inbox_seq;
    c->waiting_us = c->waiting_us != 0 ? c->waiting_us : now;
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
    fprintf(stderr, "bench: client %s: error %u %s %s\n", c->user, error->code, error->name, error->message);
    if (d->counts.errors > 20) {
        exit(1);
    }
}

static void on_event(driver *d, driver_conn *c, const Client__Event *event, uint64_t now)
{
    switch (event->body_case) {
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
        break;
    case CLIENT__EVENT__BODY_LIVE:
        if (c->state != DRIVER_LIVE) {
            c->state = DRIVER_LIVE;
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

static void on_events(driver *d, driver_conn *c, mesh_slice rest, uint64_t now)
{
    while (rest.size > 0) {
        mesh_arena_reset(d->arena);
        const Client__Event *event = driver_take_event(&rest, d->arena);
        if (event == NULL) {
            driver_fail(c, "malformed event");
        } else {
            on_event(d, c, event, now);
        }
    }
}

/* Frames from a server are never masked, and parley does not fragment them. */
size_t driver_read(driver *d, driver_conn *c, uint64_t now)
{
    size_t at = 0;
    for (;;) {
        const uint8_t *p = c->in.data + at;
        size_t room = c->in.size - at, head = 2;
        if (room < 2) {
            return at;
        }
        size_t n = p[1] & 0x7f;
        if (n == 126) {
            head = 4;
            n = room < 4 ? SIZE_MAX : (size_t)(p[2] << 8 | p[3]);
        } else if (n == 127) {
            head = 10;
            n = room < 10 ? SIZE_MAX : (size_t)mesh_get_u64be(p + 2);
        }
        if (room < head || n > room - head) {
            return at;
        }
        if ((p[0] & 0x0f) == 0x08) {
            errno = 0;
            driver_fail(c, "the edge has closed the connection");
        }
        if ((p[0] & 0x0f) == 0x02) {
            on_events(d, c, (mesh_slice){ p + head, n }, now);
        }
        at += head + n;
    }
}
