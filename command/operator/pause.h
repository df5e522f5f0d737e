/* Describes how far the pause of a recovered shard has come (store/core/reconciler.h), for `cluster status` and
 * `doctor`. */
#ifndef CMD_PAUSE_H
#define CMD_PAUSE_H

#include <stdint.h>

#define CMD_PAUSE_TEXT_SIZE 96

typedef enum cmd_pause_state { /* of the shard that the paused one waits for */
                               CMD_PAUSE_NO_LEADER,
                               CMD_PAUSE_WAITING, /* it runs no phase, or its release reports none */
                               CMD_PAUSE_RUNNING,
} cmd_pause_state;

/* Takes the metrics of that shard's leader. The text is a phrase such as "phase 1 of 5, memberships, 37%". */
cmd_pause_state cmd_pause_describe(uint64_t phase, uint64_t percent, char text[CMD_PAUSE_TEXT_SIZE]);

#endif
