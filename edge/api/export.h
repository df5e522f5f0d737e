/* `user.export`: a paginated export of a user's state, the user's messages, and other users' entries that refer to the
 * user. edge/api/export_walk.h defines the store reads and the cursor `after`.
 *
 * The export is a series of short reads (edge/upstream/read_series.h), so it blocks no store. The edge keeps no state
 * between pages.
 *
 * Most chats are short, and most entries of a group do not involve the user. A page therefore continues across chats
 * until it reaches EDGE_EXPORT_MESSAGES or EDGE_EXPORT_BYTES, or has taken EDGE_EXPORT_MS. */
#ifndef EDGE_EXPORT_H
#define EDGE_EXPORT_H

#define EDGE_EXPORT_MS 3000
#define EDGE_EXPORT_MESSAGES 200       /* messages per page; a soft limit, which the last store response may exceed */
#define EDGE_EXPORT_BYTES (64u * 1024) /* bytes per page; also a soft limit */
#define EDGE_EXPORT_RECORDS_MAX 1000   /* protobuf elements in a page's `records`; also a soft limit */

#endif
