/* Loads, validates and reloads the edge's TLS certificate, and passes accepted sockets to the TLS relay. */
#include "edge/net/tls.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "edge/net/tls_client.h"
#include "edge/net/tls_relay.h"
#include "edge/net/tls_tickets.h"
#include "mesh/base/alloc.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"
#include "mesh/os/stats.h"
#include "mesh/os/text_file.h"

/* Maximum rounds of the in-memory test handshake; enough for a 100 KiB certificate chain. */
#define HANDSHAKE_ROUNDS_MAX 16
#define PEM_MAX (1024u * 1024)
#define ROTATE_MS ((mesh_ms)EDGE_TLS_TICKETS_ROTATE_S * 1000)

enum {
    STAT_SOCKETS,
    STAT_HANDSHAKES,
    STAT_FAILED,
    STAT_WAITING,
    STAT_WAIT,
    STAT_PLAIN,
    STAT_ENDS,
    STAT_REFUSED,
    STATS
};

#define HANDSHAKES_HELP "TLS handshakes. Failures include clients that disconnected early."

static const mesh_stat_info STAT_INFOS[STATS] = {
    [STAT_SOCKETS] = { "parley_edge_tls_sockets", "Sockets in the TLS relay, including those before the handshake.",
                       MESH_GAUGE, NULL },
    [STAT_HANDSHAKES] = { "parley_edge_tls_handshakes_total", HANDSHAKES_HELP, MESH_COUNTER, "result=\"ok\"" },
    [STAT_FAILED] = { "parley_edge_tls_handshakes_total", HANDSHAKES_HELP, MESH_COUNTER, "result=\"failed\"" },
    [STAT_WAITING] = { "parley_edge_tls_handshakes_waiting", "TLS handshakes that wait for the edge's signature.",
                       MESH_GAUGE, NULL },
    [STAT_WAIT] = { "parley_edge_tls_handshake_wait_seconds", "Age of the oldest waiting TLS handshake.", MESH_GAUGE_US,
                    NULL },
    [STAT_PLAIN] = { "parley_edge_tls_plain_total", "Loopback clients that connected without TLS.", MESH_COUNTER,
                     NULL },
    [STAT_ENDS] = { "parley_edge_tls_certificate_ends_seconds", "Expiry time of the certificate, in Unix seconds.",
                    MESH_GAUGE, NULL },
    [STAT_REFUSED] = { "parley_edge_tls_certificate_refused",
                       "1 if the certificate files are unusable and an older certificate is still in use.", MESH_GAUGE,
                       NULL },
};

struct edge_tls {
    const char *cert, *key;
    /* The state of the certificate file and the key file at the last load, used to detect changes. */
    mesh_file_stamp stamps[2];
    mesh_ms check_at;
    mesh_ms retry_at; /* when to retry a failed load; MESH_NEVER after a successful one */
    mesh_ms rotate_at;
    SSL_CTX *context;
    edge_tls_tickets *tickets;
    edge_tls_relay *relay;
    mesh_stats *stats;
};

/* ---- certificate files ---- */

static bool have_changed(edge_tls *tls)
{
    bool cert = mesh_file_changed(tls->cert, &tls->stamps[0]);
    return mesh_file_changed(tls->key, &tls->stamps[1]) || cert;
}

/* Prevents OpenSSL from prompting for a passphrase on the terminal. */
static int no_password(char *to, int size, int writing, void *arg)
{
    (void)to;
    (void)size;
    (void)writing;
    (void)arg;
    return -1;
}

static int choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_size, const unsigned char *in,
                           unsigned in_size, void *arg)
{
    static const unsigned char ours[] = "\x08http/1.1";
    unsigned char *chosen;
    (void)ssl;
    (void)arg;
    int rc = SSL_select_next_proto(&chosen, out_size, ours, sizeof ours - 1, in, in_size);
    *out = chosen;
    return rc == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

static SSL_CTX *new_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    /* this list affects only TLS 1.2; all TLS 1.3 suites are acceptable */
    SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(context,
                     SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(context, 1);                          /* one read per record instead of two */
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF); /* resumption uses session tickets */
    SSL_CTX_set_num_tickets(context, 1);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, NULL);
    return context;
}

static time_t seconds_of(const ASN1_TIME *time)
{
    struct tm tm = { 0 };
    return ASN1_TIME_to_tm(time, &tm) == 1 ? timegm(&tm) : 0;
}

static time_t expiry_of(const SSL_CTX *context)
{
    return seconds_of(X509_get0_notAfter(SSL_CTX_get0_certificate(context)));
}

/* Returns why the certificate is outside its validity period, or NULL if it is valid now. */
static const char *validity_error(const SSL_CTX *context, time_t now)
{
    return expiry_of(context) <= now                                                  ? "it has expired"
           : seconds_of(X509_get0_notBefore(SSL_CTX_get0_certificate(context))) > now ? "it is not valid yet"
                                                                                      : NULL;
}

static mesh_err refuse(edge_tls_problem *problem, const char *file, const char *reason, const char *hint)
{
    *problem = (edge_tls_problem){ .file = file, .reason = reason, .hint = hint };
    return MESH_MALFORMED;
}

static const char *first_error(void)
{
    unsigned long error = ERR_peek_error();
    const char *why = ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);
    return why != NULL ? why : "not usable";
}

typedef struct pem_file {
    mesh_buf text;
    BIO *bio; /* reads from text */
} pem_file;

static mesh_err open_pem(const char *path, pem_file *pem, edge_tls_problem *problem)
{
    if (mesh_text_file_read(path, PEM_MAX, &pem->text) != MESH_OK) {
        const int reason = errno;
        (void)refuse(problem, path, strerror(reason), "the edge cannot read this file");
        return reason == ETIMEDOUT || access(path, R_OK) != 0 ? MESH_IO : MESH_MALFORMED;
    }
    pem->bio = BIO_new_mem_buf(pem->text.data, (int)pem->text.size);
    return MESH_OK;
}

static void close_pem(pem_file *pem)
{
    BIO_free(pem->bio);
    OPENSSL_cleanse(pem->text.data, pem->text.size);
    mesh_buf_fini(&pem->text);
}

static bool use_chain(SSL_CTX *context, BIO *pem)
{
    X509 *cert = PEM_read_bio_X509_AUX(pem, NULL, no_password, NULL);
    bool ok = cert != NULL && SSL_CTX_use_certificate(context, cert) == 1;
    X509_free(cert);
    while (ok && (cert = PEM_read_bio_X509(pem, NULL, no_password, NULL)) != NULL) {
        ok = SSL_CTX_add1_chain_cert(context, cert) == 1;
        X509_free(cert);
    }
    /* OpenSSL reports the end of the text as a missing start line. Any other error means a damaged certificate. */
    ok = ok && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (ok) {
        ERR_clear_error();
    }
    return ok;
}

static mesh_err read_certificate(SSL_CTX *context, const char *path, edge_tls_problem *problem)
{
    pem_file pem = { 0 };
    ERR_clear_error();
    mesh_err err = open_pem(path, &pem, problem);
    if (err != MESH_OK) {
        return err;
    }
    if (!use_chain(context, pem.bio)) {
        err = refuse(problem, path, first_error(), "the file must contain a complete, usable PEM certificate chain");
    }
    close_pem(&pem);
    return err;
}

static mesh_err read_key(SSL_CTX *context, const char *path, edge_tls_problem *problem)
{
    pem_file pem = { 0 };
    mesh_err err = open_pem(path, &pem, problem);
    if (err != MESH_OK) {
        return err;
    }
    /* Check explicitly that the key matches the certificate. OpenSSL keeps a separate certificate and key for each key
     * type, so it would load an RSA key next to an EC certificate without reporting an error. */
    const X509 *cert = SSL_CTX_get0_certificate(context);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(pem.bio, NULL, no_password, NULL);
    bool ok = key != NULL && X509_check_private_key(cert, key) == 1 && SSL_CTX_use_PrivateKey(context, key) == 1;
    EVP_PKEY_free(key);
    close_pem(&pem);
    if (ok) {
        return MESH_OK;
    }
    bool mismatch = ERR_GET_LIB(ERR_peek_last_error()) == ERR_LIB_X509;
    return refuse(problem, path, first_error(),
                  mismatch ? "the private key does not match the certificate"
                           : "the file must contain a complete PEM private key without a passphrase");
}

/* Tests the certificate and key with an in-memory handshake. Loading the files only compares the public keys. Without
 * this test, the edge would accept a damaged private key, or a key type that no enabled cipher suite can use. */
static bool completes_handshake(SSL_CTX *context)
{
    SSL_CTX *client_context = SSL_CTX_new(TLS_client_method());
    SSL *client = SSL_new(client_context), *server = SSL_new(context);
    BIO *client_end, *server_end;
    bool done = false;
    if (client != NULL && server != NULL && BIO_new_bio_pair(&client_end, 0, &server_end, 0) == 1) {
        SSL_set_bio(client, client_end, client_end);
        SSL_set_bio(server, server_end, server_end);
        for (int i = 0; i < HANDSHAKE_ROUNDS_MAX && !done; i++) {
            done = SSL_connect(client) == 1;
            done = SSL_accept(server) == 1 && done;
        }
    }
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(client_context);
    return done;
}

static mesh_err read_files(SSL_CTX *context, const char *cert, const char *key, edge_tls_problem *problem)
{
    key = key[0] != '\0' ? key : cert;
    ERR_clear_error();
    mesh_err err = read_certificate(context, cert, problem);
    if (err == MESH_OK) {
        err = read_key(context, key, problem);
    }
    if (err == MESH_OK && !completes_handshake(context)) {
        err = refuse(problem, key, "a test handshake failed", "the private key is damaged or of an unsupported type");
    }
    /* Clear OpenSSL's error queue, so that other code in this thread does not see these errors. */
    ERR_clear_error();
    return err;
}

mesh_err edge_tls_check(const char *cert, const char *key, edge_tls_problem *problem)
{
    SSL_CTX *context = new_context();
    mesh_err err = read_files(context, cert, key, problem);
    SSL_CTX_free(context);
    return err;
}

static mesh_err load(edge_tls *tls)
{
    /* Record the state of the files before reading them, so that a change during the load triggers another load. */
    (void)have_changed(tls);
    SSL_CTX *context = new_context();
    edge_tls_problem problem;
    mesh_err err = read_files(context, tls->cert, tls->key, &problem);
    time_t now = mesh_clock_now().wall / 1000;
    if (err == MESH_OK && tls->context != NULL && validity_error(tls->context, now) == NULL) {
        const char *wrong = validity_error(context, now);
        err = wrong != NULL ? refuse(&problem, tls->cert, wrong, "the certificate is not valid at this time") : MESH_OK;
    }
    mesh_stats_set(tls->stats, STAT_REFUSED, err != MESH_OK);
    if (err != MESH_OK) {
        mesh_log(MESH_ERROR, "tls_certificate_refused", "file=%s reason=%s hint=%s", problem.file, problem.reason,
                 problem.hint);
        SSL_CTX_free(context);
        return err;
    }
    /* Existing connections keep the old context alive, because OpenSSL counts references to it. */
    SSL_CTX_free(tls->context);
    tls->context = context;
    edge_tls_client_prepare_context(context);
    edge_tls_tickets_attach(tls->tickets, context);
    tls->rotate_at = mesh_clock_now().mono + ROTATE_MS;
    time_t end = expiry_of(context);
    int64_t days = (end - now) / 86400;
    mesh_log(days < 7 ? MESH_WARN : MESH_INFO, "tls_certificate", "file=%s days_left=%lld", tls->cert, (long long)days);
    mesh_stats_set(tls->stats, STAT_ENDS, (uint64_t)end);
    return MESH_OK;
}

void edge_tls_reload(edge_tls *tls)
{
    tls->retry_at = MESH_NEVER;
    if (load(tls) != MESH_OK) {
        tls->retry_at = mesh_clock_now().mono + EDGE_TLS_RETRY_MS;
        mesh_log(MESH_ERROR, "tls_certificate_kept", "reason=%s", "see the previous log line");
    }
}

mesh_ms edge_tls_tick(edge_tls *tls, mesh_ms now)
{
    if (now >= tls->check_at) {
        if (have_changed(tls) || now >= tls->retry_at) {
            edge_tls_reload(tls);
        }
        if (now >= tls->rotate_at) {
            edge_tls_tickets_rotate(tls->tickets);
            tls->rotate_at = now + ROTATE_MS;
        }
        tls->check_at = now + EDGE_TLS_CHECK_MS;
    }
    return tls->check_at;
}

/* ---- clients ---- */

mesh_err edge_tls_new(const char *cert, const char *key, edge_tls **tls_p)
{
    edge_tls *tls = mesh_alloc(sizeof *tls);
    tls->cert = cert;
    tls->key = key;
    tls->retry_at = MESH_NEVER;
    tls->stats = mesh_stats_new(STAT_INFOS, STATS);
    tls->tickets = edge_tls_tickets_new();
    mesh_err err = load(tls);
    if (err != MESH_OK) {
        edge_tls_destroy(&tls);
        return err;
    }
    tls->relay = edge_tls_relay_new(EDGE_TLS_FLUSH_MS);
    *tls_p = tls;
    return MESH_OK;
}

void edge_tls_destroy(edge_tls **tls_p)
{
    edge_tls *tls = *tls_p;
    if (tls != NULL) {
        edge_tls_relay_destroy(&tls->relay);
        SSL_CTX_free(tls->context);
        edge_tls_tickets_destroy(&tls->tickets);
        mesh_stats_destroy(&tls->stats);
        free(tls);
        *tls_p = NULL;
    }
}

mesh_err edge_tls_accept(edge_tls *tls, int fd, unsigned how, int *plain_p)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0) {
        return MESH_FULL;
    }
    SSL *ssl = SSL_new(tls->context);
    if (ssl == NULL || SSL_set_fd(ssl, fd) != 1) {
        SSL_free(ssl);
        close(pair[0]);
        close(pair[1]);
        return MESH_FULL;
    }
    edge_tls_relay_add(tls->relay, ssl, fd, pair, how);
    *plain_p = pair[1];
    return MESH_OK;
}

bool edge_tls_write(edge_tls *tls, int plain, mesh_slice bytes)
{
    assert(bytes.size > 0 && bytes.size <= EDGE_TLS_WRITE_MAX);
    return edge_tls_relay_write(tls->relay, plain, bytes);
}

void edge_tls_print_stats(edge_tls *tls, const char *node, mesh_buf *out)
{
    edge_tls_counts counts = edge_tls_relay_counts(tls->relay);
    mesh_stats_set(tls->stats, STAT_SOCKETS, counts.open);
    mesh_stats_set(tls->stats, STAT_HANDSHAKES, counts.handshakes);
    mesh_stats_set(tls->stats, STAT_FAILED, counts.failed);
    mesh_stats_set(tls->stats, STAT_WAITING, counts.waiting);
    mesh_stats_set(tls->stats, STAT_WAIT, (uint64_t)counts.wait_ms * 1000);
    mesh_stats_set(tls->stats, STAT_PLAIN, counts.plain);
    mesh_stats_print(tls->stats, node, out);
}
