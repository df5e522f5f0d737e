/* Maintains a chat's list of active threads, and serves the part of it that a user may see. */
#include "store/apply/chat/messages/active_threads.h"

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/messages/visibility.h"
#include "store/apply/common/entry.h"

static Store__ActiveThreadsRow load(store_fsm *fsm, mesh_arena *arena, const store_chat *chat)
{
    store_key key;
    store_key_active_threads(&key, chat->slot, chat->id);
    const Store__ActiveThreadsRow *row = store_row_load(fsm, &key, &store__active_threads_row__descriptor, arena);
    if (row != NULL && row->n_threads > MESH_ACTIVE_THREADS_MAX) {
        fsm->error = MESH_CORRUPT;
        row = NULL;
    }
    return row != NULL ? *row : (Store__ActiveThreadsRow)STORE__ACTIVE_THREADS_ROW__INIT;
}

void store_active_threads_put(store_fsm *fsm, const store_chat *chat, uint64_t thread, uint64_t last_seq,
                              uint64_t last_ms)
{
    Store__ActiveThread item = STORE__ACTIVE_THREAD__INIT, *list[MESH_ACTIVE_THREADS_MAX + 1];
    Store__ActiveThreadsRow row = load(fsm, fsm->arena, chat);
    size_t n = 0;
    for (size_t i = 0; i < row.n_threads; i++) {
        if (row.threads[i]->thread != thread) {
            list[n++] = row.threads[i];
        }
    }
    if (last_seq != 0) {
        item.thread = thread;
        item.last_seq = last_seq;
        item.last_ms = last_ms;
        size_t at = n++;
        for (; at > 0 && list[at - 1]->last_seq < last_seq; at--) {
            list[at] = list[at - 1];
        }
        list[at] = &item;
    }
    row.threads = list;
    row.n_threads = mesh_min(n, MESH_ACTIVE_THREADS_MAX);
    store_key key;
    store_key_active_threads(&key, chat->slot, chat->id);
    if (n > 0) {
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    } else {
        store_rows_remove(fsm->rows, &key);
    }
}

/* A former member sees no thread, because a missing one would reveal that it has had a later reply. */
static Mesh__ThreadList *list_visible(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                      const store_member *member, uint32_t limit)
{
    const Store__ActiveThreadsRow row = load(fsm, arena, chat);
    Mesh__ThreadList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__thread_list__init(list);
    list->threads = mesh_arena_alloc(arena, (row.n_threads + 1) * sizeof *list->threads);
    store_visibility visible;
    store_visibility_init(&visible, chat, member);
    for (size_t i = 0; i < row.n_threads && list->n_threads < limit && store_member_present(member); i++) {
        if (store_visibility_shows(&visible, row.threads[i]->last_seq)) {
            Mesh__ThreadState *item = list->threads[list->n_threads++] = mesh_arena_alloc(arena, sizeof *item);
            mesh__thread_state__init(item);
            item->thread = row.threads[i]->thread;
            item->last_seq = row.threads[i]->last_seq;
            item->last_ms = row.threads[i]->last_ms;
        }
    }
    return list;
}

void store_active_threads_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatThreads *ask = msg->chat_threads;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, ask->chat, &chat);
    const store_member *member =
        err == MESH_OK && !chat->deleted ? store_subscriber_lookup_reader(fsm, arena, chat, ask->user) : NULL;
    Mesh__ThreadList *list = member != NULL ? list_visible(fsm, arena, chat, member, ask->limit) : NULL;
    if ((err != MESH_OK && err != MESH_NOT_FOUND) || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    } else if (list == NULL) {
        store_entry_respond_fault(arena, answer, FAULT_NOT_FOUND);
    } else {
        answer->body_case = MESH__MSG__BODY_THREAD_LIST;
        answer->thread_list = list;
    }
}
