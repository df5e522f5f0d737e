/* Fuzzes metadata patches and JSON with large integers. The input has three lines: the metadata, a patch and the
 * expected values. The store must survive any text. For texts that an edge accepts, it must agree with jansson. */
#include <assert.h>

#include "edge/codec/json.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/text/json.h"
#include "tests/fuzz/fuzz.h"

static json_t *load(const char *text)
{
    json_t *object = mesh_json_load(text, strlen(text), NULL);
    assert(json_is_object(object));
    return object;
}

static void check_merge(char *metadata, const char *patch, mesh_arena *arena)
{
    json_t *model = load(metadata), *changes = load(patch);
    for (void *at = json_object_iter(changes); at != NULL; at = json_object_iter_next(changes, at)) {
        if (json_is_null(json_object_iter_value(at))) {
            (void)json_object_del(model, json_object_iter_key(at));
        } else {
            (void)json_object_set(model, json_object_iter_key(at), json_object_iter_value(at));
        }
    }
    mesh_fault fault = mesh_metadata_patch_apply(arena, &metadata, patch, metadata, SIZE_MAX);
    json_t *result = load(metadata);
    assert(fault == FAULT_NONE && json_equal(result, model));
    fault = mesh_metadata_patch_apply(arena, &metadata, "{}", patch, SIZE_MAX);
    assert(fault == FAULT_NONE); /* the result has the values of the patch */
    json_decref(result);
    json_decref(changes);
    json_decref(model);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_arena *arena = mesh_arena_new();
    mesh_slice rest = { data, size };
    char *metadata = fuzz_string(fuzz_split(&rest, '\n'), arena), *result = metadata;
    const char *patch = fuzz_string(fuzz_split(&rest, '\n'), arena), *expected = fuzz_string(rest, arena);
    mesh_fault fault = mesh_metadata_patch_apply(arena, &result, patch, expected, MESH_METADATA_MAX);
    assert(fault == FAULT_NONE ? strlen(result) <= MESH_METADATA_MAX : result == metadata);
    (void)mesh_json_contains(metadata, expected);
    metadata = edge_json_canonical_object(metadata, arena);
    patch = edge_json_canonical_object(patch, arena);
    if (metadata != NULL && patch != NULL) {
        check_merge(metadata, patch, arena);
    }
    mesh_arena_destroy(&arena);
    return 0;
}
