/* edge/auth/api_keys.h: the API keys of the app's backend.
 *
 * A key is text, "parley_NAME_" and 64 hex digits of 32 random bytes. The server has only its BLAKE2b-256, in a file
 * with one line for each key:
 *
 *   NAME TENANT USER RIGHTS MADE HASH
 *   backend default app read,send,as 2026-01-31 9f86d0…
 *
 * USER is whom the key acts as when a request names nobody else. A slow hash would add nothing: nobody guesses 32
 * random bytes. `parley key` (command/node/cmd_key.c) writes the file, edges read it at their start and when it has
 * changed. */
#ifndef EDGE_API_KEYS_H
#define EDGE_API_KEYS_H

#include "edge/auth/permissions.h"
#include "mesh/buf.h"
#include "mesh/err.h"
#include "mesh/id.h"

#define EDGE_API_KEYS_MAX 100
#define EDGE_API_KEYS_BYTES_MAX 65536 /* of the file */
#define EDGE_API_KEY_NAME_MAX 32      /* bytes of a name, which has the form of a tenant's */
#define EDGE_API_KEY_MAX (7 + EDGE_API_KEY_NAME_MAX + 1 + 64)
#define EDGE_API_KEY_HASH 32 /* bytes */

typedef struct edge_api_key {
    char name[EDGE_API_KEY_NAME_MAX + 1];
    char tenant[MESH_TENANT_MAX + 1];
    char user[MESH_ID_MAX + 1]; /* bare */
    unsigned rights;            /* edge_right bits */
    char made[11];              /* the day, 2026-01-31 */
    uint8_t hash[EDGE_API_KEY_HASH];
} edge_api_key;

typedef struct edge_api_keys { /* zeroed: none */
    edge_api_key all[EDGE_API_KEYS_MAX];
    size_t n;
    /* Users of revoked keys, oldest first. They still own the chats that those keys created. In the file each is a line
     * "#reserved TENANT/USER", which older versions read as a comment. */
    mesh_qid reserved[EDGE_API_KEYS_MAX];
    size_t n_reserved;
} edge_api_keys;

/* Does this text look like an API key? Then it is no user's token. */
bool edge_api_key_is_one(mesh_slice text);
/* The key that this text is; NULL: none of them. */
const edge_api_key *edge_api_keys_find(const edge_api_keys *keys, mesh_slice text);
const edge_api_key *edge_api_keys_named(const edge_api_keys *keys, const char *name); /* NULL: none */
/* Does one of them act as this user, if a request names nobody else? any_case: or as one whose id looks the same. */
bool edge_api_keys_have_user(const edge_api_keys *keys, const char *qid, bool any_case);
/* Whether this is the user of a current or a revoked key. */
bool edge_api_keys_reserve_user(const edge_api_keys *keys, const char *qid);
/* Removes `key`, which is one of `keys`, and keeps its user reserved. If EDGE_API_KEYS_MAX users are reserved already,
 * the oldest is released. */
void edge_api_keys_revoke(edge_api_keys *keys, const edge_api_key *key);

/* Read the file into *keys. One that does not exist has no keys. Errors: MESH_IO it cannot be read; MESH_MALFORMED line
 * *line is not as above, or a name comes twice; MESH_FULL too many keys. *keys is unchanged. */
MESH_MUST mesh_err edge_api_keys_read(const char *path, edge_api_keys *keys, unsigned *line);
/* Append the text of the file. */
void edge_api_keys_print(const edge_api_keys *keys, mesh_buf *out);

/* Make the text and the hash of a new key; the other fields of *key are set. */
void edge_api_key_make(edge_api_key *key, char text[EDGE_API_KEY_MAX + 1]);

#endif
