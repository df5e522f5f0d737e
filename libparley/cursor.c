/* The text format of the cursor: era, inbox_seq, state_seq and the last `hello.attempt` number, in fixed-width
 * fields. */
#include "libparley/cursor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ATTEMPT_MAX ((1ull << 53) - 1) /* largest `hello.attempt` that the server accepts */

void libparley_cursor_print(const libparley_cursor *place, char out[LIBPARLEY_CURSOR_SIZE])
{
    const client_cursor *c = &place->cursor;
    snprintf(out, LIBPARLEY_CURSOR_SIZE, "%016llx %020llu %020llu %020llu\n", c->known ? (unsigned long long)c->era : 0,
             (unsigned long long)c->inbox_seq, (unsigned long long)c->state_seq, (unsigned long long)place->attempt);
}

bool libparley_cursor_parse(const char *text, libparley_cursor *out)
{
    unsigned long long era, inbox, state, attempt;
    if (sscanf(text, "%16llx %20llu %20llu %20llu", &era, &inbox, &state, &attempt) != 4 || attempt >= ATTEMPT_MAX) {
        return false;
    }
    out->cursor = (client_cursor){ .known = era != 0, .era = era, .inbox_seq = inbox, .state_seq = state };
    out->attempt = attempt;
    return true;
}

int libparley_cursor_open(const char *path, libparley_cursor *out)
{
    char text[LIBPARLEY_CURSOR_SIZE] = "";
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    ssize_t n = fd < 0 ? -1 : pread(fd, text, sizeof text - 1, 0);
    int error = n < 0 ? errno : 0;
    if (fd >= 0 && (n < 0 || (n > 0 && !libparley_cursor_parse(text, out)))) {
        close(fd);
        fd = -1;
    }
    errno = error;
    return fd;
}

bool libparley_cursor_write(int fd, const libparley_cursor *place)
{
    char text[LIBPARLEY_CURSOR_SIZE];
    libparley_cursor_print(place, text);
    ssize_t n = pwrite(fd, text, strlen(text), 0);
    if (n >= 0 && (size_t)n < strlen(text)) {
        errno = ENOSPC;
        return false;
    }
    return n >= 0;
}
