/* Tests the order in which the TLS relay signs for waiting clients. */
#include <openssl/evp.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/net/tls_client.h"
#include "edge/net/tls_relay.h"
#include "mesh/base/alloc.h"
#include "tests/fixtures/fake_clock.h"
#include "tests/fixtures/fixture.h"

#define CLIENTS 8
#define WAIT_MS 20000

typedef struct wave {
    SSL_CTX *server, *client;
    edge_tls_relay *relay;
    SSL *clients[CLIENTS], *accepted[CLIENTS];
    int outside[CLIENTS], inside[CLIENTS];
    size_t n;
    /* The relay's thread stops before each signature, until the test resumes it. */
    sem_t stopped, may_sign;
    atomic_int signing;
} wave;

static int stop_before_signing(SSL *ssl, void *arg)
{
    wave *w = arg;
    int i = CLIENTS - 1;
    while (w->accepted[i] != ssl) {
        i--;
    }
    atomic_store(&w->signing, i);
    sem_post(&w->stopped);
    sem_wait(&w->may_sign);
    return 1;
}

static SSL_CTX *new_server_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *cert = X509_new();
    X509_gmtime_adj(X509_getm_notBefore(cert), 0);
    X509_gmtime_adj(X509_getm_notAfter(cert), 3600);
    X509_set_pubkey(cert, key);
    assert_true(X509_sign(cert, key, EVP_sha256()) > 0);
    assert_int_equal(SSL_CTX_use_cert_and_key(context, cert, key, NULL, 1), 1);
    X509_free(cert);
    EVP_PKEY_free(key);
    edge_tls_client_prepare_context(context);
    return context;
}

static void end_wave(void *object)
{
    wave *w = object;
    for (size_t i = 0; i < w->n; i++) {
        sem_post(&w->may_sign);
        SSL_free(w->clients[i]);
        close(w->outside[i]);
        close(w->inside[i]);
    }
    edge_tls_relay_destroy(&w->relay);
    SSL_CTX_free(w->server);
    SSL_CTX_free(w->client);
    free(w);
}

static wave *new_wave(void)
{
    wave *w = mesh_alloc(sizeof *w);
    fake_clock_stop(mesh_clock_now());
    sem_init(&w->stopped, 0, 0);
    sem_init(&w->may_sign, 0, 0);
    w->server = new_server_context();
    w->client = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_cert_cb(w->server, stop_before_signing, w);
    w->relay = edge_tls_relay_new(EDGE_TLS_FLUSH_MS);
    fixture_keep(w, end_wave);
    return w;
}

/* Connects a client, whose ClientHello is there when the relay first looks. */
static void arrive(wave *w)
{
    int ends[2], pair[2];
    const size_t i = w->n++;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair), 0);
    w->outside[i] = ends[0];
    w->inside[i] = pair[1];
    w->clients[i] = SSL_new(w->client);
    w->accepted[i] = SSL_new(w->server);
    SSL_set_fd(w->clients[i], ends[0]);
    SSL_set_fd(w->accepted[i], ends[1]);
    assert_int_equal(SSL_connect(w->clients[i]), -1);
    edge_tls_relay_add(w->relay, w->accepted[i], ends[1], pair, 0);
}

/* Waits until the relay is about to sign, and returns the client's number. */
static int stopped_at(wave *w)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += WAIT_MS / 1000;
    assert_int_equal(sem_timedwait(&w->stopped, &until), 0);
    return atomic_load(&w->signing);
}

static int next_signature(wave *w)
{
    sem_post(&w->may_sign);
    return stopped_at(w);
}

/* All other clients arrive while the relay signs for client 0. */
static wave *start_wave(void)
{
    wave *w = new_wave();
    arrive(w);
    assert_int_equal(stopped_at(w), 0);
    while (w->n < CLIENTS) {
        arrive(w);
    }
    return w;
}

TEST(clients_are_served_in_order_without_overload)
{
    wave *w = start_wave();
    for (int i = 1; i < CLIENTS; i++) {
        assert_int_equal(next_signature(w), i);
    }
}

TEST(newest_client_is_served_first_under_overload)
{
    wave *w = start_wave();
    assert_int_equal(next_signature(w), 1);
    fake_clock_advance(EDGE_TLS_OVERLOAD_MS);
    assert_int_equal(edge_tls_relay_counts(w->relay).waiting, CLIENTS - 2);
    assert_int_equal(edge_tls_relay_counts(w->relay).wait_ms, EDGE_TLS_OVERLOAD_MS);
    for (int i = CLIENTS - 1; i > 1; i--) {
        assert_int_equal(next_signature(w), i);
    }
    assert_int_equal(edge_tls_relay_counts(w->relay).waiting, 0);
    assert_int_equal(edge_tls_relay_counts(w->relay).wait_ms, 0);
}

TEST(client_that_has_given_up_gets_no_signature)
{
    wave *w = start_wave();
    assert_int_equal(shutdown(w->outside[1], SHUT_WR), 0);
    assert_int_equal(shutdown(w->inside[2], SHUT_RDWR), 0); /* the edge's timeout */
    assert_int_equal(next_signature(w), 3);
    assert_int_equal(edge_tls_relay_counts(w->relay).failed, 2);
}

TEST(signed_handshake_finishes_before_the_waiting_clients)
{
    wave *w = start_wave();
    assert_int_equal(next_signature(w), 1);
    assert_int_equal(SSL_connect(w->clients[0]), 1);
    for (int i = 0; i < EDGE_TLS_STEPS; i++) {
        (void)next_signature(w);
    }
    assert_int_equal(edge_tls_relay_counts(w->relay).handshakes, 1);
    assert_true(edge_tls_relay_counts(w->relay).waiting > 0);
}

/* The server rejects the client's key share, which costs it nothing. The signature follows the second ClientHello. */
TEST(second_client_hello_waits_for_its_turn_too)
{
    wave *w = new_wave();
    assert_int_equal(SSL_CTX_set1_groups_list(w->server, "P-384"), 1);
    assert_int_equal(SSL_CTX_set1_groups_list(w->client, "X25519:P-384"), 1);
    arrive(w);
    assert_int_equal(stopped_at(w), 0);
    arrive(w);
    assert_int_equal(next_signature(w), 1);
    arrive(w);
    assert_int_equal(SSL_connect(w->clients[0]), -1); /* sends its second ClientHello */
    assert_int_equal(next_signature(w), 2);
    assert_int_equal(next_signature(w), 0);
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    return test_run(NULL, NULL);
}
