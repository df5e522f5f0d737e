/* Delivery verification for `parley replay`: builds the list of messages that every group member must receive and
 * checks each received message against it. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/talk/replay/replay_priv.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/text_file.h"

#define NONE ((size_t)-1)

/* ---- expected messages ---- */

void talk_replay_expect_log(talk_replay_group *g)
{
    g->expect = mesh_alloc((g->log.lines + 1) * sizeof *g->expect);
    for (size_t i = 0; i < g->log.n_entries; i++) {
        const talk_irc_entry *e = &g->log.entries[i];
        if (e->kind != TALK_IRC_RENAME) {
            talk_replay_line *l = &g->expect[g->n_expect++];
            l->person = g->user_indexes[e->user];
            l->action = e->kind == TALK_IRC_ACTION;
            snprintf(l->nick, sizeof l->nick, "%s", e->nick);
            l->body = mesh_strdup(e->text);
        }
    }
}

static char *unhex(const char *hex)
{
    size_t n = strlen(hex);
    char *out = mesh_alloc(n / 2 + 1);
    for (size_t i = 0; i + 1 < n; i += 2) {
        unsigned byte;
        if (sscanf(hex + i, "%2x", &byte) != 1 || byte == 0) {
            free(out);
            return NULL;
        }
        out[i / 2] = (char)byte;
    }
    return out;
}

/* Parses one row of the expected list: index, user, name, kind and hex-encoded body, separated by tabs. */
static bool expect_row(talk_replay *r, talk_replay_group *g, char *row)
{
    char *cell[5];
    for (size_t i = 0; i < 5; i++) {
        cell[i] = strsep(&row, "\t");
        if (!cell[i]) {
            return false;
        }
    }
    const talk_replay_person *who = mesh_table_get(r->by_id, mesh_table_str(cell[1]));
    bool action = strcmp(cell[3], "action") == 0;
    if (row || strtoull(cell[0], NULL, 10) != g->n_expect || g->n_expect >= g->log.lines || !who ||
        strlen(cell[2]) > TALK_IRC_NICK_MAX || (!action && strcmp(cell[3], "text") != 0)) {
        return false;
    }
    talk_replay_line l = { .action = action, .body = unhex(cell[4]) };
    snprintf(l.nick, sizeof l.nick, "%s", cell[2]);
    for (size_t i = 0; i < r->n_users; i++) {
        l.person = r->users[i] == who ? i : l.person;
    }
    if (!l.body) {
        return false;
    }
    g->expect[g->n_expect++] = l;
    return true;
}

mesh_err talk_replay_expect_file(talk_replay *r, talk_replay_group *g, const char *path, char *why, size_t why_size)
{
    mesh_buf text = { 0 };
    if (mesh_text_file_read(path, SIZE_MAX, &text) != MESH_OK) {
        snprintf(why, why_size, "%s: %s", path, strerror(errno));
        return MESH_IO;
    }
    mesh_buf_put(&text, "", 1);
    mesh_err err = MESH_OK;
    g->expect = mesh_alloc((g->log.lines + 1) * sizeof *g->expect);
    for (char *rest = (char *)text.data; err == MESH_OK && rest != NULL && rest[strspn(rest, "\n")] != '\0';) {
        char *row = strsep(&rest, "\n");
        if (!expect_row(r, g, row)) {
            snprintf(why, why_size, "%s: line %zu does not match this log", path, g->n_expect + 1);
            err = MESH_MALFORMED;
        }
    }
    if (err == MESH_OK && g->n_expect != g->log.lines) {
        snprintf(why, why_size, "%s has %zu lines, but the log has %zu messages", path, g->n_expect, g->log.lines);
        err = MESH_MALFORMED;
    }
    mesh_buf_fini(&text);
    return err;
}

/* ---- received messages ---- */

static bool line_same(const talk_replay *r, const talk_replay_line *l, const Client__Message *m)
{
    const char *type = l->action ? TALK_REPLAY_ACTION : "text/plain";
    bool typed = strcmp(m->content_type, type) == 0 || (!l->action && m->content_type[0] == '\0');
    return typed && strcmp(m->body, l->body) == 0 && strcmp(m->sender_name, l->nick) == 0 &&
           strcmp(m->sender, r->users[l->person]->user.id) == 0;
}

void talk_replay_check_message(talk_replay *r, const talk_replay_group *g, talk_replay_member *to,
                               const Client__Message *m)
{
    const char *dash = strrchr(m->client_msg_id, '-');
    size_t i = dash ? strtoull(dash + 1, NULL, 10) : NONE;
    if (i >= g->n_expect || !line_same(r, &g->expect[i], m)) {
        r->result.changed++;
        talk_replay_set_error(r, "%s received wrong content for line %zu: seq %llu '%.60s'", to->user->user.id, i,
                              (unsigned long long)m->seq, m->body);
        return;
    }
    if (to->seen[i / 8] & (1u << (i % 8))) {
        r->result.duplicated++;
        talk_replay_set_error(r, "%s received line %zu twice", to->user->user.id, i);
        return;
    }
    if (i < to->next || m->seq <= to->seq) {
        r->result.reordered++;
        talk_replay_set_error(r, "%s received line %zu (seq %llu) after line %zu (seq %llu)", to->user->user.id, i,
                              (unsigned long long)m->seq, to->next, (unsigned long long)to->seq);
    }
    to->seen[i / 8] = (uint8_t)(to->seen[i / 8] | 1u << (i % 8));
    to->next = mesh_max(to->next, i + 1);
    to->seq = m->seq > to->seq ? m->seq : to->seq;
    r->result.deliveries++;
}
