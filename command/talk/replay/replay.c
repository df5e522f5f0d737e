/* Replays IRC logs with one client per user. replay_check.c verifies every delivery.
 *
 * The phases are CONNECT (every user's device connects), CREATE (the groups are created), PLAY (the lines are sent)
 * and DONE (everything has arrived, or the replay timed out). All requests are sent from talk_replay_turn. The
 * session callbacks only record what arrives.
 *
 * A user has one display name across all groups. Before a line is sent under a different nick, a profile request
 * changes the name. That request waits until the server has acknowledged all of the user's lines in all groups. */
#include "command/talk/replay/replay.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/talk/replay/replay_priv.h"
#include "mesh/base/alloc.h"
#include "mesh/base/table.h"
#include "mesh/text/utf8.h"

#define NONE ((size_t)-1)

void talk_replay_set_error(talk_replay *r, const char *format, ...)
{
    if (!r->error[0]) {
        va_list list;
        va_start(list, format);
        vsnprintf(r->error, sizeof r->error, format, list);
        va_end(list);
    }
}

static void on_message(void *arg, const Client__Message *m)
{
    talk_replay_person *p = arg;
    talk_replay *r = p->replay;
    talk_replay_group *g = mesh_table_get(r->by_chat, mesh_table_str(m->chat));
    r->progressed = true;
    if (!g || m->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        return;
    }
    for (size_t i = 0; i < g->log.n_users; i++) {
        if (g->members[i].user == p) {
            talk_replay_check_message(r, g, &g->members[i], m);
        }
    }
}

static void on_live(void *arg, const Client__Live *live)
{
    (void)live;
    talk_replay_person *p = arg;
    p->ready = true;
    p->replay->progressed = true;
}

static void on_resync(void *arg, const Client__Resync *resync)
{
    (void)resync;
    talk_replay_person *p = arg;
    if (p->ready) {
        talk_replay_set_error(p->replay, "%s had to resync", p->user.id);
    }
}

static void on_state(void *arg, client_state state)
{
    talk_replay_person *p = arg;
    if (state == CLIENT_STOPPED) {
        talk_replay_set_error(p->replay, "%s was disconnected: %s", p->user.id, client_session_why(p->session));
        p->replay->phase = PHASE_DONE;
    }
}

/* ---- responses ---- */

static void refused(talk_replay *r, const char *what, const Client__Event *event)
{
    const Client__Error *e = event->body_case == CLIENT__EVENT__BODY_ERROR ? event->error : NULL;
    talk_replay_set_error(r, "%s was rejected: %s", what, e ? e->message : "unexpected response type");
    r->phase = PHASE_DONE;
}

static void on_line_acked(talk_replay *r, talk_replay_group *g, talk_replay_person *p, const Client__Event *event)
{
    g->send_id = 0;
    p->in_flight--;
    if (event->body_case != CLIENT__EVENT__BODY_ACK) {
        refused(r, "a line", event);
        return;
    }
    if (event->ack->seq <= g->last_seq) {
        r->result.reordered++;
        talk_replay_set_error(r, "line %zu has seq %llu, but the previous line has seq %llu", g->sent,
                              (unsigned long long)event->ack->seq, (unsigned long long)g->last_seq);
    }
    g->last_seq = event->ack->seq;
    g->sent++;
    g->next++;
    r->result.lines++;
    r->acks++;
    if (r->conf.disconnect_every && r->acks % r->conf.disconnect_every == 0) {
        client_conn_cut(r->users[mesh_rand_below(&r->rand, r->n_users)]->conn);
    }
}

static void on_answer(void *arg, uint64_t id, const Client__Event *event)
{
    talk_replay_person *p = arg;
    talk_replay *r = p->replay;
    r->progressed = true;
    if (id == p->profile_id) {
        p->profile_id = 0;
        mesh_utf8_format(p->name, sizeof p->name, "%s", p->new_name);
        if (event->body_case != CLIENT__EVENT__BODY_DONE) {
            refused(r, p->new_name, event);
        }
        return;
    }
    for (size_t i = 0; i < r->n_groups; i++) {
        talk_replay_group *g = &r->groups[i];
        /* Request IDs are unique only per session, so also compare the user. */
        if (id == g->create_id && r->users[g->user_indexes[0]] == p) {
            g->create_id = 0;
            if (event->body_case != CLIENT__EVENT__BODY_ACK) {
                refused(r, g->name, event);
                return;
            }
            snprintf(g->chat, sizeof g->chat, "%s", event->ack->chat);
            if (!mesh_table_get(r->by_chat, mesh_table_str(g->chat))) {
                mesh_table_put(r->by_chat, mesh_table_str(g->chat), g);
            }
            return;
        }
        if (id == g->send_id && g->next < g->log.n_entries &&
            r->users[g->user_indexes[g->log.entries[g->next].user]] == p) {
            on_line_acked(r, g, p, event);
            return;
        }
    }
}

static const client_handler handler = {
    .state = on_state,
    .message = on_message,
    .resync = on_resync,
    .live = on_live,
    .answer = on_answer,
};

/* ---- requests ---- */

static void create_group(talk_replay *r, talk_replay_group *g)
{
    char msg_id[MESH_ID_MAX + 1];
    snprintf(msg_id, sizeof msg_id, "r%016llx-group%zu", (unsigned long long)r->conf.seed, (size_t)(g - r->groups));
    char **others = mesh_alloc((g->log.n_users + 1) * sizeof *others);
    for (size_t i = 1; i < g->log.n_users; i++) {
        others[i - 1] = r->users[g->user_indexes[i]]->user.id;
    }
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    create.client_msg_id = msg_id;
    create.name = g->name;
    create.members = others;
    create.n_members = g->log.n_users - 1;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    mesh_err err = client_session_request(r->users[g->user_indexes[0]]->session, &request, &g->create_id);
    if (err != MESH_OK) {
        talk_replay_set_error(r, "cannot send the request: %s", mesh_err_name(err));
        r->phase = PHASE_DONE;
    }
    free(others);
}

/* Returns true if the user's display name is already `name`. Otherwise returns false, and requests the name change
 * unless one of the user's lines or an earlier name change is still unacknowledged. */
static bool named(talk_replay *r, talk_replay_person *p, const char *name)
{
    if (p->profile_id != 0) {
        return false;
    }
    if (strcmp(p->name, name) == 0) {
        return true;
    }
    if (p->in_flight > 0) {
        return false;
    }
    Client__Profile profile = CLIENT__PROFILE__INIT;
    snprintf(p->new_name, sizeof p->new_name, "%s", name);
    profile.name = p->new_name;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_PROFILE;
    request.profile = &profile;
    if (client_session_request(p->session, &request, &p->profile_id) != MESH_OK) {
        r->phase = PHASE_DONE;
    }
    return false;
}

static void send_line(talk_replay *r, talk_replay_group *g, talk_replay_person *p, const talk_irc_entry *e)
{
    char msg_id[MESH_ID_MAX + 1];
    snprintf(msg_id, sizeof msg_id, "r%016llx-%zu-%zu", (unsigned long long)r->conf.seed, (size_t)(g - r->groups),
             g->next_line);
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = g->chat;
    send.client_msg_id = msg_id;
    send.content_type = e->kind == TALK_IRC_ACTION ? (char *)TALK_REPLAY_ACTION : (char *)"";
    send.body = e->text;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    if (client_session_request(p->session, &request, &g->send_id) == MESH_OK) {
        g->next_line++;
        p->in_flight++;
        r->started++;
    } else {
        r->phase = PHASE_DONE;
    }
}

static void step_group(talk_replay *r, talk_replay_group *g, mesh_ms now)
{
    while (g->send_id == 0 && g->next < g->log.n_entries && r->phase == PHASE_PLAY) {
        const talk_irc_entry *e = &g->log.entries[g->next];
        talk_replay_person *p = r->users[g->user_indexes[e->user]];
        if (r->conf.speed > 0 && (double)(now - r->play_at) * r->conf.speed / 1000 < (double)r->started) {
            return;
        }
        if (!named(r, p, e->nick)) {
            return;
        }
        if (e->kind == TALK_IRC_RENAME) {
            g->next++;
        } else {
            send_line(r, g, p, e);
        }
    }
}

/* ---- phases ---- */

static bool all_ready(const talk_replay *r)
{
    for (size_t i = 0; i < r->n_users; i++) {
        if (!r->users[i]->ready) {
            return false;
        }
    }
    return true;
}

static bool all_made(const talk_replay *r)
{
    for (size_t i = 0; i < r->n_groups; i++) {
        if (!r->groups[i].chat[0]) {
            return false;
        }
    }
    return true;
}

static uint64_t expected_deliveries(const talk_replay *r)
{
    uint64_t n = 0;
    for (size_t i = 0; i < r->n_groups; i++) {
        n += (uint64_t)r->groups[i].n_expect * r->groups[i].log.n_users;
    }
    return n;
}

static uint64_t all_lines(const talk_replay *r)
{
    uint64_t n = 0;
    for (size_t i = 0; i < r->n_groups; i++) {
        n += r->groups[i].n_expect;
    }
    return n;
}

static void step(talk_replay *r, mesh_ms now)
{
    if (r->phase == PHASE_CONNECT && all_ready(r)) {
        r->phase = PHASE_CREATE;
        for (size_t i = 0; i < r->n_groups; i++) {
            create_group(r, &r->groups[i]);
        }
    }
    if (r->phase == PHASE_CREATE && all_made(r)) {
        r->phase = PHASE_PLAY;
        r->play_at = now;
    }
    if (r->phase == PHASE_PLAY) {
        for (size_t i = 0; i < r->n_groups; i++) {
            step_group(r, &r->groups[i], now);
        }
        if (r->result.lines == all_lines(r) && r->result.deliveries + r->result.changed >= expected_deliveries(r)) {
            r->phase = PHASE_DONE;
        }
    }
}

mesh_ms talk_replay_turn(talk_replay *r, mesh_ms now)
{
    if (r->progressed) {
        r->progressed = false;
        r->progress_at = now;
    }
    step(r, now);
    if (r->phase != PHASE_DONE && now - r->progress_at > r->conf.stall_timeout_ms) {
        talk_replay_set_error(r, "no progress for %lld s (%s)", (long long)(r->conf.stall_timeout_ms / 1000),
                              r->phase == PHASE_CONNECT  ? "connecting"
                              : r->phase == PHASE_CREATE ? "creating groups"
                                                         : "playing");
        r->phase = PHASE_DONE;
    }
    if (r->phase == PHASE_PLAY && r->conf.speed > 0) {
        double next = (double)r->started * 1000 / r->conf.speed;
        mesh_ms at = r->play_at + (mesh_ms)ceil(next);
        /* If the next line is already due, a pending request is holding it back, so check again in 5 ms. */
        return at > now ? at : now + 5;
    }
    return now + 100;
}

bool talk_replay_done(const talk_replay *r)
{
    return r->phase == PHASE_DONE;
}

const char *talk_replay_error(const talk_replay *r)
{
    return r->error;
}

talk_replay_result talk_replay_result_get(const talk_replay *r)
{
    talk_replay_result result = r->result;
    result.unsent = all_lines(r) - result.lines;
    result.missing = expected_deliveries(r) - result.deliveries;
    for (size_t i = 0; i < r->n_users; i++) {
        result.reconnects += client_session_counts(r->users[i]->session)->connects - 1;
    }
    return result;
}

/* ---- lifecycle ---- */

talk_replay *talk_replay_new(const talk_replay_conf *conf, mesh_ms now)
{
    talk_replay *r = mesh_alloc(sizeof *r);
    r->conf = *conf;
    r->rand.state = conf->seed;
    r->by_id = mesh_table_new_seeded(conf->seed);
    r->by_chat = mesh_table_new_seeded(conf->seed);
    r->progress_at = now;
    return r;
}

static talk_replay_person *add_person(talk_replay *r, const talk_irc_user *user)
{
    char *token = r->conf.token(r->conf.arg, user->id);
    if (!token) {
        return NULL;
    }
    talk_replay_person *p = mesh_alloc(sizeof *p);
    p->replay = r;
    p->user = *user;
    client_session_conf conf = { .token = token,
                                 .device = "replay",
                                 .software = "parley replay",
                                 .attempt = (uint64_t)mesh_clock_now().wall,
                                 .seed = mesh_rand_next(&r->rand) };
    p->conn = client_socket_open(r->conf.socket, &r->conf.url, NULL, &conf, &handler, p);
    p->session = client_conn_session(p->conn);
    free(token);
    r->users = mesh_realloc(r->users, (r->n_users + 1) * sizeof *r->users);
    r->users[r->n_users++] = p;
    mesh_table_put(r->by_id, mesh_table_str(p->user.id), p);
    return p;
}

static size_t person_index(talk_replay *r, const talk_irc_user *user)
{
    const talk_replay_person *p = mesh_table_get(r->by_id, mesh_table_str(user->id));
    if (!p) {
        return add_person(r, user) ? r->n_users - 1 : NONE;
    }
    size_t i = 0;
    while (r->users[i] != p) {
        i++;
    }
    return i;
}

mesh_err talk_replay_add(talk_replay *r, talk_irc_log *log, const char *name, const char *expect, char *why,
                         size_t why_size)
{
    r->groups = mesh_realloc(r->groups, (r->n_groups + 1) * sizeof *r->groups);
    talk_replay_group *g = &r->groups[r->n_groups++];
    *g = (talk_replay_group){ .log = *log };
    *log = (talk_irc_log){ 0 };
    mesh_utf8_format(g->name, sizeof g->name, "%s", name);
    g->user_indexes = mesh_alloc((g->log.n_users + 1) * sizeof *g->user_indexes);
    g->members = mesh_alloc((g->log.n_users + 1) * sizeof *g->members);
    for (size_t i = 0; i < g->log.n_users; i++) {
        g->user_indexes[i] = person_index(r, &g->log.users[i]);
        if (g->user_indexes[i] == NONE) {
            snprintf(why, why_size, "cannot create a token for %s", g->log.users[i].id);
            return MESH_MALFORMED;
        }
        g->members[i].user = r->users[g->user_indexes[i]];
        g->members[i].seen = mesh_alloc(g->log.lines / 8 + 1);
    }
    if (g->log.lines == 0) {
        snprintf(why, why_size, "the log contains no messages");
        return MESH_MALFORMED;
    }
    if (expect) {
        return talk_replay_expect_file(r, g, expect, why, why_size);
    }
    talk_replay_expect_log(g);
    return MESH_OK;
}

static void group_fini(talk_replay_group *g)
{
    for (size_t i = 0; i < g->n_expect; i++) {
        free(g->expect[i].body);
    }
    for (size_t i = 0; i < g->log.n_users; i++) {
        free(g->members[i].seen);
    }
    free(g->expect);
    free(g->members);
    free(g->user_indexes);
    talk_irc_fini(&g->log);
}

void talk_replay_destroy(talk_replay **r_p)
{
    talk_replay *r = *r_p;
    if (!r) {
        return;
    }
    for (size_t i = 0; i < r->n_groups; i++) {
        group_fini(&r->groups[i]);
    }
    for (size_t i = 0; i < r->n_users; i++) {
        client_conn_close(&r->users[i]->conn);
        free(r->users[i]);
    }
    mesh_table_destroy(&r->by_id);
    mesh_table_destroy(&r->by_chat);
    free(r->users);
    free(r->groups);
    free(r);
    *r_p = NULL;
}
