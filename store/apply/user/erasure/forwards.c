/* Keeps the index of the forwards of a user's messages, and sends the user's erasure to their chats. */
#include "store/apply/user/erasure/forwards.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/user/erasure/erase.h"

bool store_forwards_need_notice(const store_fsm *fsm, const Mesh__Entry *message)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && message->forwarded != NULL;
}

void store_forwards_notify(store_fsm *fsm, char *chat, uint64_t seq, const Mesh__Forwarded *origin)
{
    Mesh__ForwardNotice notice = MESH__FORWARD_NOTICE__INIT;
    notice.seq = seq;
    /* The ts_ms of an imported message can precede an erasure that came before its import. */
    notice.origin_ms = origin->origin_id != 0 ? store_trusted_time_of_id(origin->origin_id) : origin->ts_ms;
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = origin->sender;
    marks.chat = chat;
    marks.forward = &notice;
    store_notice_enqueue(fsm, &marks);
}

static bool has_origin_row(const store_fsm *fsm, const Mesh__Entry *message)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2_1 && message->forwarded != NULL;
}

void store_forwards_record(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message)
{
    store_forwards_notify(fsm, message->chat, message->seq, message->forwarded);
    if (has_origin_row(fsm, message)) {
        Mesh__Forwarded row = MESH__FORWARDED__INIT;
        row.sender = message->forwarded->sender;
        row.ts_ms = message->forwarded->ts_ms;
        row.origin_id = message->forwarded->origin_id;
        store_key key;
        store_key_forward_origin(&key, chat->slot, chat->id, message->seq);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

void store_forwards_forget(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message)
{
    if (has_origin_row(fsm, message)) {
        store_key key;
        store_key_forward_origin(&key, chat->slot, chat->id, message->seq);
        store_rows_remove(fsm->rows, &key);
    }
}

/* A recovery of the chat's shard can undo a visit, and the next erasure must then find the chat again. */
static bool keeps_rows(const store_fsm *fsm)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2_1;
}

/* A missing row is returned empty. */
static Store__ForwardsRow load(store_fsm *fsm, const store_key *key)
{
    Store__ForwardsRow row = STORE__FORWARDS_ROW__INIT;
    if (store_rows_fill(fsm->rows, key, false, fsm->arena, &row.base) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return row;
}

/* The chat reports the end of the visit, unless row->erase is 0. */
static void visit(store_fsm *fsm, const store_user *user, char *chat, const Store__ForwardsRow *row)
{
    Mesh__ForwardRange range = MESH__FORWARD_RANGE__INIT;
    range.first_seq = row->first_seq;
    range.last_seq = row->last_seq;
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    erasing.number = row->erase;
    erasing.forwards = &range;
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat;
    marks.user = user->id;
    marks.erasing = &erasing;
    store_notice_enqueue(fsm, &marks);
}

/* Returns true if the forward's text is erased, and the erasure may not read its row any more. */
static bool is_late(const store_erasing *erasing, const Mesh__ForwardNotice *notice)
{
    if (erasing == NULL || erasing->phase == STORE_ERASE_IN_CONTACTS || erasing->phase == STORE_ERASE_IN_CHATS) {
        return false;
    }
    return notice->origin_ms <= erasing->number;
}

void store_forwards_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    const uint64_t seq = marks->forward->seq;
    if (is_late(user->erasing, marks->forward)) {
        visit(fsm, user, marks->chat, &(Store__ForwardsRow){ .first_seq = seq, .last_seq = seq });
        if (!keeps_rows(fsm)) {
            return;
        }
    }
    store_key key;
    store_key_forwards(&key, user->slot, user->id, marks->chat);
    Store__ForwardsRow row = load(fsm, &key);
    row.first_seq = row.first_seq != 0 ? mesh_min(row.first_seq, seq) : seq;
    row.last_seq = mesh_max(row.last_seq, seq);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

/* Counts the chat as unfinished. Its total already has a chat of the user's own list. */
static void count_visit(store_fsm *fsm, store_user *user, const char *chat)
{
    Store__UserChatRow own;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, false, &own) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    user->erasing->chats += own.erase != user->erasing->number ? 1 : 0;
    user->erasing->unfinished_chats++;
}

bool store_forwards_erase_step(store_fsm *fsm, store_user *user)
{
    store_erasing *erasing = user->erasing;
    if (erasing->unfinished_chats > 0) {
        return false;
    }
    store_key prefix, key;
    store_key_forwards(&prefix, user->slot, user->id, "");
    store_key_forwards(&key, user->slot, user->id, erasing->after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&key));
    while (store_scan_next(&scan) && erasing->unfinished_chats < STORE_ERASE_CHATS && fsm->error == MESH_OK) {
        const mesh_slice chat = store_key_rest(scan.key, &prefix);
        memcpy(erasing->after, chat.data, chat.size);
        erasing->after[chat.size] = '\0';
        store_key_from(&key, scan.key);
        Store__ForwardsRow row = load(fsm, &key);
        row.erase = erasing->number;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
        count_visit(fsm, user, erasing->after);
        visit(fsm, user, erasing->after, &row);
    }
    store_fsm_close_scan(fsm, &scan);
    return erasing->unfinished_chats == 0;
}

void store_forwards_apply_report(store_fsm *fsm, store_user *user, const Mesh__Marks *report)
{
    store_key key;
    store_key_forwards(&key, user->slot, user->id, report->chat);
    Store__ForwardsRow row = load(fsm, &key);
    if (row.erase != user->erasing->number) {
        return;
    }
    const Mesh__ForwardRange *visited = report->erasing->forwards;
    const bool has_grown = row.first_seq != visited->first_seq || row.last_seq != visited->last_seq;
    if (!has_grown && !keeps_rows(fsm)) {
        store_rows_remove(fsm->rows, &key);
    } else {
        row.erase = 0; /* so that a repeated report has no effect */
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
    user->erasing->unfinished_chats -= user->erasing->unfinished_chats > 0 ? 1 : 0;
    store_user_save(user, fsm->rows);
}
