/* HTTP API transport: reads the request body, passes the request to the core and writes the core's response. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "edge/core/sse.h"
#include "edge/http/http_conn_priv.h"
#include "mesh/base/alloc.h"
#include "mesh/wire/fault.h"

void edge_http_api_end(edge_http_conn *c)
{
    edge_http_call *call = c->call;
    if (call != NULL) {
        if (c->state == EDGE_HTTP_WAITING) {
            mesh_table_remove(c->set->callers, mesh_table_u64(&call->caller));
        }
        c->set->bodies -= call->body.bytes.size;
        edge_http_body_close(&call->body);
        mesh_buf_fini(&call->head);
        free(call->origin);
        free(call);
        c->call = NULL;
    }
}

static void write_call_reply(edge_http_conn *c, edge_reply *reply)
{
    c->call->keep_alive = c->call->keep_alive && !c->set->draining;
    mesh_stats_add(c->set->stats, EDGE_HTTP_STAT_REPLIES, 1);
    mesh_stats_add(c->set->stats, EDGE_HTTP_STAT_REFUSED, reply->status >= 400);
    if (c->call->events) {
        edge_sse_retry_if_temporary(reply);
    }
    edge_http_static_respond_api(reply, c->call->origin, c->call->keep_alive, &c->reply);
    edge_http_conn_set_state(c, EDGE_HTTP_REPLY, EDGE_HTTP_CONN_REPLY_MS);
    edge_http_conn_write(c);
}

/* Rejects a request without passing it to the edge core. Closes the connection afterwards, because the rest of the
 * request body may still arrive and must not be parsed as the next request. */
static void refuse_call(edge_http_conn *c, uint32_t fault, const char *detail)
{
    edge_reply reply;
    edge_api_request_refuse(fault, detail, &reply);
    c->call->keep_alive = false;
    write_call_reply(c, &reply);
}

static void refuse_size(edge_http_conn *c, size_t max)
{
    char why[128];
    (void)snprintf(
        why, sizeof why, "The request body exceeds %zu bytes%s.", max,
        max == EDGE_HELLO_FRAME_MAX ? ", which is the limit without a valid token in the Authorization header" : "");
    refuse_call(c, FAULT_TOO_BIG, why);
}

/* Passes a complete request to the core. `rest` holds any bytes received after the request. */
static void submit_request(edge_http_conn *c, const edge_http_head *head, mesh_slice body, mesh_slice rest)
{
    edge_http_conns *set = c->set;
    bool accepted = !set->draining && !c->refuse &&
                    set->conf.handler->submit(set->conf.handler_arg, c->call->caller, head, body) == MESH_OK;
    set->bodies -= c->call->body.bytes.size; /* free the body now, because a long poll may wait a long time */
    edge_http_body_close(&c->call->body);
    mesh_buf_fini(&c->call->head); /* this invalidates head */
    mesh_buf kept = { 0 };
    mesh_buf_put(&kept, rest.data, rest.size); /* copy first: rest may point into c->in, which is cleared next */
    edge_http_conn_clear_input(c);
    c->in = kept;
    set->held += kept.size;
    if (!accepted) {
        refuse_call(c, FAULT_BUSY, "this node is at capacity; try another node");
        return;
    }
    edge_http_conn_set_state(c, EDGE_HTTP_WAITING, 0);
    c->deadline = MESH_NEVER; /* no timeout here: the edge core times out the request itself */
    mesh_table_put(set->callers, mesh_table_u64(&c->call->caller), c);
    edge_http_conn_watch(c, UV_DISCONNECT);
}

static void consume_body(edge_http_conn *c, mesh_slice bytes)
{
    edge_http_conns *set = c->set;
    edge_http_call *call = c->call;
    size_t used;
    size_t before = call->body.bytes.size;
    mesh_err err = edge_http_body_consume(&call->body, bytes, &used);
    set->bodies += call->body.bytes.size - before;
    if (err == MESH_FULL) {
        refuse_call(c, FAULT_TOO_BIG, "Chunk extensions and trailers exceed 16 KiB, or there are over 100 trailers.");
    } else if (err == MESH_TOO_BIG || call->body.bytes.size + call->body.extra > call->body.max) {
        refuse_size(c, call->body.max);
    } else if (err == MESH_OK) {
        edge_http_head head;
        size_t size;
        err = edge_http_head_parse(mesh_buf_slice(&call->head), &head, &size);
        assert(err == MESH_OK);
        head.address = edge_conn_limit_key(c->address);
        submit_request(c, &head, mesh_buf_slice(&call->body.bytes),
                       (mesh_slice){ .data = bytes.data + used, .size = bytes.size - used });
    } else if (err != MESH_AGAIN) {
        refuse_call(c, FAULT_MALFORMED, NULL);
    } else if (set->bodies > EDGE_HTTP_CONN_BODIES_MAX) {
        refuse_call(c, FAULT_BUSY, NULL);
    } else {
        edge_http_conn_watch(c, UV_READABLE);
    }
}

void edge_http_api_read(edge_http_conn *c)
{
    uint8_t piece[EDGE_HTTP_HEAD_MAX];
    ssize_t n = recv(c->fd, piece, sizeof piece, 0);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        edge_http_conn_watch(c, UV_READABLE);
    } else if (n <= 0) {
        edge_http_conn_close(c);
    } else {
        consume_body(c, (mesh_slice){ .data = piece, .size = (size_t)n });
    }
}

void edge_http_api_time_out(edge_http_conn *c)
{
    refuse_call(c, FAULT_UNAVAILABLE, "The request body did not arrive within 30 s. Retry the same request.");
}

static void open_call(edge_http_conn *c, const edge_http_head *head)
{
    c->call = mesh_alloc(sizeof *c->call);
    c->call->caller = ++c->set->last_caller;
    c->call->keep_alive = head->keep_alive;
    mesh_slice name = edge_http_head_api_path(head);
    c->call->events = edge_http_head_is(name, "events");
    c->call->polls = c->call->events || edge_http_head_is(name, "poll");
}

/* Responds to an API request with the error status that edge_http_head_route returned for it. */
void edge_http_api_refuse(edge_http_conn *c, const edge_http_head *head, unsigned status)
{
    static const char foreign[] = "this origin is not allowed; add it to edge.origins";
    edge_reply reply;
    open_call(c, head);
    c->call->keep_alive = false;
    edge_api_request_refuse(status == 403   ? FAULT_DENIED
                            : status == 429 ? FAULT_RATE_LIMITED
                                            : FAULT_INVALID,
                            status == 403 ? foreign : head->why, &reply);
    reply.status = status;
    reply.allow = head->allow;
    write_call_reply(c, &reply);
}

/* Starts an API request. `head` points into head_bytes. `rest` holds the bytes received after the head. */
void edge_http_api_start(edge_http_conn *c, const edge_http_head *head, mesh_slice head_bytes, mesh_slice rest)
{
    static const char continue_100[] = "HTTP/1.1 100 Continue\r\n\r\n";
    edge_http_conns *set = c->set;
    open_call(c, head);
    if (head->origin.data != NULL) {
        c->call->origin = mesh_alloc(head->origin.size + 1);
        memcpy(c->call->origin, head->origin.data, head->origin.size);
    }
    if (!head->body) {
        submit_request(c, head, (mesh_slice){ 0 }, rest);
        return;
    }
    size_t max = set->conf.handler->body_max(set->conf.handler_arg, head);
    if (head->length > max) {
        refuse_size(c, max);
        return;
    }
    mesh_buf_put(&c->call->head, head_bytes.data, head_bytes.size);
    edge_http_body_open(&c->call->body, head->length, max);
    edge_http_conn_set_state(c, EDGE_HTTP_BODY, EDGE_HTTP_CONN_BODY_MS);
    if (head->awaits_continue && rest.size == 0) {
        /* Ask the client to send the body. A failed send is ignored, because the client sends the body anyway after
         * a short wait. */
        (void)send(c->fd, continue_100, sizeof continue_100 - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    mesh_buf first = { 0 };
    mesh_buf_put(&first, rest.data, rest.size);
    edge_http_conn_clear_input(c);
    consume_body(c, mesh_buf_slice(&first));
    mesh_buf_fini(&first);
}

void edge_http_conns_reply(edge_http_conns *set, edge_reply *reply)
{
    edge_http_conn *c = mesh_table_remove(set->callers, mesh_table_u64(&reply->caller));
    if (c == NULL) {
        mesh_buf_fini(&reply->body);
        return;
    }
    write_call_reply(c, reply);
}
