/* Changes the set of a channel's subscribers. */
#include "store/apply/channel/roster.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/access/rejoin.h"
#include "store/apply/channel/cleanup.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/names.h"
#include "store/apply/webhooks/webhook_queue.h"

/* Stores a new subscriber. Every way of becoming a subscriber ends here. */
static void insert(store_fsm *fsm, store_chat *chat, const char *user, Store__SubscriberRow *row, const char *by)
{
    chat->subscribers++;
    store_notices_joined(fsm, chat, user, row, by);
}

static void delete_row(store_fsm *fsm, store_chat *chat, const char *user)
{
    store_key key;
    store_key_subscriber(&key, chat->slot, chat->id, user);
    store_rows_remove(fsm->rows, &key);
    chat->subscribers--;
}

/* Call when a subscriber leaves. If slow mode still delays the subscriber's next post, keeps the time of their last
 * post in a separate row. Otherwise a user could skip the delay by leaving and rejoining. */
static void save_cooldown(store_fsm *fsm, store_chat *chat, const char *user)
{
    const Store__SubscriberRow *row = chat->slow_s > 0 ? store_subscriber_get(fsm, fsm->arena, chat, user) : NULL;
    if (row != NULL && row->posted_ms + chat->slow_s * (uint64_t)1000 > fsm->stamp) {
        Store__CooldownRow cooldown = STORE__COOLDOWN_ROW__INIT;
        store_key key;
        cooldown.posted_ms = row->posted_ms;
        store_key_cooldown(&key, chat->slot, chat->id, user);
        store_rows_pack(fsm->rows, &key, &cooldown, STORE_ROW_ENTRY);
        store_cleanup_schedule(fsm, chat);
    }
}

uint64_t store_roster_cooldown(store_fsm *fsm, const store_chat *chat, const char *user)
{
    store_key key;
    store_key_cooldown(&key, chat->slot, chat->id, user);
    const Store__CooldownRow *row =
        chat->slow_s > 0 ? store_row_load(fsm, &key, &store__cooldown_row__descriptor, fsm->arena) : NULL;
    return row != NULL ? row->posted_ms : 0;
}

/* Returns the time of a former subscriber's last post if it was kept for slow mode, and deletes the row that held it.
 * Otherwise returns 0. */
static uint64_t take_cooldown(store_fsm *fsm, const store_chat *chat, const char *user)
{
    uint64_t posted_ms = store_roster_cooldown(fsm, chat, user);
    if (posted_ms != 0) {
        store_key key;
        store_key_cooldown(&key, chat->slot, chat->id, user);
        store_rows_remove(fsm->rows, &key);
    }
    return posted_ms;
}

void store_roster_add(store_fsm *fsm, store_chat *chat, const char *user, const char *name, const char *by)
{
    Store__SubscriberRow row = STORE__SUBSCRIBER_ROW__INIT;
    store_names_record_subscriber(fsm, &row, name);
    row.read_seq = chat->head_seq;
    row.read_count = chat->head_count;
    row.posted_ms = take_cooldown(fsm, chat, user);
    insert(fsm, chat, user, &row, by);
    store_webhook_queue_event(fsm, chat, MESH__HOOK_KIND__HOOK_JOINED, user, chat->head_seq, NULL);
}

void store_roster_remove(store_fsm *fsm, store_chat *chat, const char *user)
{
    save_cooldown(fsm, chat, user);
    store_notices_leaving(fsm, chat, user, false);
    delete_row(fsm, chat, user);
    store_roster_log_removal(fsm, chat, user);
    store_webhook_queue_event(fsm, chat, MESH__HOOK_KIND__HOOK_LEFT, user, chat->head_seq, NULL);
}

void store_roster_demote(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq)
{
    Store__SubscriberRow row = STORE__SUBSCRIBER_ROW__INIT;
    row.name = member->name != NULL ? member->name : row.name;
    row.alias = member->alias != NULL ? member->alias : row.alias;
    row.read_seq = member->read_seq;
    row.read_count = member->read_count;
    row.request = fsm->level >= STORE_GROUP_LEVEL_V1 ? member->request : 0;
    store_chat_part(chat, member, seq);
    store_chat_save_member(chat, member, fsm->rows);
    insert(fsm, chat, member->user, &row, "");
}

bool store_roster_may_promote(const store_fsm *fsm, const store_chat *chat, char *const *users, size_t n)
{
    size_t rows = chat->n_members;
    for (size_t i = 0; i < n; i++) {
        const store_member *member = store_chat_member(chat, users[i]);
        if (!store_rejoin_is_allowed(fsm, chat, users[i])) {
            return false;
        }
        rows += member == NULL ? 1 : 0;
    }
    return rows <= STORE_MEMBER_ROWS_MAX;
}

void store_roster_promote(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint64_t seq)
{
    store_member *member;
    const Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, user);
    if (row == NULL || store_rejoin_add(fsm, chat, user, role, seq, &member) != MESH_OK) {
        return;
    }
    member->read_seq = mesh_max(member->read_seq, row->read_seq);
    member->read_count = mesh_max(member->read_count, row->read_count);
    if (row->name[0] != '\0') {
        store_member_rename(member, row->name);
    }
    store_member_set_alias(member, row->alias);
    store_chat_save_member(chat, member, fsm->rows);
    store_notices_leaving(fsm, chat, user, true);
    delete_row(fsm, chat, user);
}

static void log_access_change(store_fsm *fsm, store_chat *chat, const char *user, bool request)
{
    Store__RemovalRow row = STORE__REMOVAL_ROW__INIT;
    store_key key;
    if (!chat->channel) {
        return;
    }
    row.user = (char *)(uintptr_t)user;
    row.request = request;
    store_key_removal(&key, chat->slot, chat->id, ++chat->removals);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
    if (chat->removals > STORE_REMOVALS_MAX) {
        store_key_removal(&key, chat->slot, chat->id, chat->removals - STORE_REMOVALS_MAX);
        store_rows_delete(fsm->rows, &key);
    }
}

void store_roster_log_removal(store_fsm *fsm, store_chat *chat, const char *user)
{
    log_access_change(fsm, chat, user, false);
}

void store_roster_log_recheck(store_fsm *fsm, store_chat *chat, const char *user)
{
    log_access_change(fsm, chat, user, true);
}

void store_roster_set_request(store_fsm *fsm, store_chat *chat, const char *user, uint32_t request)
{
    if (!chat->channel || request == 0 || fsm->level < STORE_GROUP_LEVEL_V1) {
        return;
    }
    const store_member *member = store_subscriber_lookup(fsm, fsm->arena, chat, user);
    if (member == NULL || !store_member_present(member) || request <= member->request) {
        return;
    }
    Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, user);
    if (row != NULL) {
        row->request = request;
        store_subscriber_save(fsm, chat, user, row);
    }
    store_roster_log_recheck(fsm, chat, user);
    store_chat_save(chat, fsm->rows);
}
