/* A loopback server for the fuzz targets that read HTTP responses. */
#include "tests/fuzz/response.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/http/http.h"

typedef struct exchange {
    void (*check)(const mesh_http_reply *reply);
    bool done;
} exchange;

static struct {
    mesh_loop *loop;
    mesh_allow allow;
    mesh_http *http;
    mesh_http_request request;
    int listener;
} state;

static mesh_ms on_turn(void *arg, mesh_time now)
{
    (void)arg;
    (void)now;
    return MESH_NEVER;
}

static void on_done(void *arg, void *ticket, const mesh_http_reply *reply)
{
    (void)arg;
    exchange *e = ticket;
    e->check(reply);
    e->done = true;
}

static void start(void)
{
    struct sockaddr_in self = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t size = sizeof self;
    struct linger reset = { .l_onoff = 1 }; /* closes with a reset, so that long runs leave no TIME_WAIT sockets */
    state.listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (state.listener < 0 || setsockopt(state.listener, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) != 0 ||
        bind(state.listener, (struct sockaddr *)&self, size) != 0 || listen(state.listener, 4) != 0 ||
        getsockname(state.listener, (struct sockaddr *)&self, &size) != 0) {
        abort();
    }
    const mesh_http_conf conf = { .ca_file = "", .allow = &state.allow, .connections = 1, .plain = true };
    state.loop = mesh_loop_new(on_turn, NULL);
    state.http = mesh_http_new(state.loop, &conf, on_done, NULL);
    mesh_buf_printf(&state.request.url, "http://127.0.0.1:%u/", (unsigned)ntohs(self.sin_port));
    mesh_http_request_header(&state.request, "content-type: application/json");
    mesh_buf_puts(&state.request.body, "{}");
}

void fuzz_response(mesh_slice bytes, void (*check)(const mesh_http_reply *reply))
{
    if (state.http == NULL) {
        start();
    }
    exchange e = { .check = check };
    int fd = -1;
    size_t sent = 0;
    mesh_http_post(state.http, &state.request, &e);
    while (!e.done) {
        uv_run(mesh_loop_uv(state.loop), UV_RUN_NOWAIT);
        int accepted = accept4(state.listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (accepted >= 0) { /* libcurl may connect again */
            if (fd >= 0) {
                close(fd);
            }
            fd = accepted;
            sent = 0;
        }
        if (fd >= 0 && sent < bytes.size) {
            ssize_t n = send(fd, bytes.data + sent, bytes.size - sent, MSG_NOSIGNAL);
            sent += n > 0 ? (size_t)n : 0;
        }
        if (fd >= 0 && sent == bytes.size) {
            (void)shutdown(fd, SHUT_WR);
        }
    }
    if (fd >= 0) {
        close(fd);
    }
}
