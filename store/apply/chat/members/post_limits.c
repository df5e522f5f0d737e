/* Enforces slow mode and the channel post rate. */
#include "store/apply/chat/members/post_limits.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/permissions.h"

#define SECOND_US 1000000u
/* To limit a channel's posts per second, each post adds 1 / rate seconds to chat->posts_due_us. This is the furthest
 * that posts_due_us can get ahead of the clock. A larger lead means that the clock has jumped back, and the limit is
 * then not enforced. */
#define DEBT_MAX_US (10 * (uint64_t)SECOND_US)

static bool is_exempt(const store_chat *chat, const char *user)
{
    const store_member *member = store_chat_member(chat, user);
    return member != NULL && store_permissions_manages(member);
}

static uint64_t posted_ms(store_fsm *fsm, const store_chat *chat, const char *user)
{
    const Store__SubscriberRow *subscriber = chat->channel ? store_subscriber_get(fsm, fsm->arena, chat, user) : NULL;
    const store_member *member = store_chat_member(chat, user);
    if (chat->channel && subscriber == NULL && (member == NULL || !store_member_present(member))) {
        /* The user is not in the channel and joins it with this post. If the user was a subscriber before, slow mode
         * counts from their last post before they left. */
        return store_roster_cooldown(fsm, chat, user);
    }
    return subscriber != NULL ? subscriber->posted_ms : member != NULL ? member->posted_ms : 0;
}

bool store_post_limits_may_stream(const store_fsm *fsm, const store_chat *chat, const char *user)
{
    return chat->slow_s == 0 || is_exempt(chat, user) || fsm->level < STORE_GROUP_LEVEL_V1_1;
}

bool store_post_limits_allow(store_fsm *fsm, const store_chat *chat, const Mesh__Send *send, Mesh__Msg *answer)
{
    static char slow[] = FAULT_DETAIL_SLOW, no_stream[] = FAULT_DETAIL_NO_STREAM;
    const char *user = send->user;
    if (send->stream && !store_post_limits_may_stream(fsm, chat, user)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_UNSUPPORTED);
        answer->fault->detail = no_stream;
        return false;
    }
    if (chat->slow_s == 0 || is_exempt(chat, user)) {
        return true;
    }
    uint64_t interval_ms = chat->slow_s * (uint64_t)1000;
    uint64_t last_ms = posted_ms(fsm, chat, user);
    if (last_ms == 0 || fsm->stamp >= last_ms + interval_ms) {
        return true;
    }
    store_entry_respond_fault(fsm->arena, answer, FAULT_RATE_LIMITED);
    answer->fault->detail = slow;
    answer->fault->after_ms = (uint32_t)mesh_min(last_ms + interval_ms - fsm->stamp, interval_ms);
    return false;
}

void store_post_limits_record(store_fsm *fsm, store_chat *chat, const char *user)
{
    if ((chat->slow_s == 0 && !chat->channel) || is_exempt(chat, user)) {
        return;
    }
    store_member *member = store_chat_member(chat, user);
    if (chat->slow_s > 0 && member != NULL && store_member_present(member)) {
        member->posted_ms = fsm->stamp;
        store_chat_save_member(chat, member, fsm->rows);
    }
    uint64_t rate = chat->channel ? (uint64_t)mesh_conf_int(fsm->conf, "store.channel_posts") : 0;
    if (rate > 0) {
        uint64_t now_us = fsm->stamp * 1000;
        chat->posts_due_us = mesh_min(mesh_max(chat->posts_due_us, now_us) + SECOND_US / rate, now_us + DEBT_MAX_US);
    }
}

/* Clients give up on a post that the rate has rejected, so the retry of a stored post must get its acknowledgement. */
static bool is_retry(store_fsm *fsm, const store_chat *chat, const Mesh__Send *send)
{
    store_key key;
    store_key_dedupe(&key, chat->slot, chat->id, send->user, send->client_msg_id);
    return store_row_load(fsm, &key, &store__dedupe_row__descriptor, fsm->row_arena) != NULL;
}

bool store_post_limits_rejects(store_fsm *fsm, const Mesh__Msg *msg, uint64_t now_ms)
{
    store_chat *chat;
    /* Requests from admin API keys are exempt from the rate. Whether the key really has admin access to this chat is
     * checked later, when the log entry is applied. */
    if ((msg->api_key != NULL && msg->api_key->admin) || mesh_id_is_direct(msg->send->chat) ||
        (chat = store_chats_cached(fsm->chats, msg->send->chat)) == NULL) {
        return false;
    }
    uint64_t now_us = now_ms * 1000;
    if (chat->posts_due_us < now_us + SECOND_US || chat->posts_due_us > now_us + DEBT_MAX_US ||
        is_exempt(chat, msg->send->user)) {
        return false;
    }
    /* The channel is over its rate limit. Report that only if the sender is a subscriber or anyone may join. For other
     * senders, a rate limit error would reveal that the channel exists, so leave their posts to the normal membership
     * check. */
    mesh_arena_reset(fsm->row_arena);
    const bool may_know = store_permissions_admits_outsider(chat, STORE_ACCESS_JOIN, msg->guest) ||
                          store_subscriber_get(fsm, fsm->row_arena, chat, msg->send->user) != NULL;
    return may_know && !is_retry(fsm, chat, msg->send);
}
