/* TLS for the benchmark's clients, replacing send and recv in driver.c. The handshake happens during the first calls.
 * The certificate is not verified, because only the edge's cost is measured. */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/bench/driver_state.h"

void driver_want_tls(driver *d)
{
    d->tls = SSL_CTX_new(TLS_client_method());
    if (d->tls == NULL || SSL_CTX_set1_groups_list(d->tls, "X25519:P-256") != 1) { /* the groups that browsers prefer */
        fprintf(stderr, "bench: cannot create a TLS context\n");
        exit(1);
    }
    SSL_CTX_set_mode(d->tls, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    (void)signal(SIGPIPE, SIG_IGN); /* OpenSSL writes without MSG_NOSIGNAL */
}

void driver_tls_open(const driver *d, driver_conn *c)
{
    c->ssl = SSL_new(d->tls);
    if (c->ssl == NULL || SSL_set_fd(c->ssl, c->fd) != 1) {
        driver_fail(c, "cannot create a TLS connection");
    }
    SSL_set_connect_state(c->ssl);
}

void driver_tls_close(driver_conn *c)
{
    SSL_free(c->ssl);
}

void driver_tls_end(driver *d)
{
    SSL_CTX_free(d->tls);
}

static ssize_t map_result(const driver_conn *c, int rc)
{
    int why = rc > 0 ? SSL_ERROR_NONE : SSL_get_error(c->ssl, rc);
    if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
        errno = EAGAIN;
        return -1;
    }
    if (why == SSL_ERROR_SSL) {
        driver_fail(c, ERR_reason_error_string(ERR_peek_error()));
    }
    return rc > 0 ? rc : 0; /* 0 means that the connection was closed */
}

ssize_t driver_tls_send(driver_conn *c)
{
    ERR_clear_error();
    return map_result(c, SSL_write(c->ssl, c->out.data, (int)c->out.size));
}

ssize_t driver_tls_recv(driver_conn *c, void *to, size_t size)
{
    ERR_clear_error();
    return map_result(c, SSL_read(c->ssl, to, (int)size));
}

bool driver_tls_is_full(const driver_conn *c)
{
    return SSL_want_write(c->ssl);
}
