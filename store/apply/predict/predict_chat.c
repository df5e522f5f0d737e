/* Mirrors the handlers in store/apply/chat/ and store/apply/channel/. */
#include "store/apply/predict/predict_chat.h"

#include "mesh/base/num.h"
#include "store/apply/channel/notice_queue.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/cold/cold_pack.h"
#include "store/apply/predict/predict_member.h"
#include "store/apply/search/search_index.h"
#include "store/kv/id_time.h"

#define NEW_ID_MS 5000

/* A filter cannot rule out an ID that is older than one in its table file (docs/internals/table-files.md). */
static bool is_old(const store_fsm *fsm, const char *client_msg_id)
{
    const uint64_t ms = store_id_time_ms(client_msg_id);
    return ms != 0 && ms + NEW_ID_MS < fsm->stamp;
}

/* The lookup of a new request's ID finds nothing, which the table files' filters answer from memory if the chat is in
 * use. Waiting for a thread would delay every message of an online user. */
static void dedupe(store_prediction *p, const char *id, const char *user, const char *client_msg_id)
{
    mesh_slot slot;
    store_key key;
    if (!store_prediction_owns(p, id, &slot) || !store_prediction_fits(user) || !mesh_id_valid(client_msg_id)) {
        return;
    }
    const store_chat *chat = store_chats_cached(p->fsm->chats, id);
    if (chat == NULL || is_old(p->fsm, client_msg_id)) {
        store_key_dedupe(&key, slot, id, user, client_msg_id);
        store_prediction_row(p, &key);
    }
    if (chat != NULL && store_cold_ids_key(&key, p->fsm, chat, user, client_msg_id)) {
        store_prediction_row(p, &key);
    }
}

static void notice_queue(store_prediction *p, const store_chat *chat)
{
    if (chat->channel) {
        store_key key;
        store_key_waiting(&key, chat->slot, chat->id, 0);
        store_prediction_row(p, &key);
    }
}

/* A message that is about to change, with its reactions and its block of the search index. */
static const Mesh__Entry *target(store_prediction *p, const store_chat *chat, uint64_t seq, const char *user)
{
    store_key key;
    const Mesh__Entry *entry = store_prediction_entry(p, chat, seq);
    if (entry != NULL && entry->noted) {
        store_key_note(&key, chat->slot, chat->id, seq);
        store_prediction_row(p, &key);
    }
    if (entry != NULL && entry->noted && store_prediction_fits(user)) {
        store_key_own_note(&key, chat->slot, chat->id, seq, user);
        store_prediction_row(p, &key);
    }
    return entry;
}

/* The references of this shard's inboxes to a message that a new entry quotes or changes. */
static void copy_of(store_prediction *p, const store_chat *chat, uint64_t seq)
{
    if (seq != 0 && p->fsm->has_copies) {
        store_key key;
        store_key_copy(&key, chat->slot, chat->id, seq);
        store_prediction_row(p, &key);
    }
}

static void search_filter(store_prediction *p, const store_chat *chat, uint64_t seq)
{
    if (seq != 0 && store_search_index_covers(chat, store_search_index_block_of(seq))) {
        store_key key;
        store_key_search_filter(&key, chat->slot, chat->id, store_search_index_block_of(seq));
        store_prediction_row(p, &key);
        if (seq <= chat->packed_seq) {
            store_key_cold_block(&key, chat->slot, chat->id, store_cold_pack_number(seq));
            store_prediction_scan(p, &key, STORE_KV_BACKWARD, 1);
        }
    }
}

/* ---- threads ---- */

static void thread_member(store_prediction *p, const store_chat *chat, const char *user)
{
    if (store_prediction_fits(user)) {
        store_key key;
        store_key_thread_member(&key, chat->slot, chat->id, user);
        store_prediction_row(p, &key);
    }
}

void store_predict_chat_followers(store_prediction *p, const store_chat *chat, uint64_t root, const char *user)
{
    store_key key;
    store_key_followers(&key, chat->slot, chat->id, root);
    const Store__FollowersRow *row = store_prediction_load(p, &key, &store__followers_row__descriptor);
    for (size_t i = 0; row != NULL && i < row->n_followers; i++) {
        thread_member(p, chat, row->followers[i]->user);
    }
    thread_member(p, chat, user);
}

static void new_follower(store_prediction *p, const store_chat *chat, const char *user)
{
    thread_member(p, chat, user);
    store_predict_member_access(p, chat, user);
}

/* The thread that starts with `message` at `seq`, or that has it as a reply. Returns its root, if that is warm. */
static const Mesh__Entry *thread_of(store_prediction *p, const store_chat *chat, const Mesh__Entry *message,
                                    uint64_t seq, const char *user)
{
    const uint64_t root = message->thread != 0 ? message->thread : seq;
    const Mesh__Entry *first = root == seq ? message : target(p, chat, root, "");
    store_predict_chat_followers(p, chat, root, user);
    store_key key;
    store_key_active_threads(&key, chat->slot, chat->id);
    store_prediction_row(p, &key);
    if (first != NULL) {
        new_follower(p, chat, first->sender);
    }
    return first;
}

void store_predict_chat_thread(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__ThreadRequest *request = msg->thread_request;
    const store_chat *chat = store_prediction_chat(p, msg->key);
    const Mesh__Entry *message = chat != NULL ? target(p, chat, request->thread, request->user) : NULL;
    if (message != NULL) {
        thread_of(p, chat, message, request->thread, request->user);
    }
}

/* ---- entries ---- */

void store_predict_chat_subject(store_prediction *p, const Mesh__Msg *msg, const char *user)
{
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat == NULL) {
        return;
    }
    store_predict_member_access(p, chat, user);
    for (size_t i = 0; i < msg->n_targets; i++) {
        if (msg->targets[i]->seq < chat->head_seq) {
            store_prediction_entries(p, chat, msg->targets[i]->seq, 1);
        }
    }
}

void store_predict_chat_entry(store_prediction *p, const Mesh__Msg *msg)
{
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat == NULL) {
        return;
    }
    for (size_t i = 0; i < chat->n_members; i++) {
        if (store_member_present(chat->members[i])) {
            store_predict_member_position(p, chat->members[i]->user, chat->id);
        }
    }
    notice_queue(p, chat);
}

void store_predict_chat_entry_and_former(store_prediction *p, const Mesh__Msg *msg)
{
    store_predict_chat_entry(p, msg);
    store_predict_member_former(p, msg->key, "");
}

static void mentions(store_prediction *p, const store_chat *chat, char *const *users, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        store_predict_member_access(p, chat, users[i]);
        store_predict_member_state(p, users[i], chat->id);
    }
}

/* The cold blocks that store_recreate_would_overwrite looks for. Call it if store_prediction_chat has returned NULL. */
static void new_chat(store_prediction *p, const char *id)
{
    mesh_slot slot;
    store_key key;
    if (p->is_incomplete || !store_prediction_owns(p, id, &slot)) {
        return;
    }
    store_key_cold_eras(&key, slot);
    if (store_prediction_load(p, &key, &store__cold_eras_row__descriptor) != NULL) {
        store_key_cold_block(&key, slot, id, UINT64_MAX);
        store_prediction_scan(p, &key, STORE_KV_BACKWARD, 1);
    }
}

void store_predict_chat_send(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Send *send = msg->send;
    dedupe(p, msg->key, send->user, send->client_msg_id);
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat == NULL) { /* the message may create a direct chat */
        new_chat(p, msg->key);
        store_predict_member_state(p, send->user, msg->key);
        store_predict_member_state(p, send->peer, msg->key);
        return;
    }
    store_predict_chat_entry(p, msg);
    store_predict_member_author(p, send->user, chat->id);
    mentions(p, chat, send->mentions, send->n_mentions);
    if (send->forwarded != NULL) {
        store_predict_member_forward(p, send->forwarded->sender, chat->id);
    }
    copy_of(p, chat, send->reply_to);
    const Mesh__Entry *quoted = target(p, chat, send->reply_to, "");
    if (quoted != NULL) {
        const Mesh__Entry *root = thread_of(p, chat, quoted, send->reply_to, send->user);
        new_follower(p, chat, quoted->sender);
        for (size_t i = 0; root != NULL && i < root->n_mentions; i++) {
            new_follower(p, chat, root->mentions[i]);
        }
        for (size_t i = 0; i < send->n_mentions; i++) {
            thread_member(p, chat, send->mentions[i]);
        }
    }
}

void store_predict_chat_change(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Change *change = msg->change;
    dedupe(p, msg->key, change->user, change->client_msg_id);
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat == NULL) {
        return;
    }
    store_predict_chat_entry(p, msg);
    mentions(p, chat, change->mentions, change->n_mentions);
    store_predict_member_author(p, change->user, chat->id);
    copy_of(p, chat, change->seq);
    const Mesh__Entry *message = target(p, chat, change->seq, change->user);
    if (message == NULL) {
        return;
    }
    search_filter(p, chat, change->seq);
    if (chat->channel && message->poll != NULL) {
        store_predict_member_state(p, change->user, chat->id);
    }
    if (message->thread != 0) {
        thread_of(p, chat, message, change->seq, "");
    }
}

void store_predict_chat_due(store_prediction *p, const Mesh__Msg *msg)
{
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat != NULL && target(p, chat, msg->due->seq, "") != NULL) {
        store_predict_chat_entry(p, msg);
        search_filter(p, chat, msg->due->seq);
    }
}

void store_predict_chat_read(store_prediction *p, const Mesh__Msg *msg)
{
    store_predict_member_receipt(p, msg->key, msg->read->user, msg->read->seq, true);
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat != NULL) {
        notice_queue(p, chat);
    }
}

void store_predict_chat_clear(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__ChatClear *clear = msg->chat_clear;
    store_predict_member_state(p, clear->user, msg->key);
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat == NULL) {
        return;
    }
    store_predict_member_access(p, chat, clear->user);
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, clear->seq);
    store_prediction_row(p, &key);
    store_key_thread_member(&key, chat->slot, chat->id, clear->user);
    store_prediction_row(p, &key);
}

/* ---- members ---- */

static void newcomers(store_prediction *p, const char *chat, char *const *users, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        store_predict_member_state(p, users[i], chat);
    }
}

void store_predict_chat_create(store_prediction *p, const Mesh__Msg *msg)
{
    if (store_prediction_chat(p, msg->key) == NULL) {
        new_chat(p, msg->key);
    }
    newcomers(p, msg->key, &msg->chat_create->user, 1);
    newcomers(p, msg->key, msg->chat_create->members, msg->chat_create->n_members);
}

void store_predict_chat_edit(store_prediction *p, const Mesh__Msg *msg)
{
    store_predict_chat_entry(p, msg);
    newcomers(p, msg->key, msg->chat_edit->members, msg->chat_edit->n_members);
    const store_chat *chat =
        msg->chat_edit->op == MESH__EDIT_OP__EDIT_REMOVE ? store_prediction_chat(p, msg->key) : NULL;
    if (chat != NULL) {
        store_key key;
        store_key_invites(&key, chat->slot, chat->id);
        store_prediction_row(p, &key);
    }
}

void store_predict_chat_join(store_prediction *p, const Mesh__Msg *msg)
{
    store_predict_chat_entry(p, msg);
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat != NULL) {
        store_predict_member_link(p, chat, msg->chat_join);
    }
}

/* ---- channel notices ---- */

static void waiting_subscribers(store_prediction *p, const store_chat *chat, uint64_t taken, uint64_t n)
{
    store_key key;
    store_key_waiting(&key, chat->slot, chat->id, taken + 1);
    if (n == 0 || !store_prediction_await(p, store_prediction_rows(p, &key, n))) {
        return;
    }
    for (uint64_t i = 1; i <= n; i++) {
        store_key_waiting(&key, chat->slot, chat->id, taken + i);
        const Store__WaitingRow *row = store_prediction_read(p, &key, &store__waiting_row__descriptor);
        if (row != NULL) {
            store_predict_member_access(p, chat, row->user);
        }
    }
}

void store_predict_chat_pass(store_prediction *p, const Mesh__Msg *msg)
{
    const uint32_t limit = msg->channel_pass->limit;
    const store_chat *chat = store_prediction_chat(p, msg->key);
    if (chat == NULL) {
        return;
    }
    store_key key;
    store_key_waiting(&key, chat->slot, chat->id, 0);
    const Store__NoticeQueueRow *queue = store_prediction_load(p, &key, &store__notice_queue_row__descriptor);
    if (queue == NULL) {
        return;
    }
    if (queue->post_seq != 0) {
        store_prediction_entries(p, chat, queue->post_seq, 1);
    }
    if (queue->scan) {
        store_predict_member_subscribers(p, chat, queue->scan_after, limit);
        return;
    }
    waiting_subscribers(p, chat, queue->taken, mesh_min(queue->added - queue->taken, limit));
    if (store_notice_queue_visits(queue) || queue->removed_count > 0 || queue->update_due) {
        store_predict_member_subscribers(p, chat, queue->recount_after, limit);
    }
}
