/* Reads and writes the sealed objects of an archive, in the directory or bucket that the settings backup.* name. All
 * calls block. Each thread or process needs its own handle.
 *
 * After an error, cmd_storage_why explains it and names the object. MESH_IO means that the storage has failed, and
 * says nothing about any object. */
#ifndef CMD_STORAGE_H
#define CMD_STORAGE_H

#include <stdatomic.h>

#include "command/archive/seal.h"
#include "command/backup/backup_space.h"
#include "mesh/conf/conf.h"
#include "store/archive/object.h"

#define CMD_STORAGE_PATIENCE_MS (5 * 60 * 1000)
#define CMD_STORAGE_LIST_MAX 10000000 /* objects in one directory; a run has at most one for each second of a week */

typedef struct cmd_storage cmd_storage;

/* `conf` is not retained. `give_up` is borrowed, may be NULL, and aborts the requests to a bucket. */
cmd_storage *cmd_storage_new(const mesh_conf *conf, const atomic_bool *give_up);
void cmd_storage_destroy(cmd_storage **storage_p);
const char *cmd_storage_location(const cmd_storage *storage); /* the directory, or the URL with its prefix */
const char *cmd_storage_why(const cmd_storage *storage);
/* Sets the explanation, and returns `err`. */
mesh_err cmd_storage_fail(cmd_storage *storage, mesh_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Makes writes fail that would leave a store on the same disk too little space. */
void cmd_storage_protect(cmd_storage *storage, cmd_backup_space space);
/* Makes each request to a bucket retry transient errors for CMD_STORAGE_PATIENCE_MS, with warnings on stderr. */
void cmd_storage_be_patient(cmd_storage *storage);
/* Returns a handle for another thread, with the same location, key and patience. It is only for reading. */
cmd_storage *cmd_storage_clone(const cmd_storage *storage, const atomic_bool *give_up);
/* Call this before any other request. Errors: MESH_IO. */
mesh_err cmd_storage_read_key(cmd_storage *storage);
const cmd_seal_key *cmd_storage_key(const cmd_storage *storage);

MESH_MUST mesh_err cmd_storage_put(cmd_storage *storage, const char *name, mesh_slice plain); /* Errors: MESH_IO */
MESH_MUST mesh_err cmd_storage_put_message(cmd_storage *storage, const char *name, const void *header, mesh_slice body);
/* *plain_p is valid until the next cmd_storage_get*. Errors: MESH_IO; MESH_NOT_FOUND; MESH_CORRUPT if the object is
 * invalid; MESH_DENIED if it has another key. */
mesh_err cmd_storage_get(cmd_storage *storage, const char *name, mesh_slice *plain_p);
/* The same, followed by store_archive_object_unpack. */
mesh_err cmd_storage_get_message(cmd_storage *storage, const char *name, const ProtobufCMessageDescriptor *desc,
                                 mesh_arena *arena, void *header_p, mesh_slice *body_p);
mesh_err cmd_storage_probe(cmd_storage *storage, const char *name);  /* Errors: MESH_NOT_FOUND, MESH_IO */
mesh_err cmd_storage_delete(cmd_storage *storage, const char *name); /* Errors: MESH_IO */

typedef struct cmd_storage_listing { /* sorted by name */
    store_cold_object *objects;      /* the caller frees it */
    size_t n;
} cmd_storage_listing;

/* `dir` ends with a slash. On error, the listing is empty. Errors: MESH_IO. */
mesh_err cmd_storage_list(cmd_storage *storage, const char *dir, cmd_storage_listing *listing);
mesh_err cmd_storage_delete_dir(cmd_storage *storage, const char *dir); /* Errors: MESH_IO */

static inline bool cmd_storage_is_damage(mesh_err err)
{
    return err == MESH_NOT_FOUND || err == MESH_CORRUPT || err == MESH_DENIED;
}

#endif
