/* Keeps an in-memory summary of the newest inbox rows of each cached user, called the tail. */
#include "store/apply/user/inbox/inbox_tail.h"

#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/version.h"

typedef struct store_inbox_tail {
    uint64_t from, upto; /* the tail covers the rows after `from` up to `upto` */
    uint64_t seq;        /* seq of the chat entry in the tail's last row */
    uint64_t rewrites;   /* fsm->inbox_rewrites when the tail began */
    /* fsm->applied when the last row was appended; identifies the log entry that appended it */
    uint64_t applied;
    /* The value of `upto` before the Raft log entry `applied` began. The rows up to this inbox_seq are committed. */
    uint64_t committed;
    /* One bit per row, indexed by inbox_seq. A bit is set if its row is a message from another user. */
    uint8_t received[STORE_INBOX_TAIL_ROWS / 8];
    char chat[];
} store_inbox_tail;

static size_t byte_of(uint64_t inbox_seq)
{
    return inbox_seq % STORE_INBOX_TAIL_ROWS / 8;
}

static uint8_t bit_of(uint64_t inbox_seq)
{
    return (uint8_t)(1u << inbox_seq % 8);
}

static bool continues(const store_fsm *fsm, const store_user *user, const Mesh__Entry *entry)
{
    const store_inbox_tail *tail = user->tail;
    return tail != NULL && tail->rewrites == fsm->inbox_rewrites && tail->upto + 1 == user->head &&
           tail->seq + 1 == entry->seq && strcmp(tail->chat, entry->chat) == 0;
}

static void restart(const store_fsm *fsm, store_user *user, const char *chat)
{
    size_t size = strlen(chat) + 1;
    uint64_t from = user->head - 1;
    user->tail = mesh_realloc(user->tail, sizeof *user->tail + size);
    *user->tail = (store_inbox_tail){ .from = from, .upto = from, .committed = from, .rewrites = fsm->inbox_rewrites };
    memcpy(user->tail->chat, chat, size);
}

void store_inbox_tail_append(const store_fsm *fsm, store_user *user, const Mesh__Entry *entry)
{
    if (fsm->level < STORE_GROUP_LEVEL_REFERENCES) {
        /* Do not cache the newest rows at this feature level. Edits and erasures rewrite legacy inbox rows, so the
         * cache would become outdated. */
        return;
    }
    if (!continues(fsm, user, entry)) {
        restart(fsm, user, entry->chat);
    }
    store_inbox_tail *tail = user->tail;
    if (tail->applied != fsm->applied) {
        tail->applied = fsm->applied;
        tail->committed = tail->upto;
    }
    tail->upto = user->head;
    tail->seq = entry->seq;
    if (tail->upto - tail->from > STORE_INBOX_TAIL_ROWS) {
        tail->from++;
    }
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && strcmp(entry->sender, user->id) != 0) {
        tail->received[byte_of(tail->upto)] |= bit_of(tail->upto);
    } else {
        tail->received[byte_of(tail->upto)] &= (uint8_t)~bit_of(tail->upto);
    }
}

const char *store_inbox_tail_received(const store_fsm *fsm, const store_user *user, uint64_t from, uint64_t upto,
                                      uint64_t *seq_p)
{
    const store_inbox_tail *tail = user->tail;
    if (tail == NULL || tail->rewrites != fsm->inbox_rewrites || from < tail->from || from < user->trimmed) {
        return NULL;
    }
    /* Treat a range as not cached if it includes rows that the current log entry has appended. A replica without this
     * cache reads the database, which does not have those rows yet, and all replicas must get the same result. */
    if (upto > (tail->applied == fsm->applied ? tail->committed : tail->upto)) {
        return NULL;
    }
    while (upto > from && (tail->received[byte_of(upto)] & bit_of(upto)) == 0) {
        upto--;
    }
    *seq_p = upto > from ? tail->seq - (tail->upto - upto) : 0;
    return tail->chat;
}
