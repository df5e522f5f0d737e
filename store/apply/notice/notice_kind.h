/* The kinds of notices (store/apply/notice/notice.h). A Mesh__Marks does not store its kind: that follows from the
 * fields that are set. store/apply/notice_types.c has the validator, handler, predictor and priority of each kind. */
#ifndef STORE_NOTICE_KIND_H
#define STORE_NOTICE_KIND_H

#include "mesh.pb-c.h"

/* Danger: a notice has the first kind that it matches, so this order affects how log entries are applied. Put a new
 * kind before STORE_NOTICE_CHAT_UPDATE, which matches every notice with `user`. */
typedef enum store_notice_kind {
    STORE_NOTICE_CHANNEL,        /* to a subscriber: news of a channel; may include a STORE_NOTICE_THREAD */
    STORE_NOTICE_THREAD,         /* to a user: the state of a followed thread */
    STORE_NOTICE_DELETION_STEP,  /* from a deleted chat to itself: deletes more rows */
    STORE_NOTICE_KEYRING_STEP,   /* from a user to itself: deletes more encryption keys */
    STORE_NOTICE_CHARGE,         /* to a user: the work that the user has caused in a chat */
    STORE_NOTICE_RESTRICTION,    /* to a user: a mute or ban in a chat has changed */
    STORE_NOTICE_FORWARD,        /* to a user: a chat has stored a forward of the user's message */
    STORE_NOTICE_SUCCESSION,     /* from a chat to itself: replaces its owner */
    STORE_NOTICE_FORMER_STEP,    /* from a chat to itself: notifies more former members */
    STORE_NOTICE_CONVERSION,     /* to a former member: the group has become a channel */
    STORE_NOTICE_AUTHORED,       /* to a user: a chat has imported a message of the user */
    STORE_NOTICE_THREAD_REQUEST, /* to a chat: checks, reads or unfollows a thread */
    STORE_NOTICE_UNDELIVERED,    /* to the recipient of an overdue message, or back to its chat */
    STORE_NOTICE_RESUME,         /* to a channel: the subscriber needs another notice */
    STORE_NOTICE_PUSH_CLAIM,     /* to a push token or its previous owner: the token has changed hands */
    STORE_NOTICE_PEERS,          /* to a user: the members of a small group */
    STORE_NOTICE_BAN_CLEANUP,    /* to a banned user: continues with the next chat */
    STORE_NOTICE_ERASE_CHAT,     /* to a chat: deletes the content of an erased or banned user */
    STORE_NOTICE_ERASE_REPORT,   /* to an erased user: a chat has finished or postponed its part */
    STORE_NOTICE_ERASE_STEP,     /* from an erased user to itself: erases more rows */
    STORE_NOTICE_HANDOVER,       /* to a chat: separates an erased user from the ID's next owner */
    STORE_NOTICE_HANDED_OVER,    /* to an erased user: a chat has done that */
    STORE_NOTICE_RECOUNT,        /* to a chat: asks for the number of deleted unread messages */
    STORE_NOTICE_CHAT_UPDATE,    /* to a chat: any combination of a member's receipts, name, block and flags */
    STORE_NOTICE_BLOCK,          /* to a user: another user has blocked or unblocked this one */
    STORE_NOTICE_SWEEP,          /* from a user to itself: continues a scan of the user's chats */
    STORE_NOTICE_LEFT,           /* to a user: the user has left a direct chat */
    STORE_NOTICE_LOST_MARKS,     /* to a recovered user: the chat's `hide`, or its `request` rounded up to even */
    STORE_NOTICE_ACCEPTED,       /* to a subscriber: the user's post has accepted a message request */
    STORE_NOTICE_USER_UPDATE,    /* to a user: any combination of positions and counts in one chat */
    STORE_NOTICE_KINDS
} store_notice_kind;

/* Works on any notice, even an invalid one. */
store_notice_kind store_notice_kind_of(const Mesh__Marks *marks);

#endif
