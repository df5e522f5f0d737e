/* Completes pending mesh requests. A response goes to the request's on_response callback, if it has one, and is
 * otherwise converted to a client event. edge/inbox/attach.c handles the responses to attach requests. */
#include "edge/core/response.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/core/dispatch.h"
#include "edge/handler/handle_media.h"
#include "edge/handler/handle_users.h"
#include "edge/handler/policy.h"
#include "edge/handler/profiles.h"
#include "edge/inbox/attach.h"
#include "edge/inbox/delivery.h"
#include "edge/inbox/state_feed.h"
#include "edge/limit/daily_quota.h"
#include "edge/limit/rate_user.h"
#include "edge/media/media_marks.h"
#include "edge/media/media_ref.h"
#include "edge/session/chat_page.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/user_ban.h"
#include "edge/upstream/pending.h"
#include "edge/upstream/read_series.h"
#include "edge/upstream/target.h"
#include "mesh/base/alloc.h"
#include "mesh/wire/fault.h"

static_assert((int)CLIENT__ENTRY_KIND__ENTRY_KIND_RULES == (int)MESH__ENTRY_KIND__ENTRY_RULES, "kinds differ");
static_assert((int)CLIENT__ROLE__ROLE_MEMBER == (int)MESH__ROLE__ROLE_MEMBER, "roles differ");
static_assert((int)CLIENT__CHAT_KIND__CHAT_KIND_DIRECT == (int)MESH__CHAT_KIND__CHAT_DIRECT, "chat kinds differ");
static_assert((int)CLIENT__STREAM_STATE__STREAM_STATE_INTERRUPTED == (int)MESH__STREAM_STATE__STREAM_INTERRUPTED,
              "stream states differ");
static_assert((int)CLIENT__RETRY__RETRY_RESYNC == (int)MESH_RETRY_RESYNC, "retries differ");

static void put_sent(const edge_ctx *ctx, const Mesh__Sent *sent)
{
    Client__Sent ack = edge_client_event_sent(sent);
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_ACK;
    event.ack = &ack;
    edge_ctx_reply(ctx, &event);
}

static void put_stream(const edge_ctx *ctx, const Mesh__StreamStatus *from)
{
    Client__StreamStatus status = CLIENT__STREAM_STATUS__INIT;
    status.state = (Client__StreamState)from->state;
    status.pieces = from->pieces;
    status.patch_ignored = from->patch_ignored;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_STREAM;
    event.stream = &status;
    edge_ctx_reply(ctx, &event);
}

static void put_page(const edge_ctx *ctx, const Mesh__Page *from)
{
    Client__Page page = CLIENT__PAGE__INIT;
    page.chat = edge_client_event_bare(from->chat);
    page.n_messages = from->n_entries;
    page.messages = mesh_arena_alloc(ctx->turn->arena, from->n_entries * sizeof *page.messages + 1);
    for (size_t i = 0; i < from->n_entries; i++) {
        page.messages[i] = mesh_arena_alloc(ctx->turn->arena, sizeof **page.messages);
        edge_client_event_message_for(ctx->turn->arena, ctx->session, from->entries[i], page.messages[i]);
    }
    page.has_more = from->has_more;
    page.has_more_after = from->has_more_after;
    page.oldest_available = from->oldest_available;
    page.body_from = from->body_from;
    page.last_seq = from->last_seq;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_PAGE;
    event.page = &page;
    edge_ctx_reply(ctx, &event);
}

static void put_members(const edge_ctx *ctx, const Mesh__MemberList *from)
{
    Client__MemberList list = CLIENT__MEMBER_LIST__INIT;
    list.chat = edge_client_event_bare(from->chat);
    list.n_members = from->n_members;
    list.members = mesh_arena_alloc(ctx->turn->arena, from->n_members * sizeof *list.members + 1);
    for (size_t i = 0; i < from->n_members; i++) {
        Client__Member *m = list.members[i] = mesh_arena_alloc(ctx->turn->arena, sizeof *m);
        client__member__init(m);
        m->user = edge_client_event_bare(from->members[i]->user);
        m->role = (Client__Role)from->members[i]->role;
        m->read_seq = from->members[i]->read_seq;
        m->avatar = from->members[i]->avatar;
        m->metadata = from->members[i]->metadata;
        m->guest = from->members[i]->guest;
        if (ctx->session->features != 0) {
            m->name = from->members[i]->name;
            m->alias = from->members[i]->alias;
            m->app = from->members[i]->app;
        }
    }
    list.has_more = from->has_more;
    list.subscribers_hidden = from->subscribers_hidden;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_MEMBERS;
    event.members = &list;
    edge_ctx_reply(ctx, &event);
}

static void put_blocks(const edge_ctx *ctx, const Mesh__BlockList *from)
{
    Client__BlockList list = CLIENT__BLOCK_LIST__INIT;
    list.n_users = from->n_users;
    list.users = mesh_arena_alloc(ctx->turn->arena, from->n_users * sizeof *list.users + 1);
    for (size_t i = 0; i < from->n_users; i++) {
        list.users[i] = edge_client_event_bare(from->users[i]);
    }
    list.has_more = from->has_more;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_BLOCKS;
    event.blocks = &list;
    edge_ctx_reply(ctx, &event);
}

static void put_contacts(const edge_ctx *ctx, const Mesh__ContactList *from)
{
    Client__ContactList list = CLIENT__CONTACT_LIST__INIT;
    list.n_contacts = from->n_contacts;
    list.contacts = mesh_arena_alloc(ctx->turn->arena, from->n_contacts * sizeof *list.contacts + 1);
    for (size_t i = 0; i < from->n_contacts; i++) {
        list.contacts[i] = edge_client_event_contact(ctx->turn->arena, from->contacts[i]);
    }
    list.has_more = from->has_more;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_CONTACTS;
    event.contacts = &list;
    edge_ctx_reply(ctx, &event);
}

static void put_card(const edge_ctx *ctx, const Mesh__Card *from)
{
    Client__CardShown card = edge_client_event_card_for(ctx->session, from);
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_CARD;
    event.card = &card;
    edge_ctx_reply(ctx, &event);
}

static void put_who(const edge_ctx *ctx, const Mesh__WhoList *from)
{
    Client__WhoList list = CLIENT__WHO_LIST__INIT;
    list.chat = edge_client_event_bare(from->chat);
    list.seq = from->seq;
    list.n_users = from->n_users;
    list.users = mesh_arena_alloc(ctx->turn->arena, from->n_users * sizeof *list.users + 1);
    for (size_t i = 0; i < from->n_users; i++) {
        Client__WhoHas *who = list.users[i] = mesh_arena_alloc(ctx->turn->arena, sizeof *who);
        client__who_has__init(who);
        who->user = edge_client_event_bare(from->users[i]->user);
        who->name = from->users[i]->name;
        who->alias = from->users[i]->alias;
        who->delivered = from->users[i]->delivered;
        who->read = from->users[i]->read;
    }
    list.has_more = from->has_more;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_WHO;
    event.who = &list;
    edge_ctx_reply(ctx, &event);
}

static void put_chats(const edge_ctx *ctx, const Mesh__ChatList *from)
{
    Client__ChatList list = CLIENT__CHAT_LIST__INIT;
    list.chats = edge_client_event_summaries(ctx->turn->arena, ctx->session, from->chats, from->n_chats);
    list.n_chats = edge_client_event_keep_listed(ctx->session, from->chats, list.chats, from->n_chats);
    list.has_more = from->has_more;
    list.next_page_token = from->next_page_token;
    list.incomplete = from->incomplete;
    edge_chat_page_remember(ctx->session, &list);
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_CHATS;
    event.chats = &list;
    edge_ctx_reply(ctx, &event);
}

static void put_erased(const edge_ctx *ctx, const Mesh__EraseTold *from)
{
    Client__Erased erased = CLIENT__ERASED__INIT;
    erased.began_ms = from->number;
    erased.chats = from->chats;
    erased.left = from->left;
    erased.done = from->done;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_USER_ERASED;
    event.user_erased = &erased;
    edge_ctx_reply(ctx, &event);
}

/* Builds the message for a too_many_chats error. It names the user and the limit that the user has reached. */
static const char *chat_limit_of(const mesh_turn *turn, const Mesh__Fault *fault)
{
    enum { SIZE = MESH_QID_MAX + 128 };
    const char *limit = strcmp(fault->detail, FAULT_DETAIL_INVITED) == 0
                            ? "4,000 unanswered chats for group invitations"
                        : strcmp(fault->detail, FAULT_DETAIL_ASKED) == 0 ? "5,000 unanswered chats"
                                                                         : "10,000 created or answered chats";
    char *text = mesh_arena_alloc(turn->arena, SIZE);
    (void)snprintf(text, SIZE, "User %s has reached the limit of %s.", edge_client_event_bare(fault->users[0]), limit);
    return text;
}

/* Returns a specific error message for the fault, or "" to use the default. */
static const char *detail_of(const mesh_turn *turn, const Mesh__Fault *fault)
{
    static const struct {
        const char *detail, *message;
    } messages[] = {
        { FAULT_DETAIL_DELETED,
          "A chat with this ID was deleted. It can be created again only under the policy recreate_chats." },
        { FAULT_DETAIL_DELETED_DIRECT,
          "This direct chat was deleted, and its two users cannot have another one. Create a group instead." },
        { FAULT_DETAIL_DELETING, "The previous chat with this ID is still being deleted. Retry the same request." },
        { FAULT_DETAIL_OLD_ID, "client_msg_id: was used before this chat was deleted; a new request needs a new ID" },
        { FAULT_DETAIL_WAS_ENCRYPTED, "channel: the deleted chat with this ID was encrypted, and a channel cannot be" },
        { FAULT_DETAIL_LOCKED, "The application's backend has locked this action in this chat." },
        { FAULT_DETAIL_NO_BODY, "body: must not be empty; to change only metadata, set metadata_only" },
        { FAULT_DETAIL_THREAD_ONLY, "mention_all: cannot be set on a thread-only reply" },
        { FAULT_DETAIL_EXPECTED, "if_metadata: does not match the current metadata, so nothing was changed" },
        { FAULT_DETAIL_TEXT_EDITED, "if_text_seq: the message was edited after that entry, so nothing was changed" },
        { FAULT_DETAIL_PATCHED, "metadata_patch: the result exceeds the limit of 8192 bytes for a message's "
                                "annotations, or 2048 for a chat" },
        { FAULT_DETAIL_EXISTS,
          "disappear_s, locks: this chat already exists without that timer or those locks; set them with chat.rules" },
        { FAULT_DETAIL_OTHER_MEMBERS,
          "members, as: this chat already exists, and one of these users has never been in it; use another ID" },
        { FAULT_DETAIL_OTHER_KIND,
          "history, channel: this chat already exists with another history rule, or as a group; use another ID" },
        { FAULT_DETAIL_SHORTER, "Only the application's backend may shorten the retention period of this chat." },
        { FAULT_DETAIL_OLD_LINK, "You were removed from the chat after this link was created. Ask for a new link." },
        { FAULT_DETAIL_BLOCKED, "You have blocked this user." },
        { FAULT_DETAIL_LATE, "The time limit for changing this message has passed." },
        { FAULT_DETAIL_TIMER, "A disappearing message cannot be forwarded." },
        { FAULT_DETAIL_STREAMING, "A streamed message cannot be edited or forwarded until its stream has ended." },
        { FAULT_DETAIL_NO_STREAM, "Slow mode does not allow streamed messages. Send an ordinary message." },
        { FAULT_DETAIL_FINISHED, "metadata_patch: the stream has finished; patch the message with message.edit" },
        { FAULT_DETAIL_PIECE, "index: must follow the last acknowledged piece, or repeat it with the same text" },
        { FAULT_DETAIL_UNENCRYPTED, "This chat exists without encryption. Convert it with chat.rules first." },
        { FAULT_DETAIL_ENCRYPT_HISTORY,
          "encrypted: requires a direct chat, or a group with the history rule from_join and without grow" },
        { FAULT_DETAIL_ENCRYPTED_SIZE,
          "An encrypted group can have at most 200 members, or as many as the tenant's limit `encrypted_members`." },
        { FAULT_DETAIL_ENCRYPTED_EDIT, "This message was sent without encryption, so it can no longer be edited." },
        { FAULT_DETAIL_ENCRYPTED_FORWARD,
          "forward: the server cannot forward into or out of encryption; send a new message instead" },
        { FAULT_DETAIL_ENCRYPTED_IMPORT,
          "History cannot be imported into an encrypted chat. Import first, then convert the chat." },
        { FAULT_DETAIL_REACTIONS,
          "reaction: the limit is 3 reactions per member and 20 different reactions per message" },
        { FAULT_DETAIL_PINS, "seq: the chat has 50 pinned messages, which is the limit" },
        { FAULT_DETAIL_LISTED, "listed: requires the rule join = anyone, and a chat that is not encrypted" },
        { FAULT_DETAIL_POLL_EDIT, "A poll cannot be edited. Delete it and send a new one." },
        { FAULT_DETAIL_CARD, "A message with buttons or an outcome cannot be edited. Send a new one." },
        { FAULT_DETAIL_POLL_ENDED, "The poll has ended, so its votes cannot change." },
        { FAULT_DETAIL_NO_OPTION, "reaction: a poll accepts only the number emoji of its options" },
        { FAULT_DETAIL_CHOICES, "reaction: the poll allows no further vote; remove an earlier one first" },
        { FAULT_DETAIL_TARGET, edge_target_mismatch },
        { FAULT_DETAIL_OLD_REF, edge_media_ref_expired },
        { FAULT_DETAIL_PAST, "until_ms: must be a future Unix time in milliseconds, or 0 for no limit" },
        { FAULT_DETAIL_BEGUN, "ts_ms: history cannot be imported into a chat that already has new messages" },
        { FAULT_DETAIL_BLOCKS, "user: you have blocked 10,000 users, which is the limit; unblocked users count too" },
        { FAULT_DETAIL_CONTACTS, "user: the limit is 10,000 contacts, or 20,000 including former contacts" },
        { FAULT_DETAIL_HISTORY, "channel: a group whose history rule is from_join cannot become a channel" },
        { FAULT_DETAIL_STAFF, "A channel can have at most 100 admins and bots, including its owner." },
        { FAULT_DETAIL_OWNER, "Make another user an admin or the owner before you leave this channel." },
        { FAULT_DETAIL_RULES, "read can be anyone only in a channel, and grow requires the history rule all" },
        { FAULT_DETAIL_JOINS, "members: one of these users has joined this chat 64 times, which is the limit" },
        { FAULT_DETAIL_BANNED, "You are banned from this chat." },
        { FAULT_DETAIL_VERSION, "previous: is not the current version of the key directory; query it again" },
        { FAULT_DETAIL_DRAINED, "drained: the device has later messages; read its mailbox again" },
        { FAULT_DETAIL_COUNTER, "counter: the device has already sent a higher value; register a new device" },
        { FAULT_DETAIL_DEVICE, "device: is not in your key directory; register a new device" },
        { FAULT_DETAIL_BACKUP, "keys: the backup would exceed its limit of 200,000 keys or 160 MiB" },
        { FAULT_DETAIL_CREATE, EDGE_POLICY_CREATE_DENIED },
        { FAULT_DETAIL_GUEST, "A guest cannot use invite links. Ask a member to add you to the chat." },
        { FAULT_DETAIL_STRANGER, EDGE_HANDLE_STRANGER },
        { FAULT_DETAIL_MUTED, "You are muted in this chat." },
        { FAULT_DETAIL_UNBAN, "This user is banned from the chat. Lift the ban before you mute or unmute the user." },
        { FAULT_DETAIL_RANK, "This ban or mute was imposed by a higher rank, so you cannot lift or replace it." },
        { FAULT_DETAIL_REPORTS, "This chat has reached a limit of open reports: 100 about one sender, or 500 in all. "
                                "Try again after a moderator has reviewed them." },
        { FAULT_DETAIL_SHARE, "You have reached your limit of open reports in this chat: 20 in all, and 10 about one "
                              "sender, or 1 if that sender has 50. Try again after a moderator has reviewed them." },
        { FAULT_DETAIL_REASONS, "20 users have already reported this message, which is the limit." },
        { FAULT_DETAIL_COLD, "Older messages are in cold storage, which cannot be read now. Retry the same request." },
        { FAULT_DETAIL_FETCHING, "Older messages are being fetched from cold storage. Retry the same request." },
        { FAULT_DETAIL_BAD_ROW,
          "The request needs stored data that is damaged. Retry after the operator has repaired it." },
        { FAULT_DETAIL_SLOW, "This chat is in slow mode. Wait before you send another message." },
        { FAULT_DETAIL_POSTS, "This channel is receiving too many posts. Try again shortly." },
        { FAULT_DETAIL_BANS, "user: the chat has 10,000 bans and mutes, which is the limit" },
        { FAULT_DETAIL_INVITES, "chat: the chat has 100 invite links, which is the limit; revoke one first" },
        { FAULT_DETAIL_TENANTS, "100,000 tenants have a plan, a suspension or an erased name, which is the limit." },
    };
    if (fault->code == FAULT_BANNED) {
        return edge_user_ban_message(turn->arena, fault->until_ms);
    }
    bool names_user = fault->n_users == 1 && mesh_qid_valid(fault->users[0]);
    if (names_user && fault->code == FAULT_TOO_MANY_CHATS) {
        return chat_limit_of(turn, fault);
    }
    if (names_user && (fault->code == FAULT_NO_SUCH_USER || strcmp(fault->detail, FAULT_DETAIL_BANNED) == 0)) {
        char *text = mesh_arena_alloc(turn->arena, MESH_QID_MAX + 32);
        (void)snprintf(text, MESH_QID_MAX + 32, "User %s %s.", edge_client_event_bare(fault->users[0]),
                       fault->code == FAULT_NO_SUCH_USER ? "does not exist" : "is banned from this chat");
        return text;
    }
    for (size_t i = 0; i < sizeof messages / sizeof *messages; i++) {
        if (strcmp(fault->detail, messages[i].detail) == 0) {
            return messages[i].message;
        }
    }
    return "";
}

static void put_fault(const edge_ctx *ctx, const Mesh__Fault *fault)
{
    bool is_guest_chat = ctx->session->guest && strcmp(fault->detail, FAULT_DETAIL_CREATE) == 0;
    const char *detail = is_guest_chat ? "A guest cannot start chats." : detail_of(ctx->turn, fault);
    const char *day = edge_daily_quota_over(ctx->turn, ctx->core, ctx->session, fault);
    mesh_fault code = mesh_fault_get(fault->code)->code;
    if (ctx->id == 0) {
        edge_session_unanswered(ctx->turn, ctx->core, ctx->session, ctx->id);
        edge_delivery_resume(ctx->core, ctx->session);
    } else if (fault->restriction != NULL && fault->place == 0) {
        edge_session_restricted(ctx->turn, ctx->core, ctx->session, ctx->id, code, fault->restriction);
    } else if (day != NULL) {
        edge_session_refuse(ctx->turn, ctx->core, ctx->session, ctx->id, code, fault->after_ms, day);
    } else if (code == FAULT_RATE_LIMITED && detail[0] != '\0') {
        const char *limit = strcmp(fault->detail, FAULT_DETAIL_SLOW) == 0 ? "slow_mode" : "channel_posts";
        edge_session_chat_limited(ctx->turn, ctx->core, ctx->session, ctx->id, fault->after_ms, detail, limit);
    } else if (strcmp(fault->detail, FAULT_DETAIL_COLD) == 0 || strcmp(fault->detail, FAULT_DETAIL_FETCHING) == 0) {
        edge_session_cold_unavailable(ctx->turn, ctx->core, ctx->session, ctx->id, detail);
    } else if (detail[0] != '\0' || fault->place > 0) {
        edge_client_event_refuse(ctx->turn, ctx->core, ctx->session, ctx->id, code, detail, fault->place);
    } else {
        edge_ctx_error_after(ctx, (uint32_t)code, fault->after_ms);
    }
}

/* Responds to `user.revoke` for a user who has never been active on this server. The response is `done` with the
 * flag never_came, which warns the backend that the user ID may be mistyped. */
static void put_unregistered_done(const edge_ctx *ctx)
{
    Client__Done done = CLIENT__DONE__INIT;
    Client__Event event = CLIENT__EVENT__INIT;
    done.never_came = true;
    event.body_case = CLIENT__EVENT__BODY_DONE;
    event.done = &done;
    edge_ctx_reply(ctx, &event);
}

static void put_answer(const edge_ctx *ctx, const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_FAULT:
        put_fault(ctx, msg->fault);
        break;
    case MESH__MSG__BODY_SENT:
        put_sent(ctx, msg->sent);
        break;
    case MESH__MSG__BODY_PAGE:
        put_page(ctx, msg->page);
        break;
    case MESH__MSG__BODY_MEMBER_LIST:
        put_members(ctx, msg->member_list);
        break;
    case MESH__MSG__BODY_CHAT_LIST:
        put_chats(ctx, msg->chat_list);
        break;
    case MESH__MSG__BODY_BLOCK_LIST:
        put_blocks(ctx, msg->block_list);
        break;
    case MESH__MSG__BODY_CONTACT_LIST:
        put_contacts(ctx, msg->contact_list);
        break;
    case MESH__MSG__BODY_CARD:
        put_card(ctx, msg->card);
        break;
    case MESH__MSG__BODY_ERASE_TOLD:
        put_erased(ctx, msg->erase_told);
        break;
    case MESH__MSG__BODY_WHO_LIST:
        put_who(ctx, msg->who_list);
        break;
    case MESH__MSG__BODY_STATE_PAGE:
        edge_state_feed_page(ctx->turn, ctx->core, ctx->session, msg->state_page);
        edge_delivery_resume(ctx->core, ctx->session);
        break;
    case MESH__MSG__BODY_DONE:
        if (msg->done->stream != NULL) {
            put_stream(ctx, msg->done->stream);
        } else {
            msg->done->never_came ? put_unregistered_done(ctx) : edge_ctx_done(ctx);
        }
        break;
    default:
        edge_ctx_done(ctx);
        break;
    }
}

/* Cancels r, a request that the edge has not sent to a router yet. The client gets FAULT_UNAVAILABLE and retries. */
static void cancel_unsent(const mesh_turn *turn, edge_core *core, edge_request *r)
{
    edge_session *s = r->session;
    uint64_t id = r->client_id;
    edge_pending_log(r, "not_sent", FAULT_UNAVAILABLE);
    edge_pending_remove(core, r);
    edge_pending_release(turn, core, s);
    edge_session_unanswered(turn, core, s, id);
}

/* Passes the response to the series or the callback of r. Returns a response that is still unhandled, or NULL. */
static const Mesh__Msg *run_handler(const edge_ctx *ctx, const edge_request *r, const Mesh__Msg *msg)
{
    if (r->series != NULL) {
        return edge_read_series_take(ctx, r, msg);
    }
    return r->on_response != NULL && r->on_response(ctx, msg, mesh_buf_slice(&r->saved)) ? NULL : msg;
}

/* Removes the pending request r and handles its response msg. `size` is the encoded size of msg. */
static void complete(const mesh_turn *turn, edge_core *core, edge_request *r, const Mesh__Msg *msg, size_t size)
{
    const edge_ctx ctx = { turn, core, r->session, r->client_id };
    const bool fault = msg->body_case == MESH__MSG__BODY_FAULT;
    /* Copy r and free it before running its callback, because the callback may send requests or close the session. */
    edge_request done = *r;
    r->saved = (mesh_buf){ 0 };
    r->series = NULL;
    if (!fault || (msg->fault->code != FAULT_BUSY && msg->fault->code != FAULT_UNAVAILABLE)) {
        edge_pending_served(turn, core, r, msg);
    }
    edge_pending_log(r, mesh_msg_kind_name(msg), fault ? msg->fault->code : FAULT_NONE);
    edge_pending_remove(core, r);
    if (done.unsent) {
        edge_pending_release(turn, core, ctx.session);
    }
    if (fault && strcmp(msg->fault->detail, FAULT_DETAIL_LOGGED_OUT) == 0) { /* an attach, or a token check over HTTP */
        edge_attach_logged_out(turn, core, ctx.session);
    } else if (!edge_pending_is_attach(&done)) {
        if (!done.uncharged) {
            edge_rate_user_charge_response(turn, core, ctx.session, msg, size);
        }
        const Mesh__Msg *answer = run_handler(&ctx, &done, msg);
        if (answer != NULL &&
            (answer->body_case == MESH__MSG__BODY_MEMBER_LIST || answer->body_case == MESH__MSG__BODY_CHAT_LIST)) {
            edge_profiles_complete(&ctx, answer, put_answer);
        } else if (answer != NULL) {
            put_answer(&ctx, answer);
        }
    } else if (fault && msg->fault->code == FAULT_BANNED) {
        edge_attach_banned(turn, core, ctx.session, msg->fault->until_ms);
    } else if (fault && msg->fault->code == FAULT_UNAUTHORIZED) {
        edge_attach_revoked(turn, core, ctx.session, msg->fault->revoked_ms);
    } else if (fault) {
        edge_attach_failed(turn, core, ctx.session, msg->fault->code);
    } else {
        edge_attach_done(turn, core, ctx.session, msg->attached);
        edge_dispatch_held(turn, core, ctx.session);
    }
    mesh_buf_fini(&done.saved);
    edge_read_series_release(&done.series);
}

void edge_response_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Msg *msg, size_t size)
{
    edge_request *r = edge_pending_find(core, msg->corr);
    if (r == NULL) {
        mesh_stats_add(core->stats, EDGE_METRIC_LATE, 1);
        return;
    }
    edge_session *s = r->session;
    bool fault = msg->body_case == MESH__MSG__BODY_FAULT;
    bool attach = edge_pending_is_attach(r);
    /* An unsent request normally gets no response. The exception is a request in which a user forwards a chat message.
     * Before sending that request, the edge reads the original chat message, and msg is the response to that read. */
    const bool was_unsent = r->unsent;
    if (r->peer != from || (!fault && msg->body_case != (was_unsent ? MESH__MSG__BODY_PAGE : r->response_type)) ||
        (attach && !fault && msg->attached->session != s->id)) {
        mesh_stats_add(core->stats, EDGE_METRIC_MESH_MALFORMED, 1);
        return;
    }
    if (!fault && !r->unclaimed && edge_pending_is_read(r->response_type) &&
        edge_sendq_size(&s->queue) > EDGE_SENDQ_MAX) {
        edge_pending_postpone(core, r);
        return;
    }
    if (was_unsent && edge_handle_media_on_forward_source(turn, core, r, msg)) {
        if (r->peer == MESH_NO_PEER) {
            cancel_unsent(turn, core, r);
        } else {
            edge_pending_release(turn, core, s);
        }
        return;
    }
    complete(turn, core, r, msg, size);
}

void edge_response_expire(const mesh_turn *turn, edge_core *core)
{
    edge_request *r;
    while ((r = edge_pending_expired(core, turn->now.mono)) != NULL) {
        edge_session *s = r->session;
        uint64_t id = r->client_id;
        bool attach = edge_pending_is_attach(r);
        const bool is_awaited = !r->unclaimed;
        edge_pending_log(r, "expired", FAULT_UNAVAILABLE);
        edge_pending_remove(core, r);
        if (attach) {
            edge_attach_failed(turn, core, s, FAULT_NONE);
        } else if (is_awaited) {
            edge_pending_release(turn, core, s);
            mesh_stats_add(core->stats, EDGE_METRIC_EXPIRED, 1);
            edge_session_unanswered(turn, core, s, id);
            edge_delivery_resume(core, s);
        }
    }
}

void edge_response_lost(const mesh_turn *turn, edge_core *core, mesh_peer peer)
{
    /* First remove all requests that were lost with the router, and only then send the errors. Sending an error can
     * close a session, which would remove that session's other requests from the pending list during the iteration. */
    struct lost {
        edge_session *session;
        uint64_t id;
    } *lost = mesh_alloc((size_t)mesh_stats_get(core->stats, EDGE_METRIC_WAITING) * sizeof *lost + 1);
    size_t n = 0;
    for (edge_request *r = TAILQ_FIRST(&core->waiting), *next; r != NULL; r = next) {
        next = TAILQ_NEXT(r, age);
        if (r->peer == peer) {
            if (!r->unclaimed) {
                lost[n++] = (struct lost){ r->session, r->client_id };
            }
            edge_pending_log(r, "lost", FAULT_UNAVAILABLE);
            edge_pending_remove(core, r);
        }
    }
    mesh_stats_add(core->stats, EDGE_METRIC_LOST, n);
    for (size_t i = 0; i < n; i++) {
        edge_pending_release(turn, core, lost[i].session);
        edge_session_unanswered(turn, core, lost[i].session, lost[i].id);
    }
    free(lost);
}

/* Passes the result of a mark to each request that still waits for it. */
static void finish_mark(const mesh_turn *turn, edge_core *core, const edge_media_use *use, bool is_written)
{
    mesh_buf waiting = edge_media_marks_finish(core->marks, use);
    const uint64_t *corrs = (const void *)waiting.data;
    for (size_t i = 0; i < waiting.size / sizeof *corrs; i++) {
        edge_request *r = edge_pending_find(core, corrs[i]);
        if (r == NULL || r->n_unmarked == 0) {
            continue;
        }
        mesh_arena_reset(core->arena);
        if (!is_written) {
            cancel_unsent(turn, core, r);
        } else if (--r->n_unmarked == 0) {
            edge_pending_release(turn, core, r->session);
        }
    }
    mesh_buf_fini(&waiting);
}

void edge_response_marked(edge_core *core, const edge_media_use *use, mesh_time now, mesh_out *out)
{
    finish_mark(&(mesh_turn){ now, out, core->arena }, core, use, true);
}

void edge_response_not_marked(edge_core *core, const edge_media_use *use, mesh_time now, mesh_out *out)
{
    finish_mark(&(mesh_turn){ now, out, core->arena }, core, use, false);
}
