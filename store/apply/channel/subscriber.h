/* The subscribers of a channel (docs/internals/channels.md).
 *
 * Each subscriber has one row in table 'S'. The table is never loaded whole. A user is either a current member of the
 * chat (the staff) or a subscriber, never both. store/apply/channel/roster.h adds and removes subscribers.
 *
 * If a row is unreadable, these functions set fsm->error and behave as if the row did not exist.
 *
 * A lookup tries the current members, then the subscribers, and finally the former members. If a former subscriber was
 * once a member, the entries from that membership stay readable. */
#ifndef STORE_SUBSCRIBER_H
#define STORE_SUBSCRIBER_H

#include "store/apply/model/fsm_state.h"

/* Returns the user's row, allocated in arena. Returns NULL if the user is not a subscriber. */
Store__SubscriberRow *store_subscriber_get(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user);
void store_subscriber_save(store_fsm *fsm, const store_chat *chat, const char *user, const Store__SubscriberRow *row);

/* Looks a user up in any kind of chat: first as a current member, then as a subscriber, then as a former member.
 * Returns NULL if the user is none of these, or if only an erased user of that ID was a member.
 *
 * A subscriber has no member record, so the result is a temporary record in arena that has `subscriber` set. The record
 * describes a member who has been in the chat since its first entry. It must not be saved with
 * store_chat_save_member. */
store_member *store_subscriber_lookup(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user);

/* Returns a member record for a user who is about to subscribe. Subscribers have no stored member record, so this one
 * exists only in arena. */
store_member *store_subscriber_newcomer(mesh_arena *arena, const char *user);

/* Returns the member record that determines the requester's permissions. An API key with admin access gets a temporary
 * record that presents it as an owner of the chat. For any other requester, this is the same as
 * store_subscriber_lookup. */
store_member *store_subscriber_lookup_requester(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                                const char *user);

/* Like store_subscriber_lookup_requester, for requests that only read. If anyone may read the channel, a user who is
 * not in it gets a temporary record with ROLE_NONE, unless the user is banned or a guest. Danger: the result depends
 * on fsm->read_ms, so log entry handlers must not call this function. */
store_member *store_subscriber_lookup_reader(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                             const char *user);
/* The same at a given time. A log entry handler passes fsm->stamp. */
store_member *store_subscriber_lookup_reader_at(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                                const char *user, uint64_t now_ms);

/* Lists at most `limit` subscribers whose IDs sort after `after`, in ascending order, and returns their number. The IDs
 * are allocated in arena. The list omits subscribers that the current log entry has added. */
size_t store_subscriber_list(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *after, char **users,
                             size_t limit);

/* Call after appending a message. If its sender is a subscriber, records the sender's name and the time, and marks the
 * channel as read unless the message is thread-only. */
void store_subscriber_on_post(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Returns the user's member record if the user may read the chat's last entry, and otherwise NULL. Use it for a deleted
 * chat, in which the other lookups find no user. Deleting a chat removes its members, but they may still read the last
 * entry, which announces the deletion. */
store_member *store_subscriber_lookup_last(const store_chat *chat, const char *user);

#endif
