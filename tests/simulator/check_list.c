/* Checks that each summary in a user's chat list agrees with the entries of that chat. */
#include "tests/simulator/check.h"

#include <inttypes.h>
#include <string.h>

bool sim_check_named(const Client__Message *m, const char *user)
{
    for (size_t i = 0; i < m->n_users; i++) {
        if (strcmp(m->users[i], user) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the user's unread count: the number of countable entries after the latest of the read marker, the user's own
 * last entry and the user's last join. Messages sent while the user was away from a direct chat are not unread.
 *
 * A user may also have rejoined after the last entry and left again, which no entry records. *least_p receives the
 * count for that case. */
static uint64_t unread(const check *k, const check_chat *chat, size_t u, uint64_t read_seq, uint64_t *least_p)
{
    const char *user = k->users[u];
    uint64_t seen = read_seq ? chat->entries[read_seq - 1]->count : 0, last = 0, missed = 0;
    for (size_t i = 0; i < chat->n; i++) {
        const Client__Message *m = chat->entries[i];
        if (!chat->entitled[u][i]) {
            missed = chat->direct ? m->count : 0;
            continue;
        }
        bool came = m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED && sim_check_named(m, user);
        if (m->count > seen && (came || strcmp(m->sender, user) == 0)) {
            seen = m->count;
        }
        seen = missed > seen ? missed : seen;
        missed = 0;
        last = m->count;
    }
    uint64_t most = last > seen ? last - seen : 0;
    *least_p = missed > seen ? 0 : most;
    return chat->member[u] ? *least_p : most;
}

/* ---- mentions ---- */

static bool is_mentioned(const Client__Message *m, const char *user)
{
    bool is = m->mention_all;
    for (size_t i = 0; i < m->n_mentions && !is; i++) {
        is = strcmp(m->mentions[i], user) == 0;
    }
    return is && m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT && !m->deleted && strcmp(m->sender, user) != 0;
}

/* Returns the seq of the last entry that the user wrote or that added the user to the chat. No earlier entry is
 * unread. */
static uint64_t caught_up(const check *k, const check_chat *chat, size_t u)
{
    uint64_t seq = 0;
    for (size_t i = 0; i < chat->n; i++) {
        const Client__Message *m = chat->entries[i];
        bool came = m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED && sim_check_named(m, k->users[u]);
        seq = chat->entitled[u][i] && (came || strcmp(m->sender, k->users[u]) == 0) ? i + 1 : seq;
    }
    return seq;
}

static bool was_edited_after(const check_chat *chat, uint64_t seq, uint64_t after)
{
    size_t i = after;
    while (i < chat->n &&
           (chat->entries[i]->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED || chat->entries[i]->ref_seq != seq)) {
        i++;
    }
    return i < chat->n;
}

/* Checks that the mention count is between a minimum and a maximum. It cannot be predicted exactly, because an edit can
 * add a mention to an old message. If the user has written since that message, the mention may or may not be
 * counted. */
static void check_mentions(check *k, const check_chat *chat, size_t u, uint64_t counted)
{
    const check_view *view = sim_check_view(chat, u);
    uint64_t read_seq = sim_state(k->reader[u], chat->id)->read_seq, after = caught_up(k, chat, u);
    uint64_t least = 0, most = 0;
    for (size_t i = 0; view && i < view->n; i++) {
        const Client__Message *m = view->entries[i];
        if (m->seq > read_seq && is_mentioned(m, k->users[u])) {
            least += m->seq > after;
            most += m->seq > after || was_edited_after(chat, m->seq, after);
        }
    }
    if (chat->member[u] && !chat->unsure[u] && !chat->from_join && (counted < least || counted > most)) {
        sim_violation(k->s, "%s has %" PRIu64 " unread mentions in %s, not %" PRIu64 " to %" PRIu64, k->users[u],
                      counted, chat->id, least, most);
    }
}

/* ---- message requests ---- */

static bool wanted_requests(const check *k, const char *user)
{
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_SETTINGS && op->request->settings->requests &&
            op->tries > 0 && strcmp(op->by->user, user) == 0) {
            return true;
        }
    }
    return false;
}

/* A chat is a message request only if the user enabled requests, and only until the user acts in that chat. */
static void check_request(check *k, const check_chat *chat, size_t u, bool request)
{
    const sim_client *c = k->reader[u];
    uint64_t own = 0, came = 0;
    for (size_t i = 0; i < chat->n; i++) {
        const Client__Message *m = chat->entries[i];
        own = strcmp(m->sender, k->users[u]) == 0 ? i + 1 : own;
        came = m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED && sim_check_named(m, k->users[u]) ? i + 1 : came;
    }
    if (request != (bool)sim_state(c, chat->id)->request) {
        sim_violation(k->s, "%s is %s message request for %s in the chat list, but the user's state disagrees",
                      chat->id, request ? "a" : "no", c->user);
    } else if (request && (!wanted_requests(k, c->user) || own > came)) {
        sim_violation(k->s, "%s is still a message request for %s", chat->id, c->user);
    }
}

/* ---- the chat list ---- */

static void check_summary(check *k, size_t u, const Client__Summary *sum)
{
    const check_chat *chat = sim_check_chat(k, sum->chat);
    const char *name = "";
    size_t last = 0, shown = 0;
    uint64_t least, most;
    if (!chat) {
        sim_violation(k->s, "%s lists %s, but has no entry of it", k->users[u], sum->chat);
        return;
    }
    size_t members = sim_check_present(k, chat);
    most = unread(k, chat, u, sum->read_seq, &least);
    for (size_t i = 0; i < chat->n; i++) {
        last = chat->entitled[u][i] ? i + 1 : last;
    }
    for (size_t i = 0; i < last; i++) {
        const Client__Message *m = chat->entries[i];
        /* Edits, reactions and other changes never appear as a chat's last message in the list. */
        shown = m->kind < CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED ? i + 1 : shown;
        bool names =
            m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_CREATED || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RENAMED;
        name = names ? m->name : name;
    }
    bool in = sum->role != CLIENT__ROLE__ROLE_NONE;
    if (!sum->last || sum->last->seq != shown || in != chat->member[u] || strcmp(sum->name, name) != 0 ||
        sum->member_count != (in ? members : 0) || sum->read_seq > last) {
        sim_violation(k->s, "%s lists %s '%s' with %u members, last %" PRIu64 "; expected '%s', %zu, %zu", k->users[u],
                      chat->id, sum->name, sum->member_count, sum->last ? sum->last->seq : 0, name, members, shown);
    } else if (sum->unread != most && sum->unread != least) {
        sim_violation(k->s, "%s has %" PRIu64 " unread in %s, not %" PRIu64, k->users[u], sum->unread, chat->id, most);
    }
    if (in) {
        sim_check_role(k, chat, u, sum->role);
    }
    if (sum->unread > 0) {
        check_mentions(k, chat, u, sum->mentions);
    }
    check_mentions(k, chat, u, sim_state(k->reader[u], chat->id)->mentions);
    check_request(k, chat, u, sum->request);
}

void sim_check_list(check *k, size_t u)
{
    size_t listed = 0, known = 0;
    for (uint64_t before = 0;;) {
        sim_op *op = sim_chats(k->reader[u], before);
        if (!SIM_WAIT(k->s, 10000, op->state != OP_WAITING) || op->state != OP_DONE) {
            sim_violation(k->s, "%s cannot list chats: %u", k->users[u], op->code);
            return;
        }
        const Client__ChatList *list = op->answer->chats;
        for (size_t i = 0; i < list->n_chats; i++) {
            uint64_t at = list->chats[i]->inbox_seq;
            if (before && at >= before) {
                sim_violation(k->s, "%s lists chats out of order", k->users[u]);
            }
            before = at;
            check_summary(k, u, list->chats[i]);
            listed++;
        }
        if (!list->has_more || !list->n_chats) {
            break;
        }
    }
    for (size_t i = 0; i < k->n_chats; i++) {
        bool any = false;
        for (size_t e = 0; e < k->chats[i].n; e++) {
            any = any || k->chats[i].entitled[u][e];
        }
        known += any;
    }
    if (listed != known) {
        sim_violation(k->s, "%s lists %zu chats of %zu", k->users[u], listed, known);
    }
}
