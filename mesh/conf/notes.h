/* Notes record what a loaded config has ignored, and how the process's environment has affected it. Commands print
 * them as warnings, and nodes report some of them to `parley doctor`. */
#ifndef MESH_NOTES_H
#define MESH_NOTES_H

#include "mesh/conf/conf.h"

typedef enum mesh_note_kind {
    MESH_NOTE_WORKING_DIR,   /* the setting `name` was found in the working directory; `text` is its full path */
    MESH_NOTE_HOOK_VARIABLE, /* the variable `name` has set a webhook's setting; `text` is that webhook's name */
    MESH_NOTE_IGNORED,       /* the variables `name` have no effect; `text` is the reason */
    MESH_NOTE_RETIRED        /* `name` gives a retired setting an unsafe value; `text` is the upgrade step */
} mesh_note_kind;

typedef struct mesh_note {
    mesh_note_kind kind;
    char *name, *text;
} mesh_note;

void mesh_notes_add(mesh_conf *conf, mesh_note_kind kind, const char *name, const char *text); /* copies the strings */
/* Returns note i of this kind, or NULL past the end. It is valid until the next mesh_notes_add. */
const mesh_note *mesh_notes_get(const mesh_conf *conf, mesh_note_kind kind, size_t i);

#endif
