/* The names and the plain bytes of the objects in an archive (docs/internals/archive.md). Does no I/O.
 *
 * An object is a u32le size, a header of that size (the messages Archive* in proto/store.proto), and a body. Every name
 * has at most one directory, and its numbers have a fixed width, so that names sort by them. */
#ifndef STORE_ARCHIVE_OBJECT_H
#define STORE_ARCHIVE_OBJECT_H

#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/cold/job.h"

#define STORE_ARCHIVE_OBJECT_MAX (4u * 1024 * 1024) /* plain bytes */
#define STORE_ARCHIVE_RUNS "runs/"
#define STORE_ARCHIVE_BASES "bases/"

typedef struct store_archive_name {
    char s[STORE_COLD_NAME_MAX + 1];
} store_archive_name;

/* A run's ID is the Unix time in milliseconds at which it was opened, and is above that of the shard's earlier runs. */
typedef struct store_archive_run_id {
    uint32_t shard;
    uint64_t id;
} store_archive_run_id;

store_archive_name store_archive_object_run(store_archive_run_id run);   /* runs/SHARD-ID */
store_archive_name store_archive_object_base(store_archive_run_id run);  /* bases/SHARD-ID, the manifest */
store_archive_name store_archive_object_parts(store_archive_run_id run); /* the directory base-SHARD-ID/ */
store_archive_name store_archive_object_part(store_archive_run_id run, uint64_t number);
store_archive_name store_archive_object_logs(store_archive_run_id run); /* the directory log-SHARD-ID/ */
/* Objects and parts count from 1. With this object, the log has all that was acknowledged before through_ms. */
store_archive_name store_archive_object_log(store_archive_run_id run, uint64_t number, uint64_t through_ms);
/* Reads the two numbers of a run's, a manifest's or a log object's name. Returns false if it has another form. */
bool store_archive_object_parse(const char *name, uint64_t *first_p, uint64_t *second_p);

/* Appends an object to `out`. `header` may be NULL. */
void store_archive_object_pack(const void *header, mesh_slice body, mesh_buf *out);
/* The header borrows from `arena`, and the body from `bytes`. `desc` and `body_p` may be NULL. Errors: MESH_MALFORMED.
 */
mesh_err store_archive_object_unpack(mesh_slice bytes, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                                     void *header_p, mesh_slice *body_p);

typedef struct store_archive_object { /* an object that is yet to be stored */
    struct store_archive_object *next;
    store_archive_name name;
    mesh_buf bytes;
    /* For the shipper: how far the shard's archive reaches once this object is stored. */
    uint64_t run, objects, index, through_ms;
} store_archive_object;

store_archive_object *store_archive_object_new(store_archive_name name, const void *header, mesh_slice body);
void store_archive_object_destroy(store_archive_object **object_p);

#endif
