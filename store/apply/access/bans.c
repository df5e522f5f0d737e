/* Stores and looks up bans and mutes. */
#include "store/apply/access/bans.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/permissions.h"

static bool is_current(const Mesh__Ban *ban, uint64_t now_ms)
{
    return ban->until_ms == 0 || now_ms < ban->until_ms;
}

/* Returns the row, or NULL if there is none or it is unreadable. The result is valid until the next call. */
static const Mesh__Ban *load(store_fsm *fsm, const store_key *key)
{
    mesh_arena_reset(fsm->ban_arena);
    return store_row_load(fsm, key, &mesh__ban__descriptor, fsm->ban_arena);
}

static const Mesh__Ban *find(store_fsm *fsm, const store_chat *chat, const char *user)
{
    store_key key;
    store_key_ban(&key, chat->slot, chat->id, user);
    return load(fsm, &key);
}

const Mesh__Ban *store_bans_current(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t now_ms)
{
    const Mesh__Ban *ban = find(fsm, chat, user);
    return ban != NULL && is_current(ban, now_ms) ? ban : NULL;
}

store_ban_state store_bans_get(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t now_ms)
{
    if (chat->n_bans == 0) {
        return STORE_BAN_NONE;
    }
    const Mesh__Ban *ban = store_bans_current(fsm, chat, user, now_ms);
    if (ban == NULL) {
        return fsm->error == MESH_OK ? STORE_BAN_NONE : STORE_BAN_BANNED;
    }
    return ban->mute ? STORE_BAN_MUTED : STORE_BAN_BANNED;
}

bool store_bans_has_removed(store_fsm *fsm, const store_chat *chat, const char *user)
{
    const Mesh__Ban *ban = chat->n_bans > 0 ? find(fsm, chat, user) : NULL;
    return ban != NULL && !ban->mute && ban->was_member;
}

/* Like store_bans_get for the user who sent the current request. Admin access overrides a ban. */
static store_ban_state requester_state(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t now_ms)
{
    return store_admin_allows(fsm, chat->id, user) ? STORE_BAN_NONE : store_bans_get(fsm, chat, user, now_ms);
}

Mesh__Restriction *store_bans_describe(mesh_arena *arena, const Mesh__Ban *ban)
{
    Mesh__Restriction *restriction = mesh_arena_alloc(arena, sizeof *restriction);
    mesh__restriction__init(restriction);
    if (ban != NULL) {
        restriction->kind =
            ban->mute ? MESH__RESTRICTION_KIND__RESTRICTION_MUTED : MESH__RESTRICTION_KIND__RESTRICTION_BANNED;
        restriction->until_ms = ban->until_ms;
    }
    return restriction;
}

static bool knows_chat(const store_fsm *fsm, const store_chat *chat, const Mesh__Ban *ban)
{
    return ban->was_member || store_permissions_admits_outsider(chat, STORE_ACCESS_JOIN, fsm->message.guest) ||
           store_permissions_admits_outsider(chat, STORE_ACCESS_READ, fsm->message.guest) ||
           store_chat_member(chat, ban->user) != NULL;
}

Mesh__Restriction *store_bans_restriction(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                                          bool has_access, uint64_t now_ms)
{
    if (chat->n_bans == 0 || chat->deleted || store_admin_allows(fsm, chat->id, user)) {
        return NULL;
    }
    const Mesh__Ban *ban = store_bans_current(fsm, chat, user, now_ms);
    return ban != NULL && (has_access || knows_chat(fsm, chat, ban)) ? store_bans_describe(arena, ban) : NULL;
}

void store_bans_explain(store_fsm *fsm, const char *chat_id, const char *user, Mesh__Fault *fault)
{
    store_chat *chat;
    if ((fault->code == FAULT_DENIED || fault->code == FAULT_NOT_FOUND) &&
        store_chats_get(fsm->chats, chat_id, &chat) == MESH_OK &&
        store_bans_get(fsm, chat, user, fsm->stamp) == STORE_BAN_BANNED) {
        fault->restriction = store_bans_restriction(fsm, fsm->arena, chat, user, false, fsm->stamp);
    }
}

bool store_bans_may_post(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t now_ms)
{
    return store_member_present(by) && (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ||
                                        (store_permissions_may(chat, by, STORE_POST) &&
                                         requester_state(fsm, chat, by->user, now_ms) == STORE_BAN_NONE));
}

bool store_bans_allow_write(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                            uint64_t now_ms, Mesh__Msg *answer)
{
    static char muted[] = FAULT_DETAIL_MUTED, banned[] = FAULT_DETAIL_BANNED;
    store_ban_state state = requester_state(fsm, chat, user, now_ms);
    if (state != STORE_BAN_NONE) {
        store_entry_respond_fault(arena, answer, FAULT_DENIED);
        answer->fault->detail = state == STORE_BAN_MUTED ? muted : banned;
        answer->fault->restriction = store_bans_restriction(fsm, arena, chat, user, true, now_ms);
    }
    return state == STORE_BAN_NONE;
}

bool store_bans_allow_add(store_fsm *fsm, const store_chat *chat, char **users, size_t n, Mesh__Msg *answer)
{
    static char banned[] = FAULT_DETAIL_BANNED;
    for (size_t i = 0; i < n; i++) {
        if (store_bans_get(fsm, chat, users[i], fsm->stamp) == STORE_BAN_BANNED) {
            store_entry_respond_fault(fsm->arena, answer, FAULT_DENIED);
            answer->fault->detail = banned;
            answer->fault->users = &users[i];
            answer->fault->n_users = 1;
            return false;
        }
    }
    return true;
}

static void remove_ended(store_fsm *fsm, store_chat *chat)
{
    uint64_t first_end_ms = UINT64_MAX;
    size_t rows = 0, current = 0;
    store_key key;
    store_key_bans(&key, chat->slot, chat->id);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    while (store_scan_next(&scan) && fsm->error == MESH_OK) {
        /* The iterator does not see the writes of the current log entry, so read the row again. */
        store_key_from(&key, scan.key);
        const Mesh__Ban *ban = load(fsm, &key);
        if (ban != NULL && !is_current(ban, fsm->stamp)) {
            store_rows_remove(fsm->rows, &key);
            chat->n_bans--;
        } else if (ban != NULL) {
            current++;
            first_end_ms = is_current(ban, first_end_ms) ? first_end_ms : ban->until_ms;
        }
        rows++;
    }
    store_fsm_close_scan(fsm, &scan);
    /* Count the rows toward this log entry's work limit, so that one log entry cannot run many of these scans. */
    fsm->entry.notice_work += rows;
    chat->bans_current_until_ms = current == rows && rows == chat->n_bans ? first_end_ms : 0;
}

bool store_bans_reserve(store_fsm *fsm, store_chat *chat, const char *user)
{
    if (chat->n_bans < STORE_BANS_MAX || find(fsm, chat, user) != NULL) {
        return true;
    }
    if (fsm->stamp < chat->bans_current_until_ms) {
        /* Danger: a replica without the cached time scans, so use up the same part of the log entry's work limit. The
         * user pays for that part, because other users share the limit. */
        fsm->entry.notice_work += chat->n_bans;
        store_fsm_expect_work(fsm, chat->n_bans);
    } else {
        remove_ended(fsm, chat);
    }
    store_chat_save(chat, fsm->rows);
    return chat->n_bans < STORE_BANS_MAX;
}

bool store_bans_note_deletion(store_fsm *fsm, const store_chat *chat, Mesh__Ban *ban)
{
    /* While the count is 0, the chat can still import messages, which are not counted. */
    if (fsm->level < STORE_GROUP_LEVEL_V1 || chat->head_count == 0) {
        return true;
    }
    ban->deleted_seq = chat->head_seq;
    ban->deleted_count = chat->head_count;
    const Mesh__Ban *old = find(fsm, chat, ban->user);
    /* A silent message does not raise the count. */
    uint64_t newest = fsm->level >= STORE_GROUP_LEVEL_V1_1 ? chat->preview_seq : chat->picture_seq;
    return old == NULL || old->deleted_count != chat->head_count || old->deleted_seq < newest;
}

void store_bans_put(store_fsm *fsm, store_chat *chat, const Mesh__Ban *ban)
{
    chat->bans_current_until_ms = 0;
    if (find(fsm, chat, ban->user) == NULL) {
        chat->n_bans++;
        store_chat_save(chat, fsm->rows);
    }
    store_key key;
    store_key_ban(&key, chat->slot, chat->id, ban->user);
    store_rows_pack(fsm->rows, &key, ban, STORE_ROW_ENTRY);
}

void store_bans_remove(store_fsm *fsm, store_chat *chat, const char *user)
{
    if (find(fsm, chat, user) != NULL) {
        store_key key;
        store_key_ban(&key, chat->slot, chat->id, user);
        store_rows_remove(fsm->rows, &key);
        chat->n_bans--;
        store_chat_save(chat, fsm->rows);
    }
}

mesh_err store_bans_list(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *after, size_t limit,
                         Mesh__BanList *list)
{
    store_key key;
    list->bans = mesh_arena_alloc(arena, limit * sizeof *list->bans);
    store_key_bans(&key, chat->slot, chat->id);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    store_key_ban(&key, chat->slot, chat->id, after);
    store_scan_from(&scan, store_key_slice(&key));
    while (store_scan_next(&scan) && !list->has_more) {
        Mesh__Ban *ban = store_scan_unpack(&scan, &mesh__ban__descriptor, arena);
        if (ban == NULL || !is_current(ban, fsm->read_ms) || strcmp(ban->user, after) == 0) {
            continue;
        }
        list->has_more = list->n_bans == limit;
        if (!list->has_more) {
            list->bans[list->n_bans++] = ban;
        }
    }
    return store_scan_close(&scan, MESH_OK) == MESH_OK ? MESH_OK : MESH_CORRUPT;
}
