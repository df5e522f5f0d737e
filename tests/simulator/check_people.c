/* Determines the members of a chat and the entries that each of them must receive.
 *
 * A group's entries record who joined and left. In a direct chat, leaving or blocking the other user creates no entry,
 * so these events are derived from the user's requests. */
#include "tests/simulator/check.h"

#include "mesh/base/id.h"

#include <inttypes.h>
#include <string.h>

/* ---- groups ---- */

static bool is_member_after(const Client__Message *m, const char *user, bool member)
{
    switch (m->kind) {
    case CLIENT__ENTRY_KIND__ENTRY_KIND_CREATED:
        return member || sim_check_named(m, user) || strcmp(m->sender, user) == 0;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED:
        return member || sim_check_named(m, user);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_REMOVED:
        return member && !sim_check_named(m, user);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_LEFT:
        return member && strcmp(m->sender, user) != 0;
    default:
        return member;
    }
}

/* Replays the chat's entries to find the entries that one user must receive. */
static void find_entitled(const check *k, check_chat *chat, size_t u)
{
    bool member = chat->direct && chat->n_people > 0 && (chat->people[0] == u || chat->people[1] == u);
    for (size_t i = 0; i < chat->n; i++) {
        bool was = member;
        if (chat->entries[i]) {
            member = is_member_after(chat->entries[i], k->users[u], member);
            chat->entitled[u][i] = was || member;
        }
    }
    chat->member[u] = member;
}

/* ---- direct chats ---- */

static void find_pair(const check *k, check_chat *chat)
{
    mesh_qid a, b, id;
    chat->direct = strncmp(chat->id, "d:", 2) == 0;
    chat->people[0] = chat->people[1] = SIM_CHECK_USERS;
    for (size_t i = 0; chat->direct && i < k->n_users; i++) {
        for (size_t j = i; j < k->n_users && chat->n_people == 0; j++) {
            mesh_err err = mesh_qid_make("default", k->users[i], &a);
            err = err ? err : mesh_qid_make("default", k->users[j], &b);
            mesh_id_direct(a.s, b.s, &id);
            if (!err && strcmp(mesh_qid_bare(id.s), chat->id) == 0) {
                chat->people[0] = i;
                chat->people[1] = j;
                chat->n_people = i == j ? 1 : 2;
            }
        }
    }
}

/* Returns true if the request removes its user from the direct chat with `other`. */
static bool takes_out(const sim_op *op, const char *chat, const char *other)
{
    const Client__Request *r = op->request;
    switch (op->tries > 0 ? r->body_case : CLIENT__REQUEST__BODY__NOT_SET) {
    case CLIENT__REQUEST__BODY_BLOCK:
        return !r->block->off && strcmp(r->block->user, other) == 0;
    case CLIENT__REQUEST__BODY_CHAT_LEAVE:
        return strcmp(r->chat_leave->chat, chat) == 0;
    case CLIENT__REQUEST__BODY_CHAT_ANSWER:
        return r->chat_answer->verdict == CLIENT__CHAT_VERDICT__CHAT_VERDICT_DECLINE &&
               strcmp(r->chat_answer->chat, chat) == 0;
    default:
        return false;
    }
}

/* Returns the time of the user's first request to leave this direct chat or to block `other`, or MESH_NEVER if there is
 * none. */
static mesh_ms first_out(const check *k, const check_chat *chat, const char *user, const char *other)
{
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        if (strcmp(op->by->user, user) == 0 && takes_out(op, chat->id, other)) {
            return op->asked;
        }
    }
    return MESH_NEVER;
}

static bool is_block(const sim_op *op, const char *user, const char *other)
{
    return op->request->body_case == CLIENT__REQUEST__BODY_BLOCK && op->tries > 0 && strcmp(op->by->user, user) == 0 &&
           strcmp(op->request->block->user, other) == 0;
}

bool sim_check_may_block(const check *k, const char *user, const char *other)
{
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        if (is_block(op, user, other) && !op->request->block->off) {
            return true;
        }
    }
    return false;
}

/* Returns true if the user certainly blocked `other` during the whole interval from `from` to `to`. */
static bool surely_blocks(const check *k, const char *user, const char *other, mesh_ms from, mesh_ms to)
{
    const sim_op *on = NULL;
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        if (is_block(op, user, other) && !op->request->block->off && op->state == OP_DONE && !op->undone &&
            op->answered < from) {
            on = op;
        }
    }
    for (const sim_op *op = k->s->ops; op && on; op = op->next_all) {
        bool before = op->state == OP_DONE && op->tries == 1 && op->answered < on->asked;
        if (is_block(op, user, other) && op->request->block->off && op->asked <= to && !before) {
            return false;
        }
    }
    return on != NULL;
}

/* Checks which messages user `u` received from `other` in a direct chat. `out` is the time at which `u` first left the
 * chat or blocked `other`. A message that was acked before `out` must arrive. A message sent during a block must not
 * arrive. That second rule is checked only in clusters with one shard, because a chat on another shard learns of a
 * block after an unknown delay. */
static void check_bounds(check *k, const check_chat *chat, size_t u, const char *other, mesh_ms out)
{
    const char *user = k->users[u];
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        const Client__Sent *sent = op->request->body_case == CLIENT__REQUEST__BODY_SEND ? sim_sent(op) : NULL;
        if (!sent || sent->dup || op->undone || strcmp(sent->chat, chat->id) != 0 || sent->seq > chat->n) {
            continue;
        }
        bool has = chat->entitled[u][sent->seq - 1], own = strcmp(op->by->user, user) == 0;
        if (!has && (own || op->answered < out)) {
            sim_violation(k->s, "%s does not see %s %" PRIu64 ", which was sent before the user left or blocked anyone",
                          user, chat->id, sent->seq);
        } else if (has && !own && k->s->conf.shards == 1 && surely_blocks(k, user, other, op->asked, op->answered)) {
            sim_violation(k->s, "%s sees %s %" PRIu64 " from the blocked user %s", user, chat->id, sent->seq, other);
        }
    }
}

static void find_shown(check *k, check_chat *chat, size_t u, const char *other, mesh_ms out)
{
    const check_view *view = sim_check_view(chat, u);
    const sim_client *c = k->reader[u];
    memset(chat->entitled[u], 0, chat->n * sizeof *chat->entitled[u]);
    for (size_t i = 0; view && i < view->n; i++) {
        chat->entitled[u][view->entries[i]->seq - 1] = true;
    }
    chat->unsure[u] = true;
    chat->member[u] = !sim_blocks(c, other) && !sim_state(c, chat->id)->left;
    check_bounds(k, chat, u, other, out);
}

/* ---- all chats ---- */

void sim_check_people(check *k, check_chat *chat)
{
    find_pair(k, chat);
    for (size_t u = 0; u < k->n_users; u++) {
        chat->entitled[u] = mesh_alloc(chat->n ? chat->n : 1);
        find_entitled(k, chat, u);
    }
    for (size_t i = 0; i < chat->n_people; i++) {
        const char *other = k->users[chat->people[1 - i]];
        mesh_ms out = first_out(k, chat, k->users[chat->people[i]], other);
        if (out != MESH_NEVER) {
            find_shown(k, chat, chat->people[i], other, out);
        }
    }
}

size_t sim_check_present(const check *k, const check_chat *chat)
{
    size_t n = 0;
    for (size_t u = 0; u < k->n_users; u++) {
        n += chat->member[u];
    }
    return chat->direct ? chat->n_people : n; /* a direct chat counts a user who has left as a member */
}
