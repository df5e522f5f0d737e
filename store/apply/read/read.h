/* Handlers for read requests, which are served from the rows without going through the log. They see every applied
 * entry. store/apply/message_types.c assigns them to message types. */
#ifndef STORE_READ_H
#define STORE_READ_H

#include "store/apply/model/fsm_state.h"

#define STORE_HISTORY_ROWS 50 /* in a page, unless the request has a limit */
/* One search request stops after this many entries or bytes, because the store handles no other messages while it
 * runs. */
#define STORE_SEARCH_ENTRIES 128
#define STORE_SEARCH_BYTES 32768
#define STORE_SEARCH_BLOCKS 256        /* likewise, the blocks that it skips with the search index */
#define STORE_CHANNEL_COUNTED_ROWS 100 /* maximum entries examined for the reactions to a channel's newest posts */

store_fsm_reader store_read_history;
store_fsm_reader store_read_chat_event;
store_fsm_reader store_read_user_chats;
/* Loads user->recent, unless it is loaded. Call store_recent_keep after using it. Errors: MESH_CORRUPT. */
mesh_err store_read_load_recent(store_fsm *fsm, mesh_arena *arena, store_user *user);
store_fsm_reader store_read_card;
store_fsm_reader store_read_unread;
store_fsm_reader store_read_threads;
store_fsm_reader store_read_directory;
store_fsm_reader store_read_key_members;
store_fsm_reader store_read_presence_query;
store_fsm_reader store_read_state;
store_fsm_reader store_read_who;
store_fsm_reader store_read_file;
store_fsm_reader store_read_permit;
store_fsm_reader store_read_contacts;
store_fsm_reader store_read_members;
store_fsm_reader store_read_heads;
store_fsm_reader store_read_inbox;
store_fsm_reader store_read_channel;

/* Reads one page of the entries after seq `after`, in a form that is the same for all users. Errors: MESH_CORRUPT. */
mesh_err store_read_entries_after(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t after,
                                  Mesh__Page *page);

/* Returns the number of protobuf elements (submessages and repeated values) that the entry adds to a page. A page holds
 * at most STORE_PAGE_ELEMENTS. */
size_t store_read_elements(const Mesh__Entry *entry);
/* Prepares a stored entry for a response. Hides a message whose timer has ended by now_ms, repairs invalid content, and
 * omits `erased_users`, which only other stores need and which can exceed the limits of a message. */
void store_read_sanitize(Mesh__Entry *entry, mesh_arena *arena, uint64_t now_ms);

#endif
