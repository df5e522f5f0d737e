/* Compares the channel model with the devices and with the rows of all stores. */
#include "tests/random/channel_model.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store/leader/retention_scan.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"

#define ANSWER_MS 10000
#define PASS_MS 25000 /* time for two rounds of channel notifications, which are 10 s apart, and for their delivery */

/* Waits for the response. Returns NULL, after reporting a violation, if the request fails. */
static const Client__Event *answer_of(sim_op *op)
{
    sim *s = op->by->s;
    op->keep = true;
    if (!SIM_WAIT(s, ANSWER_MS, op->state != OP_WAITING) || op->state != OP_DONE) {
        sim_violation(s, "channel: request %d of %s failed with %u", (int)op->request->body_case, op->by->name,
                      op->code);
        return NULL;
    }
    return op->answer;
}

/* ---- the chat's entries ---- */

/* Returns the text that a post or an edit asks for, or NULL for other requests. */
static const char *text_of(const sim_op *op)
{
    const Client__Request *r = op->request;
    return r->body_case == CLIENT__REQUEST__BODY_SEND           ? r->send->body
           : r->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT ? r->message_edit->body
                                                                : NULL;
}

/* Returns the text of the request that created the entry. A rejected request also counts if it was sent more than once,
 * because an earlier attempt may have been stored. */
static const char *requested_text(const channel_model *m, const Client__Message *entry)
{
    for (const sim_op *op = sim_ops(m->s); op; op = op->next_all) {
        const Client__Request *r = op->request;
        if (text_of(op) && (sim_sent(op) ? sim_sent(op)->seq == entry->seq : op->tries > 1) &&
            strcmp(entry->client_msg_id, r->body_case == CLIENT__REQUEST__BODY_SEND
                                             ? r->send->client_msg_id
                                             : r->message_edit->client_msg_id) == 0) {
            return text_of(op);
        }
    }
    if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT || entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED) {
        sim_violation(m->s, "channel: no request explains entry %" PRIu64, entry->seq);
    }
    return "";
}

/* Checks the post's reaction count. The workload uses one emoji, and has one reaction per user in flight. A request
 * that was rejected on a retry may have been applied before. */
static void check_reactions(const channel_model *m, const Client__Message *post)
{
    unsigned least = 0, most = 0, count = post->n_reactions ? post->reactions[0]->count : 0;
    for (size_t user = 0; user < CHANNEL_USERS && !post->deleted; user++) {
        bool on = false, unsure = false;
        for (const sim_op *op = m->viewers[user].client->ops; op; op = op->next) {
            const Client__Request *r = op->request;
            if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_REACT && r->message_react->seq == post->seq) {
                on = op->state == OP_DONE ? !r->message_react->off : on;
                unsure = unsure || (op->state != OP_DONE && op->tries > 1);
            }
        }
        least += on && !unsure;
        most += on || unsure;
    }
    if (count < least || count > most) {
        sim_violation(m->s, "channel: post %" PRIu64 " has %u reactions, not %u to %u", post->seq, count, least, most);
    }
}

/* Checks the time between two posts of a user, unless the user's role or the chat's rules changed in between. */
static void check_slow_mode(channel_model *m, const Client__Message *entry)
{
    for (size_t user = 1; user < CHANNEL_USERS; user++) {
        const char *name = m->viewers[user].client->user;
        uint64_t *last_ms = &m->slow.posted_ms[user];
        if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RULES) {
            m->slow.interval_ms = entry->rules->slow_s * UINT64_C(1000);
            *last_ms = 0;
        } else if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_ROLE && strcmp(entry->users[0], name) == 0) {
            m->slow.exempt[user] = entry->role != CLIENT__ROLE__ROLE_MEMBER;
            *last_ms = 0;
        } else if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT && strcmp(entry->sender, name) == 0) {
            if (!m->slow.exempt[user] && entry->ts_ms > *last_ms && entry->ts_ms < *last_ms + m->slow.interval_ms) {
                sim_violation(m->s, "channel: post %" PRIu64 " of %s ignores slow mode", entry->seq, name);
            }
            *last_ms = entry->ts_ms;
        }
    }
}

/* Tracks what every subscriber must learn: changes of the description, and the posts that mention all. */
static void track_description(channel_model *m, const Client__Message *entry)
{
    if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RULES) {
        m->mentions_all = entry->channel && entry->rules->mention_all != CLIENT__ROLE__ROLE_NONE;
        for (uint64_t seq = 1; !entry->channel && seq < entry->seq; seq++) {
            m->log.entries[seq].announcement = false;
        }
    }
    if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RULES || entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RENAMED) {
        m->described_seq = entry->seq;
    } else if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        m->log.entries[entry->seq].announcement = m->mentions_all && entry->mention_all;
        m->log.entries[entry->seq].reply = entry->quote != NULL;
    } else if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED ||
               entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED) {
        m->log.entries[entry->ref_seq].announcement = false; /* the workload's edits remove mention_all */
    }
}

/* Builds the model's list of the chat's entries, m->log. Their order comes from the owner's history, and their texts
 * from the clients' requests. */
static bool build_log(channel_model *m)
{
    for (bool more = true; more;) {
        const Client__Event *e =
            answer_of(sim_history(m->viewers[0].client, m->chat, 0, m->log.head, m->log.head == 0, 200));
        if (!e) {
            return false;
        }
        for (size_t i = 0; i < e->page->n_messages; i++) {
            channel_log_append(&m->log, e->page->messages[i], requested_text(m, e->page->messages[i]));
            check_reactions(m, e->page->messages[i]);
            check_slow_mode(m, e->page->messages[i]);
            track_description(m, e->page->messages[i]);
        }
        more = e->page->has_more;
    }
    return true;
}

static void check_acked(const channel_model *m, const sim_op *op)
{
    const Client__Sent *sent = sim_sent(op);
    if (sent->seq > m->log.head || (text_of(op) && m->log.entries[sent->seq].message_id != sent->message_id) ||
        (op->request->body_case == CLIENT__REQUEST__BODY_MESSAGE_DELETE &&
         !m->log.entries[op->request->message_delete->seq].deleted)) {
        sim_violation(m->s, "channel: the log lacks %s, which was acked as %" PRIu64, sent->client_msg_id, sent->seq);
    }
}

/* Checks the stores' rows for a text. If a post still has this text, at least one row must contain it. Otherwise no row
 * may contain it. */
static void check_rows(const channel_model *m, const char *text)
{
    char tag[CHANNEL_TAG];
    snprintf(tag, sizeof tag, "%.*s", (int)strcspn(text, "]") + 1, text);
    bool current = false;
    for (uint64_t seq = 1; seq <= m->log.head; seq++) {
        current = current || strcmp(m->log.entries[seq].tag, tag) == 0;
    }
    if (current != (sim_rows_with(m->s, tag) > 0)) {
        sim_violation(m->s, "channel: %s %s", current ? "no row has the text" : "a row still has the old text", tag);
    }
}

/* Returns true if the request has written or edited a post that has expired since. */
static bool has_expired(const channel_model *m, const sim_op *op)
{
    const Client__Request *r = op->request;
    return op->asked < m->expired_at ||
           (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT && r->message_edit->seq <= m->expired_seq);
}

static void check_viewer(const channel_model *m, const channel_viewer *v)
{
    if (v->log.head != m->log.head) {
        sim_violation(m->s, "channel: the viewer %s has %" PRIu64 " of %" PRIu64 " entries", v->client->name,
                      v->log.head, m->log.head);
        return;
    }
    for (uint64_t seq = m->expired_seq + 1; seq <= m->log.head; seq++) {
        const channel_entry *has = &v->log.entries[seq], *due = &m->log.entries[seq];
        if (has->message_id != due->message_id || has->deleted != due->deleted || strcmp(has->tag, due->tag) != 0) {
            sim_violation(m->s, "channel: the viewer %s has entry %" PRIu64 " as \"%s\", not \"%s\"", v->client->name,
                          seq, has->tag, due->tag);
        }
    }
}

/* ---- access ---- */

static void check_absence(const channel_model *m, const channel_absence *absence)
{
    const channel_viewer *v = &m->viewers[absence->user];
    for (uint64_t seq = absence->after + 1; seq <= m->log.head; seq++) {
        if (v->first_heard[seq] && v->first_heard[seq] < absence->until) {
            sim_violation(m->s, "channel: %s received entry %" PRIu64 ", but lost access after %" PRIu64,
                          v->client->name, seq, absence->after);
            return;
        }
    }
}

static void check_refused_join(const channel_model *m, sim_client *c)
{
    const sim_op *op = sim_join(c, m->invite);
    if (!SIM_WAIT(m->s, ANSWER_MS, op->state != OP_WAITING) || op->state != OP_REFUSED) {
        sim_violation(m->s, "channel: the banned or removed user %s may join by the old link", c->user);
    }
}

/* ---- notices ---- */

static bool is_subscriber(const channel_model *m, size_t user)
{
    return m->channel && m->role[user] == CLIENT__ROLE__ROLE_MEMBER;
}

/* Returns true if the inbox shows that the chat has reached `seq`. The evidence is either a chat entry or a channel
 * notice (an inbox item that reports the channel's last seq). */
static bool is_notified(const sim_client *c, uint64_t seq)
{
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__Message *got = c->got[i].message;
        if ((got->notice ? got->notice->last_seq : got->seq) >= seq) {
            return true;
        }
    }
    return false;
}

static void check_unread(const channel_model *m, size_t user, uint64_t read_seq)
{
    const sim_client *c = m->viewers[user].client;
    uint64_t unread = mesh_max(read_seq, m->expired_seq) + 1;
    while (unread <= m->log.head && (!m->log.entries[unread].post || m->log.entries[unread].deleted)) {
        unread++;
    }
    if (unread <= m->log.head && !is_notified(c, unread)) {
        sim_violation(m->s, "channel: %s has no notice of the unread post %" PRIu64, c->name, unread);
    }
}

/* Returns a sort key that orders inbox items by their place in the chat. A channel notice sorts directly after the
 * entry whose seq is the notice's last_seq. */
static uint64_t place_of(const Client__Message *m)
{
    return m->notice ? 2 * m->notice->last_seq + 1 : 2 * m->seq;
}

/* Returns true if the user is still in the chat according to the inbox. Judges by the item that is last in chat order,
 * not in inbox order, because a channel notice may overtake earlier chat entries. */
static bool inbox_says_present(const sim_client *c)
{
    const Client__Message *last = NULL;
    for (size_t i = 0; i < c->n_got; i++) {
        last = !last || place_of(c->got[i].message) >= place_of(last) ? c->got[i].message : last;
    }
    if (!last) {
        return false;
    }
    if (last->notice) {
        return last->notice->role != CLIENT__ROLE__ROLE_NONE;
    }
    bool parts =
        last->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_REMOVED || last->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_LEFT;
    return !parts || strcmp(last->users[0], c->user) != 0;
}

/* Returns the seq of the user's last post, or 0. */
static uint64_t last_own_post(const sim_client *c)
{
    uint64_t own_seq = 0;
    for (const sim_op *op = c->ops; op; op = op->next) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_SEND && sim_sent(op)) {
            own_seq = mesh_max(own_seq, sim_sent(op)->seq);
        }
    }
    /* A late copy of a request can be stored after its retry was denied. */
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__Message *got = c->got[i].message;
        if (got->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT && strcmp(got->sender, c->user) == 0) {
            own_seq = mesh_max(own_seq, got->seq);
        }
    }
    return own_seq;
}

/* Computes the unread count as docs/reference/derived-state.md describes. */
static uint64_t unread_on_device(const channel_model *m, const sim_client *c)
{
    uint64_t own_seq = last_own_post(c), own_count = 0, count = 0;
    for (uint64_t seq = 1; seq <= m->log.head; seq++) {
        count += m->log.entries[seq].post;
        own_count = seq == own_seq ? count : own_count;
    }
    return count - mesh_max(own_count, sim_state(c, m->chat)->read_count);
}

/* Returns true if the inbox alone gives the device an unread count above 0. */
static bool has_badge(const channel_model *m, const sim_client *c)
{
    uint64_t announced = 0, posts = 0;
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__Message *got = c->got[i].message;
        announced = mesh_max(announced, got->notice ? got->notice->count : got->count);
    }
    for (uint64_t seq = 1; seq <= m->log.head; seq++) {
        posts += m->log.entries[seq].post;
    }
    return unread_on_device(m, c) > posts - announced;
}

/* Checks the mentions of a subscriber who has read up to `position`. The model does not know which replies count. */
static void check_mentions(const channel_model *m, const sim_client *c, uint64_t position)
{
    uint32_t least = 0, most = 0;
    for (uint64_t seq = position + 1; seq <= m->log.head; seq++) {
        const channel_entry *entry = &m->log.entries[seq];
        least += entry->announcement;
        most += entry->announcement || (entry->reply && !entry->deleted);
    }
    if (!SIM_WAIT(m->s, PASS_MS, sim_state(c, m->chat)->mentions >= least && sim_state(c, m->chat)->mentions <= most)) {
        sim_violation(m->s, "channel: %s has %u mentions, not %u to %u", c->name, sim_state(c, m->chat)->mentions,
                      least, most);
    }
}

/* Counts the undeleted posts after the user's read position, and compares that number with the unread counts in the
 * chat list and on the device. */
static void check_counts(const channel_model *m, sim_client *c, const Client__Summary *listed)
{
    uint64_t due = 0, position = mesh_max(listed->read_seq, last_own_post(c));
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__Message *got = c->got[i].message;
        for (size_t u = 0; got->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED && u < got->n_users; u++) {
            position = strcmp(got->users[u], c->user) == 0 ? mesh_max(position, got->seq) : position;
        }
    }
    for (uint64_t seq = mesh_max(position, m->expired_seq) + 1; seq <= m->log.head; seq++) {
        due += m->log.entries[seq].post && !m->log.entries[seq].deleted;
    }
    /* A subscriber's device learns of deleted posts only in the next round of channel notifications, so wait for that
     * round. unread_on_device assumes that the device knows the channel's latest post count. A device that knows only
     * an earlier count would compute a lower bound of the unread count. */
    if (m->channel && listed->role == CLIENT__ROLE__ROLE_MEMBER) {
        (void)SIM_WAIT(m->s, PASS_MS, unread_on_device(m, c) <= due && (due == 0 || has_badge(m, c)));
        check_mentions(m, c, mesh_max(position, m->expired_seq));
    }
    if (due > 0 && !has_badge(m, c)) {
        sim_violation(m->s, "channel: %s has %" PRIu64 " unread posts, but no unread badge", c->name, due);
    }
    if (listed->unread != due || unread_on_device(m, c) != due) {
        sim_violation(m->s, "channel: %s has %" PRIu64 " unread posts, but computes %" PRIu64 " and lists %" PRIu64,
                      c->name, due, unread_on_device(m, c), listed->unread);
    }
}

/* Checks that no notice with details_only has moved the chat in the list, and that no more notices
 * look like a join than the user has had subscriptions. */
static void check_order(const channel_model *m, size_t user, const Client__Summary *listed)
{
    const sim_client *c = m->viewers[user].client;
    uint64_t place = 0;
    unsigned joins = 0;
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__ChannelNotice *notice = c->got[i].message->notice;
        if (notice == NULL || !notice->details_only) {
            place = c->got[i].message->inbox_seq;
            joins += notice != NULL && notice->reason == CLIENT__NOTICE_REASON__NOTICE_REASON_ROSTER &&
                     notice->role != CLIENT__ROLE__ROLE_NONE;
        }
    }
    if (listed->inbox_seq > place) {
        sim_violation(m->s, "channel: the chat list of %s has the position %" PRIu64 ", not %" PRIu64, c->user,
                      listed->inbox_seq, place);
    }
    if (joins > m->subscriptions[user]) {
        sim_violation(m->s, "channel: %s has %u notices of %u joins", c->user, joins, m->subscriptions[user]);
    }
}

/* Checks that the user's inbox, chat list and state feed, which come from the user's shard, agree with `head`. `head`
 * is the chat's summary from the chat's own shard, or NULL if the user is not in the chat. */
static void check_user_shard(const channel_model *m, size_t user, const Client__Summary *head)
{
    sim_client *c = m->viewers[user].client;
    const Client__Event *e = answer_of(sim_chats(c, 0));
    const Client__Summary *listed = e && e->chats->n_chats ? e->chats->chats[0] : NULL;
    Client__Role role = listed ? listed->role : CLIENT__ROLE__ROLE_NONE;
    if (inbox_says_present(c) != (head != NULL)) {
        sim_violation(m->s, "channel: the inbox of %s ends with the wrong membership", c->user);
    }
    if (role != (head ? head->role : CLIENT__ROLE__ROLE_NONE)) {
        sim_violation(m->s, "channel: the chat list of %s has the wrong role %d", c->user, (int)role);
    }
    if (head && listed) {
        check_order(m, user, listed);
        check_counts(m, c, listed);
    }
    if (e) {
        Client__UnreadTotals sums = CLIENT__UNREAD_TOTALS__INIT;
        for (size_t i = 0; i < e->chats->n_chats; i++) {
            sim_add_to_totals(&sums, e->chats->chats[i]);
        }
        sim_check_totals(m->s, c, sums);
    }
    /* For a user who receives chat entries in the inbox, the unread count from the chat's shard may be too high. Only
     * the user's shard knows which messages the user has sent and which deletions the user has received. Require equal
     * counts only if the inbox holds nothing but channel notices. */
    bool exact = true;
    for (size_t i = 0; i < c->n_got; i++) {
        exact = exact && c->got[i].message->notice != NULL;
    }
    if (head && listed && (exact ? head->unread != listed->unread : head->unread < listed->unread)) {
        sim_violation(m->s, "channel: `heads` reports %" PRIu64 " unread posts to %s, and the chat list %" PRIu64,
                      head->unread, c->user, listed->unread);
    }
}

/* Checks what a user learns while not in the chat. */
static void check_former(const channel_model *m, size_t user)
{
    sim_client *c = m->viewers[user].client;
    const Client__Event *e = answer_of(sim_chats(c, 0));
    const Client__ChatState *state = sim_state(c, m->chat);
    if ((bool)state->ended != m->ended[user] || (e && m->ended[user] && e->chats->n_chats > 0)) {
        sim_violation(m->s, "channel: %s has ended=%d; the model has %d", c->user, state->ended, m->ended[user]);
    }
    if ((state->converted_ms != 0) != m->missed_conversion[user]) {
        sim_violation(m->s, "channel: %s has the wrong converted_ms %" PRIu64, c->user, state->converted_ms);
    }
    const bool knows_ban =
        state->restriction && state->restriction->kind == CLIENT__RESTRICTION_KIND__RESTRICTION_KIND_BANNED;
    if (m->was_member[user] && knows_ban != m->banned[user]) {
        sim_violation(m->s, "channel: %s has banned=%d; the model has %d", c->user, knows_ban, m->banned[user]);
    }
}

static void check_user(const channel_model *m, size_t user)
{
    sim_client *c = m->viewers[user].client;
    const Client__Event *e = answer_of(sim_heads(c, m->chat));
    const Client__Summary *summary = e && e->chats->n_chats ? e->chats->chats[0] : NULL;
    Client__Role role = summary ? summary->role : CLIENT__ROLE__ROLE_NONE;
    unsigned size = 0;
    for (size_t i = 0; i < CHANNEL_USERS; i++) {
        size += m->role[i] != CLIENT__ROLE__ROLE_NONE;
    }
    check_user_shard(m, user, role != CLIENT__ROLE__ROLE_NONE ? summary : NULL);
    if (role != m->role[user]) {
        sim_violation(m->s, "channel: %s has role %d, not %d", c->user, (int)role, (int)m->role[user]);
    } else if (m->banned[user] || (role == CLIENT__ROLE__ROLE_NONE && m->lost_link[user] && m->voids_links)) {
        check_refused_join(m, c);
    } else if (role == CLIENT__ROLE__ROLE_NONE) {
        return;
    } else if (summary->channel != m->channel || summary->member_count != size) {
        sim_violation(m->s, "channel: %s sees channel=%d with %u members, not %d with %u", c->user, summary->channel,
                      summary->member_count, m->channel, size);
    } else if (is_subscriber(m, user)) {
        check_unread(m, user, summary->read_seq);
        if (!SIM_WAIT(m->s, PASS_MS, is_notified(c, m->described_seq))) {
            sim_violation(m->s, "channel: %s has no notice of the change %" PRIu64, c->name, m->described_seq);
        }
    }
}

static void wait_for_expiry(const channel_model *m)
{
    /* Start another retention scan, because the last one misses a chat whose slot was moving. */
    sim_clock_jump(m->s, STORE_RETENTION_SCAN_EVERY_MS);
    for (mesh_ms end = sim_now(m->s) + PASS_MS; sim_now(m->s) < end;) {
        const Client__Event *e = answer_of(sim_history(m->viewers[0].client, m->chat, 0, 0, true, 1));
        sim_run(m->s, 2000);
        if (!e || e->page->oldest_available == m->expired_seq + 1) {
            return;
        }
    }
    sim_violation(m->s, "channel: the entries up to %" PRIu64 " have not expired", m->expired_seq);
}

void channel_check_next_post(const channel_model *m)
{
    for (size_t user = 0; user < CHANNEL_USERS; user++) {
        if (m->role[user] != CLIENT__ROLE__ROLE_NONE) {
            answer_of(sim_read(m->viewers[user].client, m->chat, m->log.head));
        }
    }
    const Client__Event *e = answer_of(sim_post(m->viewers[0].client, m->chat, "[last]"));
    for (size_t user = 0; e && user < CHANNEL_USERS; user++) {
        const sim_client *c = m->viewers[user].client;
        if (m->role[user] != CLIENT__ROLE__ROLE_NONE && !SIM_WAIT(m->s, PASS_MS, is_notified(c, e->ack->seq))) {
            sim_violation(m->s, "channel: %s has no notice of a post that follows a read", c->name);
        }
    }
}

void channel_check(channel_model *m)
{
    /* The checks below send requests through the owner's client. Stop the owner's viewer from observing the responses.
     * Otherwise the history pages would fill any gaps in the viewer's copy of the chat, and hide those gaps from the
     * check. */
    m->viewers[0].client->observe = NULL;
    if (m->expired_seq > 0) {
        wait_for_expiry(m);
    }
    sim_check_replicas_wait(m->s);
    sim_check_replicas(m->s);
    sim_cold_offload_all(m->s);
    if (!build_log(m)) {
        return;
    }
    sim_cold_recall_all(m->s); /* check_rows cannot read blocks */
    for (const sim_op *op = sim_ops(m->s); op; op = op->next_all) {
        if (sim_sent(op)) {
            check_acked(m, op);
        }
        if (text_of(op) && !has_expired(m, op)) {
            check_rows(m, text_of(op));
        }
    }
    for (size_t i = 0; i < m->n_absences; i++) {
        check_absence(m, &m->absences[i]);
    }
    for (size_t user = 0; user < CHANNEL_USERS; user++) {
        /* Check the device's copy of the chat if the device has the chat open, or if its user is a group member or
         * channel staff. Such a user receives an entry on joining, which lets the device detect any gap in its copy. */
        if (m->role[user] != CLIENT__ROLE__ROLE_NONE && (m->viewers[user].focused || !is_subscriber(m, user))) {
            check_viewer(m, &m->viewers[user]);
        }
        check_user(m, user);
        if (!m->s->was_upgraded) { /* otherwise the result depends on when the cluster was finalized */
            check_former(m, user);
        }
    }
}
