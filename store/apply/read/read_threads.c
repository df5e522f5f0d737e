/* Serves `threads`: a page of the threads that a user follows, the one with the latest reply first. */
#include <stdlib.h>
#include <string.h>

#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"
#include "store/apply/user/followed.h"

static int compare(const Mesh__ThreadState *x, const Mesh__ThreadState *y)
{
    if (x->last_ms != y->last_ms) {
        return x->last_ms < y->last_ms ? 1 : -1;
    }
    int order = strcmp(x->chat, y->chat);
    return order != 0 ? order : (x->thread < y->thread) - (x->thread > y->thread);
}

static int compare_elements(const void *a, const void *b)
{
    return compare(*(Mesh__ThreadState *const *)a, *(Mesh__ThreadState *const *)b);
}

void store_read_threads(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Threads *ask = msg->threads;
    store_user *user;
    store_followed_list all;
    if (store_users_get(fsm->users, ask->user, &user) != MESH_OK ||
        store_followed_load(fsm, arena, ask->user, ask->chat, &all) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (all.n > 0) {
        qsort(all.threads, all.n, sizeof *all.threads, compare_elements);
    }
    Mesh__ThreadState before = MESH__THREAD_STATE__INIT;
    before.last_ms = ask->before_ms;
    before.chat = ask->before_chat;
    before.thread = ask->before_thread;
    Mesh__ThreadList *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__thread_list__init(page);
    page->inbox_seq = user->head;
    page->threads = all.threads;
    for (size_t i = 0; i < all.n && !page->has_more; i++) {
        Mesh__ThreadState *row = all.threads[i];
        if (row->cleared || (ask->unread && row->unread == 0) ||
            (before.chat[0] != '\0' && compare(row, &before) <= 0)) {
            continue;
        }
        page->has_more = page->n_threads == ask->limit;
        if (!page->has_more) {
            page->threads[page->n_threads++] = row;
        }
    }
    answer->body_case = MESH__MSG__BODY_THREAD_LIST;
    answer->thread_list = page;
}
