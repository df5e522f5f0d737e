/* Handles the InviteSet and Invites requests, and validates the invite links that users present. */
#include "store/apply/admission/invites.h"

#include <sodium.h>

#include "mesh/msg/invite.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/access/link_floor.h"
#include "store/apply/admission/moderator.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"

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

const Mesh__Invite *store_invites_find(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                       ProtobufCBinaryData hash, uint64_t now_ms)
{
    const Mesh__InviteList *list = store_invite_rows_load(fsm, arena, chat, now_ms);
    size_t at = hash.len == MESH_INVITE_HASH ? index_of(list, hash) : list->n_invites;
    return at < list->n_invites ? list->invites[at] : NULL;
}

bool store_invites_allow_creator(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, ProtobufCBinaryData hash,
                                 uint64_t now_ms, Mesh__Msg *answer)
{
    const Mesh__InviteList *list = store_invite_rows_load(fsm, arena, chat, now_ms);
    size_t at = hash.len > 0 ? index_of(list, hash) : list->n_invites;
    if (at < list->n_invites && store_invite_rows_has_muted_creator(fsm, chat, list->invites[at], now_ms)) {
        store_entry_respond_fault(arena, answer, FAULT_NOT_FOUND);
        return false;
    }
    return true;
}

void store_invites_use(store_fsm *fsm, const store_chat *chat, ProtobufCBinaryData hash)
{
    const Mesh__InviteList *list = store_invite_rows_load(fsm, fsm->arena, chat, fsm->stamp);
    size_t at = index_of(list, hash);
    if (at < list->n_invites) {
        list->invites[at]->used++;
        store_invite_rows_save(fsm, chat, list);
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
    Mesh__InviteList *list = store_invite_rows_load(fsm, fsm->arena, chat, fsm->stamp);
    size_t at = index_of(list, set->invite->hash);
    size_t kept = 0;
    for (size_t i = 0; i < list->n_invites; i++) {
        list->invites[kept] = list->invites[i];
        kept += i != at ? 1 : 0;
    }
    list->n_invites = kept;
    store_invite_rows_save(fsm, chat, list);
    list->n_invites = 0;
    respond(fsm->arena, chat, list, answer);
}

static void create_link(store_fsm *fsm, store_chat *chat, const Mesh__InviteSet *set, Mesh__Msg *answer)
{
    static char full[] = FAULT_DETAIL_INVITES;
    Mesh__InviteList *list = store_invite_rows_load(fsm, fsm->arena, chat, fsm->stamp);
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
        invite->number = store_link_floor_next_number(fsm, chat);
        store_invite_rows_save(fsm, chat, list);
    }
    list->invites += at;
    list->n_invites = 1;
    respond(fsm->arena, chat, list, answer);
}

void store_invites_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__InviteSet *set = msg->invite_set;
    store_chat *chat = store_moderator_chat(fsm, fsm->arena, set->chat, set->user, answer);
    if (chat == NULL) {
        return;
    }
    if (set->off) {
        revoke_link(fsm, chat, set, answer);
    } else if (store_admin_allows(fsm, chat->id, set->user) ||
               store_invite_rows_may_create(chat, store_chat_member(chat, set->user))) {
        create_link(fsm, chat, set, answer);
    } else {
        store_entry_respond_fault(fsm->arena, answer, FAULT_DENIED);
    }
}

void store_invites_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const store_chat *chat = store_moderator_chat(fsm, arena, msg->invites->chat, msg->invites->user, answer);
    if (chat != NULL) {
        respond(arena, chat, store_invite_rows_load_unmuted(fsm, arena, chat, fsm->read_ms), answer);
    }
    if (fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    }
}
