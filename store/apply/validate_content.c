/* Validates user content (text, names and attachments) before it is written to the log. IDs and list sizes are
 * validated in store/apply/validate.c. */
#include "mesh/msg/content_check.h"
#include "store/apply/validate.h"

static bool name_or_none(const char *name, size_t max)
{
    return name[0] == '\0' || mesh_content_name(name, max);
}

static bool is_moderated(const Mesh__Send *m)
{
    return m->request_hash != 0 || m->refused;
}

/* Returns true if the request uses only the fields that every release understands. Only such a request may have the
 * message type `send`, because an older replica would ignore the other fields. Other requests need a newer type, such
 * as send_more. One that sets past_ms needs send_past. */
static bool is_plain(const Mesh__Send *m)
{
    return m->reply_to == 0 && m->n_mentions == 0 && !m->mention_all && m->forwarded == NULL && m->past_ms == 0 &&
           m->metadata[0] == '\0' && !m->stream && !m->silent && !m->thread_only && m->poll == NULL &&
           !is_moderated(m) && m->via[0] == '\0' && !m->keep_unread && m->metadata_patch[0] == '\0';
}

static bool is_imported(const Mesh__Send *m)
{
    return m->past_ms > 0 && !m->stream && m->forwarded == NULL && !is_moderated(m) && m->metadata_patch[0] == '\0';
}

static bool is_valid_patch(const char *patch, const char *expected)
{
    return mesh_content_metadata(patch, MESH_MESSAGE_METADATA_MAX) &&
           mesh_content_metadata(expected, MESH_MESSAGE_METADATA_MAX);
}

static mesh_fault change_content(const Mesh__Change *m)
{
    mesh_text_state text = mesh_content_text((mesh_slice){ m->body.data, m->body.len });
    bool reacts = m->op == MESH__CHANGE_OP__CHANGE_REACT;
    if (text == MESH_TEXT_TOO_LONG) {
        return FAULT_TEXT_TOO_LONG;
    }
    return text == MESH_TEXT_VALID && mesh_content_reaction(m->reaction) == reacts &&
                   is_valid_patch(m->metadata_patch, m->if_metadata) &&
                   mesh_content_metadata(m->metadata, MESH_MESSAGE_METADATA_MAX) &&
                   name_or_none(m->reaction_as_sent, MESH_REACTION_MAX) &&
                   name_or_none(m->user_name, MESH_USER_NAME_MAX)
               ? FAULT_NONE
               : FAULT_INVALID;
}

static bool is_valid_poll(const Mesh__Send *m)
{
    return m->poll == NULL ||
           (mesh_content_poll_valid(m->poll) && !m->stream && m->forwarded == NULL && m->past_ms == 0);
}

static mesh_fault send_content(const Mesh__Send *m)
{
    mesh_text_state text = mesh_content_text((mesh_slice){ m->body.data, m->body.len });
    if (text == MESH_TEXT_TOO_LONG) {
        return FAULT_TEXT_TOO_LONG;
    }
    bool good = text == MESH_TEXT_VALID && mesh_content_type(m->content_type) &&
                mesh_content_metadata(m->metadata, MESH_MESSAGE_METADATA_MAX) &&
                m->n_attachments <= MESH_ATTACHMENTS_MAX && name_or_none(m->user_name, MESH_USER_NAME_MAX) &&
                !(m->silent && m->stream) && is_valid_poll(m) && name_or_none(m->via, MESH_USER_NAME_MAX) &&
                is_valid_patch(m->metadata_patch, "");
    for (size_t i = 0; i < m->n_attachments && good; i++) {
        const Mesh__Attachment *file = m->attachments[i];
        good = mesh_content_attachment(file->ref, file->name, file->content_type);
    }
    return good ? FAULT_NONE : FAULT_INVALID;
}

static bool is_valid_avatar(const Mesh__ChatEdit *m)
{
    const Mesh__Attachment *file = m->picture;
    return file == NULL ||
           (m->op == MESH__EDIT_OP__EDIT_PICTURE && mesh_content_attachment(file->ref, file->name, file->content_type));
}

static mesh_fault imported_content(const Mesh__Send *m)
{
    return is_imported(m) ? send_content(m) : FAULT_INVALID;
}

static mesh_fault many_content(const Mesh__SendMany *m)
{
    mesh_fault fault = FAULT_NONE;
    for (size_t i = 0; i < m->n_sends && fault == FAULT_NONE; i++) {
        fault = imported_content(m->sends[i]);
    }
    return fault;
}

static mesh_fault state_content(const Mesh__StateSet *m)
{
    size_t points = 0;
    if (mesh_content_text((mesh_slice){ m->text.data, m->text.len }) != MESH_TEXT_VALID ||
        !name_or_none(m->name, MESH_USER_NAME_MAX) ||
        (m->status != NULL && !name_or_none(m->status->text, MESH_STATUS_MAX))) {
        return FAULT_INVALID;
    }
    for (size_t i = 0; i < m->text.len; i++) {
        points += (m->text.data[i] & 0xc0) != 0x80 ? 1 : 0;
    }
    return points <= MESH_DRAFT_MAX ? FAULT_NONE : FAULT_TEXT_TOO_LONG;
}

mesh_fault store_validate_content_send(const Mesh__Msg *msg)
{
    return is_plain(msg->send) ? send_content(msg->send) : FAULT_INVALID;
}

mesh_fault store_validate_content_send_more(const Mesh__Msg *msg)
{
    return msg->send->past_ms == 0 && !is_moderated(msg->send) ? send_content(msg->send) : FAULT_INVALID;
}

mesh_fault store_validate_content_send_judged(const Mesh__Msg *msg)
{
    /* send_judged carries a request that moderation has rewritten or refused. A forwarded message cannot be rewritten,
     * because its text comes from the original message. This check therefore rejects a rewritten forward. */
    return msg->send->past_ms == 0 && (msg->send->refused || msg->send->forwarded == NULL) ? send_content(msg->send)
                                                                                           : FAULT_INVALID;
}

mesh_fault store_validate_content_send_past(const Mesh__Msg *msg)
{
    return imported_content(msg->send);
}

mesh_fault store_validate_content_send_many(const Mesh__Msg *msg)
{
    return many_content(msg->send_many);
}

mesh_fault store_validate_content_state_set(const Mesh__Msg *msg)
{
    return state_content(msg->state_set);
}

mesh_fault store_validate_content_change(const Mesh__Msg *msg)
{
    return msg->change->request_hash == 0 && !msg->change->refused ? change_content(msg->change) : FAULT_INVALID;
}

mesh_fault store_validate_content_change_judged(const Mesh__Msg *msg)
{
    return change_content(msg->change);
}

mesh_fault store_validate_content_chat_convert(const Mesh__Msg *msg)
{
    return name_or_none(msg->chat_convert->user_name, MESH_USER_NAME_MAX) ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_chat_delete(const Mesh__Msg *msg)
{
    return name_or_none(msg->chat_delete->user_name, MESH_USER_NAME_MAX) ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_chat_create(const Mesh__Msg *msg)
{
    const Mesh__ChatCreate *m = msg->chat_create;
    if (m->encrypted && m->kind == MESH__CHAT_KIND__CHAT_GROUP && m->history == MESH__HISTORY_RULE__HISTORY_ALL) {
        return FAULT_INVALID;
    }
    bool valid = mesh_content_metadata(m->metadata, MESH_METADATA_MAX) && name_or_none(m->name, MESH_CHAT_NAME_MAX) &&
                 name_or_none(m->user_name, MESH_USER_NAME_MAX) && mesh_content_timer_valid(m->disappear_s);
    return valid ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_chat_edit_more(const Mesh__Msg *msg)
{
    const Mesh__ChatEdit *m = msg->chat_edit;
    bool valid = mesh_content_metadata(m->metadata, MESH_METADATA_MAX) && name_or_none(m->name, MESH_CHAT_NAME_MAX) &&
                 name_or_none(m->user_name, MESH_USER_NAME_MAX) && is_valid_avatar(m) &&
                 is_valid_patch(m->metadata_patch, m->if_metadata);
    return valid ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_chat_edit(const Mesh__Msg *msg)
{
    /* The operations numbered EDIT_ROLE and above need the message type chat_edit_more. */
    return msg->chat_edit->op >= MESH__EDIT_OP__EDIT_ROLE ? FAULT_INVALID : store_validate_content_chat_edit_more(msg);
}

mesh_fault store_validate_content_ban_set(const Mesh__Msg *msg)
{
    return name_or_none(msg->ban_set->user_name, MESH_USER_NAME_MAX) ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_chat_join(const Mesh__Msg *msg)
{
    return name_or_none(msg->chat_join->user_name, MESH_USER_NAME_MAX) ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_user_add(const Mesh__Msg *msg)
{
    /* Validate the name only if the request includes a profile (`card`). Without a profile, the name is from the user's
     * token, and is accepted unchanged. */
    bool valid =
        msg->user_add->card == NULL || (name_or_none(msg->user_add->name, MESH_USER_NAME_MAX) &&
                                        mesh_content_metadata(msg->user_add->card->metadata, MESH_METADATA_MAX));
    return valid ? FAULT_NONE : FAULT_INVALID;
}

mesh_fault store_validate_content_profile(const Mesh__Msg *msg)
{
    return mesh_content_name(msg->profile->name, MESH_USER_NAME_MAX) ? FAULT_NONE : FAULT_INVALID;
}
