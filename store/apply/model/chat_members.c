/* Maintains a chat's members and their membership spans, and converts members to and from rows. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "store.pb-c.h"
#include "store/apply/model/chat.h"

/* Returns the index of the user, or the index at which to insert it. */
static size_t member_place(const store_chat *chat, const char *user, bool *found)
{
    size_t low = 0;
    size_t high = chat->n_members;
    *found = false;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(chat->members[middle]->user, user);
        if (order == 0) {
            *found = true;
            return middle;
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

store_member *store_chat_record(const store_chat *chat, const char *user)
{
    bool found;
    size_t i = member_place(chat, user, &found);
    return found ? chat->members[i] : NULL;
}

store_member *store_chat_member(const store_chat *chat, const char *user)
{
    store_member *member = store_chat_record(chat, user);
    return member != NULL && member->n_spans > 0 ? member : NULL;
}

store_member *store_chat_imported_author(const store_chat *chat, const char *user)
{
    store_member *member = store_chat_record(chat, user);
    return member != NULL && member->imported ? member : NULL;
}

uint32_t store_chat_size(const store_chat *chat)
{
    return chat->member_count + chat->subscribers;
}

bool store_chat_counts_member(const store_chat *chat, const store_member *member)
{
    return !member->app || chat->kind == MESH__CHAT_KIND__CHAT_DIRECT;
}

uint32_t store_chat_displayed_size(const store_chat *chat)
{
    return store_chat_size(chat) - chat->app_count;
}

/* Returns the member's contribution to chat->app_count. */
static uint32_t app_weight(const store_chat *chat, const store_member *member)
{
    return store_member_present(member) && !store_chat_counts_member(chat, member) ? 1 : 0;
}

void store_chat_set_app(store_chat *chat, store_member *member, bool app)
{
    chat->app_count -= app_weight(chat, member);
    member->app = app;
    chat->app_count += app_weight(chat, member);
    chat->lowest_known = false;
}

size_t store_chat_index_after(const store_chat *chat, const char *user)
{
    bool found;
    size_t i = member_place(chat, user, &found);
    return found ? i + 1 : i;
}

static store_member *member_insert(store_chat *chat, size_t at, const char *user, size_t size)
{
    store_member *member = mesh_alloc(sizeof *member + size + 1);
    memcpy(member->user, user, size);
    MESH_ARRAY_GROW(chat->members, chat->n_members, chat->cap_members, 2);
    memmove(chat->members + at + 1, chat->members + at, (chat->n_members - at) * sizeof *chat->members);
    chat->members[at] = member;
    chat->n_members++;
    return member;
}

store_member *store_chat_ensure_member(store_chat *chat, const char *user)
{
    bool found;
    size_t at = member_place(chat, user, &found);
    return found ? chat->members[at] : member_insert(chat, at, user, strlen(user));
}

void store_member_rename(store_member *member, const char *name)
{
    free(member->name);
    member->name = mesh_strdup(name);
    store_member_set_alias(member, "");
}

void store_member_set_alias(store_member *member, const char *alias)
{
    free(member->alias);
    member->alias = alias[0] != '\0' ? mesh_strdup(alias) : NULL;
}

static void span_add(store_member *member, uint64_t from, uint64_t to)
{
    member->spans = mesh_realloc(member->spans, (member->n_spans + 1) * sizeof *member->spans);
    member->spans[member->n_spans++] = (store_span){ from, to };
}

void store_member_merge_spans(store_member *member, uint64_t secret_seq)
{
    if (member->n_spans < STORE_SPANS_MAX) {
        return;
    }
    store_span *spans = member->spans;
    const size_t i = spans[0].to < secret_seq && secret_seq < spans[1].from ? 1 : 0;
    member->n_spans--;
    spans[i].to = spans[i + 1].to;
    memmove(spans + i + 1, spans + i + 2, (member->n_spans - i - 1) * sizeof *spans);
}

mesh_err store_chat_join(store_chat *chat, const char *user, Mesh__Role role, uint64_t seq, store_member **member_p)
{
    bool found;
    size_t at = member_place(chat, user, &found);
    if (!found && chat->n_members >= STORE_MEMBER_ROWS_MAX) {
        return MESH_FULL;
    }
    if (found && chat->members[at]->n_spans >= STORE_SPANS_MAX) {
        return MESH_FULL;
    }
    store_member *member = found ? chat->members[at] : member_insert(chat, at, user, strlen(user));
    assert(!store_member_present(member));
    chat->lowest_known = false;
    span_add(member, seq, 0);
    member->role = role;
    chat->member_count++;
    chat->app_count += app_weight(chat, member);
    *member_p = member;
    return MESH_OK;
}

void store_chat_part(store_chat *chat, store_member *member, uint64_t seq)
{
    assert(store_member_present(member));
    chat->lowest_known = false;
    chat->app_count -= app_weight(chat, member);
    member->spans[member->n_spans - 1].to = seq;
    member->role = MESH__ROLE__ROLE_NONE;
    chat->member_count--;
}

bool store_member_present(const store_member *member)
{
    return member->n_spans > 0 && member->spans[member->n_spans - 1].to == 0;
}

static bool span_has(store_span span, uint64_t seq)
{
    return span.from <= seq && (span.to == 0 || seq <= span.to);
}

bool store_member_entitled(const store_member *member, uint64_t seq)
{
    if (store_member_end(member, seq) < seq) {
        return false; /* fast path for the many former members of a large chat */
    }
    for (unsigned i = member->n_spans; i-- > 0;) {
        if (span_has(member->spans[i], seq)) {
            return true;
        }
    }
    return false;
}

bool store_member_received(const store_member *member, uint64_t seq)
{
    return seq > member->erased_seq && store_member_entitled(member, seq);
}

bool store_member_is_erased(const store_member *member)
{
    return member->erased_seq > 0 && !store_member_present(member) &&
           store_member_next(member, member->erased_seq) == 0;
}

uint64_t store_member_prev(const store_member *member, uint64_t seq)
{
    for (unsigned i = member->n_spans; i-- > 0;) {
        if (member->spans[i].from < seq) {
            uint64_t to = member->spans[i].to;
            return to == 0 || to >= seq ? seq - 1 : to;
        }
    }
    return 0;
}

uint64_t store_member_next(const store_member *member, uint64_t seq)
{
    for (unsigned i = 0; i < member->n_spans; i++) {
        store_span span = member->spans[i];
        if (span.to == 0 || span.to > seq) {
            return span.from > seq ? span.from : seq + 1;
        }
    }
    return 0;
}

uint64_t store_member_visible_read_seq(const store_member *member, const char *to)
{
    if (strcmp(member->user, to) == 0) {
        return member->read_seq;
    }
    uint64_t seq = store_member_present(member) ? member->read_seq : member->frozen_read_seq;
    return member->hide % 2 == 0 && member->request % 2 == 0 ? seq : 0;
}

uint64_t store_member_end(const store_member *member, uint64_t head)
{
    for (size_t i = member->n_spans; i-- > 0;) {
        const store_span *span = &member->spans[i];
        if (span->from <= head) { /* skip a membership range that has no entries yet */
            return span->to == 0 ? head : span->to;
        }
    }
    return 0;
}

/* ---- rows ---- */

static void count_reader(store_chat *chat, store_member *member)
{
    bool listed = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT || store_member_present(member);
    chat->readers -= member->reader;
    member->reader = listed && member != chat->last_by && store_chat_counts_member(chat, member) &&
                     store_member_visible_read_seq(member, "") >= chat->last_seq;
    chat->readers += member->reader;
}

uint32_t store_chat_readers(store_chat *chat)
{
    for (size_t i = 0; chat->readers_seq != chat->head_seq && i < chat->n_members; i++) {
        count_reader(chat, chat->members[i]);
    }
    chat->readers_seq = chat->head_seq;
    return chat->readers;
}

void store_chat_save_member(store_chat *chat, store_member *member, store_rows *rows)
{
    count_reader(chat, member);
    Store__Span spans[STORE_SPANS_MAX];
    Store__Span *list[STORE_SPANS_MAX];
    Store__MemberRow row = STORE__MEMBER_ROW__INIT;
    assert(member->n_spans <= STORE_SPANS_MAX && !member->subscriber);
    for (unsigned i = 0; i < member->n_spans; i++) {
        store__span__init(&spans[i]);
        spans[i].from = member->spans[i].from;
        spans[i].to = member->spans[i].to;
        list[i] = &spans[i];
    }
    row.role = (uint32_t)member->role;
    row.n_spans = member->n_spans;
    row.spans = list;
    row.read_seq = member->read_seq;
    row.read_count = member->read_count;
    row.delivered_seq = member->delivered_seq > member->read_seq ? member->delivered_seq : 0;
    row.hide = member->hide;
    row.block = member->block;
    row.request = member->request;
    row.left = member->left;
    row.frozen_read_seq = member->frozen_read_seq;
    row.name = member->name != NULL ? member->name : row.name;
    row.name_version = member->name_version;
    row.guest_version = member->guest_version;
    row.deleted_version = member->deleted_version;
    row.cleared_seq = member->cleared_seq;
    row.erasure = member->erasure;
    row.erased_seq = member->erased_seq;
    row.vacancy = (uint32_t)member->vacancy;
    row.alias = member->alias != NULL ? member->alias : row.alias;
    row.app = member->app;
    row.imported = member->imported;
    row.posted_ms = member->posted_ms;
    store_key key;
    store_key_member(&key, chat->slot, chat->id, member->user);
    store_rows_pack(rows, &key, &row, STORE_ROW_ONLY);
}

mesh_err store_chat_load_member(store_chat *chat, mesh_arena *arena, mesh_slice user, mesh_slice value)
{
    const Store__MemberRow *row = store_row_unpack(value, &store__member_row__descriptor, arena);
    if (row == NULL || row->n_spans > STORE_SPANS_MAX || user.size > MESH_QID_MAX ||
        chat->n_members >= STORE_MEMBER_ROWS_MAX) {
        return MESH_CORRUPT;
    }
    store_member *member = member_insert(chat, chat->n_members, (const char *)user.data, user.size);
    member->role = (Mesh__Role)row->role;
    member->read_seq = row->read_seq;
    member->read_count = row->read_count;
    member->delivered_seq = row->delivered_seq;
    member->hide = row->hide;
    member->block = row->block;
    member->request = row->request;
    member->left = row->left;
    member->frozen_read_seq = row->frozen_read_seq;
    member->name = row->name[0] != '\0' ? mesh_strdup(row->name) : NULL;
    member->name_version = row->name_version;
    member->guest_version = row->guest_version;
    member->deleted_version = row->deleted_version;
    member->cleared_seq = row->cleared_seq;
    member->erasure = row->erasure;
    member->erased_seq = row->erased_seq;
    member->vacancy = (store_vacancy)row->vacancy;
    store_member_set_alias(member, row->alias);
    member->app = row->app;
    member->imported = row->imported;
    member->posted_ms = row->posted_ms;
    for (size_t i = 0; i < row->n_spans; i++) {
        span_add(member, row->spans[i]->from, row->spans[i]->to);
    }
    chat->app_count += app_weight(chat, member);
    return MESH_OK;
}
