/* Handles the request fields message_id, reply_to_id and cursor_era. */
#include "edge/upstream/target.h"

#include "mesh/wire/fault.h"

const char edge_target_mismatch[] =
    "The chat has no message with this seq and this ID. A restore from backup may have lost the message.";

void edge_target_add(const edge_ctx *ctx, Mesh__Msg *msg, char *chat, uint64_t seq, uint64_t id)
{
    if (seq == 0 || id == 0) {
        return;
    }
    Mesh__EntryId **all = mesh_arena_alloc(ctx->turn->arena, (msg->n_targets + 1) * sizeof *all);
    for (size_t i = 0; i < msg->n_targets; i++) {
        all[i] = msg->targets[i];
    }
    Mesh__EntryId *target = all[msg->n_targets++] = mesh_arena_alloc(ctx->turn->arena, sizeof *target);
    mesh__entry_id__init(target);
    target->chat = chat;
    target->seq = seq;
    target->id = id;
    msg->targets = all;
}

bool edge_target_is_other_era(const edge_ctx *ctx, uint64_t cursor_era)
{
    return cursor_era != 0 && cursor_era != ctx->session->era;
}

bool edge_target_accept_era(const edge_ctx *ctx, uint64_t cursor_era)
{
    if (!edge_target_is_other_era(ctx, cursor_era)) {
        return true;
    }
    if (ctx->session->state == EDGE_SINGLE_REQUEST) {
        edge_ctx_error(ctx, FAULT_INVALID, "cursor_era: needs a connection; send the ID of the message instead");
    } else {
        edge_ctx_error(ctx, FAULT_NOT_FOUND,
                       "The server was restored from a backup after this request was created, so its seq may now "
                       "belong to another message.");
    }
    return false;
}
