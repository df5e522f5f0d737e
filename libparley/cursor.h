/* Serializes a device's inbox position and its last `hello.attempt` number, as text and in the state file. */
#ifndef LIBPARLEY_CURSOR_H
#define LIBPARLEY_CURSOR_H

#include <stdbool.h>

#include "client/session.h"

/* Size of the cursor text, including its NUL. The size is fixed, so that the cursor can be overwritten in place in
 * the state file. */
#define LIBPARLEY_CURSOR_SIZE 81

typedef struct libparley_cursor {
    client_cursor cursor;
    uint64_t attempt;
} libparley_cursor;

void libparley_cursor_print(const libparley_cursor *place, char out[LIBPARLEY_CURSOR_SIZE]);
/* Returns false and leaves *out unchanged if the text is not a cursor. */
bool libparley_cursor_parse(const char *text, libparley_cursor *out);

/* Opens or creates the state file and reads its cursor into *out. An empty file leaves *out unchanged. Returns the file
 * descriptor, or -1 on an error. After an error, errno is 0 if the file is not a state file, and otherwise gives the
 * system error. */
int libparley_cursor_open(const char *path, libparley_cursor *out);
bool libparley_cursor_write(int fd, const libparley_cursor *place); /* on failure, returns false and sets errno */

#endif
