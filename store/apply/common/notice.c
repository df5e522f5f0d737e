/* store/apply/common/notice.c: brings marks to whoever must know them. An addressee of this shard takes them in the
 * same log entry. To the others this log entry owes them: at its end they become items of the outbox, which delivers
 * them like messages. The handler for marks that come from other shards is here, too; store/apply/user/apply_inbox.c
 * calls it. */
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/num.h"
#include "store/apply/common/notice.h"
#include "store/apply/model/metrics.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/erase.h"
#include "store/apply/user/push.h"

bool store_marks_full(const store_fsm *fsm)
{
    return fsm->marks_work >= STORE_MARKS_WORK || fsm->marks_bytes >= STORE_MARKS_BYTES;
}

static void take(store_fsm *fsm, const Mesh__Marks *marks)
{
    fsm->marks_work++;
    if (marks->claim != NULL) {
        store_push_claimed(fsm, marks);
    } else if (marks->erasing != NULL) {
        store_erase_take(fsm, marks);
    } else if (marks->user[0] != '\0') {
        store_marks_take_chat(fsm, marks);
    } else {
        store_marks_take_user(fsm, marks);
    }
}

void store_marks_give(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (fsm->error == MESH_OK && store_fsm_owns_id(fsm, marks->to)) {
        take(fsm, marks);
    } else if (fsm->error == MESH_OK) {
        store_marks_owe(fsm, marks);
    }
}

void store_marks_owe(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (fsm->n_marks == fsm->cap_marks) {
        fsm->cap_marks = fsm->cap_marks == 0 ? 64 : 2 * fsm->cap_marks;
        fsm->marks = mesh_realloc(fsm->marks, fsm->cap_marks * sizeof *fsm->marks);
    }
    Mesh__Marks *copy = mesh_arena_alloc(fsm->arena, sizeof *copy);
    *copy = *marks;
    copy->to = mesh_arena_strdup(fsm->arena, marks->to);
    copy->chat = mesh_arena_strdup(fsm->arena, marks->chat);
    copy->user = mesh_arena_strdup(fsm->arena, marks->user);
    copy->name = mesh_arena_strdup(fsm->arena, marks->name);
    copy->person = mesh_arena_strdup(fsm->arena, marks->person);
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
    }
    fsm->marks[fsm->n_marks++] = copy;
    fsm->marks_bytes += mesh_wire_size(copy);
    mesh_stats_add(fsm->stats, STORE_M_MARKS_OWED, 1);
}

/* Take what was to be owed, and is for this shard after all. The rest of a sweep or of an erasing waits for the next
 * log entry, news that came too early wait for what they are about, and a block comes back by way of the router of who
 * is blocked. */
static void take_own(store_fsm *fsm)
{
    size_t kept = 0;
    for (size_t i = 0; i < fsm->n_marks && fsm->error == MESH_OK; i++) { /* taking one may add some */
        Mesh__Marks *marks = fsm->marks[i];
        if (marks->sweep == NULL && marks->erasing == NULL && marks->person[0] == '\0' &&
            store_fsm_owns_id(fsm, marks->to) && !store_people_left_early(fsm, marks)) {
            take(fsm, marks);
        } else {
            fsm->marks[kept++] = marks;
        }
    }
    fsm->n_marks = kept;
}

void store_marks_settle(store_fsm *fsm)
{
    take_own(fsm);
    for (size_t at = 0; at < fsm->n_marks; at += STORE_MARKS_ONE) {
        Mesh__Entry *entry = mesh_arena_alloc(fsm->arena, sizeof *entry);
        mesh__entry__init(entry);
        entry->n_marks = mesh_min(fsm->n_marks - at, STORE_MARKS_ONE);
        entry->marks = mesh_arena_alloc(fsm->arena, entry->n_marks * sizeof *entry->marks);
        memcpy(entry->marks, fsm->marks + at, entry->n_marks * sizeof *entry->marks);
        entry->chat = entry->marks[0]->to; /* routers want a valid id there */
        entry->ts_ms = fsm->stamp;
        store_fsm_owe(fsm, entry);
    }
    fsm->n_marks = 0;
}

/* ---- from other shards ---- */

/* A recipient for each mark. No epoch is compared: marks may come by any router, because nobody's sessions depend on
 * it. The answer is "there already", so that the router looks for no new inbox entry. */
void store_apply_marks(store_fsm *fsm, const Mesh__Append *append, Mesh__Appended *appended)
{
    for (size_t i = 0; i < append->n_users && fsm->error == MESH_OK; i++) {
        const Mesh__Marks *marks = append->entry->marks[i];
        mesh_slot slot = mesh_id_slot(fsm->hash_key, marks->to);
        Mesh__AppendResult *result = appended->results[i];
        bool takes = store_fsm_owns(fsm, slot) && !store_marks_full(fsm) && !store_people_left_early(fsm, marks);
        result->era = fsm->eras[slot];
        result->state = takes ? MESH__APPEND_STATE__APPEND_DUP : MESH__APPEND_STATE__APPEND_REFUSED;
        if (takes) {
            take(fsm, marks);
        }
    }
}
