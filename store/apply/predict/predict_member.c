/* Mirrors store/apply/user/apply_inbox.c for positions, and store/apply/chat/receipts_chat.c for receipts. */
#include "store/apply/predict/predict_member.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/access/link_floor.h"
#include "store/apply/chat/former_notices.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"

/* ---- on the user's shard ---- */

static void counts_of(store_prediction *p, const store_user *user, const char *chat)
{
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat);
    store_prediction_row(p, &key);
    store_key_state(&key, user->slot, user->id, chat);
    store_prediction_row(p, &key);
}

/* A change of a chat that is not open takes it out of the totals, and may put the oldest open chat back. */
static void totals(store_prediction *p, const store_user *user, const char *chat)
{
    store_key key;
    store_key_totals(&key, user->slot, user->id);
    const Store__TotalsRow *sums = store_prediction_load(p, &key, &store__totals_row__descriptor);
    if (sums == NULL) {
        return;
    }
    for (size_t i = 0; i < sums->n_open; i++) {
        if (strcmp(sums->open[i], chat) == 0) {
            return;
        }
    }
    counts_of(p, user, chat);
    if (sums->n_open >= store_fsm_totals_limits.open_chats && store_prediction_fits(sums->open[0])) {
        counts_of(p, user, sums->open[0]);
    }
}

/* The leader reads these rows soon after the entry is applied, to decide on a push notification. */
static void push_rows(store_prediction *p, const store_user *user, const char *chat)
{
    store_key key;
    store_key_devices(&key, user->slot, user->id);
    store_prediction_prefix(p, &key);
    store_key_target(&key, user->slot, user->id, "");
    store_prediction_prefix(p, &key);
    store_key_push_result(&key, user->slot, user->id, UINT64_MAX);
    store_prediction_scan(p, &key, STORE_KV_BACKWARD, 1);
    store_key_state(&key, user->slot, user->id, STORE_STATE_SETTINGS);
    store_prediction_row(p, &key);
    counts_of(p, user, chat);
}

void store_predict_member_feed_head(store_prediction *p, mesh_slot slot, const char *id)
{
    const store_user *user = store_users_cached(p->fsm->users, id);
    if (user == NULL || !user->state_known) {
        store_key key;
        store_key_change(&key, slot, id, UINT64_MAX);
        store_prediction_scan(p, &key, STORE_KV_BACKWARD, 1);
    }
}

void store_predict_member_block(store_prediction *p, const store_user *user)
{
    if (user->blocked_ever > 0 && p->author != NULL && p->author[0] != '\0' && store_prediction_fits(p->author)) {
        store_key key;
        store_predict_member_feed_head(p, user->slot, user->id);
        store_state_feed_user_key(&key, user->slot, user->id, STORE_STATE_PERSON, p->author);
        store_prediction_row(p, &key);
    }
}

typedef enum state_use { STATE_IF_MARKED, STATE_IF_UNANSWERED, STATE_ALWAYS } state_use;

/* An entry changes the chat's state if the chat is archived, has mentions or was left, or if the entry accepts a
 * message request. */
static bool needs_state(store_prediction *p, const store_key *key, state_use use)
{
    const Store__UserChatRow *row = store_prediction_load(p, key, &store__user_chat_row__descriptor);
    return row != NULL && (row->archived || store_mentions_count(row) > 0 || row->standing == STORE_STANDING_LEFT ||
                           (use == STATE_IF_UNANSWERED && row->standing != STORE_STANDING_ANSWERED));
}

static void position(store_prediction *p, const char *id, const char *chat, state_use use)
{
    mesh_slot slot;
    store_key key;
    if (!store_prediction_owns(p, id, &slot) || !store_prediction_fits(chat)) {
        return;
    }
    const store_user *user = store_prediction_user(p, id);
    store_key_user_chat(&key, slot, id, chat);
    if (use == STATE_ALWAYS || needs_state(p, &key, use)) {
        store_prediction_row(p, &key);
        store_predict_member_feed_head(p, slot, id);
        store_key_state(&key, slot, id, chat);
        store_prediction_row(p, &key);
    }
    if (user != NULL && !mesh_id_is_direct(chat)) {
        store_predict_member_block(p, user);
    }
    if (user != NULL && store_fsm_has_totals(p->fsm, user)) {
        totals(p, user, chat);
    }
    if (user != NULL && user->n_push_devices > 0 && !user->devices_loaded) {
        push_rows(p, user, chat);
    }
}

void store_predict_member_position(store_prediction *p, const char *user, const char *chat)
{
    position(p, user, chat, STATE_IF_MARKED);
}

void store_predict_member_author(store_prediction *p, const char *user, const char *chat)
{
    position(p, user, chat, STATE_IF_UNANSWERED);
}

void store_predict_member_state(store_prediction *p, const char *user, const char *chat)
{
    position(p, user, chat, STATE_ALWAYS);
}

void store_predict_member_reader(store_prediction *p, const char *id, const char *chat)
{
    mesh_slot slot;
    store_key prefix;
    store_predict_member_state(p, id, chat);
    const store_user *user = store_users_cached(p->fsm->users, id);
    if ((user == NULL || !user->devices_loaded) && store_prediction_owns(p, id, &slot)) {
        store_key_devices(&prefix, slot, id);
        store_prediction_prefix(p, &prefix);
    }
}

void store_predict_member_profile(store_prediction *p, const char *user, bool with_name)
{
    mesh_slot slot;
    store_key key;
    if (!store_prediction_owns(p, user, &slot)) {
        return;
    }
    store_key_person(&key, slot, user);
    store_prediction_row(p, &key);
    if (with_name) {
        store_key_user(&key, slot, user);
        store_prediction_row(p, &key);
    }
}

/* ---- on the chat's shard ---- */

void store_predict_member_access(store_prediction *p, const store_chat *chat, const char *user)
{
    store_key key;
    if (!store_prediction_fits(user)) {
        return;
    }
    const store_member *member = chat->channel ? store_chat_member(chat, user) : NULL;
    if (chat->channel && (member == NULL || !store_member_present(member))) {
        store_key_subscriber(&key, chat->slot, chat->id, user);
        store_prediction_row(p, &key);
    }
    if (chat->n_bans > 0) {
        store_key_ban(&key, chat->slot, chat->id, user);
        store_prediction_row(p, &key);
    }
}

void store_predict_member_link(store_prediction *p, const store_chat *chat, const Mesh__ChatJoin *join)
{
    if (join->invite_hash.len == 0 || !store_prediction_fits(join->user)) {
        return;
    }
    store_key key;
    store_key_invites(&key, chat->slot, chat->id);
    store_prediction_row(p, &key);
    store_key_link_floor(&key, chat->slot, chat->id, join->user);
    store_prediction_row(p, &key);
    const uint64_t departure = store_link_floor_departure(chat, join->user);
    if (departure != 0) {
        store_prediction_entries(p, chat, departure, 1);
    }
}

bool store_predict_member_subscribers(store_prediction *p, const store_chat *chat, const char *after, uint64_t n)
{
    store_key prefix, from;
    if (strlen(after) > MESH_QID_MAX) {
        return false;
    }
    store_key_subscribers(&prefix, chat->slot, chat->id);
    store_key_subscriber(&from, chat->slot, chat->id, after);
    return store_prediction_range(p, &prefix, &from, n + 2); /* the list skips `after`, and ends on a further row */
}

/* The authors of the entries (from, upto], other than `member`. */
static void authors(store_prediction *p, const store_chat *chat, const store_member *member, uint64_t from,
                    uint64_t upto)
{
    if (upto - from > STORE_RECEIPTS_AUTHORS) {
        for (size_t i = 0; i < chat->n_members; i++) {
            store_predict_member_state(p, chat->members[i]->user, chat->id);
        }
        return;
    }
    if (!store_prediction_await(p, store_prediction_entries(p, chat, from + 1, upto - from))) {
        return;
    }
    const char *last = member->user;
    for (uint64_t seq = from + 1; seq <= upto; seq++) {
        store_key key;
        store_key_entry(&key, chat->slot, chat->id, seq);
        const Mesh__Entry *entry = store_prediction_read(p, &key, &mesh__entry__descriptor);
        if (entry != NULL && strcmp(entry->sender, last) != 0 && strcmp(entry->sender, member->user) != 0) {
            last = entry->sender;
            store_predict_member_state(p, last, chat->id);
        }
    }
}

void store_predict_member_receipt(store_prediction *p, const char *id, const char *user, uint64_t seq, bool is_read)
{
    if (is_read) {
        store_predict_member_reader(p, user, id);
    }
    const store_chat *chat = store_prediction_chat(p, id);
    if (chat == NULL) {
        return;
    }
    seq = mesh_min(seq, chat->head_seq);
    if (is_read && seq > 0) {
        store_predict_member_access(p, chat, user);
        store_prediction_entries(p, chat, seq, 1);
    }
    const store_member *member = store_chat_member(chat, user);
    if (member == NULL) {
        return;
    }
    /* Authors get a receipt only when one of the two members who are furthest behind advances. */
    const uint64_t from = is_read ? member->read_seq : mesh_max(member->delivered_seq, member->read_seq);
    const store_lowest *lowest = is_read ? &chat->read : &chat->delivered;
    if (from < seq && (!chat->lowest_known || from <= lowest->second)) {
        authors(p, chat, member, from, seq);
    }
}

void store_predict_member_former(store_prediction *p, const char *id, const char *after)
{
    const store_chat *chat = store_prediction_chat(p, id);
    if (chat == NULL) {
        return;
    }
    const size_t first = store_chat_index_after(chat, after);
    for (size_t i = first; i < mesh_min(chat->n_members, first + STORE_FORMER_NOTICES_STEP); i++) {
        store_predict_member_access(p, chat, chat->members[i]->user);
        store_predict_member_state(p, chat->members[i]->user, chat->id);
    }
}

void store_predict_member_forward(store_prediction *p, const char *author, const char *chat)
{
    mesh_slot slot;
    store_key key;
    if (store_prediction_owns(p, author, &slot) && store_prediction_fits(chat)) {
        store_prediction_user(p, author);
        store_key_forwards(&key, slot, author, chat);
        store_prediction_row(p, &key);
    }
}
