/* Runs many client sessions in one thread on a libuv loop. client/transport.h provides the connections, and
 * client/session.h implements the protocol.
 *
 * Connections are closed without a closing handshake, so a session can reconnect at once. At most
 * CLIENT_SOCKET_CONNECTING handshakes run concurrently, so that thousands of sessions do not overflow the server's
 * listen queue.
 *
 * With wss://, the server's certificate must be valid for the host in the URL, or nothing is sent. It is verified
 * against the system's certificate authorities, or those in the file that SSL_CERT_FILE specifies. */
#ifndef CLIENT_SOCKET_H
#define CLIENT_SOCKET_H

#include <uv.h>

#include "client/session.h"
#include "client/url.h"

#define CLIENT_SOCKET_CONNECTING 512

typedef struct client_socket client_socket; /* the driver, which runs all sessions of one loop */
typedef struct client_conn client_conn;     /* one session and its connection, if any */

/* Creates the driver. `loop` must outlive it. `files` is the highest number of sockets. If it is 0, the driver writes
 * nothing to standard error, which suits a library that runs one session inside another program. Returns MESH_IO if
 * libwebsockets cannot be initialized. */
mesh_err client_socket_new(uv_loop_t *loop, unsigned files, client_socket **cs_p);
/* Destroys the driver. All its connections must already be closed. Runs the loop briefly, so that the driver's libuv
 * handles can close. */
void client_socket_destroy(client_socket **cs_p);

/* Starts a session, which connects and reconnects automatically until it is stopped or closed. `local` is the source
 * address, such as "127.0.0.5", or NULL for any. `url` and `local` are copied. */
client_conn *client_socket_open(client_socket *cs, const client_url *url, const char *local,
                                const client_session_conf *conf, const client_handler *handler, void *arg);
client_session *client_conn_session(client_conn *conn); /* borrowed */
/* Disconnects and destroys the session. Must not be called from one of the session's callbacks. */
void client_conn_close(client_conn **conn_p);
/* For tests: drops the connection as a network failure would. The session reconnects. */
void client_conn_cut(client_conn *conn);

#endif
