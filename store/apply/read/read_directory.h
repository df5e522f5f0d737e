/* What one step of a DirectoryScan reads. Shared by its handler, store_read_directory, and its predictor. */
#ifndef STORE_READ_DIRECTORY_H
#define STORE_READ_DIRECTORY_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/read/search_text.h"

/* Limits the work of one step. Examining an ID counts as one visit, and so does finding the end of a slot. */
#define STORE_READ_DIRECTORY_VISITS 2000

typedef struct store_directory_step {
    const Mesh__DirectoryScan *request;
    const char *tables; /* their letters */
    char index_kind;
    size_t slots_max;
    size_t items_max; /* IDs that store_read_directory_selects accepts */
    /* False if the search prefix is empty after normalization, for example because it consisted only of accents. */
    bool can_match;
    store_search_text search;
} store_directory_step;

/* Borrows the request. */
void store_read_directory_init(store_directory_step *step, const store_fsm *fsm, const Mesh__DirectoryScan *request);
void store_read_directory_fini(store_directory_step *step);

/* Builds the prefix of the tenant's rows in a slot. */
void store_read_directory_range(store_key *key, char table, uint32_t slot, const char *tenant);
/* Extends that prefix to a key above all rows of `id`, and below those of the next ID. `id` has no tenant, and may be
 * empty. */
void store_read_directory_skip(store_key *key, const char *id);
mesh_qid store_read_directory_id(mesh_slice key); /* the user or chat of a row in such a range */

/* Applies the request's filter to the first row of an ID. Errors: MESH_NOT_FOUND if it does not match; MESH_CORRUPT. */
mesh_err store_read_directory_selects(store_directory_step *step, mesh_arena *arena, mesh_slice value);
/* Returns true if the room directory shows this chat. The step then loads the chat. */
bool store_read_directory_shows(store_directory_step *step, const Store__ChatRow *row);

#endif
