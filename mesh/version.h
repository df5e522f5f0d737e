/* mesh/version.h: all version numbers. They decide which other releases this one works with. When to raise which:
 * proto/README.md, "Versions". */
#ifndef MESH_VERSION_H
#define MESH_VERSION_H

#define MESH_VERSION "0.1.0" /* this release; nothing depends on it */

/* ---- between nodes ---- */
#define LINK_VERSION 1       /* the highest version of node links that this release speaks */
#define LINK_VERSION_MIN 1   /* the lowest one: what the release before speaks */
#define MESH_FRAME_VERSION 1 /* the first byte of a frame; a log entry is a frame, too */

/* ---- on disk ---- */
/* Keys, rows and files. Format 3 has the Raft log in files of its own. Format 2 had it among the rows; the first start
 * moves it. Format 1 had no slot in its keys and cannot be read. */
#define STORE_FORMAT 3
#define STORE_FORMAT_MIN 2 /* the lowest one that this release opens */
/* The kinds of log entries that this release can apply. A leader writes a kind only when store_group_level, the lowest
 * level of its voters, is high enough. */
#define STORE_GROUP_LEVEL 5
#define STORE_GROUP_LEVEL_ATTACH_ONCE 2 /* the level that an attach_once entry needs */
#define STORE_GROUP_LEVEL_SPARSE                                                                                       \
    3 /* from here on fewer rows: store/apply/model/placeholder_user.h, STORE_COPY_USERS                               \
       */
#define STORE_GROUP_LEVEL_CONVERSATION 4 /* from here on state feeds, marks, and changes of messages */
#define STORE_GROUP_LEVEL_APPS 5 /* from here on users of API keys have any number of chats, and marks say more */
#define STORE_CONF_FORMAT 1      /* a group's configuration in the log */
#define STORE_FETCH_VERSION 1    /* the note that a replica keeps while it copies another one's rows */
#define STORE_BACKUP_FORMAT 1    /* the manifest of a backup */

#endif
