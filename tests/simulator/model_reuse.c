/* Reuses the ID of an erased user. Its next owner must read nothing that a new ID in the same place could not, and must
 * receive everything that is sent later. */
#include "tests/simulator/model.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/wire/fault.h"

#define ANSWER_MS 10000
#define TWIN "twin" /* an ID that the workload has never used */
#define BETWEEN MODEL_TAG "between]"
#define LATER "later"

static bool succeeds(const model *m, const sim_op *op)
{
    if (!SIM_WAIT(m->s, ANSWER_MS, op->state != OP_WAITING)) {
        sim_violation(m->s, "reuse: %s gets no response to request %d", op->by->name, (int)op->request->body_case);
    }
    return op->state == OP_DONE;
}

/* Returns the seq of the entry that the request has created, or 0 if it has failed. */
static uint64_t seq_of(const model *m, const sim_op *op)
{
    if (!succeeds(m, op)) {
        sim_violation(m->s, "reuse: request %d of %s fails with %u", (int)op->request->body_case, op->by->name,
                      op->code);
        return 0;
    }
    return sim_sent(op)->seq;
}

static void check_arrival(const model *m, const sim_client *heir, const sim_op *op)
{
    const uint64_t seq = seq_of(m, op);
    if (seq != 0 && !SIM_WAIT(m->s, ANSWER_MS, sim_find(heir, sim_chat(op), seq) != NULL)) {
        sim_violation(m->s, "reuse: %s does not receive %s %" PRIu64, heir->name, sim_chat(op), seq);
    }
}

static bool is_direct(const model_chat *chat)
{
    return strncmp(chat->id, "d:", 2) == 0;
}

static const model_chat *direct_chat(const model *m, size_t a, size_t b)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        if (is_direct(&m->chats[i]) && m->chats[i].last[a] != 0 && m->chats[i].last[b] != 0) {
            return &m->chats[i];
        }
    }
    return NULL;
}

/* Has the user quote and edit the last message that the user has left in the chat. The server may reject either, as for
 * a poll or a forward. */
static void bring_up_old_message(const model *m, const model_chat *chat, size_t user)
{
    uint64_t seq = chat->head;
    while (seq > 0 &&
           !(chat->entries[seq].text && chat->entries[seq].sender == user && chat->entries[seq].deleted_seq == 0)) {
        seq--;
    }
    if (seq > 0) {
        (void)succeeds(m, sim_reply(m->connected[user], chat->id, seq, LATER));
        (void)succeeds(m, sim_change_message(m->connected[user], SIM_EDIT, chat->id, seq, MODEL_TAG "edited]"));
    }
}

/* ---- history ---- */

typedef struct reader { /* pages through a chat */
    sim_client *client;
    const char *chat;
    const Client__Page *page;
    size_t at;
} reader;

/* Returns the next entry, or NULL at the end. */
static const Client__Message *read_next(const model *m, reader *r)
{
    if (r->page == NULL || (r->at == r->page->n_messages && r->at > 0 && r->page->has_more)) {
        const uint64_t after = r->page != NULL ? r->page->messages[r->at - 1]->seq : 0;
        const sim_op *op = sim_history(r->client, r->chat, 0, after, after == 0, 200);
        if (!succeeds(m, op)) {
            sim_violation(m->s, "reuse: %s cannot read %s: error %u", r->client->name, r->chat, op->code);
            return NULL;
        }
        r->page = op->answer->page;
        r->at = 0;
    }
    return r->at < r->page->n_messages ? r->page->messages[r->at++] : NULL;
}

static const char *quote_of(const Client__Message *entry)
{
    return entry->quote != NULL ? entry->quote->body : "";
}

/* Only the texts of the workload have the tag. The later ones may disappear between two reads. */
static bool shows_more(const char *text, const char *twins)
{
    return strstr(text, MODEL_TAG) != NULL && strcmp(text, twins) != 0;
}

static bool has_old_text(const Client__Message *entry)
{
    return shows_more(entry->body, "") || shows_more(quote_of(entry), "");
}

/* ---- checks ---- */

static void check_empty(const model *m, sim_client *heir)
{
    if (heir->resync->n_chats != 0 || heir->n_got != 0) {
        sim_violation(m->s, "reuse: %s starts with %zu chats and %zu entries", heir->name, heir->resync->n_chats,
                      heir->n_got);
    }
    for (size_t i = 0; i < m->n_chats; i++) {
        const char *chat = m->chats[i].id;
        const sim_op *op = sim_history(heir, chat, 0, 0, true, 200);
        if (succeeds(m, op) || op->code != FAULT_NOT_FOUND || sim_state(heir, chat)->chat[0] != '\0') {
            sim_violation(m->s, "reuse: %s knows of %s", heir->name, chat);
        }
    }
    for (size_t user = 0; user < m->n_users; user++) {
        if (sim_blocks(heir, m->connected[user]->user)) {
            sim_violation(m->s, "reuse: %s blocks %s", heir->name, m->connected[user]->user);
        }
    }
    const sim_op *threads = sim_threads(heir);
    if (!succeeds(m, threads) || threads->answer->threads->n_threads != 0) {
        sim_violation(m->s, "reuse: %s follows threads, or cannot list them", heir->name);
    }
    sim_check_totals(m->s, heir, (Client__UnreadTotals)CLIENT__UNREAD_TOTALS__INIT);
}

/* A new ID would find only what the peer writes from now on. */
static void check_peer(const model *m, sim_client *heir, size_t erased, size_t peer)
{
    const sim_op *first = sim_send(m->connected[peer], heir->user, LATER);
    if (m->blocked[peer] & MODEL_BIT(erased)) {
        if (succeeds(m, first)) {
            sim_violation(m->s, "reuse: the block of %s by %s has ended", heir->user, m->connected[peer]->user);
        }
        return;
    }
    check_arrival(m, heir, first);
    const model_chat *chat = direct_chat(m, erased, peer);
    if (chat == NULL || first->state != OP_DONE) {
        return;
    }
    bring_up_old_message(m, chat, peer);
    check_arrival(m, heir, sim_post(m->connected[peer], chat->id, LATER));
    reader history = { .client = heir, .chat = chat->id };
    for (const Client__Message *entry; (entry = read_next(m, &history)) != NULL;) {
        const sim_got *got = sim_find(heir, chat->id, entry->seq);
        if (entry->seq < sim_sent(first)->seq || has_old_text(entry) || (got != NULL && has_old_text(got->message))) {
            sim_violation(m->s, "reuse: %s reads too much in %s %" PRIu64, heir->name, chat->id, entry->seq);
        }
    }
}

static void compare_histories(const model *m, reader own, reader twins, uint64_t last)
{
    for (uint64_t seq = 0; seq < last;) {
        const Client__Message *entry = read_next(m, &own), *expected = read_next(m, &twins);
        if (entry == NULL || expected == NULL || entry->seq != expected->seq ||
            shows_more(entry->body, expected->body) || shows_more(quote_of(entry), quote_of(expected))) {
            sim_violation(m->s, "reuse: %s and a new member differ in %s after %" PRIu64, own.client->name, own.chat,
                          seq);
            return;
        }
        seq = entry->seq;
    }
}

/* The first member who may do so adds the next owner together with a new ID. */
static void check_group(const model *m, sim_client *heir, sim_client *twin, size_t erased, const model_chat *chat)
{
    char both[100];
    snprintf(both, sizeof both, "%s " TWIN, heir->user);
    for (size_t user = 0; user < m->n_users; user++) {
        sim_client *member = m->connected[user];
        if (user == erased || !(chat->members & MODEL_BIT(user)) || !succeeds(m, sim_add(member, chat->id, both))) {
            continue;
        }
        bring_up_old_message(m, chat, user);
        const sim_op *last = sim_post(member, chat->id, LATER);
        check_arrival(m, heir, last);
        compare_histories(m, (reader){ .client = heir, .chat = chat->id }, (reader){ .client = twin, .chat = chat->id },
                          last->state == OP_DONE ? sim_sent(last)->seq : 0);
        return;
    }
    if ((chat->members & ~MODEL_BIT(erased)) != 0) {
        sim_violation(m->s, "reuse: no member can add %s to %s", heir->user, chat->id);
    }
}

void sim_model_check_reuse(const model *m, size_t erased)
{
    const char *id = m->connected[erased]->user;
    for (size_t peer = 0; peer < m->n_users; peer++) {
        if (peer != erased && direct_chat(m, erased, peer) != NULL) {
            (void)seq_of(m, sim_send(m->connected[peer], id, BETWEEN));
        }
    }
    sim_client *heir = sim_next_owner(m->s, id), *twin = sim_client_new(m->s, TWIN, "new");
    heir->threads = twin->threads = true;
    sim_hello(heir, NULL);
    sim_hello(twin, NULL);
    sim_settle(m->s);
    if (!sim_live(heir) || !sim_live(twin)) {
        sim_violation(m->s, "reuse: %s or the new ID cannot log in", id);
        return;
    }
    check_empty(m, heir);
    for (size_t peer = 0; peer < m->n_users; peer++) {
        if (peer != erased) {
            check_peer(m, heir, erased, peer);
        }
    }
    for (size_t i = 0; i < m->n_chats; i++) {
        if (!is_direct(&m->chats[i])) {
            check_group(m, heir, twin, erased, &m->chats[i]);
        }
    }
}
