/* Checks that the shards agree after a recovery or a restore from copies of different ages (ages.c).
 *
 * The copies decide which changes survive, so the checks have no model of the settings. They take what each user's
 * device displays, and test with new messages whether the chats behave accordingly. */
#include "tests/random/ages.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

#define PROBES_MAX (AGES_USERS * (AGES_USERS - 1) / 2 + AGES_GROUPS)
#define DELIVERY_MS 3000 /* for a message or a receipt in a cluster without faults */

/* ---- slots ---- */

static const store_fsm *leader_state(sim *s, uint32_t shard)
{
    return sim_store_at(s, sim_leader(s, shard))->fsm;
}

static bool has_rows_of(const store_fsm *fsm, mesh_slot slot)
{
    bool found = false;
    store_kv_iter *it = store_kv_iter_new(fsm->kv, (mesh_slice){ NULL, 0 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it) && !found; store_kv_iter_next(it)) {
        found = store_slot_has(slot, store_kv_iter_key(it));
    }
    store_kv_iter_destroy(&it);
    return found;
}

/* Each slot is held by exactly the shard that the map names, and has left no rows on another. */
void ages_check_slots(ages *a)
{
    sim *s = a->p->s;
    if (!SIM_WAIT(s, AGES_WAIT_MS, !sim_moving(s))) {
        sim_violation(s, "a shard has no leader, or a slot is still moving");
        return;
    }
    const mesh_ring *map = leader_state(s, 0)->ring;
    for (uint32_t shard = 0; shard < a->p->shards; shard++) {
        const store_fsm *fsm = leader_state(s, shard);
        for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
            const bool holds = store_fsm_owns(fsm, slot);
            if (holds != (mesh_ring_shard(map, slot) == shard)) {
                sim_violation(s, "shard %u %s slot %u, which the map gives to shard %u", shard,
                              holds ? "holds" : "does not hold", slot, mesh_ring_shard(map, slot));
            }
        }
        for (unsigned i = 0; i < a->n_moves; i++) {
            const mesh_slot slot = (mesh_slot)a->moves[i].slot;
            if (!store_fsm_owns(fsm, slot) && has_rows_of(fsm, slot)) {
                sim_violation(s, "shard %u still has rows of slot %u, which has left it", shard, slot);
            }
        }
    }
}

/* A new backup passes the checks of a restore. The archive leads to the same rows, with one slot map for all shards. */
void ages_check_restorable(ages *a)
{
    sim *s = a->p->s;
    if (!sim_backup_make(s)) {
        sim_violation(s, "a backup from after the recovery cannot be restored");
    }
    sim_check_archive(s);
    if (sim_archive_counted(s).map == 0) {
        sim_violation(s, "the archive cannot be restored past the recovery, because the shards' slots differ");
    }
}

/* No store has the text of the erased author, in a message or in a forward. */
void ages_check_erased(ages *a)
{
    char text[sizeof AGES_SECRET + sizeof a->author->user];
    snprintf(text, sizeof text, AGES_SECRET "%s", a->author->user);
    const size_t rows = sim_rows_with(a->p->s, text);
    if (rows > 0) {
        sim_violation(a->p->s, "%zu rows have a text of %s, who was erased after the recovery", rows, a->author->user);
    }
}

/* ---- messages ---- */

/* Waits for the response to a read. Returns NULL if it is an error. */
static const Client__Event *response(sim_op *op)
{
    op->keep = true;
    if (!SIM_WAIT(op->by->s, AGES_WAIT_MS, op->state != OP_WAITING)) {
        sim_violation(op->by->s, "%s has no response to request %d", op->by->name, (int)op->request->body_case);
    }
    return op->state == OP_DONE ? op->answer : NULL;
}

static bool is_in_history(sim_client *c, const Client__Sent *sent)
{
    const Client__Event *event = response(sim_history(c, sent->chat, sent->seq + 1, 0, false, 1));
    return event != NULL && event->page->n_messages == 1 && event->page->messages[0]->message_id == sent->message_id;
}

static bool has_received(const sim_client *c, const Client__Sent *sent)
{
    const sim_got *got = sim_find(c, sent->chat, sent->seq);
    return got != NULL && got->message->message_id == sent->message_id;
}

/* A device that has resynced since the send finds the message only in the history. */
static void check_arrival(sim_client *c, const sim_op *send)
{
    const Client__Sent *sent = sim_sent(send);
    if (!is_in_history(c, sent) || (send->asked > c->synced && !has_received(c, sent))) {
        sim_violation(c->s, "%s %" PRIu64 " from %s never reached %s", sent->chat, sent->seq, send->by->user, c->user);
    }
}

static const Client__MemberList *members_of(sim_client *c, const char *chat)
{
    static const Client__MemberList none = CLIENT__MEMBER_LIST__INIT;
    const Client__Event *event = response(sim_members(c, chat));
    if (event == NULL) {
        sim_violation(c->s, "%s cannot list the members of %s", c->user, chat);
    }
    return event != NULL ? event->members : &none;
}

static const Client__Member *find_member(const Client__MemberList *list, const sim_client *c)
{
    for (size_t i = 0; i < list->n_members; i++) {
        if (strcmp(list->members[i]->user, c->user) == 0) {
            return list->members[i];
        }
    }
    return NULL;
}

static bool has_ever_blocked(const sim_client *c, const char *user)
{
    for (const sim_op *op = c->ops; op != NULL; op = op->next) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_BLOCK && strcmp(op->request->block->user, user) == 0) {
            return true;
        }
    }
    return false;
}

/* A lost block may apply until the shards have reconciled, so this leaves blocks to ages_check_settings. */
static void check_recipients(ages *a, const sim_op *send)
{
    const char *to = send->request->send->to;
    const Client__MemberList *group = to[0] == '\0' ? members_of(send->by, sim_chat(send)) : NULL;
    for (unsigned i = 0; i < a->p->devices; i++) {
        sim_client *c = a->p->client[i];
        const bool is_due = group != NULL ? find_member(group, c) != NULL
                                          : strcmp(c->user, to) == 0 && !has_ever_blocked(c, send->by->user);
        if (is_due) {
            check_arrival(c, send);
        }
    }
}

/* Every acknowledged message is stored, unless its chat has gone back to an earlier copy. Those from after the recovery
 * have also reached their recipients. */
void ages_check_messages(ages *a)
{
    for (const sim_op *op = sim_ops(a->p->s); op != NULL; op = op->next_all) {
        const Client__Sent *sent = op->request->body_case == CLIENT__REQUEST__BODY_SEND ? sim_sent(op) : NULL;
        if (sent == NULL || op->undone || op->by->replaced || op->request->send->forward != NULL) {
            continue;
        }
        if (!is_in_history(op->by, sent)) {
            sim_violation(a->p->s, "acked %s %" PRIu64 " to %s, but it is lost", sent->chat, sent->seq, op->by->user);
        } else if (op->asked >= a->recovered_at) {
            check_recipients(a, op);
        }
    }
}

/* ---- settings ---- */

typedef struct probe { /* a new message */
    const sim_op *send;
    sim_client *to; /* NULL in a group */
} probe;

static void check_direct_delivery(const probe *pr)
{
    const sim_client *from = pr->send->by;
    const Client__Sent *sent = sim_sent(pr->send);
    const bool must_fail = sim_blocks(from, pr->to->user);
    if (must_fail != (sent == NULL)) {
        sim_violation(from->s, "%s %s %s, but a send has the result %u", from->user,
                      must_fail ? "blocks" : "does not block", pr->to->user, sent != NULL ? 0 : pr->send->code);
    }
    if (sent == NULL) {
        return;
    }
    if (!sim_blocks(pr->to, from->user)) {
        check_arrival(pr->to, pr->send);
    } else if (has_received(pr->to, sent) || is_in_history(pr->to, sent)) {
        sim_violation(from->s, "%s blocks %s, but sees %s %" PRIu64, pr->to->user, from->user, sent->chat, sent->seq);
    }
}

static void check_group_delivery(ages *a, const sim_op *send)
{
    const Client__Sent *sent = sim_sent(send);
    if (sent == NULL) {
        sim_violation(a->p->s, "%s cannot post in its own group: error %u", send->by->user, send->code);
        return;
    }
    const Client__MemberList *members = members_of(send->by, sent->chat);
    for (unsigned i = 0; i < a->p->devices; i++) {
        sim_client *c = a->p->client[i];
        if (find_member(members, c) != NULL) {
            check_arrival(c, send);
        } else if (has_received(c, sent)) {
            sim_violation(c->s, "%s is no member of %s, but received %" PRIu64, c->user, sent->chat, sent->seq);
        }
    }
}

/* Returns true if `c` is a recipient of the probe, and has it. */
static bool is_reader(const probe *pr, const sim_client *c)
{
    return c != pr->send->by && sim_sent(pr->send) != NULL && has_received(c, sim_sent(pr->send));
}

static void check_receipt(const probe *pr, sim_client *reader)
{
    sim_client *from = pr->send->by;
    const Client__Sent *sent = sim_sent(pr->send);
    const bool hides = sim_settings(reader)->hide_read, is_request = sim_state(reader, sent->chat)->request;
    const bool is_due = !hides && !is_request;
    const Client__Member *member = find_member(members_of(from, sent->chat), reader);
    const bool is_listed = member != NULL && member->read_seq >= sent->seq;
    const bool is_in_state = sim_state(from, sent->chat)->others_read_seq >= sent->seq;
    if (is_listed != is_due || (pr->to != NULL && is_in_state != is_due)) {
        sim_violation(from->s,
                      "the read receipt of %s for %s %" PRIu64
                      " is %s (hide_read %d, request %d; in the member list %d, in the sender's state %d)",
                      reader->user, sent->chat, sent->seq, is_due ? "missing" : "shown", hides, is_request, is_listed,
                      is_in_state);
    }
}

static void await_deliveries(ages *a)
{
    ages_calm(a);
    sim_run(a->p->s, DELIVERY_MS);
}

/* Sends one message in each group, and one between each two users. Returns their number. */
static size_t send_probes(ages *a, bool is_upward, probe probes[PROBES_MAX])
{
    sim_client **clients = a->p->client;
    size_t n = 0;
    for (unsigned low = 0; low < AGES_USERS; low++) {
        for (unsigned high = low + 1; high < AGES_USERS; high++) {
            sim_client *from = clients[is_upward ? low : high], *to = clients[is_upward ? high : low];
            probes[n++] = (probe){ sim_send(from, to->user, "probe"), to };
        }
    }
    for (unsigned i = 0; i < AGES_GROUPS; i++) {
        probes[n++] = (probe){ sim_post(a->groups[i]->by, sim_chat(a->groups[i]), "probe"), NULL };
    }
    return n;
}

static void read_probe(const probe *pr, sim_client *reader)
{
    sim_read(reader, sim_chat(pr->send), sim_sent(pr->send)->seq);
}

static void for_each_reader(ages *a, const probe *probes, size_t n, void (*visit)(const probe *, sim_client *))
{
    for (size_t i = 0; i < n; i++) {
        for (unsigned u = 0; u < a->p->devices; u++) {
            if (is_reader(&probes[i], a->p->client[u])) {
                visit(&probes[i], a->p->client[u]);
            }
        }
    }
}

static void probe_chats(ages *a, bool is_upward)
{
    probe probes[PROBES_MAX];
    const size_t n = send_probes(a, is_upward, probes);
    await_deliveries(a);
    for (size_t i = 0; i < n; i++) {
        if (probes[i].to != NULL) {
            check_direct_delivery(&probes[i]);
        } else {
            check_group_delivery(a, probes[i].send);
        }
    }
    for_each_reader(a, probes, n, read_probe);
    await_deliveries(a);
    for_each_reader(a, probes, n, check_receipt);
}

/* A message arrives unless the recipient's block list has its sender. Its read receipt shows unless the recipient hides
 * receipts, or has the chat as a pending request. A send accepts a request, so the first direction is random. */
void ages_check_settings(ages *a)
{
    const bool is_upward = plan_pick(a->p, 2) == 0;
    probe_chats(a, is_upward);
    probe_chats(a, !is_upward);
}
