/* API keys for the application backend.
 *
 * A key is "parley_NAME_" followed by 32 random bytes in hex. The server stores only its BLAKE2b-256 hash, in a file
 * with one line per key:
 *
 *   NAME TENANT USER PERMISSIONS CREATED HASH
 *   backend default app read,send,as 2026-01-31 9f86d0…
 *
 * USER is the user that the key acts as by default. A slow hash is unnecessary because 32 random bytes cannot be
 * guessed. `parley key` writes the file. Edges read it at startup and whenever it changes.
 *
 * TENANT can be a family, such as org-*. The line then starts with "#family ". */
#ifndef EDGE_API_KEYS_H
#define EDGE_API_KEYS_H

#include "edge/auth/permissions.h"
#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "mesh/base/id.h"

#define EDGE_API_KEYS_MAX 100
#define EDGE_API_KEYS_BYTES_MAX 131072 /* maximum file size */
#define EDGE_API_KEY_NAME_MAX 32       /* maximum bytes in a key name, which has the same syntax as a tenant name */
#define EDGE_API_KEY_MAX (7 + EDGE_API_KEY_NAME_MAX + 1 + 64)
#define EDGE_API_KEY_HASH 32 /* size of a key's hash in bytes */

typedef struct edge_api_key {
    char name[EDGE_API_KEY_NAME_MAX + 1];
    char tenant[MESH_TENANT_MAX + 1]; /* a tenant or a family */
    char user[MESH_USER_ID_MAX + 1];  /* user ID without the tenant */
    unsigned rights;                  /* permission bits (edge/auth/permissions.h) */
    char created[11];                 /* creation date, such as 2026-01-31 */
    uint8_t hash[EDGE_API_KEY_HASH];
} edge_api_key;

typedef struct edge_api_keys { /* the set of API keys; a zero-initialized struct is an empty set */
    edge_api_key all[EDGE_API_KEYS_MAX];
    size_t n;
    /* The user IDs that revoked keys acted as by default (edge_api_key.user), oldest first. They stay reserved, because
     * those users still own the chats that the keys created. The key file has a line "#reserved TENANT/USER" for each
     * ID. TENANT can be a family. */
    mesh_qid reserved[EDGE_API_KEYS_MAX];
    size_t n_reserved;
} edge_api_keys;

/* Returns true if text has the prefix of an API key, and so is not a user token. */
bool edge_api_key_has_prefix(mesh_slice text);
/* Authenticates the text of a key. Returns the matching key, or NULL. */
const edge_api_key *edge_api_keys_find(const edge_api_keys *keys, mesh_slice text);
const edge_api_key *edge_api_keys_named(const edge_api_keys *keys, const char *name); /* NULL if not found */
/* Returns true if qid (a user ID with its tenant prefix) is the default user of any current key. The key of a family
 * has that user in each of its tenants. If any_case is true, user IDs are compared case-insensitively. */
bool edge_api_keys_have_user(const edge_api_keys *keys, const char *qid, bool any_case);
/* Returns true if a current key acts as the user `qid` by default, or if a revoked key did. */
bool edge_api_keys_reserve_user(const edge_api_keys *keys, const char *qid);
/* Removes `key`, which must point into `keys`. The key's user ID moves to keys->reserved, unless another key still has
 * that user. keys->reserved holds at most EDGE_API_KEYS_MAX IDs, and drops the oldest when it is full. */
void edge_api_keys_revoke(edge_api_keys *keys, const edge_api_key *key);

/* Reads the key file into *keys. A missing file counts as empty.
 * Errors: MESH_IO if the file is unreadable; MESH_MALFORMED if a line is invalid or repeats a key name (*line is set to
 * its number); MESH_FULL if there are too many keys. On an error, *keys is unchanged. */
mesh_err edge_api_keys_read(const char *path, edge_api_keys *keys, unsigned *line);
/* Appends the contents of the key file. */
void edge_api_keys_print(const edge_api_keys *keys, mesh_buf *out);

/* Generates a secret, writes the key to `text` and sets key->hash. The caller sets the other fields of *key first. */
void edge_api_key_generate(edge_api_key *key, char text[EDGE_API_KEY_MAX + 1]);

#endif
