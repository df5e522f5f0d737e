/* The benchmark's webhook receiver, built on libmicrohttpd. */
#include "tests/bench/backend.h"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/buf.h"

/* Counts message events by searching for a substring. Message texts cause no false match, because the benchmark's texts
 * contain no quotes. */
static uint64_t count_events(const mesh_buf *body)
{
    static const char event[] = "\"type\":\"message\"";
    uint64_t n = 0;
    const uint8_t *end = body->data + body->size;
    for (const uint8_t *at = body->data; (at = memmem(at, (size_t)(end - at), event, sizeof event - 1)) != NULL;) {
        n++;
        at += sizeof event - 1;
    }
    return n;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *connection, const char *path, const char *method,
                                  const char *version, const char *data, size_t *size, void **state)
{
    (void)path;
    (void)method;
    (void)version;
    backend *b = arg;
    if (*state == NULL) {
        *state = mesh_alloc(sizeof(mesh_buf));
        return MHD_YES;
    }
    if (*size > 0) {
        mesh_buf_put(*state, data, *size);
        *size = 0;
        return MHD_YES;
    }
    atomic_fetch_add(&b->events, count_events(*state));
    atomic_fetch_add(&b->calls, 1);
    struct MHD_Response *response = MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    enum MHD_Result result = MHD_queue_response(connection, MHD_HTTP_NO_CONTENT, response);
    MHD_destroy_response(response);
    return result;
}

static void on_end(void *arg, struct MHD_Connection *connection, void **state, enum MHD_RequestTerminationCode why)
{
    (void)arg;
    (void)connection;
    (void)why;
    if (*state != NULL) {
        mesh_buf_fini(*state);
        free(*state);
        *state = NULL;
    }
}

void backend_start(backend *b)
{
    struct sockaddr_in any_port = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    *b = (backend){ 0 };
    b->daemon =
        MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_AUTO, 0, NULL, NULL, on_request, b,
                         MHD_OPTION_SOCK_ADDR, &any_port, MHD_OPTION_NOTIFY_COMPLETED, on_end, NULL, MHD_OPTION_END);
    if (b->daemon == NULL) {
        fprintf(stderr, "bench: cannot start the webhook backend\n");
        exit(1);
    }
    b->port = MHD_get_daemon_info(b->daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

void backend_stop(backend *b)
{
    MHD_stop_daemon(b->daemon);
}
