/* libparley/place.h: up to where a device has its inbox, and the number of its last hello, as a text and in a file. */
#ifndef LIBPARLEY_PLACE_H
#define LIBPARLEY_PLACE_H

#include <stdbool.h>

#include "client/session.h"

#define LIBPARLEY_PLACE_SIZE 81 /* with its NUL; always as long, so that one write replaces the one before */

typedef struct libparley_place {
    client_cursor cursor;
    uint64_t attempt;
} libparley_place;

void libparley_place_print(const libparley_place *place, char out[LIBPARLEY_PLACE_SIZE]);
bool libparley_place_parse(const char *text, libparley_place *out); /* false: it is none; out is unchanged */

/* Open or make the file, and read what it has; an empty one leaves out unchanged. Returns the fd, or -1 with errno;
 * errno 0: it is no such file. */
int libparley_place_open(const char *path, libparley_place *out);
bool libparley_place_write(int fd, const libparley_place *place); /* false: errno says why */

#endif
