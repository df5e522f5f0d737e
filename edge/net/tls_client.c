/* Performs the TLS handshake for one client, and relays data between it and the edge. */
#include "edge/net/tls_client.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/sslerr.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/common/http_date.h"
#include "edge/net/proxy_protocol.h"
#include "mesh/base/alloc.h"

#define TLS_HANDSHAKE 0x16 /* first byte of a TLS connection (RFC 8446, 5.1) */

/* ---- socket and TLS I/O ---- */

/* I/O results other than a byte count: NOTHING if the call would block, END on EOF or an error. */
enum { NOTHING = 0, END = -1 };

/* A short read has emptied the socket, and new data will cause a new event, so another read would be wasted. An EOF
 * that was reported together with the data causes no further event, and only another read returns it. */
static void note_read(edge_tls_direction *w, size_t wanted, size_t got)
{
    w->ready = got == wanted || w->hung_up;
}

static long on_ssl_io(BIO *bio, int operation, const char *data, size_t wanted, int argi, long argl, int result,
                      size_t *got)
{
    (void)data;
    (void)argi;
    (void)argl;
    if (operation == (BIO_CB_READ | BIO_CB_RETURN)) {
        note_read((void *)BIO_get_callback_arg(bio), wanted, result > 0 ? *got : 0);
    }
    return result;
}

/* OpenSSL reads ahead, so the result of SSL_read does not show whether the socket is empty. Its own reads do. */
static void watch_ssl_reads(edge_tls_client *c)
{
    BIO_set_callback_arg(SSL_get_rbio(c->ssl), (void *)&c->up);
    BIO_set_callback_ex(SSL_get_rbio(c->ssl), on_ssl_io);
}

static int read_plain(int fd, edge_tls_direction *w, uint8_t *to)
{
    if (!w->ready) {
        return NOTHING;
    }
    ssize_t n = recv(fd, to, EDGE_TLS_PIECE, 0);
    note_read(w, EDGE_TLS_PIECE, n > 0 ? (size_t)n : 0);
    return n > 0 ? (int)n : n < 0 && errno == EAGAIN ? NOTHING : END;
}

static int write_plain(int fd, const uint8_t *from, size_t size)
{
    ssize_t n = send(fd, from, size, MSG_NOSIGNAL);
    return n >= 0 ? (int)n : errno == EAGAIN ? NOTHING : END;
}

static int handle_ssl_error(edge_tls_client *c, int rc)
{
    int why = SSL_get_error(c->ssl, rc);
    if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE || why == SSL_ERROR_WANT_CLIENT_HELLO_CB) {
        return NOTHING;
    }
    c->broken = c->broken || why != SSL_ERROR_ZERO_RETURN;
    return END;
}

static int read_client(edge_tls_client *c, uint8_t *to)
{
    if (c->ssl == NULL) {
        return read_plain(c->outside, &c->up, to);
    }
    if (!c->up.ready && !SSL_has_pending(c->ssl)) {
        return NOTHING;
    }
    ERR_clear_error();
    int n = SSL_read(c->ssl, to, EDGE_TLS_PIECE);
    return n > 0 ? n : handle_ssl_error(c, n);
}

static int write_client(edge_tls_client *c, const uint8_t *from, size_t size)
{
    if (c->ssl == NULL) {
        int taken = write_plain(c->outside, from, size);
        c->broken = taken == END;
        c->bytes_written += taken > 0 ? (uint64_t)taken : 0;
        return taken;
    }
    ERR_clear_error();
    int n = SSL_write(c->ssl, from, (int)size);
    c->bytes_written += n > 0 ? (uint64_t)n : 0;
    return n > 0 ? n : handle_ssl_error(c, n);
}

static int read_edge(edge_tls_client *c, uint8_t *to)
{
    return read_plain(c->inside, &c->down, to);
}

static int write_edge(edge_tls_client *c, const uint8_t *from, size_t size)
{
    int taken = write_plain(c->inside, from, size);
    c->edge_closed = c->edge_closed || taken == END;
    return taken;
}

/* ---- one direction ---- */

typedef int read_from(edge_tls_client *c, uint8_t *to);
typedef int write_to(edge_tls_client *c, const uint8_t *from, size_t size);

static void clear_buffer(edge_tls_direction *w)
{
    free(w->buffer);
    w->buffer = NULL;
    w->at = w->size = 0;
}

/* Flushes the buffered data. Returns false if the receiver would block or has closed. */
static bool write_rest(edge_tls_client *c, edge_tls_direction *w, write_to *give)
{
    while (w->at < w->size) {
        int n = give(c, w->buffer + w->at, w->size - w->at);
        if (n == END) {
            clear_buffer(w);
            w->ended = true;
        }
        if (n <= 0) {
            return false;
        }
        w->at += (size_t)n;
    }
    clear_buffer(w);
    return true;
}

/* Writes a chunk, and buffers what the receiver does not accept. The buffer must be empty. */
static void write_piece(edge_tls_client *c, edge_tls_direction *w, write_to *give, const uint8_t *piece, size_t size)
{
    int taken = give(c, piece, size);
    w->ended = taken == END;
    if (taken >= 0 && (size_t)taken < size) {
        w->size = size - (size_t)taken;
        w->buffer = mesh_memdup(piece + taken, w->size);
    }
}

/* Relays up to EDGE_TLS_PIECES chunks in direction w. Returns false if it stopped at that limit, in which case more
 * data may be ready. */
static bool move(edge_tls_client *c, edge_tls_direction *w, read_from *take, write_to *give)
{
    uint8_t piece[EDGE_TLS_PIECE];
    for (int i = 0; i < EDGE_TLS_PIECES; i++) {
        if (!write_rest(c, w, give) || w->ended) {
            return true;
        }
        int n = take(c, piece);
        w->ended = n == END;
        if (n <= 0) {
            return true;
        }
        write_piece(c, w, give, piece, (size_t)n);
    }
    return false;
}

/* ---- connection lifecycle ---- */

/* Sends a 400 response to a client that used plain HTTP where TLS is required. */
static void ask_for_tls(const edge_tls_client *c)
{
    static const char head[] = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: 35\r\n"
                               "Connection: close\r\n";
    mesh_buf response = { 0 };
    mesh_buf_puts(&response, head);
    edge_http_date_put(mesh_clock_now().wall, &response);
    mesh_buf_puts(&response, "\r\nthis port speaks TLS: use https://\n");
    uint8_t discard[EDGE_TLS_PIECE];
    /* Read and discard the request, because closing a socket with unread data would reset the connection. */
    (void)recv(c->outside, discard, sizeof discard, 0);
    (void)write_plain(c->outside, response.data, response.size);
    mesh_buf_fini(&response);
}

/* Suspends the handshake at a ClientHello until it is this client's turn. A client that is asked for another key share
 * sends a second one, and only that one costs the signature. */
// NOLINTNEXTLINE(readability-non-const-parameter): OpenSSL defines the signature
static int on_client_hello(SSL *ssl, int *alert, void *arg)
{
    edge_tls_client *c = SSL_get_app_data(ssl);
    (void)alert;
    (void)arg;
    if (c->hello != EDGE_TLS_HELLO_ADMITTED) {
        c->hello = EDGE_TLS_HELLO_WAITING;
        return SSL_CLIENT_HELLO_RETRY;
    }
    c->hello = EDGE_TLS_HELLO_NONE;
    return SSL_CLIENT_HELLO_SUCCESS;
}

void edge_tls_client_prepare_context(SSL_CTX *context)
{
    SSL_CTX_set_client_hello_cb(context, on_client_hello, NULL);
}

static void handshake(edge_tls_client *c)
{
    ERR_clear_error();
    SSL_set_app_data(c->ssl, c);
    int rc = SSL_accept(c->ssl);
    if (c->hello == EDGE_TLS_HELLO_ADMITTED) {
        c->hello = EDGE_TLS_HELLO_NONE; /* it was incomplete, and queues again */
    }
    if (rc == 1) {
        watch_ssl_reads(c);
        c->handshake_done = c->up.ready = true;
    } else if (handle_ssl_error(c, rc) == END) {
        c->broken = true;
        if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST) {
            ask_for_tls(c);
        }
    }
}

/* Forwards the PROXY protocol header, which precedes the handshake, to the edge. Returns false if the header is
 * incomplete or invalid. */
static bool pass_header(edge_tls_client *c)
{
    uint8_t bytes[EDGE_PROXY_PROTOCOL_HEADER_MAX];
    struct sockaddr_storage client = { .ss_family = AF_UNSPEC };
    size_t size;
    ssize_t n = recv(c->outside, bytes, sizeof bytes, MSG_PEEK);
    if (n < 0 && errno == EAGAIN) {
        return false;
    }
    mesh_err err = n > 0 ? edge_proxy_protocol_read((mesh_slice){ bytes, (size_t)n }, &client, &size) : MESH_MALFORMED;
    if (err == MESH_AGAIN) {
        return false;
    }
    /* If the header reports a client address, the proxy is forwarding a remote client. That client must use TLS, even
     * if the proxy's own address may use plaintext. */
    c->flags = client.ss_family == AF_UNSPEC ? c->flags & EDGE_TLS_ALLOW_PLAIN : 0;
    c->broken = err != MESH_OK || recv(c->outside, bytes, size, 0) != (ssize_t)size ||
                write_plain(c->inside, bytes, size) != (int)size;
    return !c->broken;
}

/* Looks at a client's first byte, which shows whether it uses TLS. Returns true if OpenSSL should read it now. A
 * ClientHello waits for its turn unread, because OpenSSL would allocate its buffers for it. */
static bool check_first_byte(edge_tls_client *c)
{
    uint8_t first;
    ssize_t n = recv(c->outside, &first, 1, MSG_PEEK);
    if (n < 0 && errno == EAGAIN) {
        return false;
    }
    if (n == 1 && first == TLS_HANDSHAKE) {
        if (c->hello == EDGE_TLS_HELLO_NONE) {
            c->hello = EDGE_TLS_HELLO_WAITING;
        }
        return c->hello == EDGE_TLS_HELLO_ADMITTED;
    }
    if (n == 1 && (c->flags & EDGE_TLS_ALLOW_PLAIN) != 0) {
        SSL_free(c->ssl);
        c->ssl = NULL;
        c->handshake_done = c->up.ready = true;
        return false;
    }
    return true;
}

static void begin(edge_tls_client *c)
{
    if ((c->flags & EDGE_TLS_PROXY) != 0 && !pass_header(c)) {
        return;
    }
    if (!SSL_in_before(c->ssl) || check_first_byte(c)) {
        handshake(c);
    }
}

/* Forwards EOF in each direction once all preceding data has been written. */
static void forward_eof(edge_tls_client *c)
{
    if (c->up.ended && c->up.size == 0 && !c->up.eof_forwarded) {
        c->up.eof_forwarded = true;
        shutdown(c->inside, SHUT_WR);
    }
    if (c->down.ended && c->down.size == 0 && !c->down.eof_forwarded && !c->broken) {
        ERR_clear_error();
        int rc = c->ssl != NULL ? SSL_shutdown(c->ssl) : 0;
        c->down.eof_forwarded = rc >= 0 || handle_ssl_error(c, rc) == END;
        if (c->down.eof_forwarded) {
            shutdown(c->outside, SHUT_WR);
        }
    }
}

edge_tls_next edge_tls_client_relay(edge_tls_client *c)
{
    bool done = true;
    if (!c->handshake_done && !c->edge_closed && c->hello != EDGE_TLS_HELLO_WAITING) {
        begin(c);
    }
    if (c->handshake_done) {
        done = move(c, &c->up, read_client, write_edge);
        done = move(c, &c->down, read_edge, write_client) && done;
        forward_eof(c);
    }
    bool served = c->down.eof_forwarded && (c->up.eof_forwarded || c->edge_closed);
    bool waiting = c->hello == EDGE_TLS_HELLO_WAITING;
    bool abandoned = (c->edge_closed && !c->handshake_done) || (waiting && c->up.hung_up);
    if (c->broken || served || abandoned) {
        return EDGE_TLS_OVER;
    }
    if (waiting) {
        return EDGE_TLS_HELLO;
    }
    return done ? EDGE_TLS_WAIT : EDGE_TLS_MORE;
}

bool edge_tls_client_write(edge_tls_client *c, const uint8_t *bytes, size_t size)
{
    int unread;
    if (!c->handshake_done || c->broken || c->down.ended || c->down.size > 0 ||
        ioctl(c->inside, FIONREAD, &unread) != 0 || unread > 0) {
        return false;
    }
    write_piece(c, &c->down, write_client, bytes, size);
    (void)write_rest(c, &c->down, write_client); /* the relay gets an event only if the socket is full */
    if (c->down.ended) {
        ERR_clear_error();
        shutdown(c->outside, SHUT_RDWR); /* causes the event on which the relay closes the connection */
    }
    return true;
}

void edge_tls_client_close(edge_tls_client *c)
{
    SSL_free(c->ssl);
    close(c->outside);
    close(c->inside);
    clear_buffer(&c->up);
    clear_buffer(&c->down);
}
