/* Owner objects, with which a cluster proves that the cold store or the file store is its own before it deletes from
 * it (docs/operations/ownership.md). This module has their format, and does no I/O.
 *
 * The node that uses the store reads both objects and passes them to the log in an OwnerCheck. Applying that message
 * makes every decision (store/apply/ownership.h). The node then writes the objects that the OwnerVerdict contains. */
#ifndef MESH_OWNER_H
#define MESH_OWNER_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/buf.h"
#include "mesh/base/id.h"

#define MESH_OWNER_NAME "parley.owner" /* the names of all owner objects start with this */
#define MESH_OWNER_TEXT_SIZE 128       /* buffer size for an object's text */
#define MESH_OWNER_COLD_NAME_SIZE 48
#define MESH_OWNER_STORES 2 /* the values of Mesh__OwnerStore */
#define MESH_OWNER(state) MESH__OWNER_STATE__OWNER_##state

typedef enum mesh_owner_object {
    MESH_OWNER_CLAIM,   /* the owner renews it */
    MESH_OWNER_DISPUTE, /* every other cluster that uses the store renews it */
    MESH_OWNER_OBJECTS
} mesh_owner_object;

typedef struct mesh_owner_record {
    uint64_t value; /* random; 0 in a dispute that is settled */
    uint64_t written_ms;
    bool lapses; /* no former owner has raised this dispute, so it ends once it is no longer renewed */
} mesh_owner_record;

void mesh_owner_format(mesh_owner_record record, char text[MESH_OWNER_TEXT_SIZE]);
/* Returns false unless `text` is exactly what mesh_owner_format writes. *record is then all zeros. */
bool mesh_owner_parse(const char *text, mesh_owner_record *record);
/* Appends the second line of a claim to the text of mesh_owner_format. */
void mesh_owner_add_history(const Mesh__OwnerHistory *history, char text[MESH_OWNER_TEXT_SIZE]);
/* Converts the bytes of an existing object to the text and the history for an OwnerCheck. history->rank is 0 if there
 * is no second line. Returns false if the bytes are no owner object, in which case the text is a placeholder that does
 * not parse. */
bool mesh_owner_read(mesh_slice bytes, char text[MESH_OWNER_TEXT_SIZE], Mesh__OwnerHistory *history);
/* Formats the name of a shard's object in the cold store. Unrelated clusters may share that store, so the name has a
 * hash that only copies of one cluster have in common. All shards share the dispute, because slots move between them.
 */
void mesh_owner_cold_name(const mesh_hash_key *key, mesh_owner_object object, uint32_t shard,
                          char name[MESH_OWNER_COLD_NAME_SIZE]);
uint32_t mesh_owner_cluster(const mesh_hash_key *key);                    /* for OwnerHistory.cluster */
uint32_t mesh_owner_location(const char *dir_or_url, const char *prefix); /* for OwnerCheck.location */

typedef struct mesh_owner_status {
    const char *name;
    const char *advice; /* the cause, and what the operator must do; NULL if nothing */
    bool outage;        /* the directory or bucket is unreachable, or may be the wrong one */
    bool rival;         /* the claim or a dispute is another cluster's */
} mesh_owner_status;

const mesh_owner_status *mesh_owner_status_of(Mesh__OwnerState state);
const char *mesh_owner_store_name(Mesh__OwnerStore store);
void mesh_owner_log_change(Mesh__OwnerStore store, Mesh__OwnerState before, Mesh__OwnerState now);

#endif
