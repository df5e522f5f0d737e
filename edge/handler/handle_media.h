/* edge/media_ask.h: frames about files: `upload` and `download` are answered with a link (edge/media.h).
 *
 * upload     The chat's store is asked whether the user is a member, before somebody sends a large file in vain. A chat
 *            that is to begin (`to`) has no store yet. With `media.user_mib` the user's store counts the bytes then.
 * send       An attachment whose ref is one of ours must be as `upload` had it. The message is noted with the file
 *            (edge/media_uses.h), and only when that is on disk it leaves the edge: so nothing deletes a file of a
 *            stored message, whatever dies. The files of a message that is sent on are those of the message that it
 *            copies: its store is asked for them first.
 * download   The chat's store is asked for the message. Whoever may read it gets a link, as long as it names the file:
 *            not after it was deleted, nor after a removal from the group for what came later. */
#ifndef EDGE_MEDIA_ASK_H
#define EDGE_MEDIA_ASK_H

#include "edge/media.h"
#include "edge/media_name.h"
#include "edge/requests.h"

void edge_media_ask_upload(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                           const Client__Upload *upload);
void edge_media_ask_download(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__Download *download);
/* A store has answered a question behind such a request (edge/steps.h). */
void edge_media_ask_allowed(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                            const Client__Request *request, const Mesh__Msg *msg);

/* NULL: a message of this user in this chat, both qualified, may name its files. Otherwise why not, for the client. */
const char *edge_media_ask_wrong(const mesh_turn *turn, const edge_core *core, const char *user, const char *chat,
                                 const Client__Send *send);
/* The store has answered which files the message has that r sends on. r->peer is its router then; MESH_NO_PEER: none is
 * up. False: the store has failed, and so does r. */
bool edge_media_ask_copied(const mesh_turn *turn, edge_core *core, edge_request *r, const Mesh__Msg *msg);

/* ---- the shell's side ---- */
/* Files are kept there from now on; borrowed for the core's life. NULL: nowhere, as before. */
void edge_media_ask_open(edge_core *core, const edge_media *media);

/* This is the time by which files are dated, and not the edge's clock (edge/media_clock.h). */
void edge_media_ask_date(edge_core *core, mesh_time calendar);

/* The next file; false: there is none now. */
bool edge_media_ask_next(edge_core *core, edge_media_named *named);

typedef struct edge_media_told { /* the store's word on a use */
    uint64_t corr;
    bool is_used;
} edge_media_told;

/* Does this message name the file? Its store's word comes by edge_media_ask_heard with this number, or not at all. */
uint64_t edge_media_ask_use(edge_core *core, const edge_media_use *use, mesh_out *out);
void edge_media_ask_tell(edge_core *core, const Mesh__Msg *msg);
/* The next word; false: there is none now. */
bool edge_media_ask_heard(edge_core *core, edge_media_told *told);

#endif
