/* libparley/cursor.h: up to where a device has its inbox, and the number of its last hello, as a text and in a file. */
#ifndef LIBPARLEY_CURSOR_H
#define LIBPARLEY_CURSOR_H

#include <stdbool.h>

#include "client/session.h"

#define LIBPARLEY_CURSOR_SIZE 81 /* with its NUL; always as long, so that one write replaces the one before */

typedef struct libparley_cursor {
    client_cursor cursor;
    uint64_t attempt;
} libparley_cursor;

void libparley_cursor_print(const libparley_cursor *place, char out[LIBPARLEY_CURSOR_SIZE]);
bool libparley_cursor_parse(const char *text, libparley_cursor *out); /* false: it is none; out is unchanged */

/* Open or make the file, and read what it has; an empty one leaves out unchanged. Returns the fd, or -1 with errno;
 * errno 0: it is no such file. */
int libparley_cursor_open(const char *path, libparley_cursor *out);
bool libparley_cursor_write(int fd, const libparley_cursor *place); /* false: errno says why */

#endif
