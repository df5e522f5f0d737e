/* The channel workload. Users post, edit, delete, react, read and watch in one chat, while its members change and the
 * owner converts it between a channel and a group. Some runs add an open room, slow mode or expiry. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/version.h"
#include "tests/random/channel_model.h"
#include "tests/random/plan.h"

#define START_MS 10000
#define CHANGE_MS 150 /* how long a step may wait for a membership change */

typedef struct workload {
    plan *p;
    channel_model m;
    unsigned announcements;
    bool open; /* anyone may join, so a post to the channel subscribes its author */
    struct {
        const sim_op *op; /* NULL if no change is in flight */
        size_t user;
        Client__Role role; /* this and the following fields describe the state after the change */
        bool banned, channel;
    } change;
} workload;

static bool is_waiting(const sim_client *c, Client__Request__BodyCase kind)
{
    const sim_op *op = c->ops;
    while (op && (op->state != OP_WAITING || op->request->body_case != kind)) {
        op = op->next;
    }
    return op != NULL;
}

/* Some texts are long, so that inbox rows reference a shared copy of the text instead of containing it. */
static const char *new_text(plan *p, char text[1024])
{
    snprintf(text, 1024, "[post %u]%*s", ++p->texts, plan_pick(p, 4) ? 1 : 900, "x");
    return text;
}

/* ---- membership ---- */

static void begin_absence(channel_model *m, size_t user, uint64_t after)
{
    m->absences[m->n_absences++] = (channel_absence){ user, after, MESH_NEVER };
}

static void end_absence(channel_model *m, size_t user)
{
    for (size_t i = 0; i < m->n_absences; i++) {
        if (m->absences[i].user == user && m->absences[i].until == MESH_NEVER) {
            m->absences[i].until = sim_now(m->s);
        }
    }
}

/* Once the pending membership change has a response, applies the change to the model. The workload starts only changes
 * that the model permits. */
static void finish_change(workload *w)
{
    const sim_op *op = w->change.op;
    size_t user = w->change.user;
    if (!op || op->state == OP_WAITING) {
        return;
    }
    w->change.op = NULL;
    if (op->state != OP_DONE) {
        sim_violation(w->m.s, "channel: request %d of %s was rejected with %u", (int)op->request->body_case,
                      op->by->name, op->code);
        return;
    }
    /* If the change removes the user, the seq in the ack marks where the user's access ended. The ack of a duplicate
     * chat.leave does not mark that point, so no absence is recorded for it. */
    bool repeated_leave = op->request->body_case == CLIENT__REQUEST__BODY_CHAT_LEAVE && sim_sent(op)->dup;
    if (w->m.role[user] != CLIENT__ROLE__ROLE_NONE && w->change.role == CLIENT__ROLE__ROLE_NONE && !repeated_leave) {
        begin_absence(&w->m, user, sim_sent(op)->seq);
    }
    const bool removes = op->request->body_case == CLIENT__REQUEST__BODY_CHAT_REMOVE || w->change.banned;
    if (removes && w->m.role[user] != CLIENT__ROLE__ROLE_NONE && !w->open) {
        w->m.lost_link[user] = true;
    }
    for (size_t i = 0; i < CHANNEL_USERS; i++) {
        bool was = w->m.channel && w->m.role[i] == CLIENT__ROLE__ROLE_MEMBER;
        Client__Role role = i == user ? w->change.role : w->m.role[i];
        const bool is_in = role != CLIENT__ROLE__ROLE_NONE, is = w->change.channel && role == CLIENT__ROLE__ROLE_MEMBER;
        w->m.subscriptions[i] += !was && is;
        w->m.was_member[i] |= (is_in && !is) || (w->m.role[i] != CLIENT__ROLE__ROLE_NONE && !was);
        w->m.ended[i] = !is_in && (was || w->m.ended[i]);
        w->m.missed_conversion[i] |= !is_in && w->m.was_member[i] && w->change.channel != w->m.channel;
    }
    w->m.role[user] = w->change.role;
    w->m.banned[user] = w->change.banned;
    w->m.channel = w->change.channel;
}

static const sim_op *admit(workload *w, sim_client *c)
{
    w->change.role = CLIENT__ROLE__ROLE_MEMBER;
    end_absence(&w->m, w->change.user);
    if (w->open && w->m.channel && plan_pick(w->p, 2)) {
        char text[1024];
        return sim_post(c, w->m.chat, new_text(w->p, text));
    }
    const bool adds = plan_pick(w->p, 2) || w->m.lost_link[w->change.user];
    return adds ? sim_add(w->p->client[0], w->m.chat, c->user) : sim_join(c, w->m.invite);
}

static const sim_op *any_change(workload *w, sim_client *c)
{
    sim_client *owner = w->p->client[0];
    const char *chat = w->m.chat;
    unsigned n = plan_pick(w->p, 100);
    if (n < (w->m.channel ? 8 : 35)) {
        w->change.channel = !w->m.channel;
        return sim_convert(owner, chat, w->change.channel);
    }
    if (w->change.banned || n >= 90) {
        w->change.banned = !w->change.banned;
        w->change.role = CLIENT__ROLE__ROLE_NONE;
        return sim_ban(owner, chat, c->user, !w->change.banned);
    }
    if (w->change.role == CLIENT__ROLE__ROLE_NONE) {
        return admit(w, c);
    }
    if (n < 55) {
        bool admin = w->change.role == CLIENT__ROLE__ROLE_ADMIN;
        w->change.role = admin ? CLIENT__ROLE__ROLE_MEMBER : CLIENT__ROLE__ROLE_ADMIN;
        return sim_role(owner, chat, c->user, w->change.role);
    }
    w->change.role = CLIENT__ROLE__ROLE_NONE;
    return n < 75 ? sim_remove(owner, chat, c->user) : sim_leave(c, chat);
}

static void start_change(workload *w)
{
    size_t user = 1 + plan_pick(w->p, CHANNEL_USERS - 1);
    if (w->open && is_waiting(w->p->client[user], CLIENT__REQUEST__BODY_SEND)) {
        return; /* the post could undo the change */
    }
    w->change.user = user;
    w->change.role = w->m.role[user];
    w->change.banned = w->m.banned[user];
    w->change.channel = w->m.channel;
    w->change.op = any_change(w, w->p->client[user]);
}

/* ---- posts ---- */

/* Returns a random acknowledged post, or NULL. */
static const sim_op *any_post(plan *p)
{
    const sim_op *chosen = NULL;
    unsigned seen = 0;
    for (const sim_op *op = sim_ops(p->s); op; op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_SEND && sim_sent(op) && plan_pick(p, ++seen) == 0) {
            chosen = op;
        }
    }
    return chosen;
}

/* Returns the client that writes the next post. In an open room, the owner replaces a user whose post could change the
 * membership. */
static sim_client *author(const workload *w, size_t user)
{
    bool may_enter = w->m.role[user] == CLIENT__ROLE__ROLE_NONE || (w->change.op && w->change.user == user);
    return w->p->client[w->open && may_enter ? 0 : user];
}

static void step(workload *w)
{
    plan *p = w->p;
    size_t user = plan_pick(p, CHANNEL_USERS);
    channel_viewer *v = &w->m.viewers[user];
    const char *chat = w->m.chat;
    const sim_op *post = any_post(p);
    char text[1024];
    unsigned n = plan_pick(p, 122);
    if (n < 25) {
        (void)SIM_WAIT(p->s, CHANGE_MS, !w->change.op || w->change.op->state != OP_WAITING);
        finish_change(w);
        if (!w->change.op) {
            start_change(w);
        }
    } else if (n < 50 || !post) {
        sim_post(author(w, plan_pick(p, 2) ? user : 0), chat, new_text(p, text));
    } else if (n < 55) {
        sim_reply(author(w, user), chat, sim_sent(post)->seq, new_text(p, text));
    } else if (n < 64) {
        sim_change_message(post->by, SIM_EDIT, chat, sim_sent(post)->seq, new_text(p, text));
    } else if (n < 72) {
        sim_change_message(plan_pick(p, 2) ? post->by : p->client[0], SIM_DELETE, chat, sim_sent(post)->seq, "");
    } else if (n < 84) {
        sim_read(v->client, chat, plan_pick(p, 3) && v->log.head ? v->log.head : sim_sent(post)->seq);
    } else if (n < 92) {
        channel_viewer_focus(v, plan_pick(p, 4) != 0);
    } else if (n < 94) {
        sim_hello(v->client, NULL);
    } else if (n < 96) {
        sim_stall(v->client, plan_pick(p, 3000));
    } else if (n < 106) {
        if (!is_waiting(v->client, CLIENT__REQUEST__BODY_MESSAGE_REACT)) {
            sim_change_message(v->client, plan_pick(p, 3) ? SIM_REACT : SIM_REACT_OFF, chat, sim_sent(post)->seq, "👍");
        }
    } else if (n < 109) {
        sim_rename(p->client[0], chat, "renamed");
    } else if (n < 118) {
        if (w->announcements++ < CHANNEL_ANNOUNCEMENTS) {
            sim_mention(p->client[0], chat, "", new_text(p, text));
        }
    } else if (p->shards > 1) {
        plan_move_slot(p);
    }
}

/* ---- a run ---- */

static bool succeeds(plan *p, const sim_op *op)
{
    if (!SIM_WAIT(p->s, START_MS, op->state == OP_DONE)) {
        sim_violation(p->s, "channel: request %d fails with %u although there are no faults",
                      (int)op->request->body_case, op->code);
    }
    return op->state == OP_DONE;
}

/* Creates the users and a chat in which only the owner is a member. Each user also has an offline device without the
 * feature "channels". */
static bool populate(workload *w)
{
    plan *p = w->p;
    for (p->users = CHANNEL_USERS; p->devices < p->users; p->devices++) {
        char user[16];
        snprintf(user, sizeof user, "user%u", p->devices);
        p->client[p->devices] = sim_client_new(p->s, user, "phone");
        p->client[p->devices]->channels = true;
        sim_hello(p->client[p->devices], NULL);
    }
    sim_run(p->s, 1000);
    sim_client *owner = p->client[0];
    w->m.channel = plan_pick(p, 4) != 0;
    const sim_op *create = w->m.channel ? sim_create_channel(owner, "news") : sim_create(owner, "news", "", false);
    if (!succeeds(p, create)) {
        return false;
    }
    w->m.chat = sim_chat(create);
    w->m.role[0] = CLIENT__ROLE__ROLE_OWNER;
    for (size_t user = 0; user < CHANNEL_USERS; user++) {
        channel_viewer_start(&w->m.viewers[user], p->client[user], w->m.chat);
        channel_viewer_focus(&w->m.viewers[user], plan_pick(p, 3) != 0);
        if (user > 0) {
            begin_absence(&w->m, user, 0);
        }
    }
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.post = CLIENT__ROLE__ROLE_MEMBER;
    rules.mention_all = plan_pick(p, 4) ? CLIENT__ROLE__ROLE_ADMIN : CLIENT__ROLE__ROLE_NONE;
    w->open = plan_pick(p, 3) == 0;
    rules.join = w->open ? CLIENT__ACCESS__ACCESS_ANYONE : CLIENT__ACCESS__ACCESS_NONE;
    const sim_op *invite = sim_invite(owner, w->m.chat, 0);
    if (!succeeds(p, invite) || !succeeds(p, sim_rules(owner, w->m.chat, rules))) {
        return false;
    }
    w->m.invite = invite->answer->invite->invite;
    w->m.voids_links = store_core_cluster_level(sim_store_at(p->s, "store1")) >= STORE_GROUP_LEVEL_V2_1;
    for (unsigned i = 0; i < CHANNEL_USERS; i++) {
        start_change(w);
        (void)succeeds(p, w->change.op);
        finish_change(w);
    }
    return true;
}

static const sim_op *set_slow_mode(workload *w, bool on)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.slow_s = on ? 1 : 0;
    rules.no_slow = !on;
    return sim_rules(w->p->client[0], w->m.chat, rules);
}

/* Has the owner delete most of the newest posts and then post again. Single deletions rarely clear an unread badge. */
static void replace_posts(workload *w)
{
    plan *p = w->p;
    const channel_log *log = &w->m.viewers[0].log;
    char text[1024];
    for (uint64_t seq = log->head, left = 1 + plan_pick(p, 12); seq > 0 && left > 0; seq--) {
        if (log->entries[seq].post && !log->entries[seq].deleted && plan_pick(p, 8)) {
            sim_change_message(p->client[0], SIM_DELETE, w->m.chat, seq, "");
            left--;
        }
    }
    sim_run(p->s, plan_pick(p, 15000)); /* often long enough for a notification pass */
    sim_post(p->client[0], w->m.chat, new_text(p, text));
}

static void run(workload *w, unsigned steps)
{
    plan *p = w->p;
    bool slow = plan_pick(p, 3) == 0 && succeeds(p, set_slow_mode(w, true));
    p->rough = plan_pick(p, 8) ? 1 + plan_pick(p, 100) : 0;
    if (p->rough) {
        plan_noise(p);
    }
    for (unsigned gap_ms = 2 + plan_pick(p, 80); steps > 0; steps--) {
        step(w);
        plan_cold(p);
        if (plan_pick(p, 1000) < p->rough) {
            plan_fault(p);
        }
        if (plan_pick(p, 2) == 0) {
            plan_repair(p);
        }
        sim_run(p->s, plan_pick(p, plan_pick(p, 30) ? gap_ms : 4000));
    }
    if (plan_pick(p, 2)) {
        replace_posts(w);
    }
    if (slow) {
        set_slow_mode(w, false); /* a clock that was set back would delay the waiting posts for minutes */
    }
    sim_settle(p->s);
    finish_change(w);
}

/* Runs the workload in three parts, 13 hours apart. The entries of the first part expire during the third. */
static void run_with_expiry(workload *w, unsigned steps)
{
    plan *p = w->p;
    char text[1024];
    run(w, steps / 2);
    channel_check(&w->m);
    channel_viewer_start(&w->m.viewers[0], p->client[0], w->m.chat);
    w->m.expired_seq = w->m.log.head;
    p->aged++;
    w->m.expired_at = sim_now(p->s);
    for (unsigned part = 0; part < 2; part++) {
        sim_age(p->s, 0);
        sim_pass_hours(p->s, 13);
        sim_post(p->client[0], w->m.chat, new_text(p, text)); /* a chat's last entry never expires */
        run(w, steps / 4);
    }
}

void plan_channels(plan *p)
{
    workload *w = mesh_alloc(sizeof *w);
    w->p = p;
    w->m.s = p->s;
    if (populate(w)) {
        (p->keeps ? run_with_expiry : run)(w, 30 + plan_pick(p, CHANNEL_STEPS - 30 - CHANNEL_USERS));
        channel_check(&w->m);
        channel_check_next_post(&w->m);
    }
    for (unsigned i = 0; i < p->devices; i++) {
        p->client[i]->observe = NULL;
    }
    free(w);
}
