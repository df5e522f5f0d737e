/* Remembers for each chat which entries the application has received and which messages the user has hidden. An entry
 * of an open channel can arrive twice, from the inbox and as a live post, in either order. */
#include <stdlib.h>
#include <string.h>

#include "client/message_fields.h"
#include "client/session_priv.h"
#include "mesh/base/alloc.h"

#define HIDDEN_MAX 100 /* maximum length of ChatState.hidden */

typedef struct seq_run { /* a range of seqs, inclusive; both are 0 if it is empty */
    uint64_t first, last;
} seq_run;

typedef struct client_mark {
    seq_run inbox; /* the latest entries that arrived from the inbox */
    seq_run live;  /* the latest entries that arrived as live posts */
    uint64_t *hidden;
    size_t n_hidden;
    char chat[];
} client_mark;

static client_mark *mark_of(client_session *s, const char *chat)
{
    if (!s->marks) {
        s->marks = mesh_table_new_seeded(s->rand.state);
    }
    client_mark *mark = mesh_table_get(s->marks, mesh_table_str(chat));
    if (!mark) {
        size_t size = strlen(chat) + 1;
        mark = mesh_alloc(sizeof *mark + size);
        memcpy(mark->chat, chat, size);
        mesh_table_put(s->marks, mesh_table_str(mark->chat), mark);
    }
    return mark;
}

void client_marks_clear(client_session *s)
{
    for (client_mark *mark; s->marks && (mark = mesh_table_take(s->marks));) {
        free(mark->hidden);
        free(mark);
    }
    mesh_table_destroy(&s->marks);
}

static bool contains(seq_run run, uint64_t seq)
{
    return seq >= run.first && seq <= run.last;
}

static void extend(seq_run *run, uint64_t seq)
{
    run->first = run->last > 0 && seq == run->last + 1 ? run->first : seq;
    run->last = seq;
}

bool client_marks_take_inbox(client_session *s, const char *chat, uint64_t seq)
{
    client_mark *mark = mark_of(s, chat);
    if (seq <= mark->inbox.last) {
        return false;
    }
    extend(&mark->inbox, seq);
    return !contains(mark->live, seq);
}

bool client_marks_take_live(client_session *s, const char *chat, uint64_t seq)
{
    client_mark *mark = mark_of(s, chat);
    extend(&mark->live, seq);
    return !contains(mark->inbox, seq);
}

static bool is_listed(const uint64_t *seqs, size_t n, uint64_t seq)
{
    for (size_t i = 0; i < n; i++) {
        if (seqs[i] == seq) {
            return true;
        }
    }
    return false;
}

void client_marks_hide(client_session *s, const Client__ChatState *state)
{
    if (state->n_hidden == 0) {
        return;
    }
    client_mark *mark = mark_of(s, state->chat);
    uint64_t *old = mark->hidden;
    size_t n_old = mark->n_hidden;
    mark->n_hidden = mesh_min(state->n_hidden, HIDDEN_MAX);
    mark->hidden = mesh_alloc(mark->n_hidden * sizeof *mark->hidden);
    memcpy(mark->hidden, state->hidden, mark->n_hidden * sizeof *mark->hidden);
    for (size_t i = 0; i < mark->n_hidden && s->handler->hidden; i++) {
        if (!is_listed(old, n_old, mark->hidden[i])) {
            s->handler->hidden(s->arg, mark->chat, mark->hidden[i]);
        }
    }
    free(old);
}

void client_marks_deliver(client_session *s, const Client__Message *m)
{
    const client_mark *mark = mark_of(s, m->chat);
    Client__Message shown = *m;
    if (is_listed(mark->hidden, mark->n_hidden,
                  m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED ? m->ref_seq : m->seq)) {
        shown.deleted = true;
        client_message_fields_delete(&shown);
    }
    s->counts.messages++;
    if (s->handler->message) {
        s->handler->message(s->arg, &shown);
    }
}
