/* Serves delivery_query. Verdicts come from member rows, because inbox rows are trimmed or never written. */
#include "store/apply/read/read_delivery.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read_push.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/bans/user_ban.h"

#define VERDICT(name) MESH__DELIVERY_VERDICT__VERDICT_##name

typedef struct reader {
    store_fsm *fsm;
    mesh_arena *arena;
    const Mesh__DeliveryQuery *query;
    Mesh__DeliveryReport *report;
} reader;

/* ---- verdicts ---- */

/* The row has only the current state and the number of block changes, so it cannot always tell the two causes apart. */
static Mesh__DeliveryVerdict why_away(const store_member *member, uint64_t seq)
{
    if (member->block == 0) {
        return VERDICT(LEFT);
    }
    const bool has_returned = member->n_spans > 0 && member->spans[member->n_spans - 1].from > seq;
    return has_returned || member->left ? VERDICT(AWAY) : VERDICT(BLOCKED);
}

/* The chat's read position says nothing about a reply that is shown only in its thread. */
static bool has_read(uint64_t read_seq, const Mesh__Entry *entry)
{
    return read_seq >= entry->seq && !entry->thread_only;
}

static Mesh__DeliveryVerdict of_member(const store_chat *chat, const store_member *member, const Mesh__Entry *entry)
{
    if (member->request % 2 == 1 && store_member_present(member)) {
        return VERDICT(REQUEST);
    }
    if (has_read(member->read_seq, entry)) {
        return VERDICT(READ);
    }
    if (mesh_max(member->delivered_seq, member->read_seq) >= entry->seq) {
        return VERDICT(DELIVERED);
    }
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT && !store_member_present(member)) {
        return why_away(member, entry->seq); /* the row no longer records acknowledgements */
    }
    return member->app ? VERDICT(APP) : VERDICT(WAITING);
}

static Mesh__DeliveryVerdict of_subscriber(const Store__SubscriberRow *row, const Mesh__Entry *entry)
{
    if (row->request % 2 == 1) {
        return VERDICT(REQUEST);
    }
    if (has_read(row->read_seq, entry)) {
        return VERDICT(READ);
    }
    return row->known >= entry->seq ? VERDICT(NOTIFIED) : VERDICT(NOT_NOTIFIED);
}

/* For a user to whom the entry was not addressed. `member` may be NULL. */
static Mesh__DeliveryVerdict of_outsider(const store_chat *chat, const store_member *member, uint64_t seq)
{
    if (chat->channel && (member == NULL || !store_member_present(member))) {
        return VERDICT(NOT_SUBSCRIBED);
    }
    if (member == NULL) {
        return VERDICT(NOT_MEMBER);
    }
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        return why_away(member, seq);
    }
    return member->n_spans > 0 && member->spans[0].from < seq ? VERDICT(LEFT) : VERDICT(NOT_MEMBER);
}

/* ---- on the chat's shard ---- */

static void add_recipient(const reader *r, const store_chat *chat, const char *user)
{
    const Mesh__Entry *entry = r->report->entries[0];
    const store_member *member = store_chat_record(chat, user);
    const bool may_subscribe = chat->channel && (member == NULL || !store_member_present(member));
    const Store__SubscriberRow *row = may_subscribe ? store_subscriber_get(r->fsm, r->arena, chat, user) : NULL;
    Mesh__DeliveryRecipient *to = mesh_arena_alloc(r->arena, sizeof *to);
    mesh__delivery_recipient__init(to);
    to->user = mesh_arena_strdup(r->arena, user);
    to->subscriber = row != NULL;
    if (strcmp(user, entry->sender) == 0) {
        to->verdict = VERDICT(SENDER);
    } else if (row != NULL) {
        to->verdict = of_subscriber(row, entry);
    } else if (member != NULL && store_member_entitled(member, entry->seq)) {
        to->verdict = of_member(chat, member, entry);
    } else {
        to->verdict = of_outsider(chat, member, entry->seq);
    }
    r->report->recipients[r->report->n_recipients++] = to;
}

static void list_user(const reader *r, const store_chat *chat, const char *user)
{
    if (strcmp(user, r->report->entries[0]->sender) == 0) {
        return;
    }
    if (r->report->n_recipients < r->query->limit) {
        add_recipient(r, chat, user);
    } else {
        r->report->has_more = true;
    }
}

/* In a channel, a former member may be a subscriber, and must not be listed twice. */
static void list_members(const reader *r, const store_chat *chat, bool addressed)
{
    for (size_t i = 0; i < chat->n_members && !r->report->has_more; i++) {
        const store_member *member = chat->members[i];
        if (store_member_entitled(member, r->query->seq) == addressed &&
            (!chat->channel || store_member_present(member))) {
            list_user(r, chat, member->user);
        }
    }
}

static void read_recipients(const reader *r, const store_chat *chat)
{
    r->report->recipients = mesh_arena_alloc(r->arena, r->query->limit * sizeof *r->report->recipients);
    if (r->query->user[0] != '\0') {
        add_recipient(r, chat, r->query->user);
        return;
    }
    list_members(r, chat, true);
    if (chat->channel) {
        char *users[STORE_PAGE_ROWS + 2]; /* also the sender, and one that sets has_more */
        const size_t n = store_subscriber_list(r->fsm, r->arena, chat, "", users, r->query->limit + 2);
        for (size_t i = 0; i < n; i++) {
            list_user(r, chat, users[i]);
        }
    }
    list_members(r, chat, false);
}

static Mesh__Entry *without_content(mesh_arena *arena, const Mesh__Entry *entry, uint64_t seq)
{
    Mesh__Entry *to = mesh_arena_alloc(arena, sizeof *to);
    mesh__entry__init(to);
    to->seq = seq;
    to->ts_ms = entry->ts_ms;
    to->kind = entry->kind;
    to->sender = entry->sender;
    to->client_msg_id = entry->client_msg_id;
    to->deleted = entry->deleted;
    to->thread_only = entry->thread_only;
    to->chat_encrypted = entry->chat_encrypted;
    return to;
}

/* The page ends before an entry that is missing, or whose cold block is not cached. */
static mesh_err read_entries(const reader *r, const store_chat *chat, size_t limit)
{
    Mesh__DeliveryReport *report = r->report;
    report->entries = mesh_arena_alloc(r->arena, limit * sizeof *report->entries);
    size_t bytes = 0;
    for (uint64_t seq = r->query->seq; seq <= chat->head_seq && report->n_entries < limit && bytes < STORE_PAGE_BYTES;
         seq++) {
        Mesh__Entry *entry;
        const store_on_cold on_cold = report->n_entries == 0 ? STORE_ON_COLD_FAIL : STORE_ON_COLD_END_PAGE;
        const mesh_err err = store_entry_read_row(r->fsm, r->arena, chat->id, seq, on_cold, &entry);
        if (err != MESH_OK) {
            return err == MESH_NOT_FOUND ? MESH_OK : err;
        }
        bytes += mesh_wire_size(entry);
        report->entries[report->n_entries++] = without_content(r->arena, entry, seq);
    }
    return MESH_OK;
}

static mesh_err read_chat(const reader *r)
{
    store_chat *chat;
    mesh_err err = store_chats_get(r->fsm->chats, r->query->chat, &chat);
    if (err != MESH_OK || chat->deleted) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    r->report->first_seq = mesh_max(chat->expired_seq, chat->deleted_seq) + 1;
    r->report->last_seq = chat->head_seq;
    /* The last entry's own time is in the past if it was stored under a slow clock. */
    r->report->last_ms = mesh_max(chat->head_ts, store_trusted_time_of_id(chat->head_id));
    if (r->query->seq < r->report->first_seq) {
        return MESH_OK;
    }
    if (r->query->step == MESH__DELIVERY_STEP__DELIVERY_ENTRIES) {
        return read_entries(r, chat, r->query->limit);
    }
    err = read_entries(r, chat, 1);
    if (r->report->n_entries == 1) {
        read_recipients(r, chat);
    }
    return err;
}

/* ---- on the user's shard ---- */

static mesh_err read_chat_ids(const reader *r)
{
    store_key prefix, after;
    store_key_user_chats(&prefix, r->fsm->slot, r->query->user);
    store_key_user_chat(&after, r->fsm->slot, r->query->user, r->query->chat);
    r->report->chats = mesh_arena_alloc(r->arena, r->query->limit * sizeof *r->report->chats);
    store_scan scan = store_scan_prefix(r->fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&after));
    while (store_scan_next(&scan) && r->report->n_chats < r->query->limit) {
        const mesh_slice id = store_key_rest(scan.key, &prefix);
        char *chat = mesh_arena_alloc(r->arena, id.size + 1);
        memcpy(chat, id.data, id.size);
        r->report->chats[r->report->n_chats++] = chat;
    }
    r->report->has_more = scan.valid;
    return store_scan_close(&scan, MESH_OK);
}

Mesh__PushAsk store_read_delivery_push_ask(const Mesh__DeliveryQuery *query)
{
    Mesh__PushAsk ask = MESH__PUSH_ASK__INIT;
    ask.user = query->user;
    ask.chat = query->chat;
    ask.seq = query->seq;
    return ask;
}

static mesh_err read_devices(const reader *r)
{
    const Mesh__PushAsk ask = store_read_delivery_push_ask(r->query);
    Mesh__Msg push = MESH__MSG__INIT;
    store_user *user;
    Mesh__UserBan *ban;
    store_read_push_log(r->fsm, r->arena, &ask, r->fsm->read_ms, &push);
    if (push.body_case != MESH__MSG__BODY_PUSH_TOLD || store_users_get(r->fsm->users, ask.user, &user) != MESH_OK ||
        store_users_load_devices(r->fsm->users, user) != MESH_OK ||
        store_user_ban_get(r->fsm, r->arena, user, r->fsm->read_ms, &ban) != MESH_OK) {
        return MESH_CORRUPT;
    }
    r->report->push = push.push_told;
    r->report->erased = user->erasing != NULL;
    r->report->banned = ban != NULL;
    r->report->suspended = store_tenant_rows_is_suspended(r->fsm, user->id);
    r->report->devices = mesh_arena_alloc(r->arena, STORE_DEVICES_MAX * sizeof *r->report->devices);
    for (size_t i = 0; i < user->n_devices; i++) {
        Mesh__DeliveryDevice *to = mesh_arena_alloc(r->arena, sizeof *to);
        mesh__delivery_device__init(to);
        to->device = mesh_arena_strdup(r->arena, user->devices[i].id);
        to->used_ms = user->devices[i].used_ms;
        to->backlog = user->head - mesh_min(user->head, user->devices[i].cursor);
        r->report->devices[r->report->n_devices++] = to;
    }
    uint64_t inbox_seq;
    return store_entry_position(r->fsm, r->arena, user->slot, user->id, ask.chat, &r->report->appended_seq, &inbox_seq);
}

/* ---- requests ---- */

bool store_read_delivery_validate(const Mesh__Msg *msg)
{
    const Mesh__DeliveryQuery *query = msg->delivery_query;
    const bool has_user = mesh_qid_valid(query->user), has_chat = mesh_qid_chat_valid(query->chat);
    const bool has_limit = query->limit > 0 && query->limit <= STORE_PAGE_ROWS;
    switch (query->step) {
    case MESH__DELIVERY_STEP__DELIVERY_CHATS:
        return has_user && strcmp(msg->key, query->user) == 0 && (has_chat || query->chat[0] == '\0') && has_limit;
    case MESH__DELIVERY_STEP__DELIVERY_ENTRIES:
    case MESH__DELIVERY_STEP__DELIVERY_RECIPIENTS:
        return has_chat && strcmp(msg->key, query->chat) == 0 && (has_user || query->user[0] == '\0') && has_limit;
    case MESH__DELIVERY_STEP__DELIVERY_DEVICES:
        return has_user && strcmp(msg->key, query->user) == 0 && has_chat && query->seq > 0;
    default:
        return false;
    }
}

void store_read_delivery(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const reader r = { fsm, arena, msg->delivery_query, mesh_arena_alloc(arena, sizeof(Mesh__DeliveryReport)) };
    mesh__delivery_report__init(r.report);
    mesh_err err;
    if (r.query->step == MESH__DELIVERY_STEP__DELIVERY_CHATS) {
        err = read_chat_ids(&r);
    } else if (r.query->step == MESH__DELIVERY_STEP__DELIVERY_DEVICES) {
        err = read_devices(&r);
    } else {
        err = read_chat(&r);
    }
    if (err != MESH_OK || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_DELIVERY_REPORT;
    answer->delivery_report = r.report;
}
