/* What `parley chat` saves between runs: the inbox cursor and the attempt number of the last `hello` frame. */
#ifndef COMMAND_STATE_FILE_H
#define COMMAND_STATE_FILE_H

#include "client/session.h"

typedef struct talk_state_file {
    int fd;         /* -1 if there is no state file */
    int attempt_fd; /* file that stores `attempt` if there is no state file; otherwise -1 */
    client_cursor cursor;
    uint64_t attempt;
} talk_state_file;

/* Opens and reads the state file. Returns false after printing an error. */
bool talk_state_file_open(talk_state_file *state, const char *path);
/* Call this instead of talk_state_file_open if there is no state file. Only the attempt number is then saved, in the
 * device's lock file (identity.h). */
void talk_state_file_open_attempt(talk_state_file *state, const char *who, const char *device);
void talk_state_file_close(talk_state_file *state);

/* These two functions return false, and set errno, if the state file cannot be written. */
bool talk_state_file_set_cursor(talk_state_file *state, client_cursor cursor);
bool talk_state_file_set_attempt(talk_state_file *state, uint64_t attempt);

#endif
