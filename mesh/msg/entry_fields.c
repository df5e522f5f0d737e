/* Looks up the cells of the field table. */
#include "mesh/msg/entry_fields.h"

#include <string.h>

#define CELL_WIDTH 5

static const struct {
    const char *name, *cells;
} ROWS[] = {
#define X(name, cells) { #name, cells },
    MESH_ENTRY_FIELDS(X)
#undef X
};

static const struct {
    const char *name, *public_name;
} RENAMED[] = {
#define X(name, public_name) { #name, #public_name },
    MESH_ENTRY_RENAMED(X)
#undef X
};

const char *mesh_entry_fields_public_name(const char *field)
{
    for (size_t i = 0; i < sizeof RENAMED / sizeof *RENAMED; i++) {
        if (strcmp(RENAMED[i].name, field) == 0) {
            return RENAMED[i].public_name;
        }
    }
    return field;
}

char mesh_entry_fields_cell(const char *public_name, mesh_entry_path path)
{
    for (size_t i = 0; i < sizeof ROWS / sizeof *ROWS; i++) {
        if (strcmp(mesh_entry_fields_public_name(ROWS[i].name), public_name) == 0) {
            return ROWS[i].cells[(size_t)path * CELL_WIDTH];
        }
    }
    return '\0';
}
