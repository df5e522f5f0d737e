/* The saved state of `parley chat`. See state_file.h. */
#include "command/talk/chat/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/talk/chat/identity.h"

/* Size in bytes of the state file. It holds the inbox cursor (`era` and `inbox_seq`) and the attempt number of the
 * last `hello` frame. The file is updated in a single write. */
#define STATE_SIZE 59
#define ATTEMPT_MAX ((1ull << 53) - 1)

void talk_state_file_open_attempt(talk_state_file *state, const char *who, const char *device)
{
    uint64_t attempt;
    state->attempt_fd = talk_identity_open(who, device);
    if (state->attempt_fd >= 0 && pread(state->attempt_fd, &attempt, sizeof attempt, 0) == sizeof attempt &&
        attempt < ATTEMPT_MAX) {
        state->attempt = attempt;
    }
}

/* Accepts a file without an attempt number, because older versions did not write one. An `era` of 0 in the file means
 * that no inbox cursor has been saved yet. */
bool talk_state_file_open(talk_state_file *state, const char *path)
{
    char line[STATE_SIZE + 1] = "";
    unsigned long long era, seq;
    unsigned long long attempt = 0;
    state->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    ssize_t n = state->fd < 0 ? -1 : pread(state->fd, line, STATE_SIZE, 0);
    if (n < 0) {
        cmd_args_fail("%s: %s", path, strerror(errno));
        return false;
    }
    if (n > 0 && (sscanf(line, "%16llx %20llu %20llu\n", &era, &seq, &attempt) < 2 || attempt >= ATTEMPT_MAX)) {
        cmd_args_fail("%s is not a valid state file", path);
        return false;
    }
    if (n > 0) {
        state->cursor = (client_cursor){ .known = era != 0, .era = era, .inbox_seq = seq };
        state->attempt = attempt;
    }
    return true;
}

void talk_state_file_close(talk_state_file *state)
{
    if (state->attempt_fd >= 0) {
        close(state->attempt_fd);
    }
    if (state->fd >= 0) {
        close(state->fd);
    }
}

static bool save(const talk_state_file *state)
{
    char line[STATE_SIZE + 1];
    if (state->fd < 0) {
        return true;
    }
    snprintf(line, sizeof line, "%016llx %020llu %020llu\n", (unsigned long long)state->cursor.era,
             (unsigned long long)state->cursor.inbox_seq, (unsigned long long)state->attempt);
    return pwrite(state->fd, line, STATE_SIZE, 0) == STATE_SIZE;
}

bool talk_state_file_set_cursor(talk_state_file *state, client_cursor cursor)
{
    state->cursor = cursor;
    return save(state);
}

bool talk_state_file_set_attempt(talk_state_file *state, uint64_t attempt)
{
    state->attempt = attempt;
    if (state->attempt_fd >= 0 && pwrite(state->attempt_fd, &attempt, sizeof attempt, 0) < 0) {
        close(state->attempt_fd); /* Stop saving the attempt number. The next start will derive it from the clock. */
        state->attempt_fd = -1;
    }
    return save(state);
}
