/* Adds missing avatars and metadata to member lists and chat lists. The chat's store sets profile_elsewhere for each
 * user whose profile is on another shard, and the edge fetches those profiles. */
#include "edge/handler/profiles.h"

#include <string.h>

#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"

/* The fields of one member or chat that a profile fills in. */
typedef struct item {
    char *user;
    int *missing;              /* points to the flag profile_elsewhere: the profile still has to be fetched */
    char **avatar, **metadata; /* Point to the fields to fill in. `metadata` is NULL for an item of a chat list. */
    int *guest;                /* like `metadata`; the chat's copy of the mark can be late */
} item;

static size_t count_items(const Mesh__Msg *list)
{
    return list->body_case == MESH__MSG__BODY_MEMBER_LIST ? list->member_list->n_members : list->chat_list->n_chats;
}

static item item_at(const Mesh__Msg *list, size_t i)
{
    if (list->body_case == MESH__MSG__BODY_MEMBER_LIST) {
        Mesh__Member *member = list->member_list->members[i];
        return (item){ member->user, &member->profile_elsewhere, &member->avatar, &member->metadata, &member->guest };
    }
    Mesh__Summary *chat = list->chat_list->chats[i];
    return (item){ chat->peer, &chat->profile_elsewhere, &chat->peer_avatar, NULL, NULL };
}

static void put_card(const Mesh__Msg *list, const Mesh__Card *card)
{
    for (size_t i = 0; i < count_items(list); i++) {
        item one = item_at(list, i);
        if (strcmp(one.user, card->user) == 0) {
            *one.avatar = card->avatar;
            if (one.metadata != NULL) {
                *one.metadata = card->metadata;
                *one.guest = card->guest;
            }
        }
    }
}

/* Copies the fetched profiles into the list, and continues with the next shard. `saved` holds the pointer to the
 * reply function, followed by the encoded list. */
static bool on_cards(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    edge_profiles_reply *reply;
    ProtobufCMessage *message = NULL;
    memcpy((void *)&reply, saved.data, sizeof reply);
    mesh_slice packed = { saved.data + sizeof reply, saved.size - sizeof reply };
    if (mesh_wire_unpack(&mesh__msg__descriptor, packed, ctx->turn->arena, &message) != MESH_OK) {
        edge_ctx_error(ctx, FAULT_TOO_BIG, NULL);
        return true;
    }
    const Mesh__Msg *list = (const Mesh__Msg *)message;
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        reply(ctx, list);
        return true;
    }
    for (size_t i = 0; i < response->cards->n_found; i++) {
        put_card(list, response->cards->found[i]);
    }
    edge_profiles_complete(ctx, list, reply);
    return true;
}

/* Fills ask->users with the users in `list` whose profiles are missing, but only for one shard: that of the first such
 * user. Clears their `missing` flag, so that each profile is requested only once. */
static void take_missing(const edge_ctx *ctx, const Mesh__Msg *list, Mesh__Cards *ask)
{
    const mesh_ring *ring = ctx->core->ring;
    ask->users = mesh_arena_alloc(ctx->turn->arena, (count_items(list) + 1) * sizeof *ask->users);
    for (size_t i = 0; i < count_items(list) && ask->n_users < EDGE_PAGE_MAX; i++) {
        item one = item_at(list, i);
        if (*one.missing &&
            (ask->n_users == 0 || mesh_ring_shard_of(ring, one.user) == mesh_ring_shard_of(ring, ask->users[0]))) {
            ask->users[ask->n_users++] = one.user;
            *one.missing = false;
        }
    }
}

void edge_profiles_complete(const edge_ctx *ctx, const Mesh__Msg *response, edge_profiles_reply *reply)
{
    Mesh__Cards ask = MESH__CARDS__INIT;
    MESH_MSG(msg, CARDS, cards, &ask);
    mesh_fault refused;
    edge_request *r = NULL;
    ask.unregistered = true;
    take_missing(ctx, response, &ask);
    if (ask.n_users > 0) {
        msg.follow_up = true;
        r = edge_pending_send(ctx->turn, ctx->core, ctx->session, ctx->id, &msg, ask.users[0], MESH__MSG__BODY_CARDS,
                              &refused);
    }
    if (r == NULL) {
        reply(ctx, response);
        return;
    }
    r->on_response = on_cards;
    mesh_buf_put(&r->saved, (const void *)&reply, sizeof reply);
    mesh_wire_pack(response, &r->saved);
}
