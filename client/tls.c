/* TLS context setup and certificate error messages. */
#include "client/tls.h"

#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

const char *client_tls_reason(void *context)
{
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
}

/* Loads the certificate authorities and verifies the first certificate. Loading is deferred to this point because it is
 * slow, and many programs never use TLS. Later handshakes use OpenSSL's default callback, X509_verify_cert. */
static int load_and_verify(X509_STORE_CTX *chain, void *tls)
{
    SSL_CTX_set_default_verify_paths(tls);
    SSL_CTX_set_cert_verify_callback(tls, NULL, NULL);
    return X509_verify_cert(chain) > 0;
}

SSL_CTX *client_tls_new(void)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    if (tls) {
        SSL_CTX_set_cert_verify_callback(tls, load_and_verify, tls);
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
