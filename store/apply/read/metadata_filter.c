/* Compares the metadata of chats with a filter. */
#include "store/apply/read/metadata_filter.h"

#include <string.h>

#include "mesh/text/json.h"
#include "store/apply/channel/subscriber.h"

#define PARSED_BYTES 32 /* bytes of JSON per unit of work */

bool store_metadata_filter_is_set(const char *filter)
{
    return filter[0] != '\0' && strcmp(filter, "{}") != 0;
}

bool store_metadata_filter_contains(store_fsm *fsm, const char *metadata, const char *filter)
{
    if (metadata == NULL || metadata[0] == '\0') {
        return false;
    }
    store_work_count(store_kv_work(fsm->kv), (unsigned)((strlen(metadata) + strlen(filter)) / PARSED_BYTES), 0);
    return mesh_json_contains(metadata, filter);
}

bool store_metadata_filter_matches(store_fsm *fsm, const store_chat *chat, const store_member *member,
                                   const char *filter)
{
    return !store_metadata_filter_is_set(filter) ||
           (store_member_present(member) && store_metadata_filter_contains(fsm, chat->metadata, filter));
}

/* Loads the chat, unless its row shows that it does not match. Errors: MESH_NOT_FOUND in that case, or if there is no
 * such chat; MESH_CORRUPT. */
static mesh_err load_candidate(store_fsm *fsm, const char *id, const char *filter, store_chat **chat_p)
{
    const Store__ChatRow *row;
    store_key key;
    store_key_chat(&key, mesh_id_slot(fsm->hash_key, id), id);
    mesh_arena_reset(fsm->row_arena);
    const mesh_err err = store_rows_read(fsm->rows, &key, &store__chat_row__descriptor, fsm->row_arena, &row);
    if (err != MESH_OK) {
        return err;
    }
    return store_metadata_filter_contains(fsm, row->metadata, filter) ? store_chats_get(fsm->chats, id, chat_p)
                                                                      : MESH_NOT_FOUND;
}

mesh_err store_metadata_filter_check(store_fsm *fsm, mesh_arena *arena, const char *chat, const char *user,
                                     const char *filter, bool *may_p)
{
    *may_p = true;
    if (!store_metadata_filter_is_set(filter) || !store_fsm_owns_id(fsm, chat)) {
        return MESH_OK;
    }
    store_chat *found = store_chats_cached(fsm->chats, chat);
    const mesh_err err = found != NULL ? MESH_OK : load_candidate(fsm, chat, filter, &found);
    if (err != MESH_OK) {
        /* An unreadable chat stays a candidate, so that the list reports it as unavailable. */
        *may_p = err != MESH_NOT_FOUND;
        return MESH_OK;
    }
    store_work_count(store_kv_work(fsm->kv), STORE_WORK_STEP, 0);
    *may_p = store_metadata_filter_contains(fsm, found->metadata, filter);
    if (*may_p) {
        const store_member *member = found->deleted ? store_subscriber_lookup_last(found, user)
                                                    : store_subscriber_lookup(fsm, arena, found, user);
        *may_p = member != NULL && store_member_present(member);
    }
    return fsm->error;
}
