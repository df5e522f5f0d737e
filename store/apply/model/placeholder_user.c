/* Loads placeholders (users who have never connected) and converts them to regular users.
 * store/apply/user/apply_inbox.c skips the inbox rows for such users. */
#include "store/apply/model/placeholder_user.h"

#include <string.h>

#include "mesh/wire/wire.h"
#include "store.pb-c.h"

static mesh_err load_positions(store_kv *kv, mesh_arena *arena, store_user *user)
{
    store_key prefix;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_scan scan = store_scan_prefix(kv, &prefix);
    while (store_scan_next(&scan)) {
        const Store__UserChatRow *row = store_scan_unpack(&scan, &store__user_chat_row__descriptor, arena);
        user->is_new = false;
        if (row != NULL && (!row->authored || row->inbox_seq > 0)) {
            user->head = row->inbox_seq > user->head ? row->inbox_seq : user->head;
            user->chats++;
            user->unanswered_chats += row->standing == STORE_STANDING_ASKED ? 1 : 0;
            user->answered_chats += row->standing == STORE_STANDING_ANSWERED ? 1 : 0;
        }
    }
    return store_scan_close(&scan, MESH_OK);
}

mesh_err store_placeholder_user_load(store_kv *kv, mesh_arena *arena, store_user *user)
{
    store_key devices;
    bool has_device;
    store_key_devices(&devices, user->slot, user->id);
    mesh_err err = store_scan_any(kv, &devices, &has_device);
    if (err != MESH_OK || has_device) {
        return err;
    }
    user->is_placeholder = true;
    user->is_new = true;
    return load_positions(kv, arena, user);
}

void store_placeholder_user_wake(store_user *user, store_rows *rows)
{
    if (!user->is_placeholder) {
        return;
    }
    user->is_placeholder = false;
    if (user->head == 0) {
        return;
    }
    /* From now on, loading this user takes the inbox's last position (`head`) from the key of the last inbox row. The
     * user has no inbox rows yet, so write an empty one at that position. No device reads this row. */
    Mesh__Entry last = MESH__ENTRY__INIT;
    store_key key;
    store_key_inbox(&key, user->slot, user->id, user->head);
    store_rows_pack(rows, &key, &last, STORE_ROW_ONLY);
    user->trimmed = user->head;
    store_user_save(user, rows);
}

mesh_err store_placeholder_user_wake_slot(store_users *users, store_kv *kv, mesh_slot slot, store_rows *rows)
{
    char id[STORE_KEY_MAX + 1] = "";
    store_key prefix;
    store_key_slot_rows(&prefix, STORE_TABLE_USER_CHAT, slot);
    store_scan scan = store_scan_prefix(kv, &prefix);
    mesh_err err = MESH_OK;
    while (store_scan_next(&scan) && err == MESH_OK) {
        /* The rest of the key is the user ID, a NUL and the chat ID. Load each distinct user into the cache. */
        mesh_slice rest = store_key_rest(scan.key, &prefix);
        size_t size = strnlen((const char *)rest.data, rest.size);
        store_user *user;
        if (size != strlen(id) || memcmp(id, rest.data, size) != 0) {
            memcpy(id, rest.data, size);
            id[size] = '\0';
            err = store_users_get(users, id, &user);
        }
    }
    err = store_scan_close(&scan, err);
    /* Convert every cached placeholder in the slot to a regular user. The cache also has the users whose first row is
     * written by this Raft log entry. The iterator above cannot see those uncommitted rows. */
    store_users_wake(users, slot, rows);
    return err;
}
