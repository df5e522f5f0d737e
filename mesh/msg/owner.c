/* Formats and parses owner objects, and describes the states of ownership. */
#include "mesh/msg/owner.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/os/log.h"

#define MAGIC "parley-owner "
#define NUMBER_MASK ((UINT64_C(1) << 53) - 1) /* no generation or ID is larger; the text has room for this */
#define HISTORY "history "

static uint32_t checksum(const char *text)
{
    static const mesh_hash_key no_key;
    return (uint32_t)mesh_id_hash(&no_key, text);
}

uint32_t mesh_owner_location(const char *dir_or_url, const char *prefix)
{
    return checksum(dir_or_url) ^ (prefix[0] != '\0' ? checksum(prefix) : 0);
}

/* The checksum keeps a flipped bit from looking like another cluster's value. */
void mesh_owner_format(mesh_owner_record record, char text[MESH_OWNER_TEXT_SIZE])
{
    int n = snprintf(text, MESH_OWNER_TEXT_SIZE, MAGIC "%016" PRIx64 " %" PRIu64 " %d", record.value, record.written_ms,
                     record.lapses);
    snprintf(text + n, MESH_OWNER_TEXT_SIZE - (size_t)n, " %08" PRIx32 "\n", checksum(text));
}

bool mesh_owner_parse(const char *text, mesh_owner_record *record)
{
    char canonical[MESH_OWNER_TEXT_SIZE], *rest;
    mesh_owner_record read = { 0 };
    if (strncmp(text, MAGIC, strlen(MAGIC)) == 0) {
        read.value = strtoull(text + strlen(MAGIC), &rest, 16);
        read.written_ms = strtoull(rest, &rest, 10);
        read.lapses = strtoul(rest, NULL, 10) != 0;
    }
    mesh_owner_format(read, canonical);
    bool valid = strcmp(text, canonical) == 0;
    *record = valid ? read : (mesh_owner_record){ 0 };
    return valid;
}

void mesh_owner_add_history(const Mesh__OwnerHistory *history, char text[MESH_OWNER_TEXT_SIZE])
{
    size_t n = strlen(text);
    n += (size_t)snprintf(text + n, MESH_OWNER_TEXT_SIZE - n, HISTORY "%08" PRIx32 " %" PRIx64 " %" PRIx64 " %d",
                          history->cluster, history->rank & NUMBER_MASK, history->id & NUMBER_MASK, history->fence);
    snprintf(text + n, MESH_OWNER_TEXT_SIZE - n, " %08" PRIx32 "\n", checksum(text));
}

/* Cuts the second line off `text`, if it has one. Returns false if the object is invalid. */
static bool split_history(char text[MESH_OWNER_TEXT_SIZE], Mesh__OwnerHistory *history)
{
    char whole[MESH_OWNER_TEXT_SIZE], canonical[MESH_OWNER_TEXT_SIZE], *rest, *line = strstr(text, "\n" HISTORY);
    mesh_owner_record record;
    if (line == NULL) {
        return mesh_owner_parse(text, &record);
    }
    memcpy(whole, text, sizeof whole);
    history->cluster = (uint32_t)strtoul(line + strlen("\n" HISTORY), &rest, 16);
    history->rank = strtoull(rest, &rest, 16);
    history->id = strtoull(rest, &rest, 16);
    history->fence = strtoul(rest, NULL, 10) != 0;
    line[1] = '\0';
    if (!mesh_owner_parse(text, &record)) {
        return false;
    }
    memcpy(canonical, text, sizeof canonical);
    mesh_owner_add_history(history, canonical);
    return strcmp(whole, canonical) == 0;
}

bool mesh_owner_read(mesh_slice bytes, char text[MESH_OWNER_TEXT_SIZE], Mesh__OwnerHistory *history)
{
    mesh__owner_history__init(history);
    memset(text, 0, MESH_OWNER_TEXT_SIZE);
    if (bytes.size > 0 && bytes.size < MESH_OWNER_TEXT_SIZE) {
        memcpy(text, bytes.data, bytes.size);
    }
    bool valid = split_history(text, history);
    if (!valid) {
        mesh__owner_history__init(history);
        snprintf(text, MESH_OWNER_TEXT_SIZE, "?");
    }
    return valid;
}

void mesh_owner_cold_name(const mesh_hash_key *key, mesh_owner_object object, uint32_t shard,
                          char name[MESH_OWNER_COLD_NAME_SIZE])
{
    uint64_t cluster = mesh_id_hash(key, MESH_OWNER_NAME);
    if (object == MESH_OWNER_DISPUTE) {
        snprintf(name, MESH_OWNER_COLD_NAME_SIZE, MESH_OWNER_NAME ".%016" PRIx64 ".dispute", cluster);
    } else {
        snprintf(name, MESH_OWNER_COLD_NAME_SIZE, MESH_OWNER_NAME ".%016" PRIx64 ".%" PRIu32, cluster, shard);
    }
}

uint32_t mesh_owner_cluster(const mesh_hash_key *key)
{
    return (uint32_t)mesh_id_hash(key, MESH_OWNER_NAME);
}

#define CHECK_LOCATION "Fix the mount or the URL, and restart. If it was right, run `parley cold adopt --force`."

const mesh_owner_status *mesh_owner_status_of(Mesh__OwnerState state)
{
    static const mesh_owner_status statuses[] = {
        [MESH_OWNER(UNKNOWN)] = { .name = "unknown" },
        [MESH_OWNER(OWNED)] = { .name = "this cluster" },
        [MESH_OWNER(CLAIMING)] = { .name = "being claimed" },
        [MESH_OWNER(RESTORED)] = { "not adopted",
                                   "This cluster was restored from a backup. If it replaces the original, run `parley "
                                   "cold adopt`. Otherwise set cluster.trial = 1.",
                                   .rival = true },
        [MESH_OWNER(DISPUTED)] = { "disputed",
                                   "Another cluster, such as a clone or a restored copy, also uses it. Stop the copy, "
                                   "and then run `parley cold adopt` on the cluster that remains.",
                                   .rival = true },
        [MESH_OWNER(UNWRITABLE)] = { "unwritable",
                                     "Its owner object cannot be written. Check the permissions and the free space.",
                                     .outage = false },
        [MESH_OWNER(UNCLAIMED)] = { "unclaimed", "None of this cluster's objects were found there. " CHECK_LOCATION,
                                    .outage = true },
        [MESH_OWNER(MISSING)] = { "missing", "Its owner object is missing. " CHECK_LOCATION, .outage = true },
        [MESH_OWNER(UNREADABLE)] = { "unreadable",
                                     "Its owner object cannot be read. Check the mount, the network and the "
                                     "credentials. If the object itself is damaged, run `parley cold adopt --force`.",
                                     .outage = true },
        [MESH_OWNER(FOREIGN)] = { "foreign",
                                  "Its contents belong to data that this cluster does not have. Check that no store "
                                  "has started without its volume, and that the directory or URL is right.",
                                  .outage = true, .rival = true },
    };
    return &statuses[state < sizeof statuses / sizeof *statuses ? state : MESH_OWNER(UNKNOWN)];
}

const char *mesh_owner_store_name(Mesh__OwnerStore store)
{
    return store == MESH__OWNER_STORE__OWNER_COLD ? "cold store" : "file store";
}

void mesh_owner_log_change(Mesh__OwnerStore store, Mesh__OwnerState before, Mesh__OwnerState now)
{
    const char *advice = mesh_owner_status_of(now)->advice;
    if (now != before && advice != NULL) {
        mesh_log(MESH_WARN, "deletion_stopped", "store=%s next=%s", mesh_owner_store_name(store), advice);
    } else if (advice == NULL && mesh_owner_status_of(before)->advice != NULL) {
        mesh_log(MESH_INFO, "deletion_resumed", "store=%s", mesh_owner_store_name(store));
    }
}
