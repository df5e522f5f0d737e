/* The bounds and field checks that the validators of node messages share. */
#ifndef STORE_VALIDATE_FIELDS_H
#define STORE_VALIDATE_FIELDS_H

#include <string.h>

#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"

/* Danger: these bounds determine which log entries take effect. They are wider than the limits in
 * mesh/msg/content_check.h, because existing logs contain entries from before the store enforced those limits. */
#define NAME_MAX_BYTES 1024 /* a name of 128 code points needs at most 512 */
#define TYPE_MAX_BYTES 256
#define REF_MAX_BYTES 4096
#define ATTACHMENTS_MAX 64
#define REASON_MAX_BYTES 2000 /* 500 code points */
#define ITEMS_MAX 8192
#define CHECKED_VIEWERS_MAX 500
#define FATES_MAX 64
#define TARGET_MAX_BYTES 8192 /* total size of a push registration */

static inline bool same_tenant(const char *a, const char *b)
{
    size_t n = strcspn(a, "/") + 1;
    return strncmp(a, b, n) == 0;
}

static inline bool short_string(const char *s, size_t max)
{
    return strnlen(s, max + 1) <= max;
}

static inline bool users_of(char *const *users, size_t n, const char *like)
{
    for (size_t i = 0; i < n; i++) {
        if (!mesh_qid_valid(users[i]) || !same_tenant(like, users[i])) {
            return false;
        }
    }
    return n <= MESH_GROUP_MAX + 1;
}

/* Like users_of, but also requires ascending order without duplicates. The edge sorts member lists before it sends
 * them, and the handlers rely on that order. */
static inline bool members_of(char *const *users, size_t n, const char *like)
{
    for (size_t i = 1; i < n; i++) {
        if (strcmp(users[i - 1], users[i]) >= 0) {
            return false;
        }
    }
    return users_of(users, n, like);
}

#endif
