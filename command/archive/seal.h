/* Compresses and encrypts the objects of an archive. Wraps ISA-L and libsodium.
 *
 *   "parley-archive" u8 version | 4 bytes of the key's hash | u32le plain size | 24-byte nonce | ciphertext
 *
 * The ciphertext is XChaCha20-Poly1305 of a raw deflate stream. It also authenticates the fields before it and the
 * object's name, so an object is invalid under any other name. */
#ifndef CMD_SEAL_H
#define CMD_SEAL_H

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define CMD_SEAL_KEY_SIZE 32
#define CMD_SEAL_KEY_RULE "must contain the archive's key as 64 hex digits"
#define CMD_SEAL_OVERHEAD 4096 /* a sealed object exceeds the plain one by less than this */

typedef struct cmd_seal_key {
    uint8_t bytes[CMD_SEAL_KEY_SIZE];
} cmd_seal_key;

mesh_err cmd_seal_key_read(const char *path, cmd_seal_key *key); /* Errors: MESH_MALFORMED; as mesh_file_read */
MESH_MUST mesh_err cmd_seal_key_create(const char *path);        /* Errors: as mesh_file_write */
/* Returns a hash of `bytes` that reveals nothing without the key. */
void cmd_seal_hash(const cmd_seal_key *key, mesh_slice bytes, uint8_t hash[16]);

/* Both replace the contents of `out`. A plain object has at most STORE_ARCHIVE_OBJECT_MAX bytes. */
void cmd_seal(const cmd_seal_key *key, const char *name, mesh_slice plain, mesh_buf *out);
/* Errors: MESH_DENIED if it was sealed with another key; MESH_UNSUPPORTED if by a later release; MESH_CORRUPT. */
MESH_MUST mesh_err cmd_seal_open(const cmd_seal_key *key, const char *name, mesh_slice sealed, mesh_buf *out);

#endif
