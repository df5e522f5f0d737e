/* The requests of one `parley message why`, and its search for a sender's messages. */
#ifndef CMD_MESSAGE_LOOKUP_H
#define CMD_MESSAGE_LOOKUP_H

#include "command/operator/message_question.h"
#include "command/operator/user.h"
#include "mesh/wire/wire.h"

#define CMD_MESSAGE_LOOKUP_MINUTES 5 /* searched before and after the given time */
#define CMD_MESSAGE_LOOKUP_MESSAGES 20

typedef struct cmd_message_ref {
    mesh_qid chat;
    uint64_t seq;
    mesh_ms wall;
} cmd_message_ref;

typedef struct cmd_message_lookup {
    cmd_user *requests;
    const cmd_message_question *question;
    cmd_message_ref found[CMD_MESSAGE_LOOKUP_MESSAGES];
    size_t n_found, n_omitted;
    char problem[MESH_QID_MAX + 128]; /* why the result is incomplete; empty if it is complete */
    unsigned n_requests, n_timeouts;
} cmd_message_lookup;

/* Sends a query to its shard, and returns the response, allocated in arena. On failure, sets lookup->problem and
 * returns NULL. A shard without a leader fails at once, so that the other shards can still be read. */
const Mesh__DeliveryReport *cmd_message_lookup_query(cmd_message_lookup *lookup, Mesh__DeliveryQuery *query,
                                                     mesh_arena *arena);
/* Fills lookup->found with the sender's messages that are nearest to the question's time, oldest first. */
void cmd_message_lookup_search(cmd_message_lookup *lookup);

#endif
