/* The encryption workload, with opaque keys. The users of one encrypted group change their directories, upload and
 * claim one-time keys, fill and read mailboxes, and post, while the owner (user 0) adds and removes members.
 *
 * A run has several rounds, and may restore a backup between two of them. The checks after each round use only the
 * requests and their responses. Every key and body is unique, except within a flood.
 *
 * The run fails if a one-time key is claimed twice, an acknowledged mailbox message is lost, one sender's flood blocks
 * another sender, or the chat accepts an outdated epoch. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/msg/content_check.h"
#include "mesh/msg/keys_request.h"
#include "mesh/wire/fault.h"
#include "store/apply/encryption/mailbox.h"
#include "tests/random/plan.h"

#define USERS 4
#define STEPS 80 /* per round, at most */
#define WAIT_MS 30000

typedef struct user {
    sim_client *client;
    char name[16];
    const sim_op *sync; /* the latest keys.sync */
    uint64_t counter, version;
} user;

typedef struct membership {
    const sim_op *op;
    unsigned members; /* one bit per user */
} membership;

typedef struct workload {
    plan *p;
    char *chat;
    user users[USERS];
    const sim_op *start; /* the keys.query with which the round began */
    const user *flooded; /* the user whose mailbox the owner has flooded in this round, or NULL */
    membership changes[STEPS];
    size_t n_changes;
} workload;

static char device[] = "device";

#define REQUEST(name, KIND, field, body)                                                                               \
    Client__Request name = CLIENT__REQUEST__INIT;                                                                      \
    (name).body_case = CLIENT__REQUEST__BODY_##KIND;                                                                   \
    (name).field = (body)
#define IS_DONE(op, KIND) ((op)->state == OP_DONE && (op)->request->body_case == CLIENT__REQUEST__BODY_##KIND)

static char *unique(workload *w, char text[16])
{
    snprintf(text, 16, "t%u", ++w->p->texts);
    return text;
}

static bool succeeds(workload *w, const sim_op *op)
{
    if (!SIM_WAIT(w->p->s, WAIT_MS, op->state == OP_DONE)) {
        sim_violation(w->p->s, "encryption: request %d fails with %u although there are no faults",
                      (int)op->request->body_case, op->code);
    }
    return op->state == OP_DONE;
}

static unsigned members_in(const workload *w, const Client__KeyDirectories *view)
{
    unsigned members = 0;
    for (size_t i = 0; i < view->n_members; i++) {
        for (unsigned u = 0; u < USERS; u++) {
            members |= strcmp(view->members[i]->user, w->users[u].name) == 0 ? 1u << u : 0;
        }
    }
    return members;
}

/* Returns the members at `seq`, according to the acknowledged changes. */
static unsigned members_at(const workload *w, uint64_t seq)
{
    unsigned members = members_in(w, w->start->answer->keys_query);
    for (size_t i = 0; i < w->n_changes; i++) {
        const Client__Sent *sent = sim_sent(w->changes[i].op);
        members = sent && sent->seq < seq ? w->changes[i].members : members;
    }
    return members;
}

/* ---- requests ---- */

static const sim_op *set_keys(workload *w, user *u)
{
    char keys[16];
    Client__DeviceUpload upload = CLIENT__DEVICE_UPLOAD__INIT, *put = &upload;
    Client__KeysSet set = CLIENT__KEYS_SET__INIT;
    upload.id = device;
    upload.keys = unique(w, keys);
    set.previous = u->version;
    set.identity = u->name;
    set.n_put = 1;
    set.put = &put;
    REQUEST(request, KEYS_SET, keys_set, &set);
    return sim_ask(u->client, &request, u->version == 0);
}

static const sim_op *query(workload *w, user *u)
{
    Client__KeysQuery ask = CLIENT__KEYS_QUERY__INIT;
    ask.chat = w->chat;
    REQUEST(request, KEYS_QUERY, keys_query, &ask);
    return sim_ask(u->client, &request, true);
}

/* Acknowledges the previous page of the mailbox, uploads a one-time key and reads the next page. */
static const sim_op *sync_device(workload *w, user *u)
{
    char text[16], *key = unique(w, text);
    Client__KeysSync sync = CLIENT__KEYS_SYNC__INIT;
    sync.device = device;
    sync.counter = ++u->counter;
    sync.ack = u->sync && u->sync->state == OP_DONE ? u->sync->answer->keys_sync->last : 0;
    sync.n_one_time_keys = 1;
    sync.one_time_keys = &key;
    REQUEST(request, KEYS_SYNC, keys_sync, &sync);
    u->sync = sim_ask(u->client, &request, true);
    return u->sync;
}

static void claim(workload *w, user *u, user *from)
{
    Client__DeviceAddress address = CLIENT__DEVICE_ADDRESS__INIT, *devices = &address;
    Client__KeysClaim ask = CLIENT__KEYS_CLAIM__INIT;
    address.user = from->name;
    address.device = device;
    ask.chat = w->chat;
    ask.n_devices = 1;
    ask.devices = &devices;
    REQUEST(request, KEYS_CLAIM, keys_claim, &ask);
    sim_ask(u->client, &request, true);
}

/* Sends one to-device message to every user. */
static void share(workload *w, user *u)
{
    char text[16];
    Client__DeviceMessage message = CLIENT__DEVICE_MESSAGE__INIT, *messages = &message;
    Client__KeysRecipient recipients[USERS], *to[USERS];
    Client__KeysSend send = CLIENT__KEYS_SEND__INIT;
    message.device = device;
    message.body = unique(w, text);
    for (size_t i = 0; i < USERS; i++) {
        to[i] = &recipients[i];
        client__keys_recipient__init(to[i]);
        to[i]->user = w->users[i].name;
        to[i]->n_messages = 1;
        to[i]->messages = &messages;
    }
    send.chat = w->chat;
    send.n_to = USERS;
    send.to = to;
    REQUEST(request, KEYS_SEND, keys_send, &send);
    sim_ask(u->client, &request, true);
}

static void block_owner(workload *w, user *u, bool off)
{
    Client__Block block = CLIENT__BLOCK__INIT;
    block.user = w->users[0].name;
    block.off = off;
    REQUEST(request, BLOCK, block, &block);
    (void)succeeds(w, sim_ask(u->client, &request, true));
}

/* The owner sends as many messages as the user's whole mailbox holds, sometimes while the user blocks the owner. */
static void flood(workload *w, user *u)
{
    char text[16];
    Client__DeviceMessage message = CLIENT__DEVICE_MESSAGE__INIT, *messages[MESH_KEYS_MESSAGES];
    Client__KeysRecipient recipient = CLIENT__KEYS_RECIPIENT__INIT, *to = &recipient;
    Client__KeysSend send = CLIENT__KEYS_SEND__INIT;
    message.device = device;
    message.body = unique(w, text);
    to->user = u->name;
    for (to->messages = messages; to->n_messages < MESH_KEYS_MESSAGES; to->n_messages++) {
        messages[to->n_messages] = &message;
    }
    send.chat = w->chat;
    send.n_to = 1;
    send.to = &to;
    REQUEST(request, KEYS_SEND, keys_send, &send);
    bool blocks = u != &w->users[0] && plan_pick(w->p, 2) == 0;
    if (blocks) {
        block_owner(w, u, false);
    }
    for (unsigned n = 0; n < STORE_MAILBOX_MESSAGES; n += MESH_KEYS_MESSAGES) {
        (void)succeeds(w, sim_ask(w->users[0].client, &request, true));
    }
    if (blocks) {
        block_owner(w, u, true);
    }
    w->flooded = u;
}

static const sim_op *post(workload *w, user *u, uint64_t epoch)
{
    char text[16], type[] = MESH_CONTENT_ENCRYPTED;
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = w->chat;
    send.client_msg_id = send.body = unique(w, text);
    send.content_type = type;
    send.epoch = epoch;
    REQUEST(request, SEND, send, &send);
    return sim_ask(u->client, &request, true);
}

static uint64_t latest_epoch(const workload *w)
{
    uint64_t epoch = 0;
    for (const sim_op *op = w->start; op; op = op->next_all) {
        epoch = IS_DONE(op, KEYS_QUERY) ? op->answer->keys_query->epoch : epoch;
    }
    return epoch;
}

/* At most one change is in flight, so that each has an effect. */
static void change_members(workload *w)
{
    if (w->n_changes > 0 && w->changes[w->n_changes - 1].op->state == OP_WAITING) {
        return;
    }
    unsigned u = 1 + plan_pick(w->p, USERS - 1), members = members_at(w, UINT64_MAX) ^ 1u << u;
    const sim_op *op = (members & 1u << u ? sim_add : sim_remove)(w->users[0].client, w->chat, w->users[u].name);
    w->changes[w->n_changes++] = (membership){ op, members };
}

static void step(workload *w)
{
    user *u = &w->users[plan_pick(w->p, USERS)];
    unsigned n = plan_pick(w->p, 100);
    if (n < 7) {
        change_members(w);
    } else if (n < 15) {
        set_keys(w, u);
    } else if (n < 35) {
        query(w, u);
    } else if (n < 50) {
        post(w, u, latest_epoch(w));
    } else if (n < 65) {
        claim(w, u, &w->users[plan_pick(w->p, USERS)]);
    } else if (n < 77) {
        share(w, u);
    } else if (n < 83 && w->p->shards > 1) {
        plan_move_slot(w->p);
    } else if (!u->sync || u->sync->state != OP_WAITING) {
        sync_device(w, u);
    }
}

static void track_version(void *observer, const Client__Event *event)
{
    user *u = observer;
    if (event->body_case == CLIENT__EVENT__BODY_KEYS_SET) {
        u->version = event->keys_set->version;
    } else if (event->body_case == CLIENT__EVENT__BODY_KEYS_SYNC) {
        u->version = event->keys_sync->version;
    }
}

/* ---- checks ---- */

static const char *claimed_key(const sim_op *op)
{
    return IS_DONE(op, KEYS_CLAIM) && op->answer->keys_claim->n_keys > 0 ? op->answer->keys_claim->keys[0]->key : "";
}

/* Covers all rounds, because a restore must not bring back a claimed key. */
static void check_claims(const workload *w)
{
    for (const sim_op *op = sim_ops(w->p->s); op; op = op->next_all) {
        const char *key = claimed_key(op);
        for (const sim_op *later = op->next_all; later && key[0]; later = later->next_all) {
            if (strcmp(claimed_key(later), key) == 0) {
                sim_violation(w->p->s, "encryption: the one-time key %s was claimed twice", key);
            }
        }
    }
}

static bool has_received(const user *u, const char *body)
{
    for (const sim_op *op = u->client->ops; op; op = op->next) {
        for (size_t i = 0; IS_DONE(op, KEYS_SYNC) && i < op->answer->keys_sync->n_messages; i++) {
            if (strcmp(op->answer->keys_sync->messages[i]->body, body) == 0) {
                return true;
            }
        }
    }
    return false;
}

static bool was_skipped(const user *u, const Client__KeysSent *sent)
{
    size_t i = 0;
    while (i < sent->n_changed && strcmp(sent->changed[i], u->name) != 0) {
        i++;
    }
    return i < sent->n_changed;
}

/* A mailbox may refuse only the sender who has flooded it. Even the strangers' share has room for all other sends. */
static bool was_over_share(const workload *w, const user *u, const sim_op *op)
{
    return u == w->flooded && op->by == w->users[0].client && op->answer->keys_send->n_full > 0;
}

static void check_mailbox(workload *w, user *u)
{
    bool more = true;
    for (unsigned page = 0; more && page < STEPS; page++) {
        more = succeeds(w, sync_device(w, u)) && u->sync->answer->keys_sync->n_messages > 0;
    }
    for (const sim_op *op = w->start; op; op = op->next_all) {
        const char *body = IS_DONE(op, KEYS_SEND) ? op->request->keys_send->to[0]->messages[0]->body : NULL;
        if (body && !was_skipped(u, op->answer->keys_send) && !was_over_share(w, u, op) && !has_received(u, body)) {
            sim_violation(w->p->s, "encryption: the mailbox of %s lost the message %s", u->name, body);
        }
    }
}

/* Every post that was accepted with the view's epoch must have had the view's members. */
static void check_recipients(const workload *w, const Client__KeyDirectories *view)
{
    for (const sim_op *op = w->start; op; op = op->next_all) {
        if (IS_DONE(op, SEND) && op->request->send->epoch == view->epoch &&
            members_at(w, sim_sent(op)->seq) != members_in(w, view)) {
            sim_violation(w->p->s, "encryption: post %" PRIu64 " has the epoch of outdated members", sim_sent(op)->seq);
        }
    }
}

static bool has_same_keys(const Client__KeyDirectories *a, const Client__KeyDirectories *b)
{
    bool same = a->n_members == b->n_members;
    for (size_t i = 0; same && i < a->n_members; i++) {
        same = a->members[i]->version == b->members[i]->version;
    }
    return same;
}

static void check_rejected(workload *w, uint64_t epoch)
{
    const sim_op *op = post(w, &w->users[0], epoch);
    if (!SIM_WAIT(w->p->s, WAIT_MS, op->state != OP_WAITING) || op->code != FAULT_STALE_KEYS) {
        sim_violation(w->p->s, "encryption: the outdated epoch %" PRIu64 " was not rejected", epoch);
    }
}

/* All notices have arrived by now, so the chat must reject every epoch that came with other keys. */
static void check_epochs(workload *w)
{
    const sim_op *now = query(w, &w->users[0]);
    if (!succeeds(w, now) || !succeeds(w, post(w, &w->users[0], now->answer->keys_query->epoch))) {
        return;
    }
    for (const sim_op *op = w->start; op != now; op = op->next_all) {
        if (IS_DONE(op, KEYS_QUERY)) {
            check_recipients(w, op->answer->keys_query);
            if (!has_same_keys(op->answer->keys_query, now->answer->keys_query)) {
                check_rejected(w, op->answer->keys_query->epoch);
            }
        }
    }
}

/* ---- a run ---- */

static void run_round(workload *w)
{
    plan *p = w->p;
    w->n_changes = 0;
    w->flooded = NULL;
    if (plan_pick(p, 8) == 0) {
        flood(w, &w->users[plan_pick(p, USERS)]);
    }
    w->start = query(w, &w->users[0]);
    if (!succeeds(w, w->start)) {
        return;
    }
    p->rough = plan_pick(p, 8) ? 1 + plan_pick(p, 100) : 0;
    if (p->rough) {
        plan_noise(p);
    }
    for (unsigned steps = 1 + plan_pick(p, STEPS), gap_ms = 2 + plan_pick(p, 80); steps > 0; steps--) {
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
    sim_settle(p->s);
    check_claims(w);
    for (size_t u = 0; u < USERS; u++) {
        check_mailbox(w, &w->users[u]);
    }
    check_epochs(w);
}

static bool populate(workload *w)
{
    plan *p = w->p;
    for (p->users = USERS; p->devices < USERS; p->devices++) {
        user *u = &w->users[p->devices];
        snprintf(u->name, sizeof u->name, "user%u", p->devices);
        u->client = p->client[p->devices] = sim_client_new(p->s, u->name, "phone");
        u->client->observe = track_version;
        u->client->observer = u;
        sim_hello(u->client, NULL);
        (void)succeeds(w, set_keys(w, u));
    }
    char id[16], *members[] = { w->users[1].name, w->users[2].name };
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    create.client_msg_id = unique(w, id);
    create.encrypted = true;
    create.n_members = 2;
    create.members = members;
    REQUEST(request, CHAT_CREATE, chat_create, &create);
    const sim_op *op = sim_ask(w->users[0].client, &request, true);
    w->chat = succeeds(w, op) ? sim_sent(op)->chat : NULL;
    return w->chat != NULL;
}

void plan_encryption(plan *p)
{
    workload w = { .p = p };
    if (populate(&w)) {
        run_round(&w);
        bool has_backup = plan_pick(p, 3) == 0 && sim_backup_make(p->s);
        run_round(&w);
        if (has_backup && sim_restore(p->s)) {
            p->restored++;
            sim_settle(p->s);
            run_round(&w);
        }
        sim_settle(p->s);
    }
    for (unsigned i = 0; i < p->devices; i++) {
        p->client[i]->observe = NULL;
    }
}
