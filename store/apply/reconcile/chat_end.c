/* Reads a chat's last entry, and one user's member or subscriber row. */
#include "store/apply/reconcile/chat_end.h"

#include "mesh/base/num.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/user/unread/unread.h"

/* Sets *row_p to NULL if the row does not exist. */
static mesh_err get(store_chat_source from, const store_key *key, const ProtobufCMessageDescriptor *desc, void *row_p)
{
    mesh_buf value = { 0 };
    mesh_err err = store_row_get(from.kv, key, desc, from.arena, &value, row_p);
    mesh_buf_fini(&value);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err get_member(store_chat_source from, const char *user, const Store__MemberRow **row_p)
{
    store_key key;
    store_key_member(&key, from.slot, from.chat, user);
    return get(from, &key, &store__member_row__descriptor, row_p);
}

static mesh_err get_chat(store_chat_source from, const Store__ChatRow **row_p)
{
    store_key key;
    store_key_chat(&key, from.slot, from.chat);
    return get(from, &key, &store__chat_row__descriptor, row_p);
}

mesh_err store_chat_end_head(store_chat_source from, uint64_t *seq_p, uint64_t *count_p)
{
    store_key prefix;
    store_key_entries(&prefix, from.slot, from.chat);
    store_scan scan = store_scan_prefix(from.kv, &prefix);
    *seq_p = store_scan_prev(&scan) ? store_key_number(scan.key) : 0;
    *count_p = 0;
    const Mesh__Entry *entry = NULL;
    for (; scan.valid && entry == NULL; store_scan_prev(&scan)) { /* a bad row counts as one message */
        entry = store_scan_try_unpack(&scan, &mesh__entry__descriptor, from.arena);
        *count_p += entry != NULL ? entry->count : 1;
    }
    return store_scan_close(&scan, MESH_OK);
}

uint64_t store_chat_end_of_member(const Store__MemberRow *member, uint64_t head)
{
    for (size_t i = member->n_spans; i-- > 0;) {
        const Store__Span *span = member->spans[i];
        uint64_t end = span->to != 0 ? mesh_min(span->to, head) : head;
        if (end >= span->from) {
            return end;
        }
    }
    return 0;
}

const Store__ColdBlockRow *store_chat_end_block(store_chat_source from, uint64_t seq)
{
    Store__ColdBlockRow *block;
    (void)!store_cold_index_seek(from.kv, from.arena, from.slot, from.chat, seq, false, &block);
    return block;
}

mesh_err store_chat_end_limit_read(store_chat_source from, const char *user, uint64_t read_seq, uint64_t last_seq,
                                   uint64_t *count_p)
{
    const Store__MemberRow *member;
    const Store__ChatRow *chat;
    mesh_err err = get_member(from, user, &member);
    if (err != MESH_OK || member == NULL) {
        return err;
    }
    err = get_chat(from, &chat);
    uint64_t limit = mesh_max(member->read_count, chat != NULL ? chat->expired_count : 0);
    const Store__ColdBlockRow *block = store_chat_end_block(from, read_seq);
    if (block != NULL) {
        limit = mesh_max(limit, store_cold_index_count(block, mesh_min(read_seq, block->last_seq)));
    }
    store_key key;
    store_key_entry(&key, from.slot, from.chat, last_seq);
    store_scan scan = store_scan_numbered(from.kv, &key);
    mesh_arena *arena = mesh_arena_new();
    for (store_scan_next(&scan); scan.valid && limit < *count_p; store_scan_prev(&scan)) {
        mesh_arena_reset(arena);
        const Mesh__Entry *entry = store_scan_try_unpack(&scan, &mesh__entry__descriptor, arena);
        if (entry == NULL || entry->count <= limit) {
            break;
        }
        if (store_key_number(scan.key) <= read_seq || store_unread_is_cleared_by(entry, user)) {
            limit = entry->count;
        }
    }
    mesh_arena_destroy(&arena);
    *count_p = mesh_min(*count_p, limit);
    return store_scan_close(&scan, err);
}

static void describe_member(const Store__MemberRow *member, uint64_t head, Mesh__ChatEnd *end)
{
    end->last_seq = end->readable_seq = store_chat_end_of_member(member, head);
    end->is_present = member->n_spans > 0 && member->spans[member->n_spans - 1]->to == 0;
    end->read_seq = member->read_seq;
    end->cleared_seq = member->cleared_seq;
    end->hide = member->hide;
    end->request = member->request;
    end->guest_version = member->guest_version;
    end->deleted_version = member->deleted_version;
    end->left = member->left;
}

static void describe_subscriber(const Store__SubscriberRow *subscriber, uint64_t head, Mesh__ChatEnd *end)
{
    end->readable_seq = head;
    end->is_present = true;
    end->read_seq = subscriber->read_seq;
    end->request = subscriber->request;
}

static mesh_err read_rows(store_chat_source from, const char *user, Mesh__ChatEnd *end)
{
    const Store__MemberRow *member = NULL;
    const Store__SubscriberRow *subscriber = NULL;
    uint64_t head, count;
    mesh_err err = store_chat_end_head(from, &head, &count);
    if (err == MESH_OK && head > 0) {
        err = get_member(from, user, &member);
    }
    if (member != NULL) {
        describe_member(member, head, end);
    }
    if (err == MESH_OK && head > 0 && !end->is_present) {
        store_key key;
        store_key_subscriber(&key, from.slot, from.chat, user);
        err = get(from, &key, &store__subscriber_row__descriptor, &subscriber);
    }
    if (subscriber != NULL) {
        describe_subscriber(subscriber, head, end);
    }
    end->count = end->read_limit = member != NULL || subscriber != NULL ? count : 0;
    return err;
}

static mesh_err read_roster_version(store_chat_source from, Mesh__ChatEnd *end)
{
    const Store__NoticeQueueRow *queue;
    store_key key;
    store_key_waiting(&key, from.slot, from.chat, 0);
    mesh_err err = get(from, &key, &store__notice_queue_row__descriptor, &queue);
    end->roster_version = queue != NULL ? queue->roster_version : 0;
    return err;
}

static mesh_err read_chat_row(store_chat_source from, Mesh__ChatEnd *end)
{
    const Store__ChatRow *chat;
    mesh_err err = get_chat(from, &chat);
    if (chat != NULL) {
        /* Expiry moves a user's read position past unread messages. The chat must not take that position for a read. */
        end->read_seq = mesh_max(end->read_seq, chat->expired_seq);
        end->bans_version = chat->bans_version;
    }
    return err;
}

mesh_err store_chat_end_read(store_chat_source from, const char *user, const Mesh__InboxEnd *inbox, Mesh__ChatEnd *end)
{
    mesh__chat_end__init(end);
    mesh_err err = read_rows(from, user, end);
    if (err == MESH_OK && inbox->roster_version > 0) {
        err = read_roster_version(from, end);
    }
    if (err == MESH_OK && (inbox->read_seq > end->read_seq || inbox->bans_version > 0)) {
        err = read_chat_row(from, end);
    }
    if (err == MESH_OK && inbox->last_seq > end->last_seq && end->readable_seq > 0) {
        const uint64_t claimed = mesh_min(inbox->read_count, end->count);
        uint64_t supported = claimed;
        err = store_chat_end_limit_read(from, user, inbox->read_seq, end->readable_seq, &supported);
        end->read_limit = supported < claimed ? supported : end->count;
    }
    return err;
}
