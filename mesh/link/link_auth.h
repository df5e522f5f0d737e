/* mesh/link/link_auth.h: the process's ZeroMQ context, the keys that may connect to it, and this machine's own keys.
 * Internal to mesh/link*.c. */
#ifndef MESH_LINK_AUTH_H
#define MESH_LINK_AUTH_H

#include <stdint.h>

#include "mesh/conf/conf.h"

#define MESH_LINK_KEY_SIZE 41           /* z85 and its NUL */
#define MESH_LINK_ZAP_DOMAIN "parley"   /* libzmq asks the ZAP handler only when a domain is set */
#define MESH_LINK_ZAP_ENFORCE_DOMAIN 93 /* ZMQ_ZAP_ENFORCE_DOMAIN: only draft headers name it; every build has it */

typedef struct mesh_link_keys { /* z85 */
    char public_key[MESH_LINK_KEY_SIZE];
    char secret_key[MESH_LINK_KEY_SIZE];
} mesh_link_keys;

/* The context, never NULL. The first call makes it, mesh_link_teardown ends it. */
void *mesh_link_auth_context(void);
/* How many connections the ZAP handler has refused since the process began. */
uint64_t mesh_link_auth_refused(void);
/* Read the keys of a node of this machine, after mesh_link_setup. Errors: MESH_IO there is no key file, others may read
 * it, it holds no key, or the key does not belong to the config's public key. A log line names the reason. */
MESH_MUST mesh_err mesh_link_auth_own(const mesh_node_conf *node, mesh_link_keys *keys);
/* Make socket a CURVE server with these keys, where the ZAP handler judges every connection. Call it
 * before the bind. */
void mesh_link_auth_guard(void *socket, const mesh_link_keys *keys);

/* Read a secret key file. Errors: MESH_IO; a log line names the reason. */
MESH_MUST mesh_err mesh_link_keys_read(const char *keys_dir, const char *name, mesh_link_keys *keys);

#endif
