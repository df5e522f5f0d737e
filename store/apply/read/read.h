/* store/apply/read/read.h: requests that are answered from the rows, without the log. The rows show everything that is
 * applied. */
#ifndef STORE_READ_H
#define STORE_READ_H

#include "store/apply/model/fsm_state.h"

store_fsm_reader store_read_history;
store_fsm_reader store_read_user_chats;
store_fsm_reader store_read_state;
store_fsm_reader store_read_who;
store_fsm_reader store_read_file;
store_fsm_reader store_presence_permit;
store_fsm_reader store_presence_contacts;
store_fsm_reader store_read_members;
store_fsm_reader store_read_heads;
store_fsm_reader store_read_inbox;

/* How many of a page's STORE_PAGE_ELEMENTS this entry takes, with what holds it in the list. */
size_t store_read_elements(const Mesh__Entry *entry);

#endif
