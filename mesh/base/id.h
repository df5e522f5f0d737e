/* IDs of users, chats and devices.
 *
 * Clients see bare IDs such as "alice". Inside the mesh, every ID is qualified with its tenant: "default/alice". The
 * edge adds and removes the tenant. A tenant is 1 to 32 bytes from [a-z0-9-].
 *
 * A user ID is 1 to 255 bytes of printable ASCII without spaces. It can contain "/", so only the first slash of a
 * qualified ID ends the tenant. Every other bare ID is 1 to 64 bytes from [A-Za-z0-9_.:-]. */
#ifndef MESH_ID_H
#define MESH_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "mesh/base/err.h"

#define MESH_ID_MAX 64       /* maximum bytes of a non-user ID, without the tenant prefix */
#define MESH_USER_ID_MAX 255 /* maximum bytes of a user ID, without the tenant prefix */
#define MESH_TENANT_MAX 32   /* bytes of a tenant name */
#define MESH_QID_MAX (MESH_TENANT_MAX + 1 + MESH_USER_ID_MAX)
#define MESH_ID_RULE "1 to 64 characters of A-Z a-z 0-9 _ . : -" /* for error messages */
#define MESH_USER_ID_RULE "1 to 255 printable ASCII characters without spaces"
/* `parley serve` and `parley wait` check message delivery by having this user send a message to itself. The user's
 * messages trigger no webhooks. */
#define MESH_PROBE_USER "parley-probe"
#define MESH_SLOTS 4096

typedef struct mesh_qid { /* a qualified ID, stored by value */
    char s[MESH_QID_MAX + 1];
} mesh_qid;
typedef struct mesh_hash_key { /* the cluster's hash key; part of its config and backups */
    uint8_t bytes[16];
} mesh_hash_key;
typedef uint16_t mesh_slot; /* 0..MESH_SLOTS-1 */

bool mesh_id_valid(const char *id);             /* validates a non-user ID that has no tenant prefix */
bool mesh_id_valid_n(const char *id, size_t n); /* like mesh_id_valid, for n bytes that may contain NUL */
bool mesh_id_user_valid(const char *id);        /* validates a bare user ID */
/* Returns true for MESH_PROBE_USER and for the users of `parley probe`, whose bare IDs have the form
 * "parley-probe:SUFFIX". */
bool mesh_id_is_probe(const char *qid);
bool mesh_tenant_valid(const char *tenant);
/* Returns true if `name` is a family of tenants: a prefix followed by "*", such as "org-*". */
bool mesh_tenant_is_family(const char *name);
/* `name` is a tenant or a family. Returns true if `tenant` is that tenant, or belongs to that family. `tenant` can also
 * be a qualified ID. A tenant of a family is longer than the family's prefix. */
bool mesh_tenant_matches(const char *name, const char *tenant);
bool mesh_qid_valid(const char *qid); /* accepts the qualified ID of a user or a chat */
bool mesh_qid_chat_valid(const char *qid);

/* Builds "tenant/id". Errors: MESH_MALFORMED if tenant is invalid or id is not a valid user ID; out is then unchanged.
 */
mesh_err mesh_qid_make(const char *tenant, const char *id, mesh_qid *out);
const char *mesh_qid_bare(const char *qid); /* the part after '/'; borrowed from qid */

/* Derives the ID of the direct chat between users a and b, which are qualified IDs of the same tenant. Their order does
 * not matter, because they are first sorted so that a <= b. The ID is
 * "tenant/d:" + base32 of BLAKE2b-160(tenant 0x00 a 0x00 b). */
void mesh_id_direct(const char *a, const char *b, mesh_qid *out);
bool mesh_id_is_direct(const char *qid);
/* Derives the ID of a new group from the request that creates it, so that a retry of the request gets the same ID. The
 * ID is "tenant/g:" + base32 of BLAKE2b-160(tenant 0x00 creator 0x00 client_msg_id). */
void mesh_id_group(const char *creator, const char *client_msg_id, mesh_qid *out);

/* Derives a fixed-length ID for a push token, which can have any length: "tenant/k:" + base32 of BLAKE2b-160(tenant
 * 0x00 app 0x00 token). `user` only supplies the tenant. */
void mesh_id_token(const char *user, const char *app, const char *token, mesh_qid *out);

/* Returns the keyed 64-bit SipHash-2-4 of a qualified ID. Its top 12 bits are the slot. */
uint64_t mesh_id_hash(const mesh_hash_key *key, const char *qid);
mesh_slot mesh_id_slot(const mesh_hash_key *key, const char *qid);
/* Derives an ID in `slot` that has the tenant of `qid`. It routes a request that scans the tenant from that slot on. */
void mesh_id_in_slot(const mesh_hash_key *key, const char *qid, uint32_t slot, mesh_qid *out);

#endif
