/* All version numbers. They determine which other releases this one is compatible with. proto/README.md, "Versions",
 * explains when to raise each. */
#ifndef MESH_VERSION_H
#define MESH_VERSION_H

#define MESH_VERSION "2.0.0"                   /* this release; informational only */
#define MESH_PREVIOUS_VERSION "2.0.0"          /* the only other release that a cluster can contain */
#define MESH_USER_AGENT "parley/" MESH_VERSION /* sent with every outgoing HTTP request */

/* ---- between nodes ---- */
#define LINK_VERSION 1       /* highest node protocol version that this release supports */
#define LINK_VERSION_MIN 1   /* lowest supported version: that of the previous release */
#define MESH_FRAME_VERSION 1 /* first byte of every frame, including log entries */

/* ---- on disk ---- */
/* Format of keys, rows and files. Format 3 keeps the Raft log in separate files. Format 2 kept it among the rows, and
 * is migrated on the first start. Format 1 had no slot in its keys and cannot be read. */
#define STORE_FORMAT 3
#define STORE_FORMAT_MIN 2 /* oldest format that this release can open */
/* Feature level of this release, which determines the kinds of Raft log entries that it can apply. A new installation
 * starts at this level. An upgraded one reaches it with `parley cluster finalize` (store/leader/leases.h). */
#define STORE_GROUP_LEVEL 17
/* Lowest level at which a cluster can run: that of the previous release. Links reject nodes below it, a leader raises
 * older data to it, and an edge ignores a ring below it. The levels up to this one therefore matter only for stored log
 * entries and backups (docs/internals/source-layout.md, "Old levels"). */
#define STORE_GROUP_LEVEL_MIN 16
#define STORE_GROUP_LEVEL_ATTACH_ONCE 2 /* adds attach_once entries */
/* Writes fewer rows. A user who has never connected is stored only as a placeholder, and several inboxes share one copy
 * of a long entry. */
#define STORE_GROUP_LEVEL_SPARSE 3
#define STORE_GROUP_LEVEL_CONVERSATION 4 /* adds state feeds, receipts and message changes */
/* Exempts the users of API keys from the chat limit. Receipts also show whether the user has accepted a chat that a
 * stranger started. */
#define STORE_GROUP_LEVEL_APPS 5
/* Inbox rows refer to a message instead of containing it. Also allows longer IDs and raises some content limits. */
#define STORE_GROUP_LEVEL_REFERENCES 6
/* Adds channels. Also corrects details in existing features, such as unread counts and mentions of erased users. */
#define STORE_GROUP_LEVEL_CHANNELS 7
#define STORE_GROUP_LEVEL_OPERATIONS 8 /* adds online slot moves, stored unread totals and inbox caps */
#define STORE_GROUP_LEVEL_EARLY_TRIM 9 /* deletes acknowledged inbox rows sooner */
#define STORE_GROUP_LEVEL_V1 10        /* the features and fixes between 0.1.0 and 1.0 that change rows */
#define STORE_GROUP_LEVEL_V1_1 11      /* the same between 1.0 and 1.1 */
#define STORE_GROUP_LEVEL_V1_2 12      /* the same between 1.1 and 1.2 */
#define STORE_GROUP_LEVEL_V1_3 13      /* the same between 1.2 and 1.3 */
#define STORE_GROUP_LEVEL_V1_4 14      /* the same between 1.3 and 1.4 */
#define STORE_GROUP_LEVEL_V1_5 15      /* the same between 1.4 and 1.5 */
#define STORE_GROUP_LEVEL_V2 16        /* the same between 1.5 and 2.0 */
#define STORE_GROUP_LEVEL_V2_1 17      /* the same between 2.0 and 2.1 */
#define STORE_CONF_FORMAT 1            /* encoding of the Raft configuration in the log */
#define STORE_FETCH_VERSION 1          /* format of the record that tracks the progress of a snapshot download */
#define STORE_BACKUP_FORMAT 1          /* backup manifest */

#endif
