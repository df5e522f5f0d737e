/* The workload for copies of different ages. Each round copies shards at different times, and then either recovers one
 * or two of them while the others keep running, or restores all of them.
 *
 * Between the copies, users change the state that two shards keep: blocks, hidden read receipts, message requests and
 * memberships. They also forward the messages of a user who is then erased, and slots leave the copied shards. After
 * the recovery, some slots move back, the erasure is repeated, and ages_check.c verifies that the shards agree. */
#include "tests/random/ages.h"

#include <stdio.h>
#include <string.h>

#include "tests/simulator/impl.h"
#include "tests/simulator/salvage.h"

#define RECOVERED_MAX 2
#define AUTHOR_CHATS 3
#define MOVE_MS 5000

typedef void action(ages *a);

typedef struct name {
    char s[100];
} name;

static name qualified(const char *id)
{
    name qid;
    snprintf(qid.s, sizeof qid.s, "default/%s", id);
    return qid;
}

static bool has_failed(const ages *a)
{
    return *sim_violations(a->p->s) != '\0';
}

static bool is_calm(sim *s)
{
    for (const sim_op *op = sim_ops(s); op != NULL; op = op->next_all) {
        if (op->state == OP_WAITING && !op->by->replaced) {
            return false;
        }
    }
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        if (sim_operation_pending(s, shard)) {
            return false;
        }
    }
    return !sim_moving(s) && sim_salvage_is_reconciled(s);
}

void ages_calm(ages *a)
{
    sim *s = a->p->s;
    const mesh_ms end = sim_now(s) + AGES_WAIT_MS;
    sim_heal_present(s);
    do {
        sim_run(s, 100);
    } while (!is_calm(s) && sim_now(s) < end);
    if (!is_calm(s)) {
        sim_violation(s, "a request, a slot move or a reconciliation does not finish");
    }
}

/* ---- user actions ---- */

static sim_client *other_client(plan *p, const sim_client *c)
{
    sim_client *other = p->client[plan_pick(p, p->devices - 1)];
    return other != c ? other : p->client[p->devices - 1];
}

static void act_send(ages *a)
{
    plan *p = a->p;
    char text[32];
    sim_client *c = plan_client(p);
    snprintf(text, sizeof text, "text %u", ++p->texts);
    if (plan_pick(p, 3) == 0) {
        sim_post(c, sim_chat(a->groups[plan_pick(p, AGES_GROUPS)]), text);
    } else {
        sim_send(c, other_client(p, c)->user, text);
    }
}

/* Forwards one of the author's messages, or a forward of one, to a chat that the author is not in. */
static void act_forward(ages *a)
{
    sim_client *c = plan_client(a->p);
    for (size_t i = c->n_got; i-- > 0;) {
        const Client__Message *message = c->got[i].message;
        if (strncmp(message->body, AGES_SECRET, strlen(AGES_SECRET)) == 0) {
            sim_forward(c, other_client(a->p, c)->user, message->chat, message->seq);
            return;
        }
    }
}

static void act_accept(sim_client *c)
{
    for (size_t i = 0; i < c->n_got; i++) {
        const char *chat = c->got[i].message->chat;
        if (sim_state(c, chat)->request) {
            sim_chat_answer(c, chat, true);
            return;
        }
    }
}

static void act_membership(ages *a)
{
    const sim_op *group = a->groups[plan_pick(a->p, AGES_GROUPS)];
    const char *user = other_client(a->p, group->by)->user;
    if (plan_pick(a->p, 2) == 0) {
        sim_add(group->by, sim_chat(group), user);
    } else {
        sim_remove(group->by, sim_chat(group), user);
    }
}

/* Usually lifts a block if the user has one, so that most pairs of users can still write to each other. */
static void act_block(plan *p, sim_client *c)
{
    for (unsigned i = 0; i < p->devices; i++) {
        if (sim_blocks(c, p->client[i]->user) && plan_pick(p, 3) != 0) {
            sim_block(c, p->client[i]->user, false);
            return;
        }
    }
    sim_block(c, other_client(p, c)->user, true);
}

static void act_change(ages *a)
{
    plan *p = a->p;
    sim_client *c = plan_client(p);
    uint64_t seq = 0;
    const char *chat = plan_chat(p, c, &seq);
    const unsigned n = plan_pick(p, 20);
    if (n < 4) {
        act_block(p, c);
    } else if (n < 6) {
        sim_hide_read(c, !sim_settings(c)->hide_read);
    } else if (n < 7) {
        sim_want_requests(c, !sim_settings(c)->requests);
    } else if (n < 9) {
        act_accept(c);
    } else if (n < 11) {
        act_membership(a);
    } else if (n < 14) {
        act_forward(a);
    } else if (n < 16 && chat != NULL) {
        sim_read(c, chat, seq);
    } else {
        act_send(a);
    }
}

/* ---- slot moves ---- */

/* Returns the ID of a random user or chat. */
static name any_id(ages *a)
{
    uint64_t seq;
    const sim_client *c = plan_client(a->p);
    const char *chat = plan_pick(a->p, 2) == 0 ? plan_chat(a->p, c, &seq) : NULL;
    return qualified(chat != NULL ? chat : c->user);
}

static void act_change_or_move(ages *a)
{
    sim *s = a->p->s;
    const name id = any_id(a);
    const ages_move move = { sim_slot(s, id.s), sim_shard(s, id.s) };
    const uint32_t to = plan_pick(a->p, a->p->shards);
    if (plan_pick(a->p, 3) != 0 || to == move.from || a->is_copied[to] || a->n_moves == AGES_MOVES_MAX) {
        act_change(a);
    } else if (sim_move_slot(s, move.slot, to)) {
        a->moves[a->n_moves++] = move;
    }
}

/* The request has no effect while the slot's shard reconciles. */
static void act_send_or_move_back(ages *a)
{
    if (a->n_moves > 0 && plan_pick(a->p, 8) == 0) {
        const ages_move move = a->moves[plan_pick(a->p, a->n_moves)];
        sim_move_slot(a->p->s, move.slot, move.from);
    } else {
        act_send(a);
    }
}

static void move_back(ages *a)
{
    for (unsigned i = a->n_moves; i-- > 0 && !has_failed(a);) {
        if (plan_pick(a->p, 2) == 0) {
            sim_move_slot(a->p->s, a->moves[i].slot, a->moves[i].from);
            ages_calm(a);
        }
    }
}

/* ---- erasure ---- */

static void add_author(ages *a, unsigned round)
{
    char user[32], text[64];
    snprintf(user, sizeof user, "author%u", round);
    snprintf(text, sizeof text, AGES_SECRET "%s", user);
    a->author = sim_client_new(a->p->s, user, "phone");
    a->is_erased = false;
    sim_hello(a->author, NULL);
    for (unsigned i = 0; i < AUTHOR_CHATS; i++) {
        sim_send(a->author, plan_client(a->p)->user, text);
    }
    ages_calm(a);
}

/* Runs a whole erasure, also if an earlier one has finished. An erasure that a recovery interrupts can be restarted
 * only after an hour. */
static void erase_author(ages *a)
{
    sim *s = a->p->s;
    const name qid = qualified(a->author->user);
    const mesh_ms end = sim_now(s) + AGES_WAIT_MS;
    bool has_started = false;
    ages_calm(a);
    sim_disconnect_user(s, a->author->user);
    while (!(has_started && sim_erased(s, qid.s)) && sim_now(s) < end) {
        const bool is_sent = sim_erase(s, qid.s);
        has_started = is_sent && SIM_WAIT(s, 1000, !sim_erased(s, qid.s));
        (void)SIM_WAIT(s, 5000, has_started && sim_erased(s, qid.s));
    }
    if (!has_started || !sim_erased(s, qid.s)) {
        sim_violation(s, "the erasure of %s does not finish", a->author->user);
    }
    a->is_erased = true;
}

/* ---- a round ---- */

static void play(ages *a, action *act)
{
    plan *p = a->p;
    if (p->rough > 0) {
        plan_noise(p);
    }
    for (unsigned steps = 8 + plan_pick(p, 20); steps > 0; steps--) {
        act(a);
        plan_cold(p);
        if (plan_pick(p, 1000) < p->rough) {
            plan_fault(p);
        }
        if (plan_pick(p, 4) == 0) {
            plan_repair(p);
        }
        sim_run(p->s, plan_pick(p, plan_pick(p, 16) ? 60 : 1500));
    }
}

static void play_between_copies(ages *a, action *act)
{
    play(a, act);
    if (!a->is_erased && plan_pick(a->p, 2) == 0) {
        erase_author(a);
    }
}

/* Leaves only sends in flight. They may be acknowledged after the disaster, and still be lost. */
static void await_disaster(ages *a)
{
    sim *s = a->p->s;
    ages_calm(a);
    for (unsigned n = plan_pick(a->p, 4); n > 0; n--) {
        act_send(a);
    }
    sim_run(s, plan_pick(a->p, 10));
    for (sim_op *op = sim_ops(s); op != NULL; op = op->next_all) {
        op->undone |= op->state == OP_WAITING;
    }
}

static void recover_shards(ages *a)
{
    plan *p = a->p;
    const unsigned n = p->shards > 1 && plan_pick(p, 3) == 0 ? RECOVERED_MAX : 1;
    const unsigned first = plan_pick(p, p->shards);
    name stores[RECOVERED_MAX] = { 0 };
    mesh_ms kept_at[RECOVERED_MAX];
    for (unsigned i = 0; i < n; i++) {
        const unsigned shard = (first + i) % p->shards;
        snprintf(stores[i].s, sizeof stores[i].s, "store%u", shard * p->replicas + plan_pick(p, p->replicas) + 1);
        kept_at[i] = sim_salvage_keep(p->s, stores[i].s);
        a->is_copied[shard] = true;
        play_between_copies(a, act_change_or_move);
    }
    await_disaster(a);
    for (unsigned i = 0; i < n; i++) {
        sim_salvage_image(p->s, stores[i].s, plan_pick(p, 2) == 0 ? SIM_SALVAGE : SIM_NEW_ERA, kept_at[i]);
        a->recovered_at = sim_now(p->s);
        p->salvaged++;
        sim_run(p->s, i + 1 < n ? plan_pick(p, 3000) : 0);
    }
    memset(a->is_copied, 0, sizeof a->is_copied);
}

static void back_up(ages *a)
{
    ages_calm(a);
    if (!sim_backup_make(a->p->s)) {
        sim_violation(a->p->s, "the backup of an idle cluster fails");
    }
}

/* Copies the shard again, without waiting for the deliveries and notices that are in flight. */
static void copy_again(ages *a, uint32_t shard)
{
    sim *s = a->p->s;
    sim_heal_present(s);
    if (!SIM_WAIT(s, AGES_WAIT_MS, sim_leader(s, shard) != NULL) || !sim_backup_again(s, shard)) {
        sim_violation(s, "shard %u cannot be copied", shard);
    }
}

static void refuse_restore_across_move(ages *a)
{
    sim *s = a->p->s;
    const name id = any_id(a);
    const uint32_t from = sim_shard(s, id.s), to = (from + 1) % a->p->shards;
    sim_move_slot(s, sim_slot(s, id.s), to);
    if (SIM_WAIT(s, MOVE_MS, sim_shard(s, id.s) == to)) { /* a change of the leader can lose the request */
        ages_calm(a);
        copy_again(a, plan_pick(a->p, 2) == 0 ? from : to);
        if (sim_backup_fits(s)) {
            sim_violation(s, "a restore accepts copies from before and after the move of slot %u", sim_slot(s, id.s));
        }
        a->p->refused++;
    }
    back_up(a);
}

static void restore_shards(ages *a)
{
    plan *p = a->p;
    const unsigned oldest = plan_pick(p, p->shards);
    back_up(a);
    if (!has_failed(a) && p->shards > 1 && plan_pick(p, 3) == 0) {
        refuse_restore_across_move(a);
    }
    for (unsigned i = 1; i < p->shards && !has_failed(a); i++) {
        play_between_copies(a, act_change);
        copy_again(a, (oldest + i) % p->shards);
    }
    if (plan_pick(p, 2) == 0) {
        play_between_copies(a, act_change_or_move);
    }
    await_disaster(a);
    p->s->salvages++; /* as after a salvage, some shards go further back than others */
    if (!sim_restore(p->s)) {
        sim_violation(p->s, "the restore does not start");
    }
    a->recovered_at = sim_now(p->s);
    p->restored++;
}

static void run_round(ages *a, unsigned round)
{
    plan *p = a->p;
    a->n_moves = 0;
    add_author(a, round);
    play(a, act_change_or_move);
    if (plan_pick(p, 2) == 0) {
        recover_shards(a);
    } else {
        restore_shards(a);
    }
    play(a, act_send_or_move_back);
    ages_calm(a);
    if (has_failed(a)) {
        return; /* in a cluster that is stuck, each check would wait for its timeout */
    }
    sim_settle(p->s);
    ages_check_slots(a);
    ages_check_restorable(a);
    move_back(a);
    erase_author(a);
    p->erased++;
    sim_settle(p->s);
    ages_check_slots(a);
    ages_check_erased(a);
    ages_check_messages(a);
    ages_check_settings(a);
}

static void populate(ages *a)
{
    plan *p = a->p;
    for (p->users = AGES_USERS; p->devices < p->users; p->devices++) {
        char user[32];
        snprintf(user, sizeof user, "user%u-%u", p->devices, plan_pick(p, 1000)); /* varies the user's shard */
        sim_client *c = p->client[p->devices] = sim_client_new(p->s, user, "phone");
        sim_hello(c, NULL);
        sim_want_requests(c, plan_pick(p, 2) == 0);
    }
    ages_calm(a);
    for (unsigned i = 0; i < AGES_GROUPS; i++) {
        char members[3 * sizeof p->client[0]->user];
        snprintf(members, sizeof members, "%s %s %s", p->client[i + 1]->user, p->client[i + 2]->user,
                 p->client[i + 3]->user);
        a->groups[i] = sim_create(p->client[i], "a group", members, false);
    }
}

void plan_ages(plan *p)
{
    ages a = { .p = p };
    p->rough = plan_pick(p, 4) ? 1 + plan_pick(p, 80) : 0;
    p->spares_data = true;
    p->spares_slots = true; /* only this file knows which shards may receive one */
    populate(&a);
    for (unsigned round = 0, rounds = plan_pick(p, 3) ? 1 : 2; round < rounds && !has_failed(&a); round++) {
        run_round(&a, round);
    }
    if (!has_failed(&a)) { /* a new change must also outrank the lost ones, which the other shards still have */
        play(&a, act_change);
        sim_settle(p->s);
        ages_check_settings(&a);
    }
}
