/* Mirrors the handlers in store/apply/user/, read_presence.c and read_push_log.c. */
#include "store/apply/predict/predict_account.h"

#include "store/apply/predict/predict_member.h"
#include "store/apply/predict/predict_user.h"
#include "store/apply/read/read.h"
#include "store/apply/user/state/state_feed.h"

typedef void key_builder(store_key *key, mesh_slot slot, const char *user);

static void user_row(store_prediction *p, const char *user, key_builder *build)
{
    mesh_slot slot;
    store_key key;
    if (store_prediction_owns(p, user, &slot)) {
        build(&key, slot, user);
        store_prediction_row(p, &key);
    }
}

/* The devices show whether a user without an account is registered. */
static void account(store_prediction *p, const char *user, bool with_devices)
{
    user_row(p, user, store_key_person);
    if (with_devices) {
        store_predict_user_devices(p, user);
    }
}

void store_predict_account_ask(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__AccountAsk *ask = msg->account_ask;
    account(p, ask->user, ask->push_secret != 0);
    user_row(p, ask->user, store_key_user_ban);
}

void store_predict_account_card(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__CardAsk *ask = msg->card_ask;
    account(p, ask->user, ask->known || ask->check_unused);
    if (ask->large) {
        user_row(p, ask->user, store_key_large_avatar);
    }
    mesh_slot slot;
    if ((ask->latest_chats > 0 || ask->n_in_chats > 0) && store_prediction_owns(p, ask->user, &slot)) {
        store_key chats;
        store_key_user_chats(&chats, slot, ask->user);
        store_prediction_prefix(p, &chats);
    }
}

static void listed_users(store_prediction *p, const char *user, char table, const char *after)
{
    mesh_slot slot;
    store_key prefix, from;
    if (store_prediction_owns(p, user, &slot)) {
        store_state_feed_user_key(&prefix, slot, user, table, "");
        store_state_feed_user_key(&from, slot, user, table, after);
        store_prediction_range(p, &prefix, &from, STORE_PAGE_ROWS + 2);
    }
}

void store_predict_account_blocks(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Blocks *ask = msg->blocks;
    if (ask->token == NULL) {
        listed_users(p, ask->user, STORE_STATE_PERSON, ask->after);
        return;
    }
    if (!ask->token->api_key) {
        user_row(p, ask->user, store_key_user_ban);
    }
    if (ask->check_registered) {
        account(p, ask->user, true);
    }
}

void store_predict_account_contacts(store_prediction *p, const Mesh__Msg *msg)
{
    listed_users(p, msg->contacts->user, STORE_STATE_CONTACT, msg->contacts->after);
}

void store_predict_account_last_seen(store_prediction *p, const Mesh__Msg *msg)
{
    store_predict_user_devices(p, msg->last_seen->user);
}

static void status_key(store_key *key, mesh_slot slot, const char *user)
{
    store_key_state(key, slot, user, STORE_STATE_STATUS);
}

void store_predict_account_presence(store_prediction *p, const Mesh__Msg *msg)
{
    for (size_t i = 0; i < msg->presence_query->n_users; i++) {
        const char *user = msg->presence_query->users[i]->user;
        store_predict_user_devices(p, user);
        user_row(p, user, status_key);
    }
}

/* Returns what store_predict_user_devices does. */
static const store_user *devices_and_targets(store_prediction *p, const char *id)
{
    const store_user *user = store_predict_user_devices(p, id);
    for (size_t i = 0; user != NULL && i < user->n_devices; i++) {
        if (user->devices[i].push != NULL) {
            store_key key;
            store_key_target(&key, user->slot, user->id, user->devices[i].id);
            store_prediction_row(p, &key);
        }
    }
    return user;
}

void store_predict_account_devices(store_prediction *p, const Mesh__Msg *msg)
{
    (void)devices_and_targets(p, msg->devices_read->user);
}

/* The search for one message in the inbox is not covered, because each of its rows names the next. */
void store_predict_account_push_log(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__PushAsk *ask = msg->push_ask;
    const store_user *user = devices_and_targets(p, ask->user);
    store_key key;
    if (user == NULL) {
        return;
    }
    store_key_push_result(&key, user->slot, user->id, UINT64_MAX);
    store_prediction_scan(p, &key, STORE_KV_BACKWARD, STORE_PREDICTION_ROWS);
    if (ask->seq > 0 && store_prediction_fits(ask->chat)) {
        store_predict_member_state(p, user->id, ask->chat);
    }
}
