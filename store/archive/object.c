/* Formats the names of archived objects, and frames their headers. */
#include "store/archive/object.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/text/utf8.h"

#define DIGITS "0123456789"

static store_archive_name name_of(const char *start, store_archive_run_id run, const char *end)
{
    store_archive_name name = { "" };
    mesh_utf8_format(name.s, sizeof name.s, "%s%04" PRIu32 "-%013" PRIu64 "%s", start, run.shard, run.id, end);
    return name;
}

store_archive_name store_archive_object_run(store_archive_run_id run)
{
    return name_of(STORE_ARCHIVE_RUNS, run, "");
}

store_archive_name store_archive_object_base(store_archive_run_id run)
{
    return name_of(STORE_ARCHIVE_BASES, run, "");
}

store_archive_name store_archive_object_parts(store_archive_run_id run)
{
    return name_of("base-", run, "/");
}

store_archive_name store_archive_object_part(store_archive_run_id run, uint64_t number)
{
    char end[24];
    snprintf(end, sizeof end, "/%08" PRIu64, number);
    return name_of("base-", run, end);
}

store_archive_name store_archive_object_logs(store_archive_run_id run)
{
    return name_of("log-", run, "/");
}

store_archive_name store_archive_object_log(store_archive_run_id run, uint64_t number, uint64_t through_ms)
{
    char end[48];
    snprintf(end, sizeof end, "/%08" PRIu64 "-%013" PRIu64, number, through_ms);
    return name_of("log-", run, end);
}

bool store_archive_object_parse(const char *name, uint64_t *first_p, uint64_t *second_p)
{
    const char *first = strchr(name, '/') != NULL ? strchr(name, '/') + 1 : "";
    const char *dash = first + strspn(first, DIGITS);
    if (dash == first || *dash != '-' || dash[1] == '\0' || dash[1 + strspn(dash + 1, DIGITS)] != '\0') {
        return false;
    }
    *first_p = strtoull(first, NULL, 10);
    *second_p = strtoull(dash + 1, NULL, 10);
    return true;
}

void store_archive_object_pack(const void *header, mesh_slice body, mesh_buf *out)
{
    const size_t size = header != NULL ? mesh_wire_size(header) : 0;
    mesh_buf_reserve(out, 4 + size + body.size);
    mesh_put_u32le(mesh_buf_grow(out, 4), (uint32_t)size);
    if (header != NULL) {
        mesh_wire_pack(header, out);
    }
    mesh_buf_put(out, body.data, body.size);
}

mesh_err store_archive_object_unpack(mesh_slice bytes, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                                     void *header_p, mesh_slice *body_p)
{
    if (bytes.size < 4 || mesh_get_u32le(bytes.data) > bytes.size - 4) {
        return MESH_MALFORMED;
    }
    const mesh_slice header = { bytes.data + 4, mesh_get_u32le(bytes.data) };
    if (body_p != NULL) {
        *body_p = (mesh_slice){ header.data + header.size, bytes.size - 4 - header.size };
    }
    ProtobufCMessage *message = NULL;
    const mesh_err err = desc != NULL ? mesh_wire_unpack(desc, header, arena, &message) : MESH_OK;
    if (message != NULL) {
        memcpy(header_p, &message, sizeof(void *));
    }
    return err;
}

store_archive_object *store_archive_object_new(store_archive_name name, const void *header, mesh_slice body)
{
    store_archive_object *object = mesh_alloc(sizeof *object);
    object->name = name;
    store_archive_object_pack(header, body, &object->bytes);
    return object;
}

void store_archive_object_destroy(store_archive_object **object_p)
{
    if (*object_p != NULL) {
        mesh_buf_fini(&(*object_p)->bytes);
        free(*object_p);
        *object_p = NULL;
    }
}
