/* Queues the attachments of outgoing messages to be marked as in use. */
#include "edge/upstream/attachments.h"

#include <stdio.h>

#include "edge/media/media.h"
#include "edge/media/media_marks.h"
#include "edge/session/core_state.h"

static bool queue_files(edge_core *core, edge_attachments_waiter waiter, edge_media_use *use,
                        Mesh__Attachment *const *files, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (edge_media_ref_id(files[i]->ref, use->id) && edge_media_is_tracked(core->media, use->id)) {
            if (!edge_media_marks_add(core->marks, use, waiter.corr, waiter.session->user, waiter.session->key_user)) {
                return false;
            }
            (*waiter.n_unmarked)++;
        }
    }
    return true;
}

static edge_media_use use_by(const char *chat, const char *sender, const char *client_msg_id)
{
    edge_media_use use = { .seq = 0 };
    snprintf(use.chat.s, sizeof use.chat.s, "%s", chat);
    snprintf(use.sender.s, sizeof use.sender.s, "%s", sender);
    snprintf(use.client_msg_id, sizeof use.client_msg_id, "%s", client_msg_id);
    return use;
}

bool edge_attachments_files(edge_core *core, edge_attachments_waiter waiter, const Mesh__Send *send,
                            Mesh__Attachment *const *files, size_t n)
{
    if (n == 0 || send->expired) {
        return true;
    }
    edge_media_use use = use_by(send->chat, send->user, send->client_msg_id);
    return queue_files(core, waiter, &use, files, n);
}

static bool queue_avatar(edge_core *core, edge_attachments_waiter waiter, const Mesh__ChatEdit *edit)
{
    edge_media_use use = use_by(edit->chat, edit->user, edit->client_msg_id);
    return queue_files(core, waiter, &use, &edit->picture, edit->picture != NULL && !edit->expired);
}

bool edge_attachments_all(edge_core *core, edge_attachments_waiter waiter, const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND:
    case MESH__MSG__BODY_SEND_MORE:
    case MESH__MSG__BODY_SEND_PAST:
    case MESH__MSG__BODY_SEND_JUDGED:
        return edge_attachments_files(core, waiter, msg->send, msg->send->attachments, msg->send->n_attachments);
    case MESH__MSG__BODY_SEND_MANY:
        for (size_t i = 0; i < msg->send_many->n_sends; i++) {
            const Mesh__Send *send = msg->send_many->sends[i];
            if (!edge_attachments_files(core, waiter, send, send->attachments, send->n_attachments)) {
                return false;
            }
        }
        return true;
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        return queue_avatar(core, waiter, msg->chat_edit);
    default:
        return true;
    }
}

const Mesh__Forwarded *edge_attachments_forward_source(const edge_core *core, const Mesh__Msg *msg)
{
    const Mesh__Forwarded *source = msg->body_case == MESH__MSG__BODY_SEND_MORE ? msg->send_more->forwarded : NULL;
    return core->media != NULL && source != NULL && !source->checked ? source : NULL;
}
