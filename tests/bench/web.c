/* The HTTP client of web.h. It parses only the status and Content-Length, which every /v1 response of an edge has
 * (edge/http/http_static.c). */
#include "tests/bench/web.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/base/alloc.h"

#define READ_BYTES 16384
#define EVENTS 256

typedef struct web_conn {
    int fd; /* -1 after the edge has closed the idle connection */
    bool asking;
    mesh_buf in;
} web_conn;

struct web {
    int epoll;
    uint16_t port;
    unsigned n;
    web_conn *conns;
    mesh_buf out;
    web_answered *answered;
    void *arg;
};

static void give_up(const char *what)
{
    fprintf(stderr, "bench: HTTP: %s (%s)\n", what, strerror(errno));
    exit(1);
}

static void dial(web *w, unsigned i)
{
    struct sockaddr_in to = { .sin_family = AF_INET,
                              .sin_port = htons(w->port),
                              .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    struct epoll_event event = { .events = EPOLLIN, .data.u32 = i };
    int yes = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) != 0 ||
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) != 0 ||
        epoll_ctl(w->epoll, EPOLL_CTL_ADD, fd, &event) != 0) {
        give_up("connect");
    }
    w->conns[i].fd = fd;
}

web *web_new(uint16_t port, unsigned n, web_answered *answered, void *arg)
{
    web *w = mesh_alloc(sizeof *w);
    *w = (web){ .epoll = epoll_create1(EPOLL_CLOEXEC), .port = port, .n = n, .answered = answered, .arg = arg };
    w->conns = mesh_alloc(n * sizeof *w->conns);
    for (unsigned i = 0; i < n; i++) {
        dial(w, i);
    }
    return w;
}

void web_destroy(web **w_p)
{
    web *w = *w_p;
    for (unsigned i = 0; i < w->n; i++) {
        if (w->conns[i].fd >= 0) {
            close(w->conns[i].fd);
        }
        mesh_buf_fini(&w->conns[i].in);
    }
    close(w->epoll);
    mesh_buf_fini(&w->out);
    free(w->conns);
    free(w);
    *w_p = NULL;
}

int web_fd(const web *w)
{
    return w->epoll;
}

void web_post(web *w, unsigned i, const char *path, const char *token, const char *type, mesh_slice body)
{
    web_conn *c = &w->conns[i];
    if (c->asking) {
        give_up("the connection already has a request in flight");
    }
    if (c->fd < 0) {
        dial(w, i);
    }
    c->asking = true;
    mesh_buf_clear(&w->out);
    mesh_buf_printf(&w->out, "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: %s\r\nContent-Length: %zu\r\n", path,
                    type, body.size);
    if (token != NULL) {
        mesh_buf_printf(&w->out, "Authorization: Bearer %s\r\n", token);
    }
    mesh_buf_puts(&w->out, "\r\n");
    mesh_buf_put(&w->out, body.data, body.size);
    /* the socket is blocking, so a short write is an error */
    if (send(c->fd, w->out.data, w->out.size, MSG_NOSIGNAL) != (ssize_t)w->out.size) {
        give_up("send");
    }
}

/* Parses a response. Returns false if it is incomplete. */
static bool read_answer(const mesh_buf *in, unsigned *status, mesh_slice *body)
{
    static const char field[] = "\r\nContent-Length: ";
    const uint8_t *end = memmem(in->data, in->size, "\r\n\r\n", 4);
    if (end == NULL) {
        return false;
    }
    size_t head = (size_t)(end + 4 - in->data);
    const char *length = memmem(in->data, head, field, sizeof field - 1);
    if (strncmp((const char *)in->data, "HTTP/1.1 ", 9) != 0 || length == NULL) {
        give_up("the response has no status or Content-Length");
    }
    *status = (unsigned)strtoul((const char *)in->data + 9, NULL, 10);
    *body = (mesh_slice){ in->data + head, strtoul(length + sizeof field - 1, NULL, 10) };
    return in->size - head >= body->size;
}

static void on_readable(web *w, unsigned i)
{
    web_conn *c = &w->conns[i];
    unsigned status;
    mesh_slice body;
    uint8_t *p = mesh_buf_grow(&c->in, READ_BYTES);
    ssize_t got = recv(c->fd, p, READ_BYTES, MSG_DONTWAIT);
    c->in.size -= READ_BYTES - (size_t)(got > 0 ? got : 0);
    if (got == 0 && !c->asking) {
        close(c->fd);
        c->fd = -1;
        return;
    }
    if (got == 0 || (got < 0 && errno != EAGAIN)) {
        give_up("the edge has closed the connection");
    }
    if (read_answer(&c->in, &status, &body)) {
        c->asking = false;
        /* The callback may send the next request. Sending does not modify c->in, so `body` stays valid. */
        w->answered(w->arg, i, status, body);
        mesh_buf_clear(&c->in);
    }
}

void web_turn(web *w)
{
    struct epoll_event ready[EVENTS];
    int n;
    do {
        n = epoll_wait(w->epoll, ready, EVENTS, 0);
        for (int i = 0; i < n; i++) {
            on_readable(w, ready[i].data.u32);
        }
    } while (n == EVENTS);
}
