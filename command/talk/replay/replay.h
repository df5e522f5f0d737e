/* Replays IRC logs and verifies that every member's device receives every line exactly once, in order and unchanged.
 * Each log becomes one group with all of the log's users. A user who appears in several logs is one user. The logs run
 * concurrently. Within a log, a line is sent only after the previous one is acknowledged, so the chat's order must
 * match the file's. */
#ifndef COMMAND_REPLAY_H
#define COMMAND_REPLAY_H

#include "client/socket.h"
#include "command/talk/replay/irc.h"

typedef struct talk_replay talk_replay;

typedef struct talk_replay_conf {
    client_socket *socket; /* must outlive the replay */
    client_url url;
    /* Returns a token for the user, which the replay frees. Returning NULL aborts the replay. */
    char *(*token)(void *arg, const char *user);
    void *arg;
    uint64_t seed; /* seed for message IDs; the same seed produces the same requests */
    double speed;  /* lines per second over all logs; 0 for as fast as they are acknowledged */
    /* After every disconnect_every acks, a random device's connection is dropped. 0 disables this. */
    unsigned disconnect_every;
    mesh_ms stall_timeout_ms; /* timeout without progress, after which undelivered lines count as missing */
} talk_replay_conf;

typedef struct talk_replay_result {
    uint64_t lines;      /* lines acknowledged */
    uint64_t unsent;     /* lines never acknowledged */
    uint64_t deliveries; /* correct deliveries */
    uint64_t missing;
    uint64_t duplicated;
    uint64_t reordered;
    uint64_t changed; /* deliveries with a wrong body, sender, name or kind; also counted as missing */
    uint64_t reconnects;
} talk_replay_result;

/* Creates a replay. Its clients start connecting as logs are added. */
talk_replay *talk_replay_new(const talk_replay_conf *conf, mesh_ms now);
void talk_replay_destroy(talk_replay **replay_p);
/* Adds a log to be replayed in a group called `name`, and takes ownership of the log. Call it before the first
 * talk_replay_turn. `expect` is the path of a file of expected deliveries, written by scripts/irc-list.mjs. If `expect`
 * is NULL, the expected deliveries are derived from the log. Returns MESH_IO if the file cannot be read. Returns
 * MESH_MALFORMED, with the line in `why`, if the file is invalid or does not match the log. */
mesh_err talk_replay_add(talk_replay *replay, talk_irc_log *log, const char *name, const char *expect, char *why,
                         size_t why_size);
/* Advances the replay and returns the deadline for the next call. */
mesh_ms talk_replay_turn(talk_replay *replay, mesh_ms now);
bool talk_replay_done(const talk_replay *replay);
talk_replay_result talk_replay_result_get(const talk_replay *replay);
const char *talk_replay_error(const talk_replay *replay); /* the first error, or "" */

#endif
