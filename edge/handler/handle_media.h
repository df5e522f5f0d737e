/* edge/handler/handle_media.h: frames about files: `upload` and `download` are answered with a link
 * (edge/media/media.h).
 *
 * upload     The chat's store is asked whether the user is a member, before somebody sends a large file in vain. A chat
 *            that is to begin (`to`) has no store yet. With `media.user_mib` the user's store counts the bytes then.
 * send       An attachment whose ref is one of ours must be as `upload` had it. The message is noted with the file
 *            (edge/media/media_usage.h), and only when that is on disk it leaves the edge: so nothing deletes a file of
 * a stored message, whatever dies. The files of a message that is sent on are those of the message that it copies: its
 * store is asked for them first. download   The chat's store is asked for the message. Whoever may read it gets a link,
 * as long as it names the file: not after it was deleted, nor after a removal from the group for what came later. */
#ifndef EDGE_HANDLE_MEDIA_H
#define EDGE_HANDLE_MEDIA_H

#include "edge/media/media.h"
#include "edge/session/ctx.h"
#include "edge/upstream/attachments.h"
#include "edge/upstream/pending.h"

/* NULL: a message of this user in this chat, both qualified, may name its files. Otherwise why not, for the client. */
const char *edge_handle_media_wrong(const mesh_turn *turn, const edge_core *core, const char *user, const char *chat,
                                    const Client__Send *send);
/* The store has answered which files the message has that r sends on. r->peer is its router then; MESH_NO_PEER: none is
 * up. False: the store has failed, and so does r. */
bool edge_handle_media_copied(const mesh_turn *turn, edge_core *core, edge_request *r, const Mesh__Msg *msg);

/* ---- the shell's side ---- */
/* Files are kept there from now on; borrowed for the core's life. NULL: nowhere, as before. */
void edge_handle_media_open(edge_core *core, const edge_media *media);

/* This is the time by which files are dated, and not the edge's clock (edge/media/media_clock.h). */
void edge_handle_media_date(edge_core *core, mesh_time calendar);

/* The next file; false: there is none now. */
bool edge_handle_media_next(edge_core *core, edge_media_named *named);

typedef struct edge_media_told { /* the store's word on a use */
    uint64_t corr;
    bool is_used;
} edge_media_told;

/* Does this message name the file? Its store's word comes by edge_handle_media_heard with this number, or not at all.
 */
uint64_t edge_handle_media_use(edge_core *core, const edge_media_use *use, mesh_out *out);
void edge_handle_media_tell(edge_core *core, const Mesh__Msg *msg);
/* The next word; false: there is none now. */
bool edge_handle_media_heard(edge_core *core, edge_media_told *told);

#endif
