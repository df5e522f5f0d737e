/* TLS context setup and certificate error messages. */
#include "client/tls.h"

#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include "mesh/os/system.h"

const char *client_tls_reason(void *context)
{
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
}

void client_tls_trust(SSL_CTX *tls)
{
    SSL_CTX_load_verify_locations(tls, mesh_system_ca_file(NULL), NULL);
    SSL_CTX_load_verify_dir(tls, mesh_system_ca_dir());
    ERR_clear_error(); /* an unusable file shows as a rejected certificate */
}

/* libwebsockets cuts the host at its first colon, and would expect a certificate for "[2001". For such a host, this
 * callback expects one for the address that the socket is connected to, and sends no server name. */
static void expect_ipv6_address(const SSL *connection, int event, int result)
{
    (void)result;
    SSL *ssl = (SSL *)(uintptr_t)connection;
    const char *name = event == SSL_CB_HANDSHAKE_START ? SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name) : NULL;
    struct sockaddr_in6 peer = { 0 };
    socklen_t size = sizeof peer;
    if (name != NULL && name[0] == '[' && getpeername(SSL_get_fd(ssl), (struct sockaddr *)&peer, &size) == 0 &&
        X509_VERIFY_PARAM_set1_ip(SSL_get0_param(ssl), peer.sin6_addr.s6_addr, sizeof peer.sin6_addr) == 1) {
        X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), NULL, 0);
        SSL_set_tlsext_host_name(ssl, NULL);
    }
}

/* Loads the certificate authorities and verifies the first certificate. Loading is deferred to this point because it is
 * slow, and many programs never use TLS. Later handshakes use OpenSSL's default callback, X509_verify_cert. */
static int load_and_verify(X509_STORE_CTX *chain, void *tls)
{
    client_tls_trust(tls);
    SSL_CTX_set_cert_verify_callback(tls, NULL, NULL);
    return X509_verify_cert(chain) > 0;
}

SSL_CTX *client_tls_new(void)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    if (tls) {
        SSL_CTX_set_cert_verify_callback(tls, load_and_verify, tls);
        SSL_CTX_set_info_callback(tls, expect_ipv6_address);
        SSL_CTX_set_options(tls, SSL_OP_NO_COMPRESSION);
        SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    }
    return tls;
}

void client_tls_destroy(SSL_CTX **tls_p)
{
    SSL_CTX_free(*tls_p);
    *tls_p = NULL;
}

void client_tls_allow_partial_writes(struct ssl_st *connection, bool allow)
{
    if (connection == NULL) {
        return;
    }
    if (allow) {
        SSL_set_mode(connection, SSL_MODE_ENABLE_PARTIAL_WRITE);
    } else {
        SSL_clear_mode(connection, SSL_MODE_ENABLE_PARTIAL_WRITE);
    }
}
