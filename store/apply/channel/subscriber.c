/* Reads and writes the rows of a channel's subscribers. */
#include "store/apply/channel/subscriber.h"

#include <string.h>

#include "store/apply/access/bans.h"
#include "store/apply/common/names.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/permissions.h"

Store__SubscriberRow *store_subscriber_get(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    store_key key;
    if (!chat->channel) {
        return NULL;
    }
    store_key_subscriber(&key, chat->slot, chat->id, user);
    return store_row_load(fsm, &key, &store__subscriber_row__descriptor, arena);
}

void store_subscriber_save(store_fsm *fsm, const store_chat *chat, const char *user, const Store__SubscriberRow *row)
{
    store_key key;
    store_key_subscriber(&key, chat->slot, chat->id, user);
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
}

static store_member *temporary_member(mesh_arena *arena, const char *user, Mesh__Role role)
{
    size_t size = strlen(user) + 1;
    store_member *member = mesh_arena_alloc(arena, sizeof *member + size);
    memcpy(member->user, user, size);
    member->subscriber = true;
    member->role = role;
    member->hide = 1; /* subscribers send no read receipts */
    member->spans = mesh_arena_alloc(arena, sizeof *member->spans);
    member->spans[member->n_spans++] = (store_span){ 1, 0 };
    return member;
}

store_member *store_subscriber_newcomer(mesh_arena *arena, const char *user)
{
    return temporary_member(arena, user, MESH__ROLE__ROLE_MEMBER);
}

store_member *store_subscriber_lookup(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    store_member *member = chat->deleted ? NULL : store_chat_member(chat, user);
    if (member != NULL && store_member_present(member)) {
        return member;
    }
    const Store__SubscriberRow *row = store_subscriber_get(fsm, arena, chat, user);
    if (row == NULL) {
        return member != NULL && store_member_is_erased(member) ? NULL : member;
    }
    member = temporary_member(arena, user, MESH__ROLE__ROLE_MEMBER);
    member->name = row->name[0] != '\0' ? row->name : NULL;
    member->alias = row->alias[0] != '\0' ? row->alias : NULL;
    member->request = row->request;
    member->read_seq = row->read_seq;
    member->read_count = row->read_count;
    return member;
}

store_member *store_subscriber_lookup_requester(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                                const char *user)
{
    store_member *admin = chat->deleted ? NULL : store_admin_member(fsm, arena, chat, user);
    return admin != NULL ? admin : store_subscriber_lookup(fsm, arena, chat, user);
}

store_member *store_subscriber_lookup_reader(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                             const char *user)
{
    return store_subscriber_lookup_reader_at(fsm, arena, chat, user, fsm->read_ms);
}

store_member *store_subscriber_lookup_reader_at(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                                const char *user, uint64_t now_ms)
{
    store_member *member = store_subscriber_lookup_requester(fsm, arena, chat, user);
    if ((member != NULL && store_member_present(member)) || !chat->channel ||
        !store_permissions_admits_outsider(chat, STORE_ACCESS_READ, fsm->message.guest) ||
        store_bans_get(fsm, chat, user, now_ms) == STORE_BAN_BANNED) {
        return member;
    }
    member = temporary_member(arena, user, MESH__ROLE__ROLE_NONE);
    member->read_count = chat->head_count;
    return member;
}

store_member *store_subscriber_lookup_last(const store_chat *chat, const char *user)
{
    store_member *member = store_chat_member(chat, user);
    return member != NULL && store_member_received(member, chat->head_seq) ? member : NULL;
}

size_t store_subscriber_list(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *after, char **users,
                             size_t limit)
{
    store_key prefix, key;
    size_t n = 0;
    store_key_subscribers(&prefix, chat->slot, chat->id);
    store_key_subscriber(&key, chat->slot, chat->id, after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_from(&scan, store_key_slice(&key));
    while (store_scan_next(&scan) && n < limit) {
        mesh_slice id = store_key_rest(scan.key, &prefix);
        char *user = mesh_arena_alloc(arena, id.size + 1);
        memcpy(user, id.data, id.size);
        if (mesh_qid_valid(user) && strcmp(user, after) != 0) {
            users[n++] = user;
        }
    }
    store_fsm_close_scan(fsm, &scan);
    return n;
}

void store_subscriber_on_post(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, entry->sender);
    if (row == NULL) {
        return;
    }
    store_names_record_subscriber(fsm, row, entry->sender_name);
    row->posted_ms = entry->ts_ms;
    if (mesh_content_reads_chat(entry)) {
        row->read_seq = entry->seq;
        row->read_count = entry->count;
    }
    store_subscriber_save(fsm, chat, entry->sender, row);
}
