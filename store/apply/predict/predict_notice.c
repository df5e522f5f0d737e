/* Mirrors the handlers of notices. */
#include "store/apply/predict/predict_notice.h"

#include "store/apply/predict/predict_chat.h"
#include "store/apply/predict/predict_member.h"
#include "store/apply/predict/predict_user.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/webhooks/webhook_queue.h"

void store_predict_notice_chain(store_prediction *p, const Mesh__Marks *marks)
{
    mesh_slot slot;
    store_key key;
    if (marks->step_id != 0 && store_prediction_owns(p, marks->to, &slot)) {
        store_key_chain_step(&key, slot, marks->to, marks->step_id);
        store_prediction_row(p, &key);
    }
}

/* Returns the user who receives the notice, or NULL. */
static const store_user *user_and_state(store_prediction *p, const Mesh__Marks *marks)
{
    const store_user *user = store_prediction_user(p, marks->to);
    if (marks->seen) {
        store_predict_member_reader(p, marks->to, marks->chat);
    } else {
        store_predict_member_state(p, marks->to, marks->chat);
    }
    return user;
}

void store_predict_notice_user(store_prediction *p, const Mesh__Marks *marks)
{
    const store_user *user = user_and_state(p, marks);
    if (user != NULL && marks->hide != 0) {
        store_key key;
        store_key_state(&key, user->slot, user->id, STORE_STATE_SETTINGS);
        store_prediction_row(p, &key);
    }
}

void store_predict_notice_inbox(store_prediction *p, const Mesh__Marks *marks)
{
    const store_user *user = user_and_state(p, marks);
    if (user == NULL || marks->thread_state == NULL) {
        return;
    }
    store_key key;
    store_key_followed(&key, user->slot, user->id, marks->chat, marks->thread_state->thread);
    store_prediction_row(p, &key);
    store_key_thread_floor(&key, user->slot, user->id, marks->chat);
    store_prediction_row(p, &key);
    store_key_thread_count(&key, user->slot, user->id);
    store_prediction_row(p, &key);
}

void store_predict_notice_chat(store_prediction *p, const Mesh__Marks *marks)
{
    const store_chat *chat = store_prediction_chat(p, marks->to);
    if (chat != NULL && marks->delivered_seq != 0) {
        store_predict_member_receipt(p, chat->id, marks->user, marks->delivered_seq, false);
    }
    if (chat != NULL && marks->read_seq != 0) {
        store_predict_member_receipt(p, chat->id, marks->user, marks->read_seq, true);
    }
}

void store_predict_notice_former_step(store_prediction *p, const Mesh__Marks *marks)
{
    store_predict_member_former(p, marks->to, marks->former_step->after);
}

void store_predict_notice_forward(store_prediction *p, const Mesh__Marks *marks)
{
    store_predict_member_forward(p, marks->to, marks->chat);
}

void store_predict_notice_sweep(store_prediction *p, const Mesh__Marks *marks)
{
    const store_user *user = store_prediction_user(p, marks->to);
    if (user != NULL) {
        store_predict_user_sweep(p, user, marks->sweep);
    }
}

void store_predict_notice_thread_request(store_prediction *p, const Mesh__Marks *marks)
{
    const store_chat *chat = store_prediction_chat(p, marks->to);
    if (chat != NULL) {
        store_predict_chat_followers(p, chat, marks->thread_request->thread, marks->user);
    }
}

/* The question whether the recipient of an overdue message is banned or deleted, or its response. */
void store_predict_notice_undelivered(store_prediction *p, const Mesh__Marks *marks)
{
    const store_webhook *hook = store_webhook_queue_undelivered(p->fsm);
    mesh_slot slot;
    store_key key;
    if (!store_prediction_owns(p, marks->to, &slot)) {
        return;
    }
    if (marks->user[0] == '\0') {
        store_key_user_ban(&key, slot, marks->to);
        store_prediction_row(p, &key);
        store_key_person(&key, slot, marks->to);
        store_prediction_row(p, &key);
        const store_user *user = store_prediction_user(p, marks->to);
        if (user != NULL && marks->author[0] != '\0') {
            store_predict_member_block(p, user);
        }
    } else if (hook != NULL && store_prediction_fits(marks->user)) {
        store_prediction_chat(p, marks->to);
        store_key_webhook_update(&key, slot, marks->to, hook->name, STORE_WEBHOOK_QUEUE_REPORTED, marks->user, 0);
        store_prediction_row(p, &key);
    }
}
