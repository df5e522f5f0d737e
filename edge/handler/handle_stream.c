/* Handlers for `stream.append`, `stream.finish` and `stream.stop`. The edge keeps no state for a stream, so a sender
 * can continue on any connection. */
#include <string.h>

#include "edge/handler/moderation.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/multi_step.h"
#include "edge/upstream/upstream.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/dedupe_hash.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"

/* Responds with an error and returns false if the request cannot name a stream. */
static bool accept_target(const edge_ctx *ctx, const char *chat, uint64_t seq)
{
    const char *error = seq == 0 ? "seq: must be greater than 0" : edge_field_check_id(ctx, "chat", chat);
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
    }
    return error == NULL && edge_upstream_require_level(ctx, STORE_GROUP_LEVEL_V1, "stream");
}

static Mesh__StreamWrite new_write(const edge_ctx *ctx, const char *chat, uint64_t seq, Mesh__StreamState state)
{
    Mesh__StreamWrite to = MESH__STREAM_WRITE__INIT;
    to.user = ctx->session->user;
    to.chat = edge_upstream_qualify(ctx, chat);
    to.seq = seq;
    to.state = state;
    return to;
}

/* ---- pieces ---- */

static bool accept_text(const edge_ctx *ctx, const char *text)
{
    bool valid = mesh_content_text((mesh_slice){ (const uint8_t *)text, strlen(text) }) == MESH_TEXT_VALID;
    if (!valid) {
        edge_ctx_error(ctx, FAULT_TEXT_TOO_LONG, edge_field_check_text(ctx, "text", text, MESH_TEXT_MAX));
    }
    return valid;
}

static Mesh__StreamWrite new_piece(const edge_ctx *ctx, const Client__StreamAppend *append)
{
    Mesh__StreamWrite piece = new_write(ctx, append->chat, append->seq, MESH__STREAM_STATE__STREAM_OPEN);
    piece.index = append->index;
    piece.text = append->text;
    piece.hash = mesh_dedupe_hash_all(mesh_conf_hash_key(ctx->core->conf), MESH__MSG__BODY_STREAM_WRITE, &piece,
                                      &ctx->core->moderation->scratch);
    return piece;
}

static bool is_next(const Mesh__StreamWrite *piece, const Mesh__Entry *message)
{
    return message->seq == piece->seq && mesh_stream_entry_is_open(message) && !message->withheld &&
           message->pieces + 1 == piece->index && strcmp(message->sender, piece->user) == 0;
}

/* Submits the stored text and the piece together, so that a sender cannot hide a word by splitting it. The store checks
 * the index again, which ensures that the piece extends exactly the text that the webhook saw. */
static bool on_text_so_far(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    Mesh__StreamWrite piece = new_piece(ctx, edge_multi_step_request(ctx, saved)->stream_append);
    MESH_MSG(msg, STREAM_WRITE, stream_write, &piece);
    if (response->page->n_entries == 1 && is_next(&piece, response->page->entries[0])) {
        piece.body = mesh_stream_entry_join(ctx->turn->arena, response->page->entries[0], piece.text);
    } else {
        piece.verdict = MESH__PIECE_VERDICT__PIECE_UNCHECKED;
    }
    if (accept_text(ctx, piece.body)) {
        edge_moderation_submit_charged(ctx, &msg);
    }
    return true;
}

static void read_text_so_far(const edge_ctx *ctx, Client__StreamAppend append)
{
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_STREAM_APPEND;
    request.stream_append = &append;
    Mesh__History history = MESH__HISTORY__INIT;
    history.user = ctx->session->user;
    history.chat = edge_upstream_qualify(ctx, append.chat);
    history.before = append.seq + 1;
    history.limit = 1;
    history.with_hidden = true; /* the stream continues for the others if the sender hides it */
    MESH_MSG(msg, HISTORY, history, &history);
    if (!edge_multi_step_continue(ctx, &request, &msg, history.chat, MESH__MSG__BODY_PAGE, on_text_so_far)) {
        edge_upstream_busy(ctx);
    }
}

void edge_handle_stream_append(const edge_ctx *ctx, const Client__StreamAppend *append)
{
    if (append->index == 0) {
        edge_upstream_invalid(ctx, "index: must be greater than 0");
        return;
    }
    if (!accept_target(ctx, append->chat, append->seq) || !accept_text(ctx, append->text)) {
        return;
    }
    Mesh__StreamWrite piece = new_piece(ctx, append);
    MESH_MSG(msg, STREAM_WRITE, stream_write, &piece);
    if (!edge_moderation_applies(ctx, &msg)) {
        edge_upstream(ctx, &msg, piece.chat, MESH__MSG__BODY_DONE);
    } else if (edge_upstream_charge(ctx, &msg)) {
        read_text_so_far(ctx, *append);
    }
}

/* ---- the end ---- */

static void end(const edge_ctx *ctx, const char *chat, uint64_t seq, Mesh__StreamState state)
{
    if (accept_target(ctx, chat, seq)) {
        Mesh__StreamWrite to = new_write(ctx, chat, seq, state);
        MESH_MSG(msg, STREAM_WRITE, stream_write, &to);
        edge_upstream(ctx, &msg, to.chat, MESH__MSG__BODY_DONE);
    }
}

void edge_handle_stream_finish(const edge_ctx *ctx, const Client__StreamFinish *finish)
{
    end(ctx, finish->chat, finish->seq,
        finish->interrupted ? MESH__STREAM_STATE__STREAM_INTERRUPTED : MESH__STREAM_STATE__STREAM_FINISHED);
}

void edge_handle_stream_stop(const edge_ctx *ctx, const Client__StreamStop *stop)
{
    end(ctx, stop->chat, stop->seq, MESH__STREAM_STATE__STREAM_STOPPED);
}
