/* Stores the notes of a config. */
#include "mesh/conf/notes.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/conf/conf_priv.h"

static const mesh_note *note_at(const mesh_conf *conf, size_t i)
{
    return i < conf->notes.size / sizeof(mesh_note) ? (const mesh_note *)(const void *)conf->notes.data + i : NULL;
}

void mesh_notes_add(mesh_conf *conf, mesh_note_kind kind, const char *name, const char *text)
{
    const mesh_note note = { kind, mesh_strdup(name), mesh_strdup(text) };
    mesh_buf_put(&conf->notes, &note, sizeof note);
}

const mesh_note *mesh_notes_get(const mesh_conf *conf, mesh_note_kind kind, size_t i)
{
    const mesh_note *note;
    for (size_t at = 0, seen = 0; (note = note_at(conf, at)) != NULL; at++) {
        if (note->kind == kind && seen++ == i) {
            break;
        }
    }
    return note;
}

void mesh_notes_fini(mesh_conf *conf)
{
    const mesh_note *note;
    for (size_t at = 0; (note = note_at(conf, at)) != NULL; at++) {
        free(note->name);
        free(note->text);
    }
    mesh_buf_fini(&conf->notes);
}
