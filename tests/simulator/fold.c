/* Computes a device's view of each message by applying the edits, deletions and reactions that the device received
 * after it. check.c compares the result with history. A device that was offline receives some messages with their
 * changes already applied. That device must end up with the same chat as a device that saw every change. */
#include "tests/simulator/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define REACTED_MAX 64

typedef struct folded {
    const Client__Message *message; /* the message as the device last received it */
    const char *body;
    uint64_t edited_ms;
    bool deleted;
    bool unsure; /* an edit arrived without the new text, which the device would have to fetch */
    size_t n;
    struct {
        const char *user, *reaction;
    } reacted[REACTED_MAX];
} folded;

static void react(folded *f, const Client__Message *m)
{
    size_t i = 0;
    while (i < f->n &&
           (strcmp(f->reacted[i].user, m->sender) != 0 || strcmp(f->reacted[i].reaction, m->reaction) != 0)) {
        i++;
    }
    if (m->off && i < f->n) {
        f->reacted[i] = f->reacted[--f->n];
    } else if (!m->off && i == f->n && f->n < REACTED_MAX) {
        f->reacted[f->n].user = m->sender;
        f->reacted[f->n++].reaction = m->reaction;
    }
}

static void change(folded *f, const Client__Message *m)
{
    switch (m->kind) {
    case CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED:
        f->unsure = m->off;
        f->body = m->body;
        f->edited_ms = m->edited_ms;
        f->deleted = f->deleted || m->deleted;
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED:
        f->deleted = true;
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED:
        react(f, m);
        break;
    default:
        break;
    }
}

static folded fold(const sim_client *c, const char *chat, uint64_t seq)
{
    folded f = { 0 };
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__Message *m = c->got[i].message;
        if ((m->seq != seq && m->ref_seq != seq) || strcmp(m->chat, chat) != 0) {
            continue;
        }
        /* If the message itself arrives again, start over, because its changes are redelivered after it. */
        if (m->seq == seq) {
            f.message = m;
            f.body = m->body;
            f.edited_ms = m->edited_ms;
            f.deleted = m->deleted;
            f.unsure = false;
        } else if (m->ref_seq == seq && f.message) {
            change(&f, m);
        }
    }
    return f;
}

static size_t count(const folded *f, const char *reaction, const char *user)
{
    size_t n = 0;
    for (size_t i = 0; i < f->n; i++) {
        n += strcmp(f->reacted[i].reaction, reaction) == 0 && (!user || strcmp(f->reacted[i].user, user) == 0);
    }
    return n;
}

static bool same_reactions(const folded *f, const Client__Message *m, const char *user)
{
    size_t all = 0;
    for (size_t i = 0; i < m->n_reactions; i++) {
        const Client__Reaction *r = m->reactions[i];
        all += r->count;
        if (count(f, r->reaction, NULL) != r->count || r->mine != (count(f, r->reaction, user) == 1)) {
            return false;
        }
    }
    return all == f->n;
}

/* Returns true if the user was out of the chat at some time after this entry, and so may have missed changes. */
static bool was_away(const check_chat *chat, size_t user, uint64_t seq)
{
    size_t i = seq;
    while (i < chat->n && chat->entitled[user][i]) {
        i++;
    }
    return i < chat->n;
}

/* Returns true if the user deleted the message for themselves while not a member. No entry reports such a deletion to
 * the user's devices. */
static bool hid_from_outside(const check *k, const check_chat *chat, const char *user, uint64_t seq)
{
    bool asked = false;
    for (const sim_op *op = k->s->ops; op && !asked; op = op->next_all) {
        const Client__MessageDelete *what =
            op->request->body_case == CLIENT__REQUEST__BODY_MESSAGE_DELETE ? op->request->message_delete : NULL;
        asked = what && what->for_me && what->seq == seq && strcmp(what->chat, chat->id) == 0 &&
                strcmp(op->by->user, user) == 0;
    }
    for (size_t i = seq; i < chat->n && asked; i++) {
        const Client__Message *m = chat->entries[i];
        asked = !m || m->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED || m->ref_seq != seq ||
                strcmp(m->sender, user) != 0;
    }
    return asked;
}

void sim_check_fold(check *k, const sim_client *c, const check_chat *chat, const check_view *view)
{
    for (size_t i = 0; i < view->n; i++) {
        const Client__Message *m = view->entries[i];
        folded f = fold(c, chat->id, m->seq);
        if (m->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT || !f.message || (f.unsure && !f.deleted)) {
            continue;
        }
        if (was_away(chat, view->user, m->seq) && (m->deleted || m->edited_ms > 0 || m->n_reactions > 0 || f.n > 0)) {
            continue;
        }
        if (m->deleted && !f.deleted && hid_from_outside(k, chat, c->user, m->seq)) {
            continue;
        }
        if (f.deleted != m->deleted || (!m->deleted && (strcmp(f.body, m->body) != 0 || f.edited_ms != m->edited_ms))) {
            sim_violation(k->s, "%s has %s %" PRIu64 " as \"%.20s\"%s, but history has \"%.20s\"%s", c->name, chat->id,
                          m->seq, f.body, f.deleted ? " (deleted)" : "", m->body, m->deleted ? " (deleted)" : "");
        } else if (!m->deleted && chat->member[view->user] && !same_reactions(&f, m, c->user)) {
            sim_violation(k->s, "%s has different reactions to %s %" PRIu64 " than history", c->name, chat->id, m->seq);
        }
    }
}

/* ---- immutable fields ---- */

static void drop_text(Client__Message *m)
{
    static char none[] = "";
    m->body = none;
    m->content_type = m->metadata = none;
    m->expires_ms = 0; /* the end of a stream sets it */
    m->n_attachments = 0;
    m->n_mentions = 0;
    m->mention_all = false;
    m->forwarded = NULL;
    m->poll = NULL;
    m->edited_ms = 0;
    m->stream = CLIENT__STREAM_STATE__STREAM_STATE_NONE;
    m->deleted = m->hidden = false;
}

static bool may_differ(const Client__Message *m)
{
    return m->edited_ms != 0 || m->stream != CLIENT__STREAM_STATE__STREAM_STATE_NONE || m->deleted ||
           m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED;
}

bool sim_same_entry(const Client__Message *a, const Client__Message *b, bool plain)
{
    Client__Message x = *a, y = *b;
    if (x.kind == CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN || y.kind == CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN) {
        return x.message_id == y.message_id && x.ts_ms == y.ts_ms && x.count == y.count;
    }
    x.inbox_seq = y.inbox_seq = x.era = y.era = 0;
    x.n_reactions = y.n_reactions = x.replies = y.replies = 0;
    x.n_user_names = y.n_user_names = 0; /* ignored, because display names can change */
    x.quote = y.quote = NULL;
    /* If the sender had no display name when the message was sent, one version may have no name and the other the
     * sender's current name. */
    if (x.sender_name[0] == '\0' || y.sender_name[0] == '\0') {
        x.sender_name = y.sender_name = (char *)(uintptr_t) "";
    }
    if (plain || may_differ(&x) || may_differ(&y)) {
        drop_text(&x);
        drop_text(&y);
        x.off = y.off = false;
    }
    mesh_buf p = { 0 }, q = { 0 };
    mesh_wire_pack(&x, &p);
    mesh_wire_pack(&y, &q);
    bool same = p.size == q.size && memcmp(p.data, q.data, p.size) == 0;
    mesh_buf_fini(&p);
    mesh_buf_fini(&q);
    return same;
}
