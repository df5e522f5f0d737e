/* Maintains a message's list of annotations. */
#include "store/apply/common/annotations.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/version.h"

#define TRANSLATIONS "\"parley.translations\""

/* Returns the patch that removes all annotations. */
static char *removal_of(mesh_arena *arena, const Mesh__Entry *entry)
{
    mesh_buf text = { 0 };
    mesh_buf_puts(&text, "{");
    for (size_t i = 0; i < entry->n_patched_keys; i++) {
        mesh_buf_printf(&text, "%s%s:null", i > 0 ? "," : "", entry->patched_keys[i]);
    }
    mesh_buf_put(&text, "}", sizeof "}");
    char *patch = mesh_arena_strdup(arena, (const char *)text.data);
    mesh_buf_fini(&text);
    return patch;
}

mesh_fault store_annotations_patch(store_fsm *fsm, Mesh__Entry *message, const char *patch, const char *expected)
{
    char *metadata = message->metadata;
    const mesh_fault fault =
        mesh_metadata_patch_apply(fsm->arena, &metadata, patch, expected, MESH_MESSAGE_METADATA_MAX);
    if (fault != FAULT_NONE) {
        return fault;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && !fsm->message.imports) {
        const char *before = removal_of(fsm->arena, message);
        message->n_patched_keys = mesh_metadata_patch_keys(fsm->arena, before, patch, &message->patched_keys);
    }
    message->metadata = mesh_content_metadata_after("", metadata);
    return FAULT_NONE;
}

void store_annotations_remove_translations(store_fsm *fsm, Mesh__Entry *message)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && strstr(message->metadata, TRANSLATIONS) != NULL) {
        (void)store_annotations_patch(fsm, message, "{" TRANSLATIONS ":null}", ""); /* a removal cannot fail */
    }
}

void store_annotations_remove(mesh_arena *arena, Mesh__Entry *entry)
{
    char *metadata = entry->metadata;
    if (entry->n_patched_keys > 0) {
        (void)mesh_metadata_patch_apply(arena, &metadata, removal_of(arena, entry), "", SIZE_MAX);
        entry->metadata = mesh_content_metadata_after("", metadata);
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
