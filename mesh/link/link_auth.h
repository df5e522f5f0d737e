/* The process's ZeroMQ context, authentication of connecting nodes, and the keys of local nodes. Internal to
 * mesh/link/. */
#ifndef MESH_LINK_AUTH_H
#define MESH_LINK_AUTH_H

#include <stdint.h>

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

#define MESH_LINK_KEY_SIZE 41           /* z85 text plus NUL */
#define MESH_LINK_ZAP_DOMAIN "parley"   /* libzmq consults the ZAP handler only if a domain is set */
#define MESH_LINK_ZAP_ENFORCE_DOMAIN 93 /* ZMQ_ZAP_ENFORCE_DOMAIN, which only draft headers define */

typedef struct mesh_link_keys { /* z85 */
    char public_key[MESH_LINK_KEY_SIZE];
    char secret_key[MESH_LINK_KEY_SIZE];
} mesh_link_keys;

/* Returns the context, never NULL. The first call creates it, and mesh_link_teardown destroys it. */
void *mesh_link_auth_context(void);
/* Returns the number of connections that the ZAP handler has rejected since the process started. */
uint64_t mesh_link_auth_refused(void);
/* Accepts the key of a node that was added to the config after mesh_link_setup. */
void mesh_link_auth_admit(const mesh_node_conf *node);
/* Returns the public key to expect when dialing a node. A listener has only one key, and during a rotation the dialer
 * cannot know which, so consecutive attempts alternate. */
const char *mesh_link_auth_server_key(const mesh_node_conf *node, uint64_t attempt);
/* Reads the keys of a local node. Call after mesh_link_setup. Errors: MESH_IO if the key file is missing, is accessible
 * to others, contains no key, or does not match the public key in the config. The reason is logged. */
mesh_err mesh_link_auth_own(const mesh_node_conf *node, mesh_link_keys *keys);
/* Like mesh_link_make_key, but the secret key is HMAC-SHA256(seed, name), and is not saved if keys_dir is NULL. The
 * derivation must never change, because the nodes of two releases run it during an upgrade. */
mesh_err mesh_link_keys_derive(mesh_slice seed, const char *name, const char *keys_dir,
                               char public_key[MESH_LINK_KEY_SIZE]);
/* Configures socket as a CURVE server with these keys, with the ZAP handler authenticating every connection. Call
 * before binding. */
void mesh_link_auth_guard(void *socket, const mesh_link_keys *keys);

/* Reads a secret key file. Errors: MESH_IO; the reason is logged. */
mesh_err mesh_link_keys_read(const char *keys_dir, const char *name, mesh_link_keys *keys);

#endif
