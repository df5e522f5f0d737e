/* Records who last set a group's name, avatar and metadata. */
#include "store/apply/chat/settings/authors.h"

#include <string.h>

#include "mesh/version.h"

void store_authors_set(const store_fsm *fsm, store_chat *chat, store_chat_detail detail, const char *user)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && chat->kind != MESH__CHAT_KIND__CHAT_DIRECT) {
        store_chat_set_author(chat, detail, user);
    }
}

void store_authors_erase(store_fsm *fsm, store_chat *chat, const char *user)
{
    for (store_chat_detail detail = 0; detail < STORE_CHAT_DETAILS; detail++) {
        if (chat->authors[detail] != NULL && strcmp(chat->authors[detail], user) == 0) {
            store_chat_set_author(chat, detail, "");
            store_chat_save(chat, fsm->rows);
        }
    }
}

static char *author_of(const store_chat *chat, store_chat_detail detail, bool is_shown, mesh_arena *arena)
{
    return mesh_arena_strdup(arena, is_shown && chat->authors[detail] != NULL ? chat->authors[detail] : "");
}

void store_authors_stamp(const store_chat *chat, Mesh__Entry *entry, mesh_arena *arena)
{
    const bool ends = entry->kind == MESH__ENTRY_KIND__ENTRY_REMOVED || entry->kind == MESH__ENTRY_KIND__ENTRY_LEFT;
    entry->name_author = author_of(chat, STORE_CHAT_NAME, ends, arena);
}

Mesh__Authors *store_authors_describe(const store_chat *chat, const Mesh__Summary *summary, const char *request_by,
                                      mesh_arena *arena)
{
    /* A former member sees an earlier name, and must not learn who has renamed the chat since. */
    const bool has_name = summary->name[0] != '\0' && strcmp(summary->name, chat->name) == 0;
    Mesh__Authors *authors = mesh_arena_alloc(arena, sizeof *authors);
    mesh__authors__init(authors);
    authors->name = author_of(chat, STORE_CHAT_NAME, has_name, arena);
    if (!has_name && summary->name[0] != '\0') {
        authors->name = summary->last->name_author;
    }
    authors->picture = author_of(chat, STORE_CHAT_PICTURE, summary->picture != NULL, arena);
    authors->metadata = author_of(chat, STORE_CHAT_METADATA, summary->metadata[0] != '\0', arena);
    authors->request = mesh_arena_strdup(arena, request_by);
    const bool has_detail = authors->name[0] != '\0' || authors->picture[0] != '\0' || authors->metadata[0] != '\0';
    return has_detail || request_by[0] != '\0' ? authors : NULL;
}
