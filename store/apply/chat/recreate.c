/* Decides whether a deleted chat can start again, and resets it. */
#include "store/apply/chat/recreate.h"

#include <string.h>

#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/channel/notice_queue.h"
#include "store/apply/chat/delete_chat.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/tenant/tenant_rows.h"

static bool may_be_deleted(const store_fsm *fsm, const char *id)
{
    const store_chat *chat = store_chats_cached(fsm->chats, id);
    return chat == NULL || chat->deleted;
}

static bool depends_on_policy(const store_fsm *fsm, const Mesh__Msg *msg, bool posts)
{
    if (posts || (msg->body_case == MESH__MSG__BODY_SEND_PAST && fsm->level >= STORE_GROUP_LEVEL_V1_1)) {
        return mesh_id_is_direct(msg->key) && may_be_deleted(fsm, msg->key);
    }
    switch (msg->body_case) {
    case MESH__MSG__BODY_CHAT_CREATE:
        return mesh_id_is_direct(msg->key) || msg->chat_create->chosen_id;
    case MESH__MSG__BODY_CHAT_DELETE:
        return strncmp(mesh_qid_bare(msg->key), "g:", 2) != 0; /* only a retry could generate the same group ID */
    default:
        return false;
    }
}

bool store_recreate_is_wanted(const store_fsm *fsm, const Mesh__Msg *msg, bool posts)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1 && depends_on_policy(fsm, msg, posts) &&
           store_tenant_rows_policy(fsm, msg->key, MESH_TENANT_RECREATE_CHATS) != 0;
}

bool store_recreate_is_allowed(const store_fsm *fsm, const Mesh__Msg *msg)
{
    return msg->recreate && fsm->level >= STORE_GROUP_LEVEL_V1;
}

bool store_recreate_check(store_fsm *fsm, store_chat *chat, const Mesh__ChatCreate *create, Mesh__Msg *answer)
{
    if (store_entry_dedupe_deleted(fsm, chat->id, create->user, create->client_msg_id) != 0) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_OLD_ID);
        return false;
    }
    if (create->channel && chat->epoch != 0) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_WAS_ENCRYPTED);
        return false;
    }
    if (chat->n_members + create->n_members >= STORE_MEMBER_ROWS_MAX) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_TOO_MANY_MEMBERS);
        return false;
    }
    if (chat->purged) {
        return true;
    }
    /* A deletion below feature level 10 has not recorded its end, so repeat its steps once. */
    if (chat->deleted_seq == 0 && !store_notice_budget_spent(fsm)) {
        chat->deleted_seq = chat->head_seq;
        store_delete_chat_restart(fsm, chat);
    }
    store_entry_respond_detail(fsm->arena, answer, FAULT_BUSY, FAULT_DETAIL_DELETING);
    return false;
}

/* Inboxes and edges may remember the counters of a deleted channel. Continuing far above them makes the inboxes accept
 * new notices, and makes the edges check all viewers again. */
static void skip_channel_counters(store_fsm *fsm, store_chat *chat)
{
    Store__NoticeQueueRow queue = STORE__NOTICE_QUEUE_ROW__INIT;
    queue.roster_version = chat->removals = store_entry_next_id(fsm);
    store_notice_queue_save(fsm, chat, &queue);
}

void store_recreate_open(store_fsm *fsm, store_chat *chat, const Mesh__ChatCreate *create)
{
    Mesh__HistoryRule history = chat->epoch != 0 ? chat->history : create->history;
    store_chat_reset(chat, history, create->name, create->user, fsm->stamp);
    chat->deleted_seq = chat->head_seq;
    store_epoch_advance(fsm, chat);
    if (store_chat_is_open(chat)) {
        skip_channel_counters(fsm, chat);
    }
}

/* Most slots have never offloaded. A lookup shows that, and costs less than a scan of an empty table, which has to skip
 * the tombstones of the tables beside it. */
static mesh_err find_last_cold_block(store_fsm *fsm, mesh_slot slot, const char *chat, uint64_t *number_p)
{
    store_key key;
    mesh_slice eras;
    store_key_cold_eras(&key, slot);
    const mesh_err err = store_rows_get(fsm->rows, &key, false, &eras);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    store_key_cold_blocks(&key, slot, chat);
    return store_scan_last_number(fsm->kv, &key, number_p);
}

bool store_recreate_would_overwrite(store_fsm *fsm, const char *chat)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2 || store_chats_cached(fsm->chats, chat) != NULL) {
        return false;
    }
    const mesh_slot slot = mesh_id_slot(fsm->hash_key, chat);
    store_key entries;
    uint64_t last = 0;
    store_key_entries(&entries, slot, chat);
    mesh_err err = store_scan_last_number(fsm->kv, &entries, &last);
    if (err == MESH_OK && last == 0) {
        err = find_last_cold_block(fsm, slot, chat, &last);
    }
    if (err != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (last != 0) {
        mesh_log(MESH_ERROR, "chat_row_missing", "shard=%u chat=%s next=%s", fsm->shard, chat,
                 "the chat keeps its messages, but rejects requests; see docs/operations/integrity.md");
    }
    return err != MESH_OK || last != 0;
}
