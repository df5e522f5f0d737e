/* Handlers for the contact list, presence visibility (`audience`) and the status message. */
#include <assert.h>
#include <string.h>

#include "edge/common/unicode.h"
#include "edge/handler/changed_fields.h"
#include "edge/handler/handle_chat.h"
#include "edge/handler/handle_state.h"
#include "edge/handler/moderation.h"
#include "edge/session/handlers.h"
#include "edge/upstream/upstream.h"
#include "mesh/msg/content_check.h"

static_assert((int)CLIENT__CIRCLE__CIRCLE_NOBODY == (int)MESH__CIRCLE__CIRCLE_NOBODY, "circles differ");
static_assert((int)CLIENT__STATUS_SHOW__STATUS_SHOW_INVISIBLE == (int)MESH__STATUS_SHOW__STATUS_INVISIBLE,
              "statuses differ");

/* ---- contacts ---- */

static void set_contact(const edge_ctx *ctx, const char *user, char *name, bool on)
{
    Mesh__StateSet to = MESH__STATE_SET__INIT;
    to.op = MESH__STATE_OP__STATE_CONTACT;
    to.person = edge_upstream_qualify_user(ctx, user);
    to.name = name;
    to.number = on;
    const char *error = NULL;
    if (to.person == NULL) {
        error = edge_field_check_user(ctx, "user", user);
    } else if (strcmp(to.person, ctx->session->user) == 0) {
        error = "user: must not be your own ID";
    } else if (name[0] != '\0' && !edge_unicode_is_name(name, MESH_USER_NAME_MAX)) {
        error = edge_field_check_name(ctx, "name", name, MESH_USER_NAME_MAX);
    }
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
        return;
    }
    edge_handle_state_set(ctx, &to);
}

void edge_handle_contact_add(const edge_ctx *ctx, const Client__ContactAdd *add)
{
    set_contact(ctx, add->user, add->name, true);
}

void edge_handle_contact_remove(const edge_ctx *ctx, const Client__ContactRemove *remove)
{
    static char none[] = "";
    set_contact(ctx, remove->user, none, false);
}

void edge_handle_contacts(const edge_ctx *ctx, const Client__Contacts *contacts)
{
    char *after = contacts->after[0] == '\0' ? contacts->after : edge_upstream_qualify_user(ctx, contacts->after);
    if (after == NULL || contacts->limit > EDGE_PAGE_MAX) {
        edge_upstream_invalid(ctx, after == NULL
                                       ? edge_field_check_user(ctx, "after", contacts->after)
                                       : edge_field_check_number(ctx, "limit", contacts->limit, EDGE_PAGE_MAX));
        return;
    }
    Mesh__Contacts to = MESH__CONTACTS__INIT;
    to.user = ctx->session->user;
    to.after = after;
    to.limit = contacts->limit == 0 ? EDGE_PAGE_MAX : contacts->limit;
    MESH_MSG(msg, CONTACTS, contacts, &to);
    edge_upstream(ctx, &msg, ctx->session->user, MESH__MSG__BODY_CONTACT_LIST);
}

/* ---- presence visibility ---- */

/* Validates a visibility rule and stores it in `to`. Returns the error message, or NULL if it is valid. */
static const char *convert_visibility(const edge_ctx *ctx, const Client__Shown *from, Mesh__Shown *to)
{
    mesh__shown__init(to);
    if (from == NULL) {
        return NULL;
    }
    to->to = (Mesh__Circle)from->to;
    if (!edge_handle_qualify_all(ctx, from->except, from->n_except, NULL, &to->except, &to->n_except)) {
        return edge_field_check_users(ctx, "except", from->except, from->n_except, SIZE_MAX);
    }
    return edge_field_check_count(ctx, "except", to->n_except, MESH_EXCEPT_MAX);
}

void edge_handle_audience(const edge_ctx *ctx, const Client__Audience *audience)
{
    Mesh__Shown online, last_seen;
    Mesh__Audience all = MESH__AUDIENCE__INIT;
    Mesh__StateSet to = MESH__STATE_SET__INIT;
    const char *error = convert_visibility(ctx, audience->online, &online);
    error = error == NULL ? convert_visibility(ctx, audience->last_seen, &last_seen) : error;
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
        return;
    }
    all.online = &online;
    all.last_seen = &last_seen;
    to.op = MESH__STATE_OP__STATE_AUDIENCE;
    to.audience = &all;
    if (edge_changed_fields_read(ctx, &audience->base, audience->changed, audience->n_changed, &to.changed)) {
        edge_handle_state_set(ctx, &to);
    }
}

/* ---- status ---- */

void edge_handle_status(const edge_ctx *ctx, const Client__Status *status)
{
    Mesh__Status is = MESH__STATUS__INIT;
    Mesh__StateSet to = MESH__STATE_SET__INIT;
    if (status->text[0] != '\0' && !edge_unicode_is_name(status->text, MESH_STATUS_MAX)) {
        edge_upstream_invalid(ctx, edge_field_check_name(ctx, "text", status->text, MESH_STATUS_MAX));
        return;
    }
    if (!edge_changed_fields_read(ctx, &status->base, status->changed, status->n_changed, &to.changed)) {
        return;
    }
    is.show = (Mesh__StatusShow)status->show;
    if (to.changed == NULL || to.changed->text) { /* moderation must not judge a text that the request does not set */
        is.text = status->text;
    }
    is.until_ms = status->until_ms;
    /* A backend does not know that the user has chosen to be invisible, so its text or expiry must not end that. */
    bool names_show = to.changed != NULL ? to.changed->show : is.show != MESH__STATUS_SHOW__STATUS_AUTO;
    to.keeps_invisible = ctx->session->by_key && !names_show;
    to.op = MESH__STATE_OP__STATE_STATUS;
    to.status = &is;
    to.user = ctx->session->user;
    MESH_MSG(msg, STATE_SET, state_set, &to);
    if (edge_upstream_charge(ctx, &msg)) {
        edge_moderation_submit_profile(ctx, &msg, NULL);
    }
}
