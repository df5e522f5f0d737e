/* Annotations: the keys of a message's metadata that a patch has written (docs/guides/annotations.md). Only backends
 * can patch, so clients may trust these keys. Requires level 16.
 *
 * Entry.patched_keys lists them. No prefix is reserved instead, because stored messages, forwards and ciphertext can
 * contain any key. From level 17, the annotations and the other keys each have a size limit of their own.
 *
 * A patch is an edit, and advances edited_seq and edited_ms, by which other shards order their copies. Entry.text_edit
 * keeps the values of the last edit that was no patch. A member who left after that edit may still read the message,
 * without its annotations. */
#ifndef STORE_ANNOTATIONS_H
#define STORE_ANNOTATIONS_H

#include "store/apply/model/fsm_state.h"

/* Patches the metadata of `message`, and lists the patch's keys. The result is in fsm->arena. On error, `message` is
 * unchanged. Errors: as mesh_metadata_patch_apply. */
mesh_fault store_annotations_patch(store_fsm *fsm, Mesh__Entry *message, const char *patch, const char *expected);
/* Replaces the keys that are no annotations with those of `metadata`. An annotation wins over a key of its name. The
 * result is in arena, or is `metadata` itself. */
void store_annotations_set_metadata(mesh_arena *arena, Mesh__Entry *message, char *metadata);
/* Returns true if the message has buttons or an outcome. These refer to its content, so users cannot change that. */
bool store_annotations_is_card(const Mesh__Entry *message);
/* Removes the translations from the metadata of a message whose text is replaced. */
void store_annotations_remove_translations(store_fsm *fsm, Mesh__Entry *message);
/* Removes all annotations from the metadata. */
void store_annotations_remove(mesh_arena *arena, Mesh__Entry *entry);

/* Returns the text_edit that `message` has after another patch. */
Mesh__TextEdit *store_annotations_text_edit(mesh_arena *arena, const Mesh__Entry *message);
/* Returns edited_seq as it would be without patches. */
uint64_t store_annotations_text_seq(const Mesh__Entry *entry);

#endif
