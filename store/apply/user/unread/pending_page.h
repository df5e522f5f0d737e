/* Selects the chats for one step of `read.all` from the index of pending chats
 * (store/apply/user/unread/pending_chats.h). */
#ifndef STORE_PENDING_PAGE_H
#define STORE_PENDING_PAGE_H

#include "store/apply/model/fsm_state.h"

typedef struct store_pending_page {
    char **chats; /* in ID order; includes some that are not pending */
    size_t n;
    bool has_more;
    uint64_t total; /* an estimate for all pages together */
} store_pending_page;

/* Lists up to STORE_SCAN_CHATS chats whose IDs sort after `after`, in fsm->arena. An incomplete index first grows by up
 * to STORE_SCAN_ROWS chats. Returns false if the user has no complete index, or on failure (see fsm->error). */
bool store_pending_page_read(store_fsm *fsm, const store_user *user, const char *after, store_pending_page *list);

#endif
