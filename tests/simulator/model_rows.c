/* Searches every row of every store for texts that were deleted, replaced or rejected. No table is exempt. The Raft log
 * is purged later, which sim_check_logs verifies. */
#include "tests/simulator/model.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/version.h"
#include "store/apply/chat/messages/cleaned_reactions.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/common/entry.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

#define TAG_MAX 16 /* maximum length of the tag that identifies a test message, such as "[text 123]" */

static bool is_current(const model *m, const char *tag, size_t size)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        for (uint64_t seq = 1; seq <= m->chats[i].head; seq++) {
            const model_entry *e = &m->chats[i].entries[seq];
            if (e->text && !e->deleted_seq && strncmp(e->text, tag, size) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Reports a violation if the row still contains the old text of a deleted or edited message. Texts are recognized by
 * their tag, such as "[text 123]". Returns the number of tags in the row. */
static size_t check_row(const model *m, const char *store, char table, mesh_slice value, const char *when)
{
    const char *at = (const char *)value.data, *end = at + value.size;
    size_t texts = 0;
    while ((at = memmem(at, (size_t)(end - at), MODEL_TAG, strlen(MODEL_TAG))) != NULL) {
        const char *close = memchr(at, ']', end - at < TAG_MAX ? (size_t)(end - at) : TAG_MAX);
        if (close && !is_current(m, at, (size_t)(close + 1 - at))) {
            sim_violation(m->s, "model: %s still has the old text %.*s in table %c %s", store, (int)(close + 1 - at),
                          at, table, when);
        }
        texts++;
        at++;
    }
    return texts;
}

void sim_model_check_rows(const model *m, const char *when)
{
    size_t texts = 0;
    for (size_t i = 0; i < m->s->n_nodes; i++) {
        const sim_node *node = &m->s->nodes[i];
        if (!node->store) {
            continue;
        }
        store_kv_iter *it = store_kv_iter_new(node->store->fsm->kv, (mesh_slice){ NULL, 0 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            char table = (char)store_kv_iter_key(it).data[0];
            mesh_slice value = store_kv_iter_value(it);
            texts += table != '\0' && value.size > 0 ? check_row(m, node->name, table, value, when) : 0;
        }
        store_kv_iter_destroy(&it);
    }
    if (texts == 0 && is_current(m, MODEL_TAG, strlen(MODEL_TAG))) {
        sim_violation(m->s, "model: the scan found no text at all, so it cannot read the rows");
    }
}

static void check_reactions(const model *m, store_fsm *fsm, const store_chat *chat, const model_entry *e, uint64_t seq,
                            const char *when)
{
    for (size_t user = 0; user < m->n_users; user++) {
        char qid[96], **list;
        size_t due = 0;
        for (size_t r = 0; r < MODEL_REACTIONS; r++) {
            due += (e->reacted[r] & MODEL_BIT(user)) != 0;
        }
        snprintf(qid, sizeof qid, "default/%s", m->connected[user]->user);
        if (store_reactions_list_own(fsm, chat, seq, qid, UINT64_MAX, &list) != due) {
            sim_violation(m->s, "model: %s has the wrong reactions to %s %" PRIu64 " %s", qid, chat->id, seq, when);
        }
    }
}

void sim_model_check_remains(const model *m, const char *when)
{
    for (const model_chat *chat = m->chats; chat < m->chats + m->n_chats; chat++) {
        char qid[128];
        snprintf(qid, sizeof qid, "default/%s", chat->id);
        store_fsm *fsm = sim_store_at(m->s, sim_leader(m->s, sim_shard(m->s, qid)))->fsm;
        store_chat *stored;
        const bool has_chat = store_chats_get(fsm->chats, qid, &stored) == MESH_OK;
        for (uint64_t seq = 1; seq <= chat->head; seq++) {
            Mesh__Entry *row;
            if (!chat->entries[seq].text || chat->entries[seq].deleted_seq) {
                continue;
            }
            if (!has_chat || store_entry_read_row(fsm, fsm->arena, qid, seq, STORE_ON_COLD_SKIP, &row) != MESH_OK ||
                row->deleted) {
                sim_violation(m->s, "model: %s %" PRIu64 " is gone %s", chat->id, seq, when);
            } else {
                check_reactions(m, fsm, stored, &chat->entries[seq], seq, when);
            }
        }
    }
}

void sim_model_check_cleaned(const model *m, const char *banned)
{
    for (const model_chat *chat = m->chats; chat < m->chats + m->n_chats; chat++) {
        char qid[128];
        snprintf(qid, sizeof qid, "default/%s", chat->id);
        store_fsm *fsm = sim_store_at(m->s, sim_leader(m->s, sim_shard(m->s, qid)))->fsm;
        for (uint64_t seq = 1; seq <= chat->head; seq++) {
            Mesh__Entry *row;
            if (store_entry_read_row(fsm, fsm->arena, qid, seq, STORE_ON_COLD_SKIP, &row) != MESH_OK ||
                row->kind != MESH__ENTRY_KIND__ENTRY_REACTED || chat->entries[row->ref_seq].poll.options) {
                continue;
            }
            const bool is_due = fsm->level >= STORE_GROUP_LEVEL_V2 && strcmp(row->sender, banned) == 0;
            if (store_cleaned_reactions_is_hidden(fsm, fsm->arena, row) != is_due) {
                sim_violation(m->s, "model: history %s the reaction %s %" PRIu64 " after a ban",
                              is_due ? "shows" : "hides", chat->id, seq);
            }
        }
    }
}
