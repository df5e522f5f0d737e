/* Lists the erasures, deletions, bans, suspensions and revocations that a restore to an earlier time undoes, as
 * requests of the backend API. The restore applies the rest of each shard's log to a scratch copy, and passes every
 * message here. */
#ifndef CMD_UNDONE_H
#define CMD_UNDONE_H

#include <stdio.h>

#include "store/apply/model/fsm_state.h"

#define CMD_UNDONE_FILE "undone.jsonl"

typedef struct cmd_undone {
    store_fsm *restored; /* the shard at the time of the restore; only for reading */
    store_fsm *later;    /* the shard that is applying the message; later->stamp is the message's time */
    FILE *out;
} cmd_undone;

/* A store_fsm_on_response whose argument is a cmd_undone. Writes at most a few lines of JSON, each of which starts with
 * {"at":"TIME", in the format of cmd_point_in_time_format, so that the lines of all shards can be sorted as text. */
void cmd_undone_note(void *undone, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif
