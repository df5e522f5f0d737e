/* Checks push notifications against an independent count based on the clients' requests and responses. sim_check runs
 * it at the end.
 *
 * - If the user has certainly not seen a message, each device must have been notified of it. This applies only to
 *   devices that were registered before the message was sent.
 * - A notification must not count a message that was certainly read.
 *
 * Uncertain cases are not checked: a message that was eventually read may have triggered a notification first. */
#include "tests/simulator/check.h"

#include <inttypes.h>
#include <string.h>

#define NOTIFIED_MS 80000 /* time allowed for a notification, including the retry of a job whose response was lost */
#define SURE_MS 15000     /* A notification must not count a message that was read at least SURE_MS earlier. */
#define DEATHS_MAX 2      /* with more push node crashes than this, the store may defer a job for a day */

static bool is_of(const sim_op *op, Client__Request__BodyCase kind, const char *user)
{
    return op->request->body_case == kind && strcmp(op->by->user, user) == 0;
}

/* Returns true if the user marked the chat as read up to `seq` and the server confirmed it before the time `by`. If
 * `by` is MESH_NEVER, an unconfirmed read request counts too. */
static bool has_read(const check *k, const char *user, const char *chat, uint64_t seq, mesh_ms by)
{
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        bool reads = is_of(op, CLIENT__REQUEST__BODY_READ, user) && strcmp(op->request->read->chat, chat) == 0 &&
                     op->request->read->seq >= seq;
        if (by == MESH_NEVER ? reads || is_of(op, CLIENT__REQUEST__BODY_READ_ALL, user)
                             : reads && op->state == OP_DONE && op->answered < by) {
            return true;
        }
    }
    return false;
}

/* Returns true if the user may have been active on a device that had received `inbox_seq`. */
static bool was_active(const check *k, const char *user, uint64_t inbox_seq)
{
    for (const sim_client *c = k->s->clients; c; c = c->next) {
        if (strcmp(c->user, user) == 0 && (c->looked >= inbox_seq || (c->active && c->cursor >= inbox_seq))) {
            return true;
        }
    }
    return false;
}

/* Returns true if an entry after `seq` was sent by the user, has the user in its `users` field, or is unknown to the
 * checker. */
static bool appears_later(const check_chat *chat, const char *user, uint64_t seq)
{
    for (size_t i = seq; i < chat->n; i++) {
        const Client__Message *m = chat->entries[i];
        if (!m || strcmp(m->sender, user) == 0 || sim_check_named(m, user)) {
            return true;
        }
    }
    return false;
}

/* ---- every required notification was sent ---- */

static bool was_notified(const sim *s, const sim_client *phone, uint64_t inbox_seq)
{
    for (size_t i = 0; i < s->push.n; i++) {
        const sim_notification *ring = &s->push.rings[i];
        if (ring->upto >= inbox_seq && strcmp(ring->user, phone->user) == 0 &&
            strcmp(ring->device, phone->device) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the inbox_seq of the message if it requires a notification for this user, otherwise 0. */
static uint64_t notifiable_seq(check *k, size_t u, const Client__Sent *sent)
{
    const check_chat *chat = sim_check_chat(k, sent->chat);
    const char *user = k->users[u];
    const Client__Message *m = chat && sent->seq <= chat->n ? chat->entries[sent->seq - 1] : NULL;
    const sim_got *got = sim_find(k->reader[u], sent->chat, sent->seq);
    if (!m || !got || m->deleted || m->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT || !chat->member[u] ||
        !chat->entitled[u][sent->seq - 1] || chat->unsure[u] || sim_state(k->reader[u], sent->chat)->request ||
        strcmp(m->sender, user) == 0 || appears_later(chat, user, sent->seq) || was_active(k, user, got->inbox_seq) ||
        has_read(k, user, sent->chat, sent->seq, MESH_NEVER) || sim_check_may_block(k, user, m->sender)) {
        return 0;
    }
    return got->inbox_seq;
}

/* Returns the time at which the device's registration was confirmed. Returns MESH_NEVER if it never registered, has
 * unregistered, or shares its token with another device. */
static mesh_ms registered_at(const sim *s, const sim_client *phone)
{
    const char *token = NULL;
    mesh_ms at = MESH_NEVER;
    for (const sim_op *op = s->ops; op; op = op->next_all) {
        if (op->request->body_case != CLIENT__REQUEST__BODY_DEVICE_PUSH) {
            continue;
        }
        const char *other = op->request->device_push->token;
        if (op->by == phone && at == MESH_NEVER && op->state == OP_DONE) {
            at = op->answered;
            token = other;
        }
        bool same = token && strcmp(token, other) == 0;
        if (token && same != (op->by == phone)) {
            return MESH_NEVER;
        }
    }
    return at;
}

/* Returns true if all required notifications were sent. If `say` is set, reports the first missing one. */
static bool all_notified(check *k, bool say)
{
    for (const sim_client *phone = k->s->clients; phone; phone = phone->next) {
        mesh_ms since = registered_at(k->s, phone);
        size_t u = sim_check_user(k, phone->user);
        for (const sim_op *op = k->s->ops; op && u < k->n_users && since != MESH_NEVER; op = op->next_all) {
            const Client__Sent *sent = sim_sent(op);
            if (!sent || sent->dup || op->asked <= since || op->request->body_case != CLIENT__REQUEST__BODY_SEND) {
                continue;
            }
            uint64_t inbox_seq = notifiable_seq(k, u, sent);
            if (inbox_seq > 0 && !was_notified(k->s, phone, inbox_seq)) {
                if (say) {
                    sim_violation(k->s,
                                  "%s got no push notification for %" PRIu64 " of %s, which is entry %" PRIu64
                                  " in the inbox",
                                  phone->name, sent->seq, sent->chat, inbox_seq);
                }
                return false;
            }
        }
    }
    return true;
}

/* ---- notifications must not count messages that were read ---- */

static void check_notification(check *k, const sim_notification *ring)
{
    size_t u = sim_check_user(k, ring->user);
    unsigned unread = 0;
    for (size_t i = 0; u < k->n_users && i < k->reader[u]->n_got; i++) {
        const sim_got *got = &k->reader[u]->got[i];
        const Client__Message *m = got->message;
        unread += got->inbox_seq <= ring->upto && m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT &&
                  strcmp(m->sender, ring->user) != 0 && !has_read(k, ring->user, m->chat, m->seq, ring->at - SURE_MS);
    }
    /* The unread count above is complete only if the checker's device has read the inbox from its first entry. */
    bool whole = u < k->n_users && k->reader[u]->first == 0;
    if (whole && ring->messages > unread) {
        sim_violation(k->s, "%s/%s was notified of %u messages up to %" PRIu64 ", but had %u unread", ring->user,
                      ring->device, ring->messages, ring->upto, unread);
    }
}

void sim_check_push(check *k)
{
    sim *s = k->s;
    mesh_ms end = sim_now(s) + NOTIFIED_MS;
    while (s->push.deaths <= DEATHS_MAX && !all_notified(k, sim_now(s) >= end) && sim_now(s) < end) {
        sim_run(s, 1000);
    }
    for (size_t i = 0; i < s->push.n; i++) {
        check_notification(k, &s->push.rings[i]);
    }
}
