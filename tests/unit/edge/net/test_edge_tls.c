/* Tests TLS termination. A relay thread passes data between a TLS client and the edge's plaintext socket. The test
 * plays both ends: the OpenSSL client and the edge. */
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/net/tls.h"
#include "edge/net/tls_client.h"
#include "edge/net/tls_relay.h"
#include "edge/net/tls_tickets.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "tests/fixtures/fake_clock.h"
#include "tests/fixtures/fixture.h"

#define WAIT_S 20 /* maximum time that a test waits for an event */
#define LARGE_SIZE (4u << 20)

typedef struct tls_fixture {
    edge_tls *tls;
    SSL_CTX *context;
    SSL *client;
    int outside, inside; /* the client's socket and the edge's socket */
    int accepted;        /* the relay's end of the client's connection; borrowed */
} tls_fixture;

static char cert_path[] = "/tmp/parley-tls-XXXXXX";

/* Writes a key and a self-signed certificate. `from` and `until` give its validity in seconds from now. */
static int write_pem(FILE *file, long number, long from, long until)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *cert = X509_new();
    if (file == NULL || key == NULL || cert == NULL) {
        return -1;
    }
    ASN1_INTEGER_set(X509_get_serialNumber(cert), number);
    X509_gmtime_adj(X509_getm_notBefore(cert), from);
    X509_gmtime_adj(X509_getm_notAfter(cert), until);
    X509_set_pubkey(cert, key);
    int rc = X509_sign(cert, key, EVP_sha256()) > 0 && PEM_write_X509(file, cert) == 1 &&
             PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL) == 1;
    X509_free(cert);
    EVP_PKEY_free(key);
    return fclose(file) == 0 && rc ? 0 : -1;
}

static int write_certificate(void **state)
{
    (void)state;
    int fd = mkstemp(cert_path);
    return write_pem(fd >= 0 ? fdopen(fd, "w") : NULL, 1, 0, 86400);
}

static int remove_certificate(void **state)
{
    (void)state;
    return unlink(cert_path);
}

static void end(void *object)
{
    tls_fixture *f = object;
    SSL_free(f->client);
    SSL_CTX_free(f->context);
    if (f->outside >= 0) {
        close(f->outside);
    }
    if (f->inside >= 0) {
        close(f->inside);
    }
    edge_tls_destroy(&f->tls);
    free(f);
}

static void add_client(tls_fixture *f, unsigned how)
{
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends), 0);
    f->outside = ends[0];
    f->accepted = ends[1];
    assert_int_equal(fcntl(ends[0], F_SETFL, 0), 0); /* the client uses blocking I/O */
    assert_int_equal(edge_tls_accept(f->tls, ends[1], how, &f->inside), MESH_OK);
    const struct timeval wait = { .tv_sec = WAIT_S };
    assert_int_equal(setsockopt(f->outside, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait), 0);
    f->client = SSL_new(f->context);
    assert_int_equal(SSL_set_fd(f->client, f->outside), 1);
}

/* Creates a client whose socket the edge has accepted. */
static tls_fixture *open_pair(unsigned how)
{
    tls_fixture *f = mesh_alloc(sizeof *f);
    f->outside = f->inside = -1;
    fixture_keep(f, end);
    assert_int_equal(edge_tls_new(cert_path, "", &f->tls), MESH_OK);
    f->context = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_mode(f->context, SSL_MODE_AUTO_RETRY);
    add_client(f, how);
    return f;
}

/* Waits for input on the edge's socket and reads it. Returns 0 at the end of the stream. */
static size_t take(const tls_fixture *f, uint8_t *to, size_t size)
{
    struct pollfd ready = { .fd = f->inside, .events = POLLIN };
    assert_int_equal(poll(&ready, 1, WAIT_S * 1000), 1);
    ssize_t n = recv(f->inside, to, size, 0);
    assert_true(n >= 0);
    return (size_t)n;
}

static uint8_t byte_at(size_t i)
{
    return (uint8_t)(i * 2654435761u >> 13);
}

static uint8_t *make_large_buffer(void)
{
    uint8_t *bytes = mesh_alloc(LARGE_SIZE);
    for (size_t i = 0; i < LARGE_SIZE; i++) {
        bytes[i] = byte_at(i);
    }
    fixture_keep(bytes, free);
    return bytes;
}

/* ---- tests ---- */

/* The edge starts reading only after the client's writes have blocked. It must still receive all data. */
TEST(an_edge_that_reads_late_gets_everything)
{
    tls_fixture *f = open_pair(0);
    uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_connect(f->client), 1);
    SSL_set_mode(f->client, SSL_MODE_ENABLE_PARTIAL_WRITE);
    assert_int_equal(fcntl(f->outside, F_SETFL, O_NONBLOCK), 0);
    size_t sent = 0, got = 0;
    uint8_t piece[3000];
    bool was_full = false;
    while (got < LARGE_SIZE) {
        int n = sent < LARGE_SIZE ? SSL_write(f->client, much + sent, (int)(LARGE_SIZE - sent)) : 0;
        if (n > 0) {
            sent += (size_t)n;
            continue;
        }
        struct pollfd room = { .fd = f->outside, .events = POLLOUT };
        /* the relay thread has read some data, so there is room to send more */
        if (sent < LARGE_SIZE && poll(&room, 1, was_full ? 0 : 200) == 1) {
            continue;
        }
        was_full = was_full || sent < LARGE_SIZE;
        size_t came = take(f, piece, sizeof piece);
        assert_true(came > 0);
        assert_memory_equal(piece, much + got, came);
        got += came;
    }
    assert_int_equal(sent, LARGE_SIZE);
    assert_true(was_full); /* the relay applied backpressure */
}

/* The edge writes a large amount and closes immediately. A client that reads late gets all data before the close. */
TEST(client_gets_all_data_written_before_the_close)
{
    tls_fixture *f = open_pair(0);
    uint8_t *much = make_large_buffer();
    uint8_t piece[5000];
    assert_int_equal(SSL_connect(f->client), 1);
    size_t sent = 0, got = 0;
    while (got < LARGE_SIZE) {
        if (sent < LARGE_SIZE) {
            ssize_t n = send(f->inside, much + sent, LARGE_SIZE - sent, MSG_NOSIGNAL);
            if (n > 0) {
                sent += (size_t)n;
                continue;
            }
            assert_int_equal(errno, EAGAIN);
        } else if (f->inside >= 0) {
            close(f->inside);
            f->inside = -1;
        }
        int n = SSL_read(f->client, piece, sizeof piece);
        assert_true(n > 0);
        assert_memory_equal(piece, much + got, (size_t)n);
        got += (size_t)n;
    }
    assert_int_equal(SSL_read(f->client, piece, sizeof piece), 0);
    assert_int_equal(SSL_get_error(f->client, 0), SSL_ERROR_ZERO_RETURN); /* a clean TLS shutdown */
}

TEST(edge_is_notified_when_the_client_disconnects)
{
    uint8_t piece[10];
    for (int polite = 0; polite < 2; polite++) {
        tls_fixture *f = open_pair(0);
        assert_int_equal(SSL_connect(f->client), 1);
        assert_int_equal(SSL_write(f->client, "last", 4), 4);
        if (polite) {
            assert_int_equal(SSL_shutdown(f->client), 0);
        }
        close(f->outside);
        f->outside = -1;
        assert_int_equal(take(f, piece, sizeof piece), 4);
        assert_int_equal(take(f, piece, sizeof piece), 0);
    }
}

TEST(plain_http_is_accepted_only_if_allowed)
{
    static const char request[] = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    char got[512] = "";
    tls_fixture *f = open_pair(0);
    assert_int_equal(send(f->outside, request, sizeof request - 1, 0), sizeof request - 1);
    assert_int_equal(take(f, (uint8_t *)got, sizeof got), 0);
    assert_true(recv(f->outside, got, sizeof got - 1, MSG_WAITALL) > 0);
    assert_ptr_equal(strstr(got, "HTTP/1.1 400 "), got);
    assert_non_null(strstr(got, "\r\n\r\nthis port speaks TLS: use https://\n"));
    f = open_pair(EDGE_TLS_ALLOW_PLAIN);
    assert_int_equal(send(f->outside, request, sizeof request - 1, 0), sizeof request - 1);
    memset(got, 0, sizeof got);
    assert_int_equal(take(f, (uint8_t *)got, sizeof got - 1), sizeof request - 1);
    assert_string_equal(got, request);
    assert_int_equal(send(f->inside, "yes", 3, MSG_NOSIGNAL), 3);
    close(f->inside);
    f->inside = -1;
    assert_int_equal(recv(f->outside, got, sizeof got, MSG_WAITALL), 3);
    f = open_pair(EDGE_TLS_ALLOW_PLAIN);
    assert_int_equal(SSL_connect(f->client), 1); /* TLS still works */
}

/* On shutdown, the edge waits at most EDGE_TLS_STOP_MS for clients that do not read. */
TEST(shutdown_times_out_for_stalled_clients)
{
    tls_fixture *f = open_pair(0);
    uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_connect(f->client), 1);
    /* Shrink the send buffer toward the client, so that the relay thread cannot deliver everything that the edge writes
     * next. */
    assert_int_equal(setsockopt(f->accepted, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
    assert_true(send(f->inside, much, LARGE_SIZE, MSG_NOSIGNAL) > 32768);
    close(f->inside);
    f->inside = -1;
    mesh_ms start = mesh_clock_now().mono;
    edge_tls_destroy(&f->tls);
    mesh_ms took = mesh_clock_now().mono - start;
    assert_true(took >= EDGE_TLS_STOP_MS && took < EDGE_TLS_STOP_MS + WAIT_S * 1000);
}

/* ---- input that causes no further event ---- */

#define AWAIT(condition)                                                                                               \
    for (mesh_ms until = mesh_clock_now().mono + WAIT_S * 1000; !(condition); (void)poll(NULL, 0, 1)) {                \
        assert_true(mesh_clock_now().mono < until);                                                                    \
    }

static void expect_at_edge(const tls_fixture *f, const uint8_t *expected, size_t size)
{
    uint8_t piece[4096];
    for (size_t got = 0, n; got < size; got += n) {
        n = take(f, piece, mesh_min(sizeof piece, size - got));
        assert_true(n > 0);
        assert_memory_equal(piece, expected + got, n);
    }
}

static void expect_at_client(const tls_fixture *f, const void *expected, size_t size)
{
    uint8_t piece[4096];
    for (size_t got = 0, n; got < size; got += n) {
        assert_int_equal(SSL_read_ex(f->client, piece, mesh_min(sizeof piece, size - got), &n), 1);
        assert_memory_equal(piece, (const uint8_t *)expected + got, n);
    }
}

/* OpenSSL reads ahead, so records wait both in its buffer and in the socket. The first record shifts the others, so
 * that in one round a record ends exactly where that buffer does. */
TEST(all_records_of_one_packet_reach_the_edge)
{
    enum { RECORD = 42, ON_WIRE = RECORD + 22, RECORDS = 300 };
    tls_fixture *f = open_pair(0);
    const uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_connect(f->client), 1);
    BIO *packet = BIO_new(BIO_s_mem());
    SSL_set0_wbio(f->client, packet);
    for (int first = 1; first <= ON_WIRE; first++) {
        int size = SSL_write(f->client, much, first);
        for (int i = 0; i < RECORDS; i++) {
            size += SSL_write(f->client, much + size, RECORD);
        }
        char *bytes;
        long n = BIO_get_mem_data(packet, &bytes);
        assert_int_equal(n - size, (RECORDS + 1) * (ON_WIRE - RECORD));
        assert_int_equal(send(f->outside, bytes, (size_t)n, 0), n);
        assert_int_equal(BIO_reset(packet), 1);
        expect_at_edge(f, much, (size_t)size);
    }
}

/* The relay reads from the edge only after the handshake, when the data and the EOF are both waiting. */
TEST(eof_that_arrives_with_data_reaches_the_client)
{
    tls_fixture *f = open_pair(0);
    assert_int_equal(send(f->inside, "bye", 3, 0), 3);
    assert_int_equal(shutdown(f->inside, SHUT_WR), 0);
    assert_int_equal(SSL_connect(f->client), 1);
    expect_at_client(f, "bye", 3);
    assert_int_equal(SSL_read(f->client, (char[1]){ 0 }, 1), 0);
    assert_int_equal(SSL_get_error(f->client, 0), SSL_ERROR_ZERO_RETURN);
}

/* Each short record is a separate buffer in the socket pair, so the pair fills while the client's socket has room. The
 * relay then stops reading, and later finds the rest of the data together with the EOF. */
TEST(eof_that_arrives_with_data_reaches_the_edge)
{
    enum { SIZE = 4000 };
    tls_fixture *f = open_pair(0);
    const uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_connect(f->client), 1);
    BIO *packet = BIO_new(BIO_s_mem());
    SSL_set0_wbio(f->client, packet);
    for (size_t i = 0; i < SIZE; i++) {
        assert_int_equal(SSL_write(f->client, much + i, 1), 1);
    }
    char *bytes;
    long n = BIO_get_mem_data(packet, &bytes);
    assert_int_equal(send(f->outside, bytes, (size_t)n, 0), n);
    assert_int_equal(shutdown(f->outside, SHUT_WR), 0); /* without a TLS alert, which would be a record */
    expect_at_edge(f, much, SIZE);
    assert_int_equal(take(f, (uint8_t[1]){ 0 }, 1), 0);
}

/* ---- writes that bypass the socket pair ---- */

static bool write_directly(const tls_fixture *f, const void *bytes, size_t size)
{
    return edge_tls_write(f->tls, f->inside, (mesh_slice){ bytes, size });
}

/* The edge writes faster than the client reads, and often uses the socket pair by choice, as libwebsockets does. */
TEST(direct_writes_keep_their_order_with_the_socket_pair)
{
    tls_fixture *f = open_pair(0);
    const uint8_t *much = make_large_buffer();
    size_t sent = 0, got = 0;
    assert_false(write_directly(f, "early", 5));
    assert_int_equal(SSL_connect(f->client), 1);
    assert_int_equal(setsockopt(f->accepted, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
    for (size_t round = 0; round < 100; round++) {
        AWAIT(write_directly(f, much + sent, 1));
        sent++;
        for (size_t i = 0; i < 8; i++) {
            size_t size = 1 + (round * 8 + i) * 7919 % (round % 2 == 0 ? 100 : EDGE_TLS_WRITE_MAX / 2);
            if (i == round % 8 || !write_directly(f, much + sent, size)) {
                assert_int_equal(send(f->inside, much + sent, size, 0), size);
            }
            sent += size;
        }
        expect_at_client(f, much + got, sent - got);
        got = sent;
    }
}

TEST(relay_completes_a_direct_write_that_blocked)
{
    tls_fixture *f = open_pair(0);
    const uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_connect(f->client), 1);
    assert_int_equal(setsockopt(f->accepted, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
    AWAIT(write_directly(f, much, EDGE_TLS_WRITE_MAX));
    assert_false(write_directly(f, much, 1)); /* only one write is buffered */
    expect_at_client(f, much, EDGE_TLS_WRITE_MAX);
}

/* OpenSSL then writes one short record per call. The client does not read yet, because that would wake the relay. */
TEST(direct_write_is_complete_for_a_client_that_limits_the_record_size)
{
    enum { SIZE = 2000 };
    tls_fixture *f = open_pair(0);
    const uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_set_tlsext_max_fragment_length(f->client, TLSEXT_max_fragment_length_512), 1);
    assert_int_equal(SSL_connect(f->client), 1);
    assert_int_equal(SSL_write(f->client, "x", 1), 1); /* once this arrives, the relay has no event left */
    assert_int_equal(take(f, (uint8_t[1]){ 0 }, 1), 1);
    AWAIT(write_directly(f, much, SIZE));
    assert_true(recv(f->outside, (uint8_t[2 * SIZE]){ 0 }, 2 * SIZE, MSG_PEEK) > SIZE);
    expect_at_client(f, much, SIZE);
}

TEST(failed_direct_write_closes_the_connection)
{
    tls_fixture *f = open_pair(0);
    assert_int_equal(SSL_connect(f->client), 1);
    AWAIT(write_directly(f, "a", 1));
    assert_int_equal(shutdown(f->outside, SHUT_RD), 0);
    assert_int_equal(SSL_write(f->client, "x", 1), 1); /* once this arrives, the relay has no event left */
    assert_int_equal(take(f, (uint8_t[1]){ 0 }, 1), 1);
    AWAIT(write_directly(f, "b", 1));
    assert_int_equal(ERR_peek_error(), 0);
    assert_int_equal(take(f, (uint8_t[1]){ 0 }, 1), 0);
    assert_false(write_directly(f, "c", 1));
}

/* The old connection is still flushing when a new one gets its descriptor, and ends afterwards. */
TEST(direct_write_goes_to_the_newest_owner_of_a_descriptor)
{
    int spare[3]; /* add_client takes the four lowest descriptors, and gives the last one to the edge */
    for (size_t i = 0; i < 3; i++) {
        spare[i] = dup(STDERR_FILENO);
    }
    tls_fixture *f = open_pair(0);
    const uint8_t *much = make_large_buffer();
    assert_int_equal(SSL_connect(f->client), 1);
    assert_int_equal(setsockopt(f->accepted, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
    AWAIT(write_directly(f, much, EDGE_TLS_WRITE_MAX));
    const tls_fixture old = *f;
    for (size_t i = 0; i < 3; i++) {
        close(spare[i]);
    }
    close(f->inside);
    add_client(f, 0);
    assert_int_equal(f->inside, old.inside);
    assert_int_equal(SSL_connect(f->client), 1);
    expect_at_client(&old, much, EDGE_TLS_WRITE_MAX);
    AWAIT(poll(&(struct pollfd){ .fd = old.outside }, 1, 0) == 1); /* the relay has closed its end */
    AWAIT(write_directly(f, "new", 3));
    expect_at_client(f, "new", 3);
    SSL_free(old.client);
    close(old.outside);
}

/* ---- slow clients after the edge has closed ---- */

typedef struct slow_fixture {
    SSL_CTX *context;
    edge_tls_relay *relay;
} slow_fixture;

static void end_slow(void *object)
{
    slow_fixture *f = object;
    edge_tls_relay_destroy(&f->relay);
    SSL_CTX_free(f->context);
    free(f);
}

static slow_fixture *open_slow(mesh_ms flush_ms)
{
    slow_fixture *f = mesh_alloc(sizeof *f);
    f->context = SSL_CTX_new(TLS_server_method());
    f->relay = edge_tls_relay_new(flush_ms);
    fixture_keep(f, end_slow);
    return f;
}

/* Returns the socket of a client whose connection has a small buffer. The edge has written *size bytes for this client
 * and closed its own end. */
static int leave_rest(const slow_fixture *f, size_t *size)
{
    static const uint8_t much[16384];
    int outside[2], pair[2], least = 1;
    uint8_t first;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, outside), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair), 0);
    assert_int_equal(setsockopt(outside[1], SOL_SOCKET, SO_SNDBUF, &least, sizeof least), 0);
    assert_int_equal(setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &(int){ 32768 }, sizeof(int)), 0);
    SSL *ssl = SSL_new(f->context);
    assert_int_equal(SSL_set_fd(ssl, outside[1]), 1);
    assert_int_equal(send(outside[0], "G", 1, 0), 1);
    edge_tls_relay_add(f->relay, ssl, outside[1], pair, EDGE_TLS_ALLOW_PLAIN);
    struct pollfd there = { .fd = pair[1], .events = POLLIN };
    assert_int_equal(poll(&there, 1, WAIT_S * 1000), 1);
    assert_int_equal(recv(pair[1], &first, 1, 0), 1);
    *size = 0;
    for (ssize_t n; (n = send(pair[1], much, sizeof much, MSG_NOSIGNAL)) > 0;) {
        *size += (size_t)n;
    }
    close(pair[1]);
    return outside[0];
}

TEST(slow_client_can_read_the_remaining_data)
{
    enum { FLUSH_MS = 2000 };
    const slow_fixture *f = open_slow(FLUSH_MS);
    /* The relay thread gives up if the client accepts no data for FLUSH_MS. The fake clock advances only after a
     * successful read, and two reads of this size empty the socket. The clock therefore cannot reach the deadline
     * before the thread has written more. */
    uint8_t piece[4096];
    size_t size, got = 0;
    fake_clock_stop(mesh_clock_now());
    int fd = leave_rest(f, &size);
    /* Each read advances the clock by FLUSH_MS / 4, so reading everything takes more than twice FLUSH_MS. */
    assert_true(size > 8 * sizeof piece);
    while (got < size) {
        struct pollfd ready = { .fd = fd, .events = POLLIN };
        assert_int_equal(poll(&ready, 1, WAIT_S * 1000), 1);
        ssize_t n = recv(fd, piece, sizeof piece, 0);
        assert_true(n > 0);
        got += (size_t)n;
        (void)poll(NULL, 0, 10); /* lets the relay fill the socket and check its deadline */
        fake_clock_advance(FLUSH_MS / 4);
    }
    close(fd);
}

/* After the edge closes a connection, the relay thread keeps the client's socket open until the client has read the
 * remaining data. Such sockets no longer count toward the edge's socket limit, so the thread needs a limit of its
 * own. */
TEST(slow_closing_connections_are_limited)
{
    enum { MORE = 5 };
    const slow_fixture *f = open_slow(EDGE_TLS_FLUSH_MS);
    int fds[EDGE_TLS_ENDING_MAX + MORE];
    struct rlimit files;
    size_t size;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    struct rlimit raised = { .rlim_cur = files.rlim_max, .rlim_max = files.rlim_max };
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &raised), 0);
    if (files.rlim_max < 4 * (EDGE_TLS_ENDING_MAX + MORE)) {
        skip();
    }
    for (size_t i = 0; i < EDGE_TLS_ENDING_MAX + MORE; i++) {
        fds[i] = leave_rest(f, &size);
    }
    for (mesh_ms until = mesh_clock_now().mono + WAIT_S * 1000;
         edge_tls_relay_counts(f->relay).open > EDGE_TLS_ENDING_MAX;) {
        assert_true(mesh_clock_now().mono < until);
    }
    for (size_t i = 0; i < EDGE_TLS_ENDING_MAX + MORE; i++) {
        close(fds[i]);
    }
}

/* ---- renewed certificates ---- */

static void renew(long number, long from, long until)
{
    assert_int_equal(write_pem(fopen(cert_path, "w"), number, from, until), 0);
}

/* Returns the serial number of the certificate that a new client receives. */
static long shown(edge_tls *tls)
{
    int ends[2], inside;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    assert_int_equal(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
    assert_int_equal(edge_tls_accept(tls, ends[1], 0, &inside), MESH_OK);
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *client = SSL_new(context);
    assert_int_equal(SSL_set_fd(client, ends[0]), 1);
    assert_int_equal(SSL_connect(client), 1);
    long number = ASN1_INTEGER_get(X509_get0_serialNumber(SSL_get0_peer_certificate(client)));
    SSL_free(client);
    SSL_CTX_free(context);
    close(ends[0]);
    close(inside);
    return number;
}

TEST(reload_keeps_a_valid_certificate_over_an_invalid_one)
{
    tls_fixture *f = open_pair(0);
    renew(2, -86400, -60);
    edge_tls_reload(f->tls);
    assert_int_equal(shown(f->tls), 1);
    renew(3, 3600, 86400);
    edge_tls_reload(f->tls);
    assert_int_equal(shown(f->tls), 1);
    renew(4, 0, 86400);
    edge_tls_reload(f->tls);
    assert_int_equal(shown(f->tls), 4);
}

/* Reloading the certificate fails because no file descriptor is free. The file may not change again for months, so the
 * edge must retry without waiting for a change. */
TEST(failed_certificate_reload_is_retried)
{
    tls_fixture *f = open_pair(0);
    struct rlimit files;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    const struct rlimit none = { .rlim_cur = 3, .rlim_max = files.rlim_max };
    long before = shown(f->tls);
    renew(before + 1, 0, 86400);
    mesh_ms now = mesh_clock_now().mono;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    mesh_ms next = edge_tls_tick(f->tls, now);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    assert_int_equal(shown(f->tls), before);
    for (int i = 0; i < 10; i++) {
        next = edge_tls_tick(f->tls, next);
    }
    assert_int_equal(shown(f->tls), before + 1);
}

/* ---- session tickets ---- */

static void free_session(void *session)
{
    SSL_SESSION_free(session);
}

/* Replaces the fixture's client with one that offers the ticket. Returns true if the edge has accepted it. */
static bool resumes(tls_fixture *f, const SSL_SESSION *ticket)
{
    SSL_free(f->client);
    close(f->outside);
    close(f->inside);
    add_client(f, 0);
    SSL_SESSION *copy = SSL_SESSION_dup(ticket); /* OpenSSL invalidates the session of an unfinished connection */
    assert_int_equal(SSL_set_session(f->client, copy), 1);
    SSL_SESSION_free(copy);
    assert_int_equal(SSL_connect(f->client), 1);
    return SSL_session_reused(f->client) == 1;
}

static const SSL_SESSION *take_ticket(const tls_fixture *f)
{
    assert_int_equal(SSL_connect(f->client), 1);
    assert_int_equal(send(f->inside, "x", 1, 0), 1);
    expect_at_client(f, "x", 1); /* the ticket precedes the data */
    SSL_SESSION *ticket = SSL_SESSION_dup(SSL_get_session(f->client));
    fixture_keep(ticket, free_session);
    return ticket;
}

TEST(ticket_survives_one_key_rotation_but_not_two)
{
    for (int version = TLS1_2_VERSION; version <= TLS1_3_VERSION; version++) {
        tls_fixture *f = open_pair(0);
        assert_int_equal(SSL_set_max_proto_version(f->client, version), 1);
        assert_int_equal(SSL_CTX_set_max_proto_version(f->context, version), 1);
        const SSL_SESSION *old = take_ticket(f);
        const mesh_ms now = mesh_clock_now().mono, period = (mesh_ms)EDGE_TLS_TICKETS_ROTATE_S * 1000;
        (void)edge_tls_tick(f->tls, now + period);
        assert_true(resumes(f, old));
        const SSL_SESSION *renewed = take_ticket(f);
        (void)edge_tls_tick(f->tls, now + 2 * period);
        assert_false(resumes(f, old));
        assert_true(resumes(f, renewed));
    }
}

TEST(new_certificate_invalidates_tickets)
{
    tls_fixture *f = open_pair(0);
    const SSL_SESSION *ticket = take_ticket(f);
    edge_tls_reload(f->tls);
    assert_false(resumes(f, ticket));
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    return test_run(write_certificate, remove_certificate);
}
