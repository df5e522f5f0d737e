/* The workload for runs that are checked against the reference model (tests/simulator/model.h). Up to 12 users edit,
 * delete, quote, forward and pin messages in a few chats, vote in polls, talk in threads, and list, leave and rejoin
 * groups. In addition to the faults of faults.c, nodes stall while an edit is in flight. Slots also move, so that a
 * group and its members are sometimes on the same shard and sometimes not. */
#include "tests/random/plan.h"

#include <stdio.h>
#include <string.h>

#include "tests/random/backend.h"
#include "tests/random/streams.h"
#include "tests/simulator/impl.h"
#include "tests/simulator/model.h"

#define USERS 12
#define GROUPS 3
#define TEXT_MAX 3000
#define START_MS 5000
/* Most changes affect one of the latest RECENT entries, so that several changes hit the same message. */
#define RECENT 12

typedef struct workload {
    plan *p;
    const char *group[GROUPS];
    sim_client *owner[GROUPS];
    unsigned groups;
    const sim_client *blocker, *blocked; /* NULL in a run without a block */
    unsigned threads;                    /* percentage of the steps that are about threads */
} workload;

/* Returns a unique text, valid until the next call. A third of the texts are long, because stores handle long texts
 * differently. */
static char *new_text(plan *p)
{
    static char text[TEXT_MAX + 1];
    size_t tag = (size_t)snprintf(text, sizeof text, MODEL_TAG "%u]", ++p->texts);
    size_t size = plan_pick(p, 3) ? tag + plan_pick(p, 30) : 400 + plan_pick(p, TEXT_MAX - 400);
    memset(text + tag, 'x', size - tag);
    text[size] = 0;
    return text;
}

static sim_client *other_client(plan *p, const sim_client *c)
{
    sim_client *other = plan_client(p);
    return other != c ? other : p->client[p->client[0] == c];
}

/* Returns `peer`, or a third user if one of the two has blocked the other. */
static const char *direct_peer(const workload *w, const sim_client *c, const sim_client *peer)
{
    if (!(c == w->blocker && peer == w->blocked) && !(c == w->blocked && peer == w->blocker)) {
        return peer->user;
    }
    unsigned i = 0;
    while (w->p->client[i] == c || w->p->client[i] == peer) {
        i++;
    }
    return w->p->client[i]->user;
}

static bool is_deleted(const sim_client *c, size_t at)
{
    const Client__Message *message = c->got[at].message;
    for (size_t i = at + 1; i < c->n_got; i++) {
        const Client__Message *later = c->got[i].message;
        if (later->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED && later->ref_seq == message->seq &&
            strcmp(later->chat, message->chat) == 0) {
            return true;
        }
    }
    return message->deleted;
}

/* Returns a random message that the device has received, or NULL. Deleted messages are chosen only rarely. */
static const Client__Message *any_message(plan *p, const sim_client *c)
{
    size_t among = plan_pick(p, 3) && c->n_got > RECENT ? RECENT : c->n_got;
    for (size_t i = among ? c->n_got - plan_pick(p, (unsigned)among) : 0; i > 0; i--) {
        if (c->got[i - 1].message->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT &&
            (!is_deleted(c, i - 1) || plan_pick(p, 10) == 0)) {
            return c->got[i - 1].message;
        }
    }
    return NULL;
}

static sim_client *author_of(const plan *p, const Client__Message *message)
{
    unsigned i = 0;
    while (i + 1 < p->devices && strcmp(p->client[i]->user, message->sender) != 0) {
        i++;
    }
    return p->client[i];
}

/* ---- requests ---- */

static void act_poll(plan *p, sim_client *c, const char *chat)
{
    static const uint64_t ends_ms[] = { 0, 0, MODEL_POLL_ENDED_MS, 1000 * MODEL_POLL_ENDED_MS };
    char id[32];
    Client__Poll poll = CLIENT__POLL__INIT;
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    poll.options = 2 + plan_pick(p, 2);
    poll.choices = plan_pick(p, 3);
    poll.until_ms = ends_ms[plan_pick(p, 4)];
    send.chat = (char *)chat;
    send.body = new_text(p);
    send.poll = &poll;
    snprintf(id, sizeof id, "poll%u", p->texts);
    send.client_msg_id = id;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    sim_ask(c, &request, true);
}

/* Sends a message with `keep_unread`, or with `thread` such a thread-only reply. */
static void act_keep_unread(plan *p, sim_client *c, const char *chat, uint64_t thread)
{
    char id[32];
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.chat = (char *)chat;
    send.body = new_text(p);
    send.client_msg_id = sim_new_id(c, id);
    send.keep_unread = true;
    send.reply_to = thread;
    send.thread_only = thread != 0;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    sim_ask(c, &request, true);
}

/* Sends several votes at once, which compete for the user's choices. */
static void act_vote(plan *p, sim_client *c, const Client__Message *message)
{
    for (int i = 0; i < 4; i++) {
        sim_change change = plan_pick(p, 4) ? SIM_REACT : SIM_REACT_OFF;
        sim_change_message(c, change, message->chat, message->seq, sim_model_reactions[plan_pick(p, MODEL_REACTIONS)]);
    }
}

/* Opens and lists a group, or sets any combination of these two rules. */
static void act_listing(const workload *w)
{
    plan *p = w->p;
    char id[32];
    unsigned group = plan_pick(p, w->groups);
    bool lists = plan_pick(p, 2);
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "rules%u", ++p->texts);
    rules.chat = (char *)w->group[group];
    rules.client_msg_id = id;
    rules.join = lists ? CLIENT__ACCESS__ACCESS_ANYONE : (Client__Access)plan_pick(p, 3);
    rules.listed = lists ? CLIENT__SWITCH__SWITCH_ON : (Client__Switch)plan_pick(p, 3);
    request.body_case = CLIENT__REQUEST__BODY_CHAT_RULES;
    request.chat_rules = &rules;
    sim_ask(w->owner[group], &request, true);
}

static void act_send(const workload *w)
{
    plan *p = w->p;
    sim_client *c = plan_client(p);
    unsigned group = plan_pick(p, w->groups), n = plan_pick(p, 14);
    if (n == 0) {
        const char *peer = direct_peer(w, c, other_client(p, c));
        sim_send(c, peer, new_text(p));
    } else if (n == 1) {
        sim_mention(w->owner[group], w->group[group], "", new_text(p));
    } else if (n < 6) {
        const char *user = other_client(p, c)->user;
        sim_mention(c, w->group[group], user, new_text(p));
    } else if (n < 8) {
        sim_post_silent(c, w->group[group], new_text(p));
    } else if (n < 10) {
        act_poll(p, c, w->group[group]);
    } else if (n < 12) {
        act_keep_unread(p, c, w->group[group], 0);
    } else {
        sim_post(c, w->group[group], new_text(p));
    }
}

/* Edits a message as its author, and replaces its mentions and sometimes its metadata. */
static void act_edit(plan *p, const Client__Message *message)
{
    char id[32], *mentioned = plan_client(p)->user;
    Client__MessageEdit edit = CLIENT__MESSAGE_EDIT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    edit.chat = message->chat;
    edit.seq = message->seq;
    edit.body = new_text(p);
    edit.mentions = &mentioned;
    edit.n_mentions = plan_pick(p, 2);
    if (p->texts % 4 == 0) {
        edit.metadata = (char *)"{\"a\":3}";
    }
    snprintf(id, sizeof id, "edit%u", p->texts);
    edit.client_msg_id = id;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_EDIT;
    request.message_edit = &edit;
    sim_ask(author_of(p, message), &request, true);
}

static void act_pin(plan *p, sim_client *c, const Client__Message *message)
{
    char id[32];
    Client__MessagePin pin = CLIENT__MESSAGE_PIN__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "pin%u", ++p->texts);
    pin.chat = message->chat;
    pin.client_msg_id = id;
    pin.seq = message->seq;
    pin.off = plan_pick(p, 3) == 0;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_PIN;
    request.message_pin = &pin;
    sim_ask(c, &request, true);
}

/* Returns the owner if the chat is a group, and otherwise `c`. */
static sim_client *owner_or(const workload *w, const char *chat, sim_client *c)
{
    for (unsigned i = 0; i < w->groups; i++) {
        c = strcmp(w->group[i], chat) == 0 ? w->owner[i] : c;
    }
    return c;
}

/* Removes the reaction that the device has received last. Usually the owner does that, and otherwise it is denied. */
static void act_remove_reaction(const workload *w, sim_client *c)
{
    size_t i = c->n_got;
    while (i > 0 && c->got[i - 1].message->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED) {
        i--;
    }
    const Client__Message *entry = i > 0 ? c->got[i - 1].message : NULL;
    sim_client *by = entry && plan_pick(w->p, 4) ? owner_or(w, entry->chat, c) : c;
    if (!entry || strcmp(entry->sender, by->user) == 0) {
        return;
    }
    char id[32];
    Client__MessageReact react = CLIENT__MESSAGE_REACT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "unreact%u", ++w->p->texts);
    react.chat = entry->chat;
    react.client_msg_id = id;
    react.seq = entry->ref_seq;
    react.reaction = entry->reaction;
    react.off = true;
    react.user = entry->sender;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_REACT;
    request.message_react = &react;
    sim_ask(by, &request, true);
}

static void act_on_message(const workload *w, sim_client *c, const Client__Message *message)
{
    plan *p = w->p;
    const char *chat = message->chat;
    unsigned n = plan_pick(p, 20);
    if (message->poll && plan_pick(p, 2)) {
        act_vote(p, c, message);
    } else if (n < 5) {
        act_edit(p, message);
    } else if (n < 7) {
        sim_change_message(n == 5 ? author_of(p, message) : owner_or(w, chat, c), SIM_DELETE, chat, message->seq, "");
    } else if (n < 8) {
        sim_change_message(c, SIM_HIDE, chat, message->seq, "");
    } else if (n < 12) {
        sim_change change = plan_pick(p, 4) ? SIM_REACT : SIM_REACT_OFF;
        const char *reaction = sim_model_reactions[plan_pick(p, MODEL_REACTIONS)];
        sim_change_message(plan_pick(p, 2) ? c : author_of(p, message), change, chat, message->seq, reaction);
    } else if (n < 14) {
        act_pin(p, owner_or(w, chat, c), message);
    } else if (n < 17) {
        sim_reply(c, chat, message->seq, new_text(p));
    } else if (n < 19) {
        sim_read(c, chat, message->seq);
    } else if (!message->forwarded && !message->stream) {
        sim_forward(c, direct_peer(w, c, other_client(p, c)), chat, message->seq);
    }
}

/* Returns the device's last thread-only reply or thread notice before a random point, or NULL. */
static const Client__Message *any_thread(plan *p, const sim_client *c)
{
    for (size_t i = plan_pick(p, 2) ? c->n_got : plan_pick(p, (unsigned)c->n_got); i > 0; i--) {
        const Client__Message *entry = c->got[i - 1].message;
        if (entry->thread_only || (entry->thread_state && entry->thread_state->following)) {
            return entry;
        }
    }
    return NULL;
}

static void act_on_thread(plan *p, sim_client *c, const Client__Message *message)
{
    const Client__Message *entry = any_thread(p, c);
    const char *mentioned = plan_pick(p, 2) ? plan_client(p)->user : "";
    unsigned n = plan_pick(p, 20);
    if (n < 3 || !entry) {
        if (plan_pick(p, 4) == 0) {
            sim_client *leaver = plan_pick(p, 2) ? author_of(p, message) : plan_client(p);
            if (sim_find(leaver, message->chat, message->seq)) {
                sim_thread_follow(leaver, message->chat, message->seq, true);
                sim_run(p->s, 100);
            }
        }
        sim_thread_reply(c, message->chat, message->seq, mentioned, new_text(p));
        return;
    }
    uint64_t root = entry->thread_state ? entry->thread_state->thread : entry->thread;
    uint64_t seq = entry->thread_state ? entry->thread_state->last_seq : entry->seq;
    if (n < 5) {
        act_keep_unread(p, c, entry->chat, root);
    } else if (n < 13) {
        sim_thread_reply(c, entry->chat, plan_pick(p, 2) ? root : seq, mentioned, new_text(p));
    } else if (n < 14) {
        sim_reply(c, entry->chat, root, new_text(p));
    } else if (n < 17) {
        sim_thread_read(c, entry->chat, root, seq);
    } else {
        sim_thread_follow(c, entry->chat, root, plan_pick(p, 2));
    }
}

/* Makes a member leave, removes a member, or adds a user. After a member is gone, a message is sometimes edited, and
 * the former member then tries to forward that message. */
/* Clears the latest entry that has ended a membership of the user, who may have rejoined since. */
static void clear_departure(sim_client *c)
{
    for (size_t i = c->n_got; i-- > 0;) {
        const Client__Message *entry = c->got[i].message;
        const bool departs =
            entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_LEFT || entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_REMOVED;
        if (departs && strcmp(entry->users[0], c->user) == 0) {
            sim_clear(c, entry->chat, entry->seq);
            return;
        }
    }
}

static void act_membership(const workload *w)
{
    plan *p = w->p;
    unsigned group = plan_pick(p, w->groups), n = plan_pick(p, 6);
    sim_client *owner = w->owner[group], *c = other_client(p, owner);
    const Client__Message *message = any_message(p, c);
    if (n > 1) {
        sim_add(owner, w->group[group], c->user);
        return;
    }
    n == 0 ? sim_leave(c, w->group[group]) : sim_remove(owner, w->group[group], c->user);
    if (message && !message->forwarded && !message->stream && plan_pick(p, 2)) {
        sim_run(p->s, plan_pick(p, 30));
        act_edit(p, message);
        sim_run(p->s, plan_pick(p, 30));
        sim_forward(c, direct_peer(w, c, owner), message->chat, message->seq);
    }
    if (!p->s->was_upgraded && plan_pick(p, 2)) {
        sim_run(p->s, plan_pick(p, 200));
        clear_departure(c);
    }
}

/* ---- faults ---- */

/* Stalls a node while an edit is in flight, changes the message again, and sometimes waits for the node to resume.
 * After a long stall, the cluster considers the node dead, and other nodes deliver both changes. The stalled node then
 * resumes with an edit that is out of date. */
static void stall_during_edit(plan *p, const Client__Message *message)
{
    char node[32];
    unsigned role = plan_pick(p, 6);
    mesh_ms stall = plan_pick(p, 4) ? 3000 + plan_pick(p, 5000) : 1 + plan_pick(p, 500);
    snprintf(node, sizeof node, "%s%u",
             role == 0   ? "edge"
             : role == 1 ? "store"
                         : "router",
             1 + plan_pick(p, role == 0   ? p->edges
                              : role == 1 ? sim_stores(p->s)
                                          : p->routers));
    act_edit(p, message);
    sim_run(p->s, plan_pick(p, 8));
    if (sim_alive(p->s, node)) {
        sim_pause(p->s, node, stall);
    }
    if (plan_pick(p, 2)) {
        act_edit(p, message);
    } else {
        sim_change_message(author_of(p, message), SIM_DELETE, message->chat, message->seq, "");
    }
    sim_run(p->s, plan_pick(p, 2) ? stall : 0);
}

static void move_to(plan *p, const char *id, uint32_t shard)
{
    char qid[128];
    snprintf(qid, sizeof qid, "default/%s", id);
    sim_move_slot(p->s, sim_slot(p->s, qid), shard);
}

/* Moves a group, a user, or most users to one shard. */
static void move_slots(const workload *w)
{
    plan *p = w->p;
    uint32_t shard = plan_pick(p, p->shards);
    unsigned n = plan_pick(p, 8);
    if (n < 3) {
        move_to(p, w->group[plan_pick(p, w->groups)], shard);
        return;
    }
    for (unsigned i = n == 3 ? 2 * p->devices : 1; i > 0; i--) {
        move_to(p, plan_client(p)->user, shard);
        sim_run(p->s, plan_pick(p, 20));
    }
}

/* ---- a run ---- */

static void add_block(workload *w, sim_client *blocker, const sim_client *blocked)
{
    const sim_op *op = sim_block(blocker, blocked->user, true);
    if (!SIM_WAIT(w->p->s, START_MS, op->state == OP_DONE)) {
        sim_violation(w->p->s, "a user cannot be blocked although there are no faults: error %u", op->code);
    }
    w->blocker = blocker;
    w->blocked = blocked;
}

/* Creates the users and the groups. The first group has at least 8 members. */
static void populate(workload *w)
{
    plan *p = w->p;
    p->users = 9 + plan_pick(p, USERS - 8);
    while (p->devices < p->users) {
        char user[16];
        snprintf(user, sizeof user, "user%u", p->devices);
        p->client[p->devices++] = sim_model_user(p->s, user);
    }
    sim_run(p->s, 1000);
    for (unsigned groups = 1 + plan_pick(p, GROUPS); w->groups < groups; w->groups++) {
        char members[USERS * 16] = "";
        unsigned first = plan_pick(p, p->users), size = w->groups ? 2 + plan_pick(p, 6) : p->users - plan_pick(p, 2);
        for (unsigned i = 1; i < size; i++) {
            size_t at = strlen(members);
            snprintf(members + at, sizeof members - at, " %s", p->client[(first + i) % p->users]->user);
        }
        if (w->groups == 0 && plan_pick(p, 2)) {
            add_block(w, p->client[(first + 1) % p->users], p->client[(first + 2 * plan_pick(p, 2)) % p->users]);
        }
        uint32_t timer = w->groups > 0 && plan_pick(p, 3) == 0 ? PLAN_TIMER_S : 0;
        const sim_op *op = sim_create_timed(p->client[first], "a group", members, plan_pick(p, 3) == 0, timer);
        if (!SIM_WAIT(p->s, START_MS, op->state == OP_DONE)) {
            sim_violation(p->s, "a group cannot be created although there are no faults: error %u", op->code);
        }
        w->owner[w->groups] = p->client[first];
        w->group[w->groups] = sim_chat(op);
    }
}

static void step(const workload *w)
{
    plan *p = w->p;
    sim_client *c = plan_client(p);
    const Client__Message *message = any_message(p, c);
    unsigned n = plan_pick(p, 100);
    if (message && plan_pick(p, 100) < w->threads) {
        act_on_thread(p, c, message);
    } else if (n < 25 || !message) {
        act_send(w);
    } else if (n < 35) {
        act_membership(w);
    } else if (n < 40 && p->shards > 1) {
        move_slots(w);
    } else if (n >= 40 && n < 43 && p->rough) {
        stall_during_edit(p, message);
    } else if (n >= 43 && n < 48) {
        sim_clear(c, message->chat, message->seq);
    } else if (n >= 97) {
        plan_backend_patch(p, owner_or(w, message->chat, c), message->chat, 0);
    } else if (n >= 91) {
        plan_backend_patch(p, author_of(p, message), message->chat, message->seq);
    } else if (n >= 86) {
        act_listing(w);
    } else if (n >= 83) {
        act_remove_reaction(w, c);
    } else {
        act_on_message(w, c, message);
    }
}

void plan_changes(plan *p)
{
    workload w = { .p = p, .threads = plan_pick(p, 4) ? 10 + plan_pick(p, 40) : 0 };
    populate(&w);
    plan_stream stream = { 0 };
    bool streams = plan_pick(p, 2);
    p->rough = plan_pick(p, 8) ? 1 + plan_pick(p, 60) : 0;
    if (p->rough) {
        plan_noise(p);
    }
    /* A few runs are long enough that acks trim the inboxes. */
    for (unsigned steps = plan_pick(p, 10) ? 30 + plan_pick(p, 90) : 300, gap_ms = 5 + plan_pick(p, 60); steps > 0;
         steps--) {
        step(&w);
        if (streams && plan_pick(p, 2)) {
            unsigned group = plan_pick(p, w.groups);
            plan_streams_step(p, &stream, w.owner[group], w.group[group]);
        }
        plan_cold(p);
        if (plan_pick(p, 1000) < p->rough) {
            plan_fault(p);
        }
        if (plan_pick(p, 3) == 0) {
            plan_repair(p);
        }
        sim_run(p->s, plan_pick(p, plan_pick(p, 30) ? gap_ms : 2000));
    }
}
