/* The keys that encrypt TLS session tickets.
 *
 * With a ticket's key, an attacker can decrypt the recorded TLS 1.2 sessions that used it. OpenSSL would keep one key
 * for as long as the certificate is loaded, so this module replaces it regularly. The previous key still decrypts, so
 * that a ticket works for its whole lifetime. Keys exist only in memory. All functions are thread-safe. */
#ifndef EDGE_TLS_TICKETS_H
#define EDGE_TLS_TICKETS_H

#include <openssl/ssl.h>

#define EDGE_TLS_TICKETS_ROTATE_S 7200 /* the interval between rotations, and the lifetime of a ticket */

typedef struct edge_tls_tickets edge_tls_tickets;

edge_tls_tickets *edge_tls_tickets_new(void);
void edge_tls_tickets_destroy(edge_tls_tickets **tickets_p);
/* Has a context use these keys, which must outlive its handshakes. The tickets issued so far become invalid,
 * because they belong to another certificate. */
void edge_tls_tickets_attach(edge_tls_tickets *tickets, SSL_CTX *context);
void edge_tls_tickets_rotate(edge_tls_tickets *tickets); /* creates a key, and erases the oldest */

#endif
