/* Drops, duplicates and delays individual messages on links that are up.
 *
 * A real link never does any of this while it stays connected (mesh/link/link.h). Most message types are designed not
 * to rely on that guarantee, and these faults test the design. The table below lists the faults that each type
 * tolerates. */
#include "tests/simulator/impl.h"

#include <stdlib.h>

#define CHANCES 10000

enum {
    LOST = 1,
    TWICE = 2, /* duplicated, back to back */
    AGAIN = 4, /* duplicated, with other messages in between */
    LATE = 8,  /* delayed, so that other messages overtake it */
    ALL = LOST | TWICE | AGAIN | LATE
};

typedef struct rule {
    mesh_role from, to;
    Mesh__Msg__BodyCase kind;
    unsigned tolerates;
} rule;

#define RULE(from, to, kind, tolerates)                                                                                \
    {                                                                                                                  \
        MESH_##from, MESH_##to, MESH__MSG__BODY_##kind, tolerates                                                      \
    }

/* Message types that do not tolerate every fault, and why:
 * - send, chat_create, chat_edit, profile, state_set, push_set: a user's requests must take effect in order. A delayed
 *   duplicate is not allowed either, because the client may have acted on a rejection of the first copy. Between edge
 *   and router even an immediate duplicate is unsafe: each copy is a separate request, and the second copy may still be
 *   pending after the first has been answered.
 * - attach: must not be duplicated. Each attach may raise the device's generation (its session counter), and only the
 *   last response has the current value (router/upstream/retry.c). At the router, a duplicate would restart the attach
 *   of a session that the edge considers attached. A lost attach is retried.
 * - state_news from a store: a loss is detected only when the link goes down (router/inbox/state_feed.h).
 * - focus, watch, activity: sent once per change, and the order matters.
 * - detach: sent once; if it is lost, the user stays online.
 * - replica: a store's status, including the length of its Raft log. It must not arrive after a later Raft message in
 *   which the store acknowledges more entries. The receiver would conclude that the store has lost those entries
 *   (store/replica/group.h).
 * - ring from a router to an edge: sent once, when the ring changes or the link comes up, so it must not be lost. A
 *   store, by contrast, is sent the current ring again if the epoch that it uses is outdated.
 *
 * Hellos and pings belong to the link layer and are not affected. */
static const rule rules[] = {
    RULE(STORE, STORE, RAFT, ALL),
    RULE(STORE, STORE, REPLICA, LOST | TWICE),
    RULE(STORE, STORE, STATE_ASK, ALL),
    RULE(STORE, STORE, STATE_CHUNK, ALL),
    RULE(STORE, STORE, STATE_DONE, ALL),
    RULE(STORE, STORE, TAIL_ASK, ALL),
    RULE(STORE, STORE, TAIL_ENTRIES, ALL),
    RULE(STORE, STORE, FAULT, ALL),

    RULE(ROUTER, STORE, LEASE, ALL),
    RULE(ROUTER, STORE, RING, ALL),
    RULE(ROUTER, STORE, SEND, LOST | TWICE),
    RULE(ROUTER, STORE, CHAT_CREATE, LOST | TWICE),
    RULE(ROUTER, STORE, CHAT_EDIT, LOST | TWICE),
    RULE(ROUTER, STORE, READ, ALL),
    RULE(ROUTER, STORE, HISTORY, ALL),
    RULE(ROUTER, STORE, MEMBERS, ALL),
    RULE(ROUTER, STORE, WHO, ALL),
    RULE(ROUTER, STORE, STATE_READ, ALL),
    RULE(ROUTER, STORE, STATE_SET, LOST | TWICE),
    RULE(ROUTER, STORE, PUSH_SET, LOST | TWICE),
    RULE(ROUTER, STORE, PUSH_AWAKE, ALL),
    RULE(ROUTER, STORE, HEADS, ALL),
    RULE(ROUTER, STORE, ATTACH, LOST),
    RULE(ROUTER, STORE, INBOX_ACK, ALL),
    RULE(ROUTER, STORE, USER_CHATS, ALL),
    RULE(ROUTER, STORE, INBOX_READ, ALL),
    RULE(ROUTER, STORE, APPEND, ALL),
    RULE(ROUTER, STORE, PROFILE, LOST | TWICE),
    RULE(ROUTER, STORE, DELIVERED, ALL),
    RULE(ROUTER, STORE, PERMIT, ALL),
    RULE(ROUTER, STORE, LAST_SEEN, ALL),
    RULE(ROUTER, STORE, SLOT_ROWS, ALL),
    RULE(ROUTER, STORE, SLOT_TAKEN, ALL),
    RULE(ROUTER, STORE, MAP_SET, ALL),
    RULE(ROUTER, STORE, SLOTS_QUERY, ALL),
    RULE(ROUTER, STORE, SLOTS_REPORT, ALL),
    RULE(ROUTER, STORE, RECOVERY_STATUS, ALL),
    RULE(ROUTER, STORE, RECOVERY_REPORT, ALL),
    RULE(ROUTER, STORE, RECONCILE_QUERY, ALL),
    RULE(ROUTER, STORE, RECONCILE_STEP, ALL),
    RULE(ROUTER, STORE, DONE, ALL),
    RULE(ROUTER, STORE, FAULT, ALL),

    RULE(STORE, ROUTER, RING, ALL),
    RULE(STORE, ROUTER, LEADING, ALL),
    RULE(STORE, ROUTER, SENT, ALL),
    RULE(STORE, ROUTER, DONE, ALL),
    RULE(STORE, ROUTER, FAULT, ALL),
    RULE(STORE, ROUTER, PAGE, ALL),
    RULE(STORE, ROUTER, MEMBER_LIST, ALL),
    RULE(STORE, ROUTER, WHO_LIST, ALL),
    RULE(STORE, ROUTER, STATE_PAGE, ALL),
    RULE(STORE, ROUTER, STATE_NEWS, TWICE | AGAIN | LATE),
    RULE(STORE, ROUTER, CHAT_LIST, ALL),
    RULE(STORE, ROUTER, ATTACHED, ALL),
    RULE(STORE, ROUTER, USER_CHAT_PAGE, ALL),
    RULE(STORE, ROUTER, INBOX_PAGE, ALL),
    RULE(STORE, ROUTER, APPENDED, ALL),
    RULE(STORE, ROUTER, PERMITS, ALL),
    RULE(STORE, ROUTER, DELIVER, ALL),
    RULE(STORE, ROUTER, SLOT_ROWS, ALL),
    RULE(STORE, ROUTER, MAP_SET, ALL),
    RULE(STORE, ROUTER, SLOTS_QUERY, ALL),
    RULE(STORE, ROUTER, SLOTS_REPORT, ALL),
    RULE(STORE, ROUTER, RECOVERY_STATUS, ALL),
    RULE(STORE, ROUTER, RECOVERY_REPORT, ALL),
    RULE(STORE, ROUTER, RECONCILE_QUERY, ALL),
    RULE(STORE, ROUTER, RECONCILE_STEP, ALL),
    RULE(STORE, ROUTER, PUSH_AWAKE, ALL),

    RULE(OPERATOR, STORE, TAIL_ASK, ALL),
    RULE(OPERATOR, STORE, STATE_ASK, ALL),
    RULE(OPERATOR, STORE, STATE_DONE, ALL),
    RULE(STORE, OPERATOR, TAIL_ENTRIES, ALL),
    RULE(STORE, OPERATOR, STATE_CHUNK, ALL),

    RULE(STORE, PUSH, PUSH_JOB, ALL),
    RULE(PUSH, STORE, PUSH_FATES, ALL),

    RULE(EDGE, ROUTER, SEND, LOST),
    RULE(EDGE, ROUTER, CHAT_CREATE, LOST),
    RULE(EDGE, ROUTER, CHAT_EDIT, LOST),
    RULE(EDGE, ROUTER, READ, ALL),
    RULE(EDGE, ROUTER, HISTORY, ALL),
    RULE(EDGE, ROUTER, MEMBERS, ALL),
    RULE(EDGE, ROUTER, WHO, ALL),
    RULE(EDGE, ROUTER, STATE_READ, ALL),
    RULE(EDGE, ROUTER, STATE_SET, LOST),
    RULE(EDGE, ROUTER, PUSH_SET, LOST),
    RULE(EDGE, ROUTER, CHATS, ALL),
    RULE(EDGE, ROUTER, PROFILE, LOST),
    RULE(EDGE, ROUTER, INBOX_ACK, ALL),
    RULE(EDGE, ROUTER, ATTACH, LOST),
    RULE(EDGE, ROUTER, DETACH, TWICE | AGAIN | LATE),
    RULE(EDGE, ROUTER, FOCUS, TWICE),
    RULE(EDGE, ROUTER, TYPING, ALL),
    RULE(EDGE, ROUTER, WATCH, TWICE),
    RULE(EDGE, ROUTER, ACTIVITY, TWICE),

    RULE(ROUTER, EDGE, SENT, ALL),
    RULE(ROUTER, EDGE, DONE, ALL),
    RULE(ROUTER, EDGE, PAGE, ALL),
    RULE(ROUTER, EDGE, MEMBER_LIST, ALL),
    RULE(ROUTER, EDGE, WHO_LIST, ALL),
    RULE(ROUTER, EDGE, STATE_PAGE, ALL),
    RULE(ROUTER, EDGE, STATE_NEWS, ALL),
    RULE(ROUTER, EDGE, CHAT_LIST, ALL),
    RULE(ROUTER, EDGE, LIVE, ALL),
    RULE(ROUTER, EDGE, SESSION_HEADS, ALL),
    RULE(ROUTER, EDGE, RING, TWICE | AGAIN | LATE),
    RULE(ROUTER, EDGE, ATTACHED, ALL),
    RULE(ROUTER, EDGE, FAULT, ALL),
    RULE(ROUTER, EDGE, REPLACED, ALL),
    RULE(ROUTER, EDGE, HINTS, ALL),

    RULE(OPERATOR, STORE, OPERATE, ALL),
    RULE(STORE, OPERATOR, DONE, ALL),
    RULE(STORE, OPERATOR, FAULT, ALL),
};

void sim_noise_set(sim *s, sim_noise noise)
{
    s->noise = noise;
    sim_trace(s, "per %d messages: %u lost, %u duplicated, %u delayed", CHANCES, noise.lost, noise.twice, noise.late);
}

sim_noise_counts sim_noise_counted(const sim *s)
{
    return s->noise_counts;
}

static unsigned tolerates(mesh_role from, mesh_role to, Mesh__Msg__BodyCase kind)
{
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (rules[i].kind == kind && rules[i].from == from && rules[i].to == to) {
            return rules[i].tolerates;
        }
    }
    return 0;
}

static void free_late(sim_late *late)
{
    *late->at = late->next;
    if (late->next) {
        late->next->at = late->at;
    }
    mesh_buf_fini(&late->frame);
    free(late);
}

static void arrive(sim *s, void *arg, uint64_t tag)
{
    (void)tag;
    sim_late *late = arg;
    sim_node *n = late->to;
    if (n && n->alive && n->boot == late->boot) {
        sim_trace(s, "%s: delayed message arrives", n->name);
        sim_input *in = sim_node_input(n, IN_FRAME);
        in->peer = late->from;
        in->bytes = late->frame;
        late->frame = (mesh_buf){ 0 };
    }
    free_late(late);
}

/* Returns a delay: usually short, to reorder messages, and occasionally long enough to exceed timeouts. */
static sim_us random_delay(sim *s)
{
    mesh_ms most = s->noise.late_ms > 1 ? s->noise.late_ms : 1;
    mesh_ms some = most < 30 ? most : 30;
    return sim_between(s, 100, (sim_random(s, 4) ? some : most) * 1000);
}

static void delay_message(sim_node *to, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed)
{
    sim *s = to->s;
    sim_late *late = mesh_alloc(sizeof *late);
    late->to = to;
    late->from = from;
    late->any_span = msg->body_case == MESH__MSG__BODY_RAFT;
    late->boot = to->boot;
    mesh_frame_put_packed(&late->frame, packed);
    late->next = s->lates;
    late->at = &s->lates;
    if (late->next) {
        late->next->at = &late->next;
    }
    s->lates = late;
    sim_at(s, s->now + random_delay(s), arrive, late, 0);
}

unsigned sim_noise_times(sim_node *to, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed)
{
    sim *s = to->s;
    const sim_noise *noise = &s->noise;
    unsigned any = noise->lost + noise->twice + noise->late;
    uint64_t chance = any ? sim_random(s, CHANCES) : CHANCES;
    if (chance >= any) {
        return 1;
    }
    unsigned may = tolerates(s->nodes[from].role, to->role, msg->body_case);
    if (chance < noise->lost) {
        if (may & LOST) {
            sim_trace(s, "%s: message dropped", to->name);
            s->noise_counts.lost++;
            return 0;
        }
    } else if (chance < noise->lost + noise->twice) {
        if ((may & AGAIN) && sim_random(s, 2)) {
            sim_trace(s, "%s: message will be repeated later", to->name);
            s->noise_counts.twice++;
            delay_message(to, from, msg, packed);
        } else if (may & TWICE) {
            sim_trace(s, "%s: message duplicated", to->name);
            s->noise_counts.twice++;
            return 2;
        }
    } else if (may & LATE) {
        sim_trace(s, "%s: message delayed", to->name);
        s->noise_counts.late++;
        delay_message(to, from, msg, packed);
        return 0;
    }
    return 1;
}

/* Drops the delayed messages of a link that went down. Their scheduler events stay queued, but no longer have a
 * receiver. */
void sim_noise_down(sim_node *to, mesh_peer from)
{
    for (sim_late *late = to->s->lates; late; late = late->next) {
        if (late->to == to && late->from == from && !late->any_span) {
            late->to = NULL;
        }
    }
}

void sim_noise_fini(sim *s)
{
    while (s->lates) {
        free_late(s->lates);
    }
}
