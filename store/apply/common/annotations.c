/* Maintains a message's list of annotations. */
#include "store/apply/common/annotations.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/version.h"

#define TRANSLATIONS "\"parley.translations\""
#define BUTTONS "\"parley.buttons\""
#define OUTCOME "\"parley.outcome\""

/* Returns the object of the keys that are no annotations. */
static char *ordinary_part(mesh_arena *arena, const Mesh__Entry *message)
{
    return mesh_metadata_patch_without(arena, message->metadata, message->patched_keys, message->n_patched_keys);
}

static char *annotated_part(mesh_arena *arena, const Mesh__Entry *message)
{
    char **keys;
    const size_t n_keys = mesh_metadata_patch_keys(arena, ordinary_part(arena, message), "", &keys);
    return mesh_metadata_patch_without(arena, message->metadata, keys, n_keys);
}

static bool parts_fit(mesh_arena *arena, const Mesh__Entry *message)
{
    return strlen(message->metadata) <= MESH_MESSAGE_METADATA_MAX ||
           (strlen(ordinary_part(arena, message)) <= MESH_MESSAGE_METADATA_MAX &&
            strlen(annotated_part(arena, message)) <= MESH_ANNOTATIONS_MAX);
}

mesh_fault store_annotations_patch(store_fsm *fsm, Mesh__Entry *message, const char *patch, const char *expected)
{
    const size_t max = fsm->level >= STORE_GROUP_LEVEL_V2_1 ? SIZE_MAX : MESH_MESSAGE_METADATA_MAX;
    Mesh__Entry result = *message;
    const mesh_fault fault = mesh_metadata_patch_apply(fsm->arena, &result.metadata, patch, expected, max);
    if (fault != FAULT_NONE) {
        return fault;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && !fsm->message.imports) {
        const char *before = mesh_metadata_patch_removal(fsm->arena, message->patched_keys, message->n_patched_keys);
        result.n_patched_keys = mesh_metadata_patch_keys(fsm->arena, before, patch, &result.patched_keys);
    }
    if (!parts_fit(fsm->arena, &result)) {
        return FAULT_INVALID;
    }
    result.metadata = mesh_content_metadata_after("", result.metadata);
    *message = result;
    return FAULT_NONE;
}

void store_annotations_set_metadata(mesh_arena *arena, Mesh__Entry *message, char *metadata)
{
    if (message->n_patched_keys > 0) {
        (void)mesh_metadata_patch_apply(arena, &metadata, annotated_part(arena, message), "", SIZE_MAX);
    }
    message->metadata = mesh_content_metadata_after("", metadata);
}

bool store_annotations_is_card(const Mesh__Entry *message)
{
    for (size_t i = 0; i < message->n_patched_keys; i++) {
        if (strcmp(message->patched_keys[i], BUTTONS) == 0 || strcmp(message->patched_keys[i], OUTCOME) == 0) {
            return true;
        }
    }
    return false;
}

void store_annotations_remove_translations(store_fsm *fsm, Mesh__Entry *message)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && strstr(message->metadata, TRANSLATIONS) != NULL) {
        (void)store_annotations_patch(fsm, message, "{" TRANSLATIONS ":null}", ""); /* a removal cannot fail */
    }
}

void store_annotations_remove(mesh_arena *arena, Mesh__Entry *entry)
{
    if (entry->n_patched_keys > 0) {
        entry->metadata = mesh_content_metadata_after("", ordinary_part(arena, entry));
        entry->n_patched_keys = 0;
    }
}

Mesh__TextEdit *store_annotations_text_edit(mesh_arena *arena, const Mesh__Entry *message)
{
    if (message->text_edit != NULL) {
        return message->text_edit;
    }
    Mesh__TextEdit *edit = mesh_arena_alloc(arena, sizeof *edit);
    mesh__text_edit__init(edit);
    edit->edited_seq = message->edited_seq;
    edit->edited_ms = message->edited_ms;
    return edit;
}

uint64_t store_annotations_text_seq(const Mesh__Entry *entry)
{
    return entry->text_edit != NULL ? entry->text_edit->edited_seq : entry->edited_seq;
}
