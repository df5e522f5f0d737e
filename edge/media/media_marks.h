/* The queue of references to files that must be recorded (marked) before their messages are sent. Does no I/O.
 *
 * Requests that need the same mark share one write, because some buckets accept only one write per second to a name.
 * They share it only until it ends. A later request writes the mark again, since a sweep may have deleted it.
 *
 * Each mark is charged to three accounts: its user, the user's group, and the edge. A group is the users that one API
 * key acts for, or the users of one tenant who have their own tokens. A mark takes a write slot in each account in that
 * order, so a slow user or group can occupy only its own share of the next account's slots. */
#ifndef EDGE_MEDIA_MARKS_H
#define EDGE_MEDIA_MARKS_H

#include "edge/media/media_retention.h"
#include "mesh/base/buf.h"

/* References that wait for their marks. A user's share holds two `chat.import` requests of the maximum size. */
#define EDGE_MEDIA_MARKS_USER_MAX 4096
#define EDGE_MEDIA_MARKS_GROUP_MAX 16384
#define EDGE_MEDIA_MARKS_MAX 32768
/* Concurrent writes. */
#define EDGE_MEDIA_MARKS_USER_WRITES 16
#define EDGE_MEDIA_MARKS_GROUP_WRITES 128
#define EDGE_MEDIA_MARKS_WRITES 256

typedef struct edge_media_marks edge_media_marks;

edge_media_marks *edge_media_marks_new(const mesh_hash_key *key); /* key is as in mesh_table_new */
void edge_media_marks_destroy(edge_media_marks **marks_p);

/* Makes the request `corr` wait for the mark of `use`. `user` makes the request. `key_user` is the API key's own user,
 * or NULL for a user token. Both have the tenant prefix. Returns false if an account is full. */
bool edge_media_marks_add(edge_media_marks *marks, const edge_media_use *use, uint64_t corr, const char *user,
                          const char *key_user);

bool edge_media_marks_has_next(const edge_media_marks *marks); /* whether a mark has its write slots */
/* Starts the write of the next mark, and sets *use. Returns false if there is none. Drops the marks for which
 * `is_waiting` denies every request. */
typedef bool edge_media_marks_is_waiting(const void *arg, uint64_t corr);
bool edge_media_marks_next(edge_media_marks *marks, edge_media_marks_is_waiting *is_waiting, const void *arg,
                           edge_media_use *use);
/* Ends the write of a mark. Returns an array of uint64_t, which the caller owns: the `corr` of each call of
 * edge_media_marks_add for it. The array is empty if that mark is not being written. */
mesh_buf edge_media_marks_finish(edge_media_marks *marks, const edge_media_use *use);

#endif
