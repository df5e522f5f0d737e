/* Internal state of a replay. Private to replay.c and replay_check.c. */
#ifndef COMMAND_REPLAY_PRIV_H
#define COMMAND_REPLAY_PRIV_H

#include "command/talk/replay/replay.h"
#include "mesh/base/rand.h"
#include "mesh/base/table.h"

#define TALK_REPLAY_ACTION "text/x-irc-action"

typedef enum talk_replay_phase { PHASE_CONNECT, PHASE_CREATE, PHASE_PLAY, PHASE_DONE } talk_replay_phase;

typedef struct talk_replay_person {
    talk_replay *replay;
    talk_irc_user user;
    client_conn *conn;
    client_session *session;
    char name[TALK_IRC_NICK_MAX + 1]; /* current display name on the server; empty if not set yet */
    char new_name[TALK_IRC_NICK_MAX + 1];
    uint64_t profile_id; /* ID of the pending profile request; 0 if none */
    unsigned in_flight;  /* number of the user's lines that are sent but not acknowledged */
    bool ready;
} talk_replay_person;

typedef struct talk_replay_line { /* a message that every member must receive */
    size_t person;
    bool action;
    char nick[TALK_IRC_NICK_MAX + 1];
    char *body;
} talk_replay_line;

typedef struct talk_replay_member {
    talk_replay_person *user;
    uint8_t *seen; /* bitmap of received lines */
    size_t next;   /* index of the highest line received, plus 1 */
    uint64_t seq;  /* highest seq received in the chat */
} talk_replay_member;

typedef struct talk_replay_group {
    talk_irc_log log;
    size_t *user_indexes; /* user index in the log -> index into talk_replay.users */
    char name[129];
    char chat[MESH_ID_MAX + 1];
    uint64_t create_id;          /* ID of the pending create request; 0 if none */
    talk_replay_member *members; /* delivery state of each member, in the order of log.users */
    size_t next;                 /* index of the next IRC log line (message or rename) to send */
    size_t sent;                 /* number of lines acknowledged */
    uint64_t send_id;            /* ID of the pending send request; 0 if none */
    uint64_t last_seq;           /* seq of the last acknowledged line */
    size_t next_line;            /* number of messages sent; unlike `next`, it does not count renames */
    talk_replay_line *expect;
    size_t n_expect;
} talk_replay_group;

struct talk_replay {
    talk_replay_conf conf;
    talk_replay_phase phase;
    mesh_rand rand;
    talk_replay_person **users;
    size_t n_users;
    mesh_table *by_id; /* user ID -> talk_replay_person */
    talk_replay_group *groups;
    size_t n_groups;
    mesh_table *by_chat; /* chat ID -> talk_replay_group */
    mesh_ms progress_at;
    mesh_ms play_at;
    uint64_t started; /* number of lines sent; used for pacing */
    uint64_t acks;
    bool progressed; /* there was progress since the last talk_replay_turn */
    talk_replay_result result;
    char error[200];
};

/* Records an error message. Only the first one is kept. */
void talk_replay_set_error(talk_replay *r, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* These two functions build the list of messages that every member of the group must receive, from the log itself or
 * from the file at `path`. On MESH_IO or MESH_MALFORMED, `why` describes the error and its line. */
void talk_replay_expect_log(talk_replay_group *g);
mesh_err talk_replay_expect_file(talk_replay *r, talk_replay_group *g, const char *path, char *why, size_t why_size);
/* Verifies a message that arrived at a member's device and updates the result counters. */
void talk_replay_check_message(talk_replay *r, const talk_replay_group *g, talk_replay_member *to,
                               const Client__Message *m);

#endif
