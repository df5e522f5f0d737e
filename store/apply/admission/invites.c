/* Handles the InviteSet and Invites requests, and validates the invite links that users present. */
#include "store/apply/admission/invites.h"

#include <sodium.h>

#include "mesh/msg/invite.h"
#include "store/apply/admission/moderator.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/permissions.h"

static bool may_invite(const store_chat *chat, const store_member *member)
{
    return member != NULL && store_permissions_manages(member) && store_permissions_may(chat, member, STORE_ADD);
}

static bool is_usable(const store_chat *chat, const Mesh__Invite *invite, uint64_t now_ms)
{
    return (invite->until_ms == 0 || now_ms < invite->until_ms) && (invite->uses == 0 || invite->used < invite->uses) &&
           (invite->admin || may_invite(chat, store_chat_member(chat, invite->creator)));
}

/* Returns the chat's links that are usable at now_ms. The returned array has room for one more link. Sets fsm->error if
 * the row is unreadable. */
static Mesh__InviteList *load(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t now_ms)
{
    store_key key;
    store_key_invites(&key, chat->slot, chat->id);
    const Mesh__InviteList *stored = store_row_load(fsm, &key, &mesh__invite_list__descriptor, arena);
    size_t n = stored != NULL ? stored->n_invites : 0;
    Mesh__InviteList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__invite_list__init(list);
    list->invites = mesh_arena_alloc(arena, (n + 1) * sizeof *list->invites);
    for (size_t i = 0; i < n; i++) {
        if (is_usable(chat, stored->invites[i], now_ms)) {
            list->invites[list->n_invites++] = stored->invites[i];
        }
    }
    return list;
}

static void save(store_fsm *fsm, const store_chat *chat, const Mesh__InviteList *list)
{
    store_key key;
    store_key_invites(&key, chat->slot, chat->id);
    if (list->n_invites > 0) {
        store_rows_pack(fsm->rows, &key, list, STORE_ROW_ENTRY);
    } else {
        store_rows_remove(fsm->rows, &key);
    }
}

/* Returns the index of the link whose hash starts with `prefix`, or list->n_invites if there is none. */
static size_t index_of(const Mesh__InviteList *list, ProtobufCBinaryData prefix)
{
    size_t i = 0;
    while (i < list->n_invites && (list->invites[i]->hash.len < prefix.len ||
                                   sodium_memcmp(list->invites[i]->hash.data, prefix.data, prefix.len) != 0)) {
        i++;
    }
    return i;
}

bool store_invites_admit(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, ProtobufCBinaryData hash,
                         uint64_t now_ms)
{
    const Mesh__InviteList *list = load(fsm, arena, chat, now_ms);
    return hash.len == MESH_INVITE_HASH && index_of(list, hash) < list->n_invites;
}

void store_invites_use(store_fsm *fsm, const store_chat *chat, ProtobufCBinaryData hash)
{
    const Mesh__InviteList *list = load(fsm, fsm->arena, chat, fsm->stamp);
    size_t at = index_of(list, hash);
    if (at < list->n_invites) {
        list->invites[at]->used++;
        save(fsm, chat, list);
    }
}

static void respond(mesh_arena *arena, const store_chat *chat, Mesh__InviteList *list, Mesh__Msg *answer)
{
    list->chat = mesh_arena_strdup(arena, chat->id);
    answer->body_case = MESH__MSG__BODY_INVITE_LIST;
    answer->invite_list = list;
}

/* Revoking an unknown link succeeds, so that the request can be retried. */
static void revoke_link(store_fsm *fsm, const store_chat *chat, const Mesh__InviteSet *set, Mesh__Msg *answer)
{
    Mesh__InviteList *list = load(fsm, fsm->arena, chat, fsm->stamp);
    size_t at = index_of(list, set->invite->hash);
    size_t kept = 0;
    for (size_t i = 0; i < list->n_invites; i++) {
        list->invites[kept] = list->invites[i];
        kept += i != at ? 1 : 0;
    }
    list->n_invites = kept;
    save(fsm, chat, list);
    list->n_invites = 0;
    respond(fsm->arena, chat, list, answer);
}

static void create_link(store_fsm *fsm, const store_chat *chat, const Mesh__InviteSet *set, Mesh__Msg *answer)
{
    static char full[] = FAULT_DETAIL_INVITES;
    Mesh__InviteList *list = load(fsm, fsm->arena, chat, fsm->stamp);
    /* If a router has retried the request, the link already exists and `at` is its index. Otherwise `at` is the number
     * of existing links, so the limit applies only to a new link. */
    size_t at = index_of(list, set->invite->hash);
    if (at >= STORE_INVITES_MAX) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        answer->fault->detail = full;
        return;
    }
    if (at == list->n_invites) {
        Mesh__Invite *invite = list->invites[list->n_invites++] = mesh_arena_alloc(fsm->arena, sizeof *invite);
        mesh__invite__init(invite);
        invite->hash = set->invite->hash;
        invite->creator = set->user;
        invite->admin = store_admin_allows(fsm, chat->id, set->user);
        invite->until_ms = set->invite->until_ms;
        invite->uses = set->invite->uses;
        save(fsm, chat, list);
    }
    list->invites += at;
    list->n_invites = 1;
    respond(fsm->arena, chat, list, answer);
}

void store_invites_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__InviteSet *set = msg->invite_set;
    const store_chat *chat = store_moderator_chat(fsm, fsm->arena, set->chat, set->user, answer);
    if (chat == NULL) {
        return;
    }
    if (set->off) {
        revoke_link(fsm, chat, set, answer);
    } else if (store_admin_allows(fsm, chat->id, set->user) || may_invite(chat, store_chat_member(chat, set->user))) {
        create_link(fsm, chat, set, answer);
    } else {
        store_entry_respond_fault(fsm->arena, answer, FAULT_DENIED);
    }
}

void store_invites_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const store_chat *chat = store_moderator_chat(fsm, arena, msg->invites->chat, msg->invites->user, answer);
    if (chat != NULL) {
        respond(arena, chat, load(fsm, arena, chat, fsm->read_ms), answer);
    }
    if (fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    }
}
