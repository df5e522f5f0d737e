/* Sends notices, the one-way updates between chats and users (see notice.h). Queued notices move to the outbox at the
 * end of the Raft log entry (store/apply/notice_dispatch.c), and are delivered like messages. */
#include "store/apply/notice/notice.h"

#include <string.h>

#include "mesh/base/array.h"
#include "store/apply/model/metrics.h"

bool store_notice_budget_spent(const store_fsm *fsm)
{
    return fsm->entry.notice_work >= STORE_NOTICE_WORK || fsm->entry.notice_bytes >= STORE_NOTICE_BYTES;
}

void store_notice_count_row(store_fsm *fsm, size_t bytes)
{
    fsm->entry.notice_work += STORE_WORK_LOOKUP + bytes / STORE_WORK_BYTES;
}

void store_notice_send(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (fsm->error == MESH_OK && store_fsm_owns_id(fsm, marks->to) && !fsm->entry.notices_via_outbox) {
        fsm->apply_notice(fsm, marks);
    } else if (fsm->error == MESH_OK) {
        store_notice_enqueue(fsm, marks);
    }
}

void store_notice_enqueue(store_fsm *fsm, const Mesh__Marks *marks)
{
    MESH_ARRAY_GROW(fsm->notices, fsm->entry.n_notices, fsm->cap_notices, 64);
    Mesh__Marks *copy = mesh_arena_alloc(fsm->arena, sizeof *copy);
    *copy = *marks;
    copy->to = mesh_arena_strdup(fsm->arena, marks->to);
    copy->chat = mesh_arena_strdup(fsm->arena, marks->chat);
    copy->user = mesh_arena_strdup(fsm->arena, marks->user);
    copy->name = mesh_arena_strdup(fsm->arena, marks->name);
    copy->person = mesh_arena_strdup(fsm->arena, marks->person);
    if (marks->author[0] != '\0') {
        copy->author = mesh_arena_strdup(fsm->arena, marks->author);
    }
    if (marks->sweep != NULL) {
        copy->sweep = mesh_arena_alloc(fsm->arena, sizeof *copy->sweep);
        *copy->sweep = *marks->sweep;
        copy->sweep->after = mesh_arena_strdup(fsm->arena, marks->sweep->after);
        copy->sweep->name = mesh_arena_strdup(fsm->arena, marks->sweep->name);
    }
    if (marks->claim != NULL) {
        copy->claim = mesh_arena_alloc(fsm->arena, sizeof *copy->claim);
        *copy->claim = *marks->claim;
        copy->claim->user = mesh_arena_strdup(fsm->arena, marks->claim->user);
        copy->claim->device = mesh_arena_strdup(fsm->arena, marks->claim->device);
    }
    if (marks->erasing != NULL) {
        copy->erasing = mesh_arena_alloc(fsm->arena, sizeof *copy->erasing);
        *copy->erasing = *marks->erasing;
        copy->erasing->by = mesh_arena_strdup(fsm->arena, marks->erasing->by);
        copy->erasing->after = mesh_arena_strdup(fsm->arena, marks->erasing->after);
        if (marks->erasing->forwards != NULL) {
            copy->erasing->forwards = mesh_arena_alloc(fsm->arena, sizeof *copy->erasing->forwards);
            *copy->erasing->forwards = *marks->erasing->forwards;
        }
    }
    if (marks->forward != NULL) {
        copy->forward = mesh_arena_alloc(fsm->arena, sizeof *copy->forward);
        *copy->forward = *marks->forward;
    }
    if (marks->cleanup != NULL) {
        copy->cleanup = mesh_arena_alloc(fsm->arena, sizeof *copy->cleanup);
        *copy->cleanup = *marks->cleanup;
        copy->cleanup->by = mesh_arena_strdup(fsm->arena, marks->cleanup->by);
        copy->cleanup->after = mesh_arena_strdup(fsm->arena, marks->cleanup->after);
    }
    if (marks->channel_notice != NULL) {
        copy->channel_notice = mesh_arena_alloc(fsm->arena, sizeof *copy->channel_notice);
        *copy->channel_notice = *marks->channel_notice;
        copy->channel_notice->name = mesh_arena_strdup(fsm->arena, marks->channel_notice->name);
        copy->channel_notice->adder_chat = mesh_arena_strdup(fsm->arena, marks->channel_notice->adder_chat);
    }
    if (marks->thread_state != NULL) {
        copy->thread_state = mesh_arena_alloc(fsm->arena, sizeof *copy->thread_state);
        *copy->thread_state = *marks->thread_state;
    }
    if (marks->thread_request != NULL) {
        copy->thread_request = mesh_arena_alloc(fsm->arena, sizeof *copy->thread_request);
        *copy->thread_request = *marks->thread_request;
    }
    if (marks->overdue != NULL) {
        copy->overdue = mesh_arena_alloc(fsm->arena, sizeof *copy->overdue);
        *copy->overdue = *marks->overdue;
    }
    if (marks->earlier_posts != NULL) {
        copy->earlier_posts = mesh_arena_alloc(fsm->arena, sizeof *copy->earlier_posts);
        *copy->earlier_posts = *marks->earlier_posts;
    }
    if (marks->former_step != NULL) {
        copy->former_step = mesh_arena_alloc(fsm->arena, sizeof *copy->former_step);
        *copy->former_step = *marks->former_step;
        copy->former_step->after = mesh_arena_strdup(fsm->arena, marks->former_step->after);
    }
    if (marks->announcements.len > 0) {
        uint8_t *list = mesh_arena_alloc(fsm->arena, marks->announcements.len);
        copy->announcements.data = memcpy(list, marks->announcements.data, marks->announcements.len);
    }
    fsm->notices[fsm->entry.n_notices++] = copy;
    fsm->entry.notice_bytes += mesh_wire_size(copy);
    store_fsm_expect_work(fsm, STORE_WORK_NOTICE);
    mesh_stats_add(fsm->stats, STORE_M_MARKS_OWED, 1);
}
