/* Checks what people write, before it goes into the log: texts, names, files. Called by store/core_message.c; ids and
 * the bounds of lists are checked in store/apply/validate.c. */
#include "mesh/msg/content_check.h"
#include "store/apply/validate.h"

static bool name_or_none(const char *name, size_t max)
{
    return name[0] == '\0' || mesh_content_name(name, max);
}

static bool is_judged(const Mesh__Send *m)
{
    return m->said != 0 || m->refused;
}

/* Fields that are new since send are only in send_more, and past_ms in send_past: a replica of an earlier release would
 * not obey them. */
static bool is_plain(const Mesh__Send *m)
{
    return m->reply_to == 0 && m->n_mentions == 0 && !m->mention_all && m->forwarded == NULL && m->past_ms == 0 &&
           !is_judged(m);
}

static bool is_past(const Mesh__Send *m)
{
    return m->past_ms > 0 && m->n_mentions == 0 && !m->mention_all && m->forwarded == NULL && !is_judged(m);
}

static mesh_fault change_content(const Mesh__Change *m)
{
    mesh_text_state text = mesh_content_text((mesh_slice){ m->body.data, m->body.len });
    bool reacts = m->op == MESH__CHANGE_OP__CHANGE_REACT;
    if (text == MESH_TEXT_TOO_LONG) {
        return FAULT_TEXT_TOO_LONG;
    }
    return text == MESH_TEXT_GOOD && mesh_content_reaction(m->reaction) == reacts &&
                   name_or_none(m->user_name, MESH_USER_NAME_MAX)
               ? FAULT_NONE
               : FAULT_INVALID;
}

static mesh_fault send_content(const Mesh__Send *m)
{
    mesh_text_state text = mesh_content_text((mesh_slice){ m->body.data, m->body.len });
    if (text == MESH_TEXT_TOO_LONG) {
        return FAULT_TEXT_TOO_LONG;
    }
    bool good = text == MESH_TEXT_GOOD && mesh_content_type(m->content_type) &&
                m->n_attachments <= MESH_ATTACHMENTS_MAX && name_or_none(m->user_name, MESH_USER_NAME_MAX);
    for (size_t i = 0; i < m->n_attachments && good; i++) {
        const Mesh__Attachment *file = m->attachments[i];
        good = mesh_content_wrong_file(file->ref, file->name, file->content_type) == NULL;
    }
    return good ? FAULT_NONE : FAULT_INVALID;
}

static bool is_good_picture(const Mesh__ChatEdit *m)
{
    const Mesh__Attachment *file = m->picture;
    return file == NULL || (m->op == MESH__EDIT_OP__EDIT_PICTURE &&
                            mesh_content_wrong_file(file->ref, file->name, file->content_type) == NULL);
}

static mesh_fault past_content(const Mesh__Send *m)
{
    return is_past(m) ? send_content(m) : FAULT_INVALID;
}

static mesh_fault many_content(const Mesh__SendMany *m)
{
    mesh_fault fault = FAULT_NONE;
    for (size_t i = 0; i < m->n_sends && fault == FAULT_NONE; i++) {
        fault = past_content(m->sends[i]);
    }
    return fault;
}

static mesh_fault state_content(const Mesh__StateSet *m)
{
    size_t points = 0;
    if (mesh_content_text((mesh_slice){ m->text.data, m->text.len }) != MESH_TEXT_GOOD ||
        !name_or_none(m->name, MESH_USER_NAME_MAX) ||
        (m->status != NULL && !name_or_none(m->status->text, MESH_STATUS_MAX))) {
        return FAULT_INVALID;
    }
    for (size_t i = 0; i < m->text.len; i++) {
        points += (m->text.data[i] & 0xc0) != 0x80 ? 1 : 0;
    }
    return points <= MESH_DRAFT_MAX ? FAULT_NONE : FAULT_TEXT_TOO_LONG;
}

mesh_fault store_validate_content(const Mesh__Msg *msg)
{
    bool good = true;
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND:
        return is_plain(msg->send) ? send_content(msg->send) : FAULT_INVALID;
    case MESH__MSG__BODY_SEND_MORE:
        return msg->send->past_ms == 0 && !is_judged(msg->send) ? send_content(msg->send) : FAULT_INVALID;
    case MESH__MSG__BODY_SEND_JUDGED: /* only a message that is refused may be a forwarded one: its text is not here */
        return msg->send->past_ms == 0 && (msg->send->refused || msg->send->forwarded == NULL) ? send_content(msg->send)
                                                                                               : FAULT_INVALID;
    case MESH__MSG__BODY_SEND_PAST:
        return past_content(msg->send);
    case MESH__MSG__BODY_SEND_MANY:
        return many_content(msg->send_many);
    case MESH__MSG__BODY_STATE_SET:
        return state_content(msg->state_set);
    case MESH__MSG__BODY_CHANGE:
        return msg->change->said == 0 && !msg->change->refused ? change_content(msg->change) : FAULT_INVALID;
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return change_content(msg->change);
    case MESH__MSG__BODY_CHAT_CREATE:
        good = name_or_none(msg->chat_create->name, MESH_CHAT_NAME_MAX) &&
               name_or_none(msg->chat_create->user_name, MESH_USER_NAME_MAX);
        break;
    case MESH__MSG__BODY_CHAT_EDIT:
        if (msg->chat_edit->op >= MESH__EDIT_OP__EDIT_ROLE) {
            return FAULT_INVALID; /* it must come as chat_edit_more */
        }
        /* fall through */
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        good = name_or_none(msg->chat_edit->name, MESH_CHAT_NAME_MAX) &&
               name_or_none(msg->chat_edit->user_name, MESH_USER_NAME_MAX) && is_good_picture(msg->chat_edit);
        break;
    case MESH__MSG__BODY_USER_PUT:
    case MESH__MSG__BODY_USER_ADD: /* a token's name is as it is */
        good = msg->user_add->card == NULL || name_or_none(msg->user_add->name, MESH_USER_NAME_MAX);
        break;
    case MESH__MSG__BODY_PROFILE:
        good = mesh_content_name(msg->profile->name, MESH_USER_NAME_MAX);
        break;
    default:
        break;
    }
    return good ? FAULT_NONE : FAULT_INVALID;
}
