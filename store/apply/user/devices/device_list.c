/* Lists a user's devices from their rows and push targets. */
#include "store/apply/user/devices/device_list.h"

#include "store/apply/common/entry.h"

/* Returns NULL if the device's push target is unreadable. */
static Mesh__ListedDevice *describe(store_fsm *fsm, mesh_arena *arena, const store_user *user,
                                    const store_device *device)
{
    Mesh__ListedDevice *listed = mesh_arena_alloc(arena, sizeof *listed);
    mesh__listed_device__init(listed);
    listed->device = mesh_arena_strdup(arena, device->id);
    listed->used_ms = device->used_ms;
    if (device->push != NULL) {
        const Mesh__PushTarget *target;
        store_key key;
        store_key_target(&key, user->slot, user->id, device->id);
        if (store_rows_read(fsm->rows, &key, &mesh__push_target__descriptor, arena, &target) != MESH_OK) {
            return NULL;
        }
        listed->platform = target->platform;
    }
    return listed;
}

static void insert_by_use(Mesh__DeviceList *list, Mesh__ListedDevice *listed)
{
    size_t at = list->n_devices++;
    for (; at > 0 && list->devices[at - 1]->used_ms < listed->used_ms; at--) {
        list->devices[at] = list->devices[at - 1];
    }
    list->devices[at] = listed;
}

void store_device_list_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_user *user;
    if (store_users_get(fsm->users, msg->devices_read->user, &user) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    Mesh__DeviceList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__device_list__init(list);
    list->devices = mesh_arena_alloc(arena, STORE_DEVICES_MAX * sizeof *list->devices);
    for (size_t i = 0; i < user->n_devices; i++) {
        if (user->devices[i].logged_out) {
            continue;
        }
        Mesh__ListedDevice *listed = describe(fsm, arena, user, &user->devices[i]);
        if (listed == NULL) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        }
        insert_by_use(list, listed);
    }
    answer->body_case = MESH__MSG__BODY_DEVICE_LIST;
    answer->device_list = list;
}
