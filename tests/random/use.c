/* The workload of the randomized tests: random user actions. */
#include "tests/random/plan.h"

#include <stdio.h>
#include <string.h>

#define TEXT_MAX 90000

unsigned plan_pick(plan *p, unsigned below)
{
    return (unsigned)sim_random(p->s, below);
}

sim_client *plan_client(plan *p)
{
    return p->client[plan_pick(p, p->devices)];
}

#define LATE "zoe"

static const char *any_user(plan *p)
{
    return plan_pick(p, 12) == 0 ? LATE : plan_client(p)->user;
}

static void act_late(plan *p)
{
    if (!p->late_came) {
        p->late_came = true;
        p->client[p->devices] = sim_client_new(p->s, LATE, "phone");
        sim_hello(p->client[p->devices++], NULL);
    }
}

/* Returns a random group whose creation was acked, or NULL. */
static const char *any_group(plan *p)
{
    const char *found = NULL;
    unsigned n = 0;
    for (sim_op *op = sim_ops(p->s); op; op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_CHAT_CREATE && sim_sent(op) && !op->undone &&
            plan_pick(p, ++n) == 0) {
            found = sim_chat(op);
        }
    }
    return found;
}

const char *plan_chat(plan *p, const sim_client *c, uint64_t *seq)
{
    if (!c->n_got) {
        return NULL;
    }
    const Client__Message *m = c->got[plan_pick(p, (unsigned)c->n_got)].message;
    *seq = m->seq;
    return m->chat;
}

static void fill_text(plan *p, char *text, size_t size)
{
    size_t n = plan_pick(p, 20) == 0 ? 600 + plan_pick(p, 1200) : 3 + plan_pick(p, 40);
    n = plan_pick(p, 200) == 0 ? plan_pick(p, TEXT_MAX) : n;
    int at = snprintf(text, size, "text %u ", ++p->texts);
    for (size_t i = (size_t)at; i < n && i + 1 < size; i++) {
        text[i] = (char)('a' + (char)(i * 7 % 26));
        text[i + 1] = 0;
    }
}

/* Sends several messages at once to the group, or to any user if it is NULL. */
static void send_pipelined(plan *p, sim_client *c, const char *group)
{
    const char *user = any_user(p);
    c->pipelines = true;
    for (size_t n = 2 + plan_pick(p, 3); n > 0; n--) {
        char text[64];
        fill_text(p, text, sizeof text);
        (void)(group ? sim_post(c, group, text) : sim_send(c, user, text));
    }
    c->pipelines = false;
}

void plan_send(plan *p)
{
    static char text[TEXT_MAX + 1];
    sim_client *c = plan_client(p);
    const char *group = any_group(p);
    if (plan_pick(p, 10) == 0) {
        send_pipelined(p, c, plan_pick(p, 2) ? group : NULL);
        return;
    }
    fill_text(p, text, sizeof text);
    bool mentions = group && plan_pick(p, 8) == 0;
    sim_op *op = mentions                        ? sim_mention(c, group, plan_pick(p, 4) ? any_user(p) : "", text)
                 : group && plan_pick(p, 2) == 0 ? sim_post(c, group, text)
                                                 : sim_send(c, any_user(p), text);
    op->keep = plan_pick(p, 8) != 0;
}

/* Skips pipelined sends, because a copy without the predecessor could overtake it. */
static sim_op *any_send(plan *p)
{
    sim_op *found = NULL;
    unsigned n = 0;
    for (sim_op *op = sim_ops(p->s); op; op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_SEND && !op->pipelined && plan_pick(p, ++n) == 0) {
            found = op;
        }
    }
    return found;
}

/* Repeats a send from any device of the same user, sometimes with a different body under the same client_msg_id. */
static void act_again(plan *p)
{
    sim_op *old = any_send(p);
    sim_client *c = plan_client(p);
    if (!old || strcmp(c->user, old->by->user) != 0) {
        return;
    }
    if (plan_pick(p, 4)) {
        sim_again(c, old);
        return;
    }
    Client__Send send = *old->request->send;
    Client__Request request = *old->request;
    send.body = (char *)"something else";
    request.send = &send;
    sim_ask(c, &request, true);
}

/* Picks a client, usually the group's creator, because most requests from other users would be rejected. */
static sim_client *group_client(plan *p, const char *chat)
{
    sim_client *c = plan_client(p);
    for (sim_op *op = sim_ops(p->s); op && chat && plan_pick(p, 3); op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_CHAT_CREATE && strcmp(sim_chat(op), chat) == 0) {
            return op->by;
        }
    }
    return c;
}

static void act_rules(plan *p, sim_client *c, const char *chat)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.add = (Client__Role)plan_pick(p, 4);
    rules.rename = (Client__Role)plan_pick(p, 4);
    rules.pin = (Client__Role)plan_pick(p, 4);
    rules.post = plan_pick(p, 4) ? CLIENT__ROLE__ROLE_MEMBER : CLIENT__ROLE__ROLE_ADMIN;
    sim_rules(c, chat, rules);
}

static void act_group(plan *p)
{
    const char *chat = any_group(p);
    sim_client *c = group_client(p, chat);
    char who[256];
    snprintf(who, sizeof who, "%s", any_user(p));
    if (!chat || plan_pick(p, 12) == 0) {
        if (plan_pick(p, 2)) {
            snprintf(who + strlen(who), sizeof who - strlen(who), " %s", any_user(p));
        }
        sim_create(c, "a group", who, plan_pick(p, 2));
        return;
    }
    switch (plan_pick(p, 11)) {
    case 0:
        sim_rename(c, chat, "another name");
        break;
    case 8:
    case 9:
        sim_role(c, chat, who, (Client__Role)(1 + plan_pick(p, 3)));
        break;
    case 10:
        act_rules(p, c, chat);
        break;
    case 1:
        sim_leave(c, chat);
        break;
    case 2:
    case 3:
        sim_remove(c, chat, who);
        break;
    default:
        sim_add(c, chat, who);
    }
}

static void act_read(plan *p)
{
    sim_client *c = plan_client(p);
    uint64_t seq = 0;
    const char *chat = plan_chat(p, c, &seq);
    if (!chat) {
        return;
    }
    if (c->state >= SIM_WELCOME && plan_pick(p, 3) == 0) {
        sim_focus(c, chat, plan_pick(p, 4) != 0);
        sim_typing(c, chat, plan_pick(p, 4) != 0);
    }
    switch (plan_pick(p, 5)) {
    case 0:
        sim_history(c, chat, plan_pick(p, 2) ? seq : 0, 0, false, 1 + plan_pick(p, 50));
        break;
    case 1:
        sim_members(c, chat);
        break;
    case 2:
        sim_chats(c, 0);
        break;
    default:
        sim_read(c, chat, seq);
    }
}

/* Changes, replies to or forwards a message that the device has received. Some requests are rejected because the
 * message was deleted or belongs to another user. */
static void act_change(plan *p)
{
    static const char *const reactions[] = { "+1", "ha", "no", "\xf0\x9f\x98\x80" };
    sim_client *c = plan_client(p);
    uint64_t seq = 0;
    const char *chat = plan_chat(p, c, &seq);
    char more[64];
    if (!chat) {
        return;
    }
    snprintf(more, sizeof more, "changed %u", ++p->texts);
    sim_change change = (sim_change)plan_pick(p, SIM_CHANGES + 4);
    if (change == SIM_REACT || change == SIM_REACT_OFF) {
        sim_change_message(c, change, chat, seq, reactions[plan_pick(p, 4)]);
    } else if (change < SIM_CHANGES) {
        sim_change_message(c, change, chat, seq, more);
    } else if (change == SIM_CHANGES) {
        sim_forward(c, any_user(p), chat, seq);
    } else if (change == SIM_CHANGES + 1) {
        sim_role(c, chat, any_user(p), (Client__Role)(1 + plan_pick(p, 3)));
    } else {
        sim_reply(c, chat, seq, more);
    }
}

/* Changes per-user state (last write wins) or presence. */
static void act_state(plan *p)
{
    sim_client *c = plan_client(p);
    uint64_t seq = 0;
    const char *chat = plan_chat(p, c, &seq);
    char draft[32];
    if (!chat) {
        return;
    }
    snprintf(draft, sizeof draft, "draft %u", plan_pick(p, 100));
    switch (plan_pick(p, 16)) {
    case 0:
        sim_chat_mute(c, chat, plan_pick(p, 3));
        break;
    case 1:
        sim_chat_pin(c, chat, plan_pick(p, 2));
        break;
    case 2:
        sim_chat_archive(c, chat, plan_pick(p, 2));
        break;
    case 3:
        if (plan_pick(p, 3) == 0) {
            sim_chat_unread_from(c, chat, seq, 0);
        } else {
            sim_chat_unread(c, chat, plan_pick(p, 2));
        }
        break;
    case 4:
    case 5:
        sim_draft(c, chat, plan_pick(p, 2) ? draft : "");
        break;
    case 6:
        sim_read_all(c);
        break;
    case 7:
        sim_hide_read(c, plan_pick(p, 2));
        break;
    case 8:
        sim_who(c, chat, seq);
        break;
    case 9:
        sim_contact(c, any_user(p), plan_pick(p, 3) != 0);
        break;
    case 10:
        sim_audience(c, (Client__Circle)plan_pick(p, 3), (Client__Circle)plan_pick(p, 3), NULL);
        break;
    case 11:
        sim_status(c, (Client__StatusShow)plan_pick(p, 4), draft, plan_pick(p, 2) ? 0 : SIM_WALL_MS + 60000);
        break;
    case 12:
        sim_watch(c, plan_pick(p, 2) ? "ann bob cyd dan eve zoe" : any_user(p));
        break;
    case 13:
    case 14:
        sim_activity(c, (Client__Activity)plan_pick(p, 3));
        break;
    default:
        sim_read(c, chat, seq);
    }
}

/* Blocks or unblocks a user, reports a message, leaves a direct chat, answers a message request, or changes the message
 * request setting. Blocks and absences from a chat are kept short, so that most messages are still delivered. */
static void act_people(plan *p)
{
    sim_client *c = plan_client(p);
    uint64_t seq = 0;
    const char *chat = plan_chat(p, c, &seq), *other = any_user(p);
    unsigned n = plan_pick(p, 10);
    if (n < 5 && strcmp(other, c->user) != 0) {
        sim_block(c, other, n < 2);
    } else if (n == 5) {
        sim_want_requests(c, plan_pick(p, 3) != 0);
    } else if (n == 6 && chat) {
        sim_report(c, chat, seq, "look at that");
    } else if (n == 7 && chat && strncmp(chat, "d:", 2) == 0) {
        sim_leave(c, chat);
    } else if (chat) {
        sim_chat_answer(c, chat, plan_pick(p, 4) != 0);
    }
}

/* Registers a device for push notifications, or marks it active or inactive. */
static void act_push(plan *p)
{
    sim_client *c = plan_client(p);
    char token[160];
    if (plan_pick(p, 2) && c->state == SIM_LIVE) {
        sim_activity(c, plan_pick(p, 3) == 0 ? CLIENT__ACTIVITY__ACTIVITY_ACTIVE : CLIENT__ACTIVITY__ACTIVITY_INACTIVE);
    } else {
        snprintf(token, sizeof token, "%s.%s", c->user, c->device);
        sim_register(c, token);
    }
}

static void act_connection(plan *p)
{
    sim_client *c = plan_client(p);
    if (p->pushes && plan_pick(p, 3) == 0) {
        act_push(p);
        return;
    }
    if (plan_pick(p, 30) == 0) {
        act_late(p);
        return;
    }
    if (c->stay_away) {
        if (plan_pick(p, 3) == 0) {
            sim_forget(c, plan_pick(p, 10));
        }
        sim_hello(c, NULL);
        return;
    }
    switch (plan_pick(p, 6)) {
    case 0:
        sim_bye(c);
        break;
    case 1:
        sim_vanish(c);
        break;
    case 2:
        sim_vanish(c);
        sim_hello(c, NULL);
        break;
    case 3:
        sim_stall(c, plan_pick(p, plan_pick(p, 2) ? 100 : 4000));
        break;
    case 4:
        sim_profile(c, plan_pick(p, 2) ? "A Name" : "Another Name");
        break;
    default:
        sim_mute(c, !c->mute);
    }
}

void plan_use(plan *p)
{
    unsigned n = plan_pick(p, 100);
    if (n < 8) {
        act_state(p);
    } else if (n < 12) {
        act_people(p);
    } else if (n < 50) {
        plan_send(p);
    } else if (n < 62) {
        act_change(p);
    } else if (n < 67) {
        act_again(p);
    } else if (n < 77) {
        act_group(p);
    } else if (n < 87) {
        act_read(p);
    } else {
        act_connection(p);
    }
}
