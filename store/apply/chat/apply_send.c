/* Handles new messages (send, send_more, send_judged), imported history (send_past, send_many) and read markers (read).
 * The outbox delivers the messages to the members. */
#include "store/apply/chat/apply_send.h"

#include <string.h>

#include "mesh/msg/dedupe_hash.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/apply_create.h"
#include "store/apply/chat/delete_chat.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/members/import_author.h"
#include "store/apply/chat/members/post_limits.h"
#include "store/apply/chat/messages/disappear.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/messages/read_count.h"
#include "store/apply/chat/messages/redelivery.h"
#include "store/apply/chat/messages/reply.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/chat/recreate.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/chat/stream.h"
#include "store/apply/common/annotations.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/permissions.h"
#include "store/apply/notice/notice.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/user/chat_quota.h"
#include "store/apply/user/erasure/forwards.h"

#define ORDER_CHECK_ROWS 32 /* maximum entries that is_out_of_order searches for the previous message */

static bool may_not_create(const store_fsm *fsm)
{
    return fsm->message.quotas != NULL && fsm->message.quotas->existing_only;
}

/* Creates the direct chat for the first message to a user. Both users are members from seq 1. */
static mesh_fault create_direct(store_fsm *fsm, const Mesh__Send *send, store_chat **chat_p)
{
    if (send->peer[0] == '\0') {
        return FAULT_NOT_FOUND;
    }
    mesh_qid direct;
    mesh_id_direct(send->user, send->peer, &direct);
    if (strcmp(direct.s, send->chat) != 0) {
        return FAULT_INVALID;
    }
    if (may_not_create(fsm)) {
        return FAULT_DENIED;
    }
    if (store_recreate_would_overwrite(fsm, send->chat)) {
        return FAULT_UNAVAILABLE;
    }
    const char *const users[2] = { send->user, send->peer };
    uint32_t blocks[2];
    mesh_fault fault = store_direct_chat_prepare(fsm, send->chat, users, 2, blocks);
    fault =
        fault == FAULT_NONE ? store_chat_quota_check(fsm, send->user, users, blocks[1] % 2 == 1 ? 1 : 2, false) : fault;
    if (fault != FAULT_NONE) {
        return fault;
    }
    store_chat *chat = store_chats_add(fsm->chats, send->chat, MESH__CHAT_KIND__CHAT_DIRECT,
                                       MESH__HISTORY_RULE__HISTORY_ALL, "", send->user, fsm->stamp);
    store_tenant_index_add_chat(fsm, chat->id);
    store_redelivery_chat_created(fsm, chat);
    for (unsigned i = 0; i < 2; i++) {
        if (store_chat_member(chat, users[i]) == NULL) {
            store_direct_chat_add_member(fsm, chat, users[i], MESH__ROLE__ROLE_MEMBER, blocks[i]);
        }
    }
    store_chat_save(chat, fsm->rows);
    *chat_p = chat;
    return FAULT_NONE;
}

/* Returns true if the chat is an open room: a channel in which anyone may join and post. A user who is not in an
 * open room is subscribed by their first post. */
static bool is_open_room(const store_fsm *fsm, const store_chat *chat)
{
    return chat->channel && store_permissions_admits_outsider(chat, STORE_ACCESS_JOIN, fsm->message.guest) &&
           store_permissions_role(chat, STORE_POST) == MESH__ROLE__ROLE_MEMBER;
}

/* Subscribes a user who posts in a channel without having joined it (see is_open_room). Call it after all other checks,
 * because a rejected post must have no effect. */
static mesh_fault enter_open_room(store_fsm *fsm, store_chat *chat, const Mesh__Send *send, Mesh__Entry *entry)
{
    const char *user = send->user;
    mesh_fault fault = store_chat_quota_check_newcomer(fsm, user);
    if (fault == FAULT_NONE) {
        store_roster_add(fsm, chat, user, send->user_name, user);
        store_chat_save(chat, fsm->rows);
        /* Compute the mentions again. They include only users in the chat, and the post may mention its sender, who
         * has just been subscribed. */
        if (entry->mentions != NULL) {
            store_reply_mention(fsm, chat, send->mentions, send->n_mentions, entry);
        }
    }
    return fault;
}

/* Finds the chat, or creates it if it is a new direct chat, and checks that the sender may post. Sets *enters if the
 * sender is not in the chat, but anyone may join it by posting. The caller must then subscribe the sender. */
static mesh_fault find_chat(store_fsm *fsm, const Mesh__Send *send, store_chat **chat_p, bool *enters)
{
    mesh_err err = store_chats_get(fsm->chats, send->chat, chat_p);
    if (err == MESH_NOT_FOUND) {
        return send->reply_to != 0 || send->epoch != 0 ? FAULT_NOT_FOUND : create_direct(fsm, send, chat_p);
    }
    if (err != MESH_OK) {
        fsm->error = err;
        return FAULT_UNAVAILABLE;
    }
    if ((*chat_p)->deleted) {
        return FAULT_NOT_FOUND;
    }
    if (store_admin_allows(fsm, send->chat, send->user)) {
        return FAULT_NONE;
    }
    if ((*chat_p)->kind == MESH__CHAT_KIND__CHAT_DIRECT && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        return store_direct_chat_may_write(*chat_p, send->user);
    }
    const store_member *member = store_subscriber_lookup(fsm, fsm->arena, *chat_p, send->user);
    if ((member == NULL || !store_member_present(member)) && is_open_room(fsm, *chat_p)) {
        *enters = true;
        return FAULT_NONE;
    }
    if (store_import_author_lookup(fsm, *chat_p, send->user) != NULL) {
        return FAULT_NONE;
    }
    if (member == NULL) {
        return FAULT_NOT_FOUND;
    }
    return store_member_present(member) && store_permissions_may(*chat_p, member, STORE_POST) ? FAULT_NONE
                                                                                              : FAULT_DENIED;
}

/* Responds with an error. For FAULT_DENIED in a direct chat, the error's detail gives the cause: the sender has blocked
 * the peer, or may not create the chat. For a deleted chat, the detail says that it was deleted, but only former
 * members and admin API keys get that detail. */
static void reject(store_fsm *fsm, const Mesh__Send *send, mesh_fault fault, Mesh__Msg *answer)
{
    static char blocked[] = FAULT_DETAIL_BLOCKED, create[] = FAULT_DETAIL_CREATE, bad_row[] = FAULT_DETAIL_BAD_ROW;
    store_entry_respond_fault(fsm->arena, answer, fault);
    if (fault == FAULT_DENIED && mesh_id_is_direct(send->chat)) {
        answer->fault->detail =
            may_not_create(fsm) && store_chats_cached(fsm->chats, send->chat) == NULL ? create : blocked;
    }
    if (fault == FAULT_UNAVAILABLE && store_chats_cached(fsm->chats, send->chat) == NULL) {
        answer->fault->detail = bad_row; /* the chat could be neither loaded nor created */
    }
    store_chat *chat = fault == FAULT_NOT_FOUND ? store_chats_cached(fsm->chats, send->chat) : NULL;
    if (chat != NULL && chat->deleted &&
        (store_chat_member(chat, send->user) != NULL || store_admin_allows(fsm, send->chat, send->user))) {
        answer->fault->detail = store_delete_chat_detail(chat);
    }
    store_bans_explain(fsm, send->chat, send->user, answer->fault);
}

/* A stream has a timeout, and its timer for disappearing starts only at its end. Imported history has neither. */
static void start_timer(store_fsm *fsm, const store_chat *chat, const Mesh__Send *send, Mesh__Entry *entry)
{
    if (send->stream && fsm->level >= STORE_GROUP_LEVEL_V1) {
        store_stream_start(fsm, chat, entry);
    } else if (send->past_ms == 0) {
        entry->expires_ms = store_disappear_start(fsm, chat, chat->head_seq + 1, chat->disappear_s);
    }
}

/* An import with admin access may attribute a system message to any user. */
static bool may_send_system(const store_fsm *fsm, const Mesh__Send *send)
{
    const Mesh__ApiKey *key = fsm->message.api_key;
    return store_admin_allows(fsm, send->chat, fsm->message.imports && key != NULL ? key->user : send->user);
}

/* Runs the checks that apply only to a new request and do not need the chat. If one fails, sets `answer`. */
static bool allow_request(store_fsm *fsm, const Mesh__Send *send, Mesh__Msg *answer)
{
    if (send->expired) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_INVALID, FAULT_DETAIL_OLD_REF);
    } else if (send->refused) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_REFUSED);
    } else if (send->system && !may_send_system(fsm, send) && fsm->level >= STORE_GROUP_LEVEL_CHANNELS) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_DENIED);
    } else if (send->predecessor[0] != '\0' &&
               !store_entry_dedupe_exists(fsm, send->chat, send->user, send->predecessor)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_OUT_OF_ORDER);
    } else {
        return true;
    }
    return false;
}

/* ---- the steps that a live send and an import share ---- */

/* A message on its way into a chat. Each step that returns false has set `answer`. */
typedef struct post {
    const Mesh__Msg *msg;
    const Mesh__Send *send;
    uint64_t hash; /* for the dedupe row */
    store_chat *chat;
    const store_member *admin; /* the sender's temporary record with admin access, or NULL */
    bool enters;               /* the sender joins an open room with this message */
} post;

/* Returns false for a retry, and for a request that is rejected whatever the state of the chat. */
static bool begin(store_fsm *fsm, post *p, Mesh__Msg *answer)
{
    const Mesh__Send *send = p->send;
    p->hash = mesh_dedupe_hash(fsm->hash_key, p->msg, &fsm->scratch);
    return !store_entry_dedupe_check(fsm, send->chat, send->user, send->client_msg_id, p->hash, answer) &&
           allow_request(fsm, send, answer);
}

/* A forward without a sender means that router/handler/forward.c did not find the original message. */
static bool is_lost_forward(const Mesh__Send *send)
{
    return send->forwarded != NULL && send->forwarded->sender[0] == '\0';
}

static bool open_chat(store_fsm *fsm, post *p, Mesh__Msg *answer)
{
    const Mesh__Send *send = p->send;
    mesh_fault fault = FAULT_NOT_FOUND;
    if (!is_lost_forward(send)) {
        if (store_recreate_is_allowed(fsm, p->msg) && !store_apply_create_for_send(fsm, send, answer)) {
            return false;
        }
        fault = find_chat(fsm, send, &p->chat, &p->enters);
    }
    if (fault != FAULT_NONE) {
        reject(fsm, send, fault, answer);
        return false;
    }
    /* The epoch, the quote and the mentions depend on the recipients. */
    store_direct_chat_admit_next_owners(fsm, p->chat, send->user);
    if (!store_epoch_allow_send(fsm, p->chat, send, answer)) {
        return false;
    }
    p->admin = store_admin_member(fsm, fsm->arena, p->chat, send->user);
    return true;
}

static Mesh__Entry *new_message(store_fsm *fsm, const Mesh__Send *send)
{
    Mesh__Entry *entry =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_TEXT, send->user, send->user_name, send->client_msg_id);
    entry->content_type = send->content_type;
    entry->body = send->body;
    entry->metadata = mesh_content_metadata_after(entry->metadata, send->metadata);
    entry->n_attachments = send->n_attachments;
    entry->attachments = send->attachments;
    entry->system = send->system && may_send_system(fsm, send);
    entry->silent = send->silent;
    entry->thread_only = send->thread_only;
    entry->poll = send->poll;
    entry->via = send->via;
    entry->keep_unread = send->keep_unread;
    return entry;
}

static const store_member *find_sender(store_fsm *fsm, const post *p)
{
    if (p->admin != NULL) {
        return p->admin;
    }
    if (p->enters) {
        return store_subscriber_newcomer(fsm->arena, p->send->user);
    }
    return p->chat->channel ? store_subscriber_lookup(fsm, fsm->arena, p->chat, p->send->user)
                            : store_chat_ensure_member(p->chat, p->send->user);
}

/* Adds the quote, the thread and the mentions, as far as the member `by` may see them. */
static mesh_fault resolve_references(store_fsm *fsm, const post *p, const store_member *by, Mesh__Entry *entry)
{
    return by != NULL ? store_reply_prepare(fsm, p->chat, by, p->send, entry) : FAULT_UNAVAILABLE;
}

static bool is_busy(store_fsm *fsm, const post *p, const Mesh__Entry *entry)
{
    if (store_forwards_need_notice(fsm, entry) && store_notice_budget_spent(fsm)) {
        return true;
    }
    return p->chat->channel ? store_notice_budget_spent(fsm) : store_followers_is_busy(fsm, entry);
}

/* The first step that changes the chat, so it follows all other checks. */
static mesh_fault admit_sender(store_fsm *fsm, const post *p, Mesh__Entry *entry)
{
    const mesh_fault fault = p->enters ? enter_open_room(fsm, p->chat, p->send, entry) : FAULT_NONE;
    if (fault == FAULT_NONE && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION &&
        (p->admin == NULL || store_chat_member(p->chat, p->send->user) != NULL)) {
        store_direct_chat_on_write(fsm, p->chat, p->send->user);
    }
    return fault;
}

static void append(store_fsm *fsm, const post *p, Mesh__Entry *entry)
{
    start_timer(fsm, p->chat, p->send, entry);
    store_entry_append(fsm, p->chat, entry);
    store_subscriber_on_post(fsm, p->chat, entry);
}

/* Notifies the subscribers, the thread's followers and a forward's author, and responds. */
static void finish(store_fsm *fsm, const post *p, Mesh__Entry *entry, Mesh__Msg *answer)
{
    const Mesh__Send *send = p->send;
    store_chat *chat = p->chat;
    store_notices_posted(fsm, chat, entry);
    if (store_forwards_need_notice(fsm, entry)) {
        store_forwards_record(fsm, chat, entry);
    }
    if (entry->thread != 0) {
        store_followers_on_reply(fsm, chat, entry, store_reply_count(fsm, chat, entry), p->msg->follow_addressees);
    }
    store_entry_dedupe_save(fsm, send->chat, send->user, send->client_msg_id, p->hash, entry->seq);
    store_entry_respond_sent(fsm, entry, send->client_msg_id, false, answer);
    answer->sent->members = chat->member_count * (send->stream ? 2 : 1); /* the end of a stream is delivered too */
    answer->sent->bytes = send->forwarded != NULL ? (uint32_t)(send->body.len + strlen(send->metadata)) : 0;
}

/* ---- live messages ---- */

/* Returns NULL and sets `answer` if the annotations do not fit. */
static Mesh__Entry *new_annotated_message(store_fsm *fsm, const Mesh__Send *send, Mesh__Msg *answer)
{
    Mesh__Entry *entry = new_message(fsm, send);
    const mesh_fault fault =
        send->metadata_patch[0] != '\0' ? store_annotations_patch(fsm, entry, send->metadata_patch, "") : FAULT_NONE;
    if (fault != FAULT_NONE) {
        store_entry_respond_detail(fsm->arena, answer, fault, mesh_metadata_patch_detail(fault));
        return NULL;
    }
    return entry;
}

static void send_live(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    post p = { .msg = msg, .send = msg->send };
    Mesh__Entry *entry = begin(fsm, &p, answer) ? new_annotated_message(fsm, p.send, answer) : NULL;
    if (entry == NULL || !open_chat(fsm, &p, answer)) {
        return;
    }
    if (p.admin == NULL && (!store_bans_allow_write(fsm, fsm->arena, p.chat, p.send->user, fsm->stamp, answer) ||
                            !store_post_limits_allow(fsm, p.chat, p.send, answer))) {
        return;
    }
    mesh_fault fault = FAULT_NONE;
    if (msg->body_case != MESH__MSG__BODY_SEND) { /* that type has no references */
        fault = resolve_references(fsm, &p, find_sender(fsm, &p), entry);
    }
    if (fault == FAULT_NONE) {
        fault = is_busy(fsm, &p, entry) ? FAULT_BUSY : admit_sender(fsm, &p, entry);
    }
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        return;
    }
    append(fsm, &p, entry);
    if (p.admin == NULL) {
        store_post_limits_record(fsm, p.chat, p.send->user);
    }
    finish(fsm, &p, entry, answer);
}

void store_apply_send(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    send_live(fsm, msg, answer);
    store_epoch_purge_rejected(fsm, msg->send->chat, msg->send->epoch, answer);
}

/* ---- imports ---- */

/* `author` is from store_import_author_lookup. */
static bool may_import(store_fsm *fsm, const post *p, const store_member *author, Mesh__Msg *answer)
{
    const bool exempt = p->admin != NULL || (author != NULL && !p->enters);
    if (!exempt && !store_bans_allow_write(fsm, fsm->arena, p->chat, p->send->user, fsm->stamp, answer)) {
        return false;
    }
    if (fsm->message.imports ? store_chat_is_live(p->chat) : p->chat->head_count > 0) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_DENIED, FAULT_DETAIL_BEGUN);
        return false;
    }
    return true;
}

static Mesh__Entry *new_imported_message(store_fsm *fsm, const post *p)
{
    Mesh__Entry *entry = new_message(fsm, p->send);
    entry->ts_ms = p->send->past_ms;
    entry->edited_ms = fsm->message.imports ? p->send->edited_ms : 0;
    /* An imported message normally has 0 in `count`, the running total of regular messages, so it counts as read and
     * causes no notification. A recreated chat continues the old total, and there `silent` has that effect. */
    entry->silent = entry->silent || p->chat->head_count > 0;
    return entry;
}

static void import(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Send *send = msg->send_past;
    post p = { .msg = msg, .send = send };
    fsm->message.imports = fsm->level >= STORE_GROUP_LEVEL_V1_1;
    if (!begin(fsm, &p, answer)) {
        return;
    }
    if (send->past_ms > fsm->stamp && !is_lost_forward(send)) {
        reject(fsm, send, FAULT_INVALID, answer);
        return;
    }
    if (!open_chat(fsm, &p, answer)) {
        return;
    }
    const store_member *author = store_import_author_lookup(fsm, p.chat, send->user);
    if (!may_import(fsm, &p, author, answer)) {
        return;
    }
    Mesh__Entry *entry = new_imported_message(fsm, &p);
    const store_member *by = author != NULL && p.admin == NULL ? author : find_sender(fsm, &p);
    mesh_fault fault = resolve_references(fsm, &p, by, entry);
    if (fault == FAULT_NONE && is_busy(fsm, &p, entry)) {
        fault = FAULT_BUSY;
    }
    if (fault == FAULT_NONE && author != NULL) {
        fault = store_import_author_check(fsm, p.chat, send->user, send->mentions, send->n_mentions);
    }
    if (fault == FAULT_NONE) {
        fault = admit_sender(fsm, &p, entry);
    }
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        return;
    }
    if (author != NULL) {
        store_import_author_record(fsm, p.chat, entry);
    }
    append(fsm, &p, entry);
    finish(fsm, &p, entry, answer);
}

/* Returns true if the imported message is older than the message before it. The result is only reported in the
 * response and does not change what is stored. */
static bool is_out_of_order(store_fsm *fsm, const Mesh__Sent *sent)
{
    for (uint64_t back = 1; back < sent->seq && back <= ORDER_CHECK_ROWS; back++) {
        Mesh__Entry *entry;
        /* A warning does not justify a recall. */
        if (store_entry_read_row(fsm, fsm->arena, sent->chat, sent->seq - back, STORE_ON_COLD_SKIP, &entry) !=
            MESH_OK) {
            return false;
        }
        if (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
            return sent->ts_ms < entry->ts_ms;
        }
    }
    return false;
}

void store_apply_send_past(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    import(fsm, msg, answer);
    store_epoch_purge_rejected(fsm, msg->send->chat, msg->send->epoch, answer);
    if (answer->body_case == MESH__MSG__BODY_SENT) {
        answer->sent->out_of_order = is_out_of_order(fsm, answer->sent);
    }
}

/* Imports a batch of messages. Each is applied as if it had been imported alone, with its own duplicate check. The
 * client may therefore retry a message alone or in a batch without creating a duplicate. */
void store_apply_send_many(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__SendMany *many = msg->send_many;
    Mesh__SentMany *response = mesh_arena_alloc(fsm->arena, sizeof *response);
    mesh__sent_many__init(response);
    response->sent = mesh_arena_alloc(fsm->arena, many->n_sends * sizeof *response->sent);
    for (size_t i = 0; i < many->n_sends; i++) {
        Mesh__Msg one = *msg;
        Mesh__Msg sent = MESH__MSG__INIT;
        one.body_case = MESH__MSG__BODY_SEND_PAST;
        one.send_past = many->sends[i];
        store_apply_send_past(fsm, &one, &sent);
        if (sent.body_case != MESH__MSG__BODY_SENT) {
            *answer = sent;
            answer->fault->place = (uint32_t)i + 1;
            return;
        }
        response->sent[response->n_sent++] = sent.sent;
    }
    answer->body_case = MESH__MSG__BODY_SENT_MANY;
    answer->sent_many = response;
}

/* ---- read markers ---- */

void store_apply_read(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Read *read = msg->read;
    /* read->marks is false if read receipts are disabled, and the authors of the messages are then not notified. From
     * STORE_GROUP_LEVEL_OPERATIONS on, the reader's own shard is still sent the read position. */
    bool syncs = read->marks || fsm->level >= STORE_GROUP_LEVEL_OPERATIONS;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, read->chat, &chat);
    store_member *member = err == MESH_OK ? store_subscriber_lookup(fsm, fsm->arena, chat, read->user) : NULL;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else if (member == NULL) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
    } else if (read->seq > store_member_end(member, chat->head_seq)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
    } else if ((syncs || member->subscriber) && store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
    } else if (member->subscriber) {
        store_notices_read(fsm, chat, read);
        store_entry_respond_done(fsm->arena, answer);
        return; /* a subscriber has no receipts */
    } else if (read->seq > member->read_seq &&
               store_receipts_chat_read(fsm, chat, member, read->seq, read->marks) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else {
        if (syncs && read->seq == member->read_seq) {
            /* Send the read position to the user's devices even if it is unchanged, because that also clears a "marked
             * as unread" flag. */
            store_receipts_chat_notify_member(fsm, chat, member, read->marks && read->seen);
        }
        store_entry_respond_done(fsm->arena, answer);
    }
    if (answer->body_case == MESH__MSG__BODY_DONE) {
        answer->done->read_by = store_read_count(chat, fsm->arena);
    }
}
