/* Filters and redacts chat entries for a user's data export. */
#include "edge/api/export_entry.h"

#include <string.h>

#include "edge/session/client_event.h"

static bool is_user(const char *qid, const char *user)
{
    return strcmp(edge_client_event_bare(qid), user) == 0;
}

/* Removes every user except `user` from `list`. `names` has the display names of those users in the same order, and
 * is filtered in the same way. Returns the new length of `list`. */
static size_t keep_user(const char *user, char **list, size_t n, char **names, size_t *n_names)
{
    size_t at = 0;
    while (at < n && !is_user(list[at], user)) {
        at++;
    }
    if (at == n) {
        *n_names = 0;
        return 0;
    }
    list[0] = list[at];
    *n_names = at < *n_names ? 1 : 0;
    if (*n_names > 0) {
        names[0] = names[at];
    }
    return 1;
}

static void strip(Mesh__Entry *entry)
{
    static char none[] = "";
    entry->body = (ProtobufCBinaryData){ 0 };
    entry->n_attachments = entry->n_reactions = entry->n_patched_keys = 0;
    entry->replies = entry->deleted_replies = 0;
    entry->last_reply_ms = 0;
    entry->client_msg_id = entry->metadata = none;
    entry->forwarded = NULL;
    entry->poll = NULL;
    entry->mention_all = false;
}

bool edge_export_entry(const char *user, Mesh__Entry *entry)
{
    size_t none = 0;
    if (is_user(entry->sender, user) || (entry->forwarded != NULL && is_user(entry->forwarded->sender, user))) {
        return true;
    }
    entry->n_users = keep_user(user, entry->users, entry->n_users, entry->user_names, &entry->n_user_names);
    entry->n_apps = keep_user(user, entry->apps, entry->n_apps, NULL, &none);
    entry->n_mentions = keep_user(user, entry->mentions, entry->n_mentions, NULL, &none);
    if (entry->quote != NULL && !is_user(entry->quote->sender, user)) {
        entry->quote = NULL;
    }
    strip(entry);
    return entry->n_users + entry->n_mentions > 0 || entry->quote != NULL;
}
