/* Separates an erased user's membership from that of the ID's next owner. */
#include "store/apply/chat/vacancy.h"

#include <inttypes.h>
#include <stdio.h>

#include "mesh/base/num.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/notice/notice.h"

char *store_vacancy_departure_id(mesh_arena *arena, uint64_t erasure)
{
    char id[32];
    (void)snprintf(id, sizeof id, "erase.%" PRIu64, erasure);
    return mesh_arena_strdup(arena, id);
}

static void set_vacancy(store_fsm *fsm, store_chat *chat, store_member *member, store_vacancy vacancy)
{
    member->vacancy = vacancy;
    store_chat_save_member(chat, member, fsm->rows);
}

void store_vacancy_withdraw(store_fsm *fsm, store_chat *chat, const char *user)
{
    store_member *member = store_chat_record(chat, user);
    if (member != NULL && member->vacancy != STORE_VACANCY_NONE) {
        set_vacancy(fsm, chat, member, STORE_VACANCY_NONE);
    }
}

/* Returns the chat's last seq at the user's departure. Without a dedupe row, that entry has expired, the chat was
 * deleted, or an earlier erasure has already ended the membership. */
static uint64_t find_departure(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t erasure)
{
    if (chat->deleted) {
        return chat->head_seq;
    }
    const char *id = store_vacancy_departure_id(fsm->arena, erasure);
    store_key key;
    store_key_dedupe(&key, chat->slot, chat->id, user, id);
    const Store__DedupeRow *row = store_row_load(fsm, &key, &store__dedupe_row__descriptor, fsm->arena);
    const uint64_t seq = row != NULL ? row->seq : store_cold_ids_find(fsm, chat->id, user, id).seq;
    return seq != 0 ? seq : mesh_max(chat->expired_seq, chat->deleted_seq);
}

static void vacate(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t erasure)
{
    member->erasure = erasure;
    member->erased_seq = mesh_max(member->erased_seq, find_departure(fsm, chat, member->user, erasure));
    const bool is_erased = store_member_is_erased(member);
    if (is_erased) {
        member->cleared_seq = 0;
    }
    set_vacancy(fsm, chat, member, is_erased && member->left ? STORE_VACANCY_UNUSED : STORE_VACANCY_NONE);
}

/* `member` is NULL for a subscriber, and if the chat has been lost. */
static void report(store_fsm *fsm, const Mesh__Marks *request, const store_chat *chat, const store_member *member)
{
    Mesh__Handover result = MESH__HANDOVER__INIT;
    result.erasure = request->handover->erasure;
    result.has_joined = member != NULL && !store_member_is_erased(member);
    if (member != NULL && !(result.has_joined && store_chat_is_open(chat))) {
        result.end_seq = mesh_min(store_member_end(member, member->erased_seq), member->erased_seq);
    }
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = request->user;
    marks.chat = request->to;
    marks.handover = &result;
    store_notice_enqueue(fsm, &marks);
}

/* A user who has blocked the peer since before the chat's first entry has no row for it. The chat therefore gets no
 * other notice, and treats the peer's next message like a stranger's first. */
static void lift_block(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks)
{
    store_member *member = chat != NULL ? store_chat_record(chat, marks->user) : NULL;
    if (member != NULL && member->n_spans == 0 && marks->block > member->block) {
        member->left = true;
        set_vacancy(fsm, chat, member, STORE_VACANCY_CLAIMED);
    }
    store_direct_chat_apply_notice(fsm, chat, marks);
}

void store_vacancy_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    const Mesh__Handover *handover = marks->handover;
    store_chat *chat;
    const mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    chat = err == MESH_OK ? chat : NULL;
    if (marks->block != 0) {
        lift_block(fsm, chat, marks);
        return;
    }
    store_member *member = chat != NULL ? store_chat_member(chat, marks->user) : NULL;
    if (handover->has_owner) {
        if (member != NULL && member->vacancy == STORE_VACANCY_UNUSED && member->erasure <= handover->erasure) {
            set_vacancy(fsm, chat, member, STORE_VACANCY_CLAIMED);
        }
        return;
    }
    if (member != NULL && member->erasure < handover->erasure) {
        vacate(fsm, chat, member, handover->erasure);
    }
    report(fsm, marks, chat, member);
}
