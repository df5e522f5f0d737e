/* Checks that deleted, edited and erased texts are gone from storage, and that reported messages reach the operator. */
#include "tests/simulator/check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "store/apply/chat/reports.h"
#include "store/apply/model/fsm_state.h"
#include "store/core/core_state.h"

#define TEXT_MIN 8 /* minimum length of a text to search for; shorter texts could match by accident */
#define TEXT_KEPT 64

/* ---- texts that were deleted or edited ---- */

/* Encodes a text as it appears in a row: its varint length, then its first bytes. */
static void text_in_row(const char *text, size_t size, mesh_buf *out)
{
    size_t rest = size;
    mesh_buf_clear(out);
    for (; rest >= 0x80; rest >>= 7) {
        mesh_buf_put(out, (uint8_t[1]){ (uint8_t)(rest | 0x80) }, 1);
    }
    mesh_buf_put(out, (uint8_t[1]){ (uint8_t)rest }, 1);
    mesh_buf_put(out, text, size < TEXT_KEPT ? size : TEXT_KEPT);
}

static bool is_change_of(const Client__Message *m, uint64_t seq)
{
    return m->ref_seq == seq && m->n_users == 0 &&
           (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED);
}

/* Returns true if the text may legitimately remain because it was forwarded, reported or sent again. */
static bool may_remain(const check *k, const sim_op *send)
{
    const Client__Sent *sent = sim_sent(send);
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        const Client__Request *r = op->request;
        const Client__MessageAt *at = r->body_case == CLIENT__REQUEST__BODY_SEND ? r->send->forward : NULL;
        const Client__Report *report = r->body_case == CLIENT__REQUEST__BODY_REPORT ? r->report : NULL;
        if ((at && at->seq == sent->seq && strcmp(at->chat, sent->chat) == 0) ||
            (report && report->seq == sent->seq && strcmp(report->chat, sent->chat) == 0) ||
            (r->body_case == CLIENT__REQUEST__BODY_SEND && !at && op != send &&
             strcmp(r->send->body, send->request->send->body) == 0)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the text of this send was later edited or deleted and must be gone from storage. */
static bool is_gone(check *k, const sim_op *op)
{
    const Client__Sent *sent = op->request->body_case == CLIENT__REQUEST__BODY_SEND ? sim_sent(op) : NULL;
    const check_chat *chat = sent && !op->undone ? sim_check_chat(k, sent->chat) : NULL;
    bool gone = false;
    if (!chat || op->request->send->forward || strlen(op->request->send->body) < TEXT_MIN) {
        return false;
    }
    for (size_t i = sent->seq; i < chat->n && !gone; i++) {
        gone = is_change_of(chat->entries[i], sent->seq);
    }
    return gone && !may_remain(k, op);
}

#define TABLES "XYabcdefghijklmnopqrstuvwxyz"

/* Searches the store's rows for the text. Returns the one-letter name of the first table that contains it, stored in
 * `key`, or NULL if there is no match. */
static const char *find_text(const sim_node *store, mesh_slice text, char key[2])
{
    const uint8_t *tables = (const uint8_t *)TABLES;
    const char *found = NULL;
    for (size_t t = 0; tables[t] && !found; t++) {
        store_kv_iter *it = store_kv_iter_new(store->store->fsm->kv, (mesh_slice){ &tables[t], 1 });
        for (store_kv_iter_first(it); !found && store_kv_iter_valid(it); store_kv_iter_next(it)) {
            mesh_slice value = store_kv_iter_value(it);
            if (value.size >= text.size && memmem(value.data, value.size, text.data, text.size)) {
                key[0] = (char)tables[t];
                key[1] = 0;
                found = key;
            }
        }
        store_kv_iter_destroy(&it);
    }
    return found;
}

void sim_check_erased(check *k)
{
    mesh_buf text = { 0 };
    char table[2];
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        if (!is_gone(k, op)) {
            continue;
        }
        text_in_row(op->request->send->body, strlen(op->request->send->body), &text);
        for (uint32_t shard = 0; shard < k->s->conf.shards; shard++) {
            const char *leader = sim_leader(k->s, shard);
            if (leader && find_text(sim_node_find(k->s, leader), mesh_buf_slice(&text), table)) {
                sim_violation(k->s, "%s still has the original text of %s %" PRIu64 ", in table %s", leader,
                              sim_sent(op)->chat, sim_sent(op)->seq, table);
            }
        }
    }
    mesh_buf_fini(&text);
}

void sim_check_user_erased(sim *s, const char *user)
{
    check k = { .s = s };
    mesh_buf text = { 0 };
    char table[2];
    for (const sim_op *op = s->ops; op; op = op->next_all) {
        const Client__Request *r = op->request;
        if (r->body_case != CLIENT__REQUEST__BODY_SEND || strcmp(op->by->user, user) != 0 || !sim_sent(op) ||
            r->send->forward || strlen(r->send->body) < TEXT_MIN || may_remain(&k, op)) {
            continue;
        }
        text_in_row(r->send->body, strlen(r->send->body), &text);
        for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
            const char *leader = sim_leader(s, shard);
            if (leader && find_text(sim_node_find(s, leader), mesh_buf_slice(&text), table)) {
                sim_violation(s, "%s was erased, and %s still has %s %" PRIu64 ", in table %s", user, leader,
                              sim_sent(op)->chat, sim_sent(op)->seq, table);
            }
        }
    }
    mesh_buf_fini(&text);
}

static const store_core *running(const sim_node *node)
{
    const store_core *store = node->role == MESH_STORE ? node->store : NULL;
    return store && store->cons ? store : NULL;
}

/* Checks that deleted texts leave the Raft logs within `ms`. A deleted text is removed from the rows immediately, but
 * from the log only after a delay. Only deletions before this call are checked, because a store may expire more
 * messages during the wait. */
void sim_check_logs(sim *s, mesh_ms ms)
{
    uint64_t *forgot = mesh_alloc(s->n_nodes * sizeof *forgot);
    for (size_t i = 0; i < s->n_nodes; i++) {
        const store_core *store = running(&s->nodes[i]);
        forgot[i] = store ? store->fsm->purge_index : 0;
    }
    sim_run(s, ms);
    for (size_t i = 0; i < s->n_nodes; i++) {
        const store_core *store = running(&s->nodes[i]);
        if (store && forgot[i] >= store_consensus_first(store->cons)) {
            sim_violation(s, "%s deleted a text in entry %" PRIu64 ", but its log still begins at %" PRIu64,
                          s->nodes[i].name, forgot[i], store_consensus_first(store->cons));
        }
    }
    free(forgot);
}

/* ---- reports ---- */

static bool has_complaint(const Mesh__ReportItem *item, const char *chat, uint64_t seq, const char *user)
{
    bool has = false;
    for (size_t i = 0; i < item->n_complaints; i++) {
        has = has || strcmp(strchr(item->complaints[i]->user, '/') + 1, user) == 0;
    }
    return has && item->entry && item->entry->seq == seq && strcmp(strchr(item->entry->chat, '/') + 1, chat) == 0;
}

static bool is_listed_at(sim *s, const char *leader, const sim_op *op)
{
    const Client__Report *report = op->request->report;
    Mesh__ReportsRead ask = MESH__REPORTS_READ__INIT;
    mesh_arena *arena = mesh_arena_new();
    bool found = false;
    for (bool more = true; more && !found;) {
        Mesh__Msg answer = MESH__MSG__INIT;
        store_reports_read(sim_node_find(s, leader)->store->fsm, arena, &ask, &answer);
        const Mesh__ReportPage *page = answer.body_case == MESH__MSG__BODY_REPORT_PAGE ? answer.report_page : NULL;
        for (size_t i = 0; page && i < page->n_items && !found; i++) {
            found = has_complaint(page->items[i], report->chat, report->seq, op->by->user);
        }
        more = page && page->has_more;
        ask.after = more ? page->last : ask.after;
    }
    mesh_arena_destroy(&arena);
    return found;
}

/* Returns true if the report is in the operator's list. */
static bool is_listed(sim *s, const sim_op *op)
{
    bool found = false;
    for (uint32_t shard = 0; shard < s->conf.shards && !found; shard++) {
        const char *leader = sim_leader(s, shard);
        found = leader && is_listed_at(s, leader, op);
    }
    return found;
}

void sim_check_reports(check *k)
{
    for (const sim_op *op = k->s->ops; op; op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_REPORT && op->state == OP_DONE && !op->undone &&
            !is_listed(k->s, op)) {
            sim_violation(k->s, "%s has reported %s %" PRIu64 ", but the operator's list does not include it",
                          op->by->name, op->request->report->chat, op->request->report->seq);
        }
    }
}
