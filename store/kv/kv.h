/* store/kv/kv.h: the rows of a store: keys and values in order of the keys, with one writer.
 *
 * Writing: store_kv_write queues a batch and returns its ticket at once. Other threads write all batches that wait
 * together, with one fdatasync. Batches become durable in order, each one whole or not at all. A ticket is durable when
 * store_kv_durable has reached it.
 * The Raft log: its entries, rows with the keys \0L and a number, are on disk before all other rows, in files of their
 * own. An ack waits for store_kv_logged only.
 * Reading: reads see everything that was queued, durable or not.
 *
 * A write or sync error ends the handle, because LevelDB 1.23 acknowledges later writes and loses them. store_kv_error
 * returns the error, and nothing becomes durable any more. Corrupt rows end the handle, too; batches that were queued
 * before may then still become durable. The owner closes the handle and opens again, or exits.
 * An open refuses corrupt data and names file and offset. It only cuts off the torn end that a crash leaves.
 *
 * A copy of another replica's rows can replace the whole database: a view reads the rows there, an incoming database is
 * filled with them beside the live one here, and a switch puts the incoming one in its place (all below).
 *
 * store/kv/kv*.c implement this header on LevelDB, and nobody else uses LevelDB. tests/sim/kv_mem.c implements it on a
 * simulated disk; linking decides which one a program gets. */
#ifndef STORE_KV_H
#define STORE_KV_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"

#define STORE_KV_QUEUE_MAX (64u * 1024 * 1024)  /* queued bytes; with more, store_kv_full is true: write no more */
#define STORE_KV_HOLD_BYTES (24u * 1024 * 1024) /* rows that nobody waits for go to disk when there are so many ... */
#define STORE_KV_HOLD_MS 1000                   /* ... or after so long */

#define STORE_KV_IN_USE "is open in another process" /* stands in `why` when an open fails for that */

typedef struct store_kv store_kv;
typedef struct store_kv_iter store_kv_iter;
typedef struct store_kv_batch store_kv_batch;

typedef struct store_kv_options {
    uint64_t write_buffer; /* bytes */
    uint64_t block_cache;  /* bytes */
    int max_open_files;
} store_kv_options;

/* Open or create the database in directory path, whose parent must exist. A switch that was cut off is finished first:
 * see store_kv_switch. When data is refused, why names file and offset.
 * Errors: MESH_CORRUPT, MESH_IO, MESH_NO_SPACE. */
MESH_MUST mesh_err store_kv_open(const char *path, const store_kv_options *options, store_kv **kv_p, char *why,
                                 size_t why_size);
/* Write everything that is queued, then close. No iterator and no view may be alive (asserted). */
void store_kv_close(store_kv **kv_p);

/* Put the value of key into out, which is cleared first. Errors: MESH_NOT_FOUND, MESH_CORRUPT, MESH_IO. */
MESH_MUST mesh_err store_kv_get(store_kv *kv, mesh_slice key, mesh_buf *out);

/* An iterator over all keys that begin with prefix, ascending. It stands nowhere until the first call of first, last or
 * a seek. It sees the rows that were queued before it was made; later ones it may see or not. Destroy it within the
 * same step, because it keeps rows in memory. */
store_kv_iter *store_kv_iter_new(store_kv *kv, mesh_slice prefix);
void store_kv_iter_destroy(store_kv_iter **it_p);
void store_kv_iter_first(store_kv_iter *it);
void store_kv_iter_last(store_kv_iter *it);
void store_kv_iter_seek(store_kv_iter *it, mesh_slice key);      /* to the first key >= this one */
void store_kv_iter_seek_back(store_kv_iter *it, mesh_slice key); /* to the last key <= this one */
void store_kv_iter_next(store_kv_iter *it);
void store_kv_iter_prev(store_kv_iter *it);
bool store_kv_iter_valid(const store_kv_iter *it);
mesh_slice store_kv_iter_key(const store_kv_iter *it); /* borrowed until the iterator moves */
mesh_slice store_kv_iter_value(const store_kv_iter *it);
/* Call it after every scan: a scan also ends where rows cannot be read. Errors: MESH_CORRUPT, MESH_IO. */
MESH_MUST mesh_err store_kv_iter_status(const store_kv_iter *it);

store_kv_batch *store_kv_batch_new(void);
void store_kv_batch_destroy(store_kv_batch **batch_p);
void store_kv_batch_put(store_kv_batch *batch, mesh_slice key, mesh_slice value);
/* As store_kv_batch_put, when no row has this key. If the row is deleted soon, it never goes to disk. The danger: if
 * there was a row, it comes back then. */
void store_kv_batch_add(store_kv_batch *batch, mesh_slice key, mesh_slice value);
void store_kv_batch_delete(store_kv_batch *batch, mesh_slice key);
size_t store_kv_batch_rows(const store_kv_batch *batch);
/* Rows of this batch replace or delete texts that must leave the disk: see store_kv_purge. */
void store_kv_batch_forgets(store_kv_batch *batch);

/* Queue a batch and return its ticket: 1, 2, 3 ... The rows move into the queue; batch is then empty and can be used
 * again. sync true: somebody waits for all rows of the batch. sync false: they go to disk with the next batch that has
 * sync, or by themselves after STORE_KV_HOLD_MS or STORE_KV_HOLD_BYTES.
 *
 * Entries of the log always go to disk at once. A batch that puts some has no other rows; they follow one another, and
 * replace all entries from the first of them on. */
uint64_t store_kv_write(store_kv *kv, store_kv_batch *batch, bool sync);
/* From now on somebody waits for the batch of this ticket, as if it had been written with sync. */
void store_kv_want(store_kv *kv, uint64_t ticket);
/* Highest ticket known to be on disk through a sync, with everything before it. */
uint64_t store_kv_durable(store_kv *kv);
/* Highest ticket up to which all entries of the log are on disk. Other rows of these batches may not be there yet:
 * after a crash they must be made again of the entries. */
uint64_t store_kv_logged(store_kv *kv);

/* From now on entries can be written. Once for each database; log_begun: it was done. Entries that an earlier version
 * has left as rows stay the log's first ones. batch (puts only) is on disk on return, in the same step, and then empty.
 * Blocks. Errors: as store_kv_error. */
bool store_kv_log_begun(const store_kv *kv);
MESH_MUST mesh_err store_kv_log_begin(store_kv *kv, store_kv_batch *batch);
/* The next entry goes into a new file. When the log is cut up to that entry, all earlier files are deleted. */
void store_kv_log_next_file(store_kv *kv);

/* Block until ticket is durable. Only for Raft's term and vote, which must be on disk before anything is sent.
 * Errors: as store_kv_error. */
MESH_MUST mesh_err store_kv_wait(store_kv *kv, uint64_t ticket);
/* Many rows were deleted whose keys begin like this one, about so many bytes. When no more follow for some seconds,
 * their space goes back to the disk, without a wait for anybody. */
void store_kv_deleted(store_kv *kv, mesh_slice key, uint64_t bytes);

/* What a row replaces or deletes stays in LevelDB's files until LevelDB merges them, in a quiet store for ever. So
 * these two bring out of them what the batches marked by store_kv_batch_forgets have replaced or deleted. The marks are
 * on disk, and survive a crash. */
bool store_kv_remembers(const store_kv *kv); /* something of that may still be in a file */
/* Have the tables merged where such rows are, without a wait for anybody. Call it again every second or so, until it is
 * true: what was marked at the first call is in no file any more. It begins when the rows are on disk and no view is
 * alive, because a view keeps what it sees. within_ms: it takes no longer, if the disk can. */
bool store_kv_purge(store_kv *kv, uint64_t within_ms);

bool store_kv_full(const store_kv *kv);
/* MESH_OK, or the error that has ended this handle: MESH_IO (exit), MESH_NO_SPACE (close, wait, open again) or
 * MESH_CORRUPT. */
mesh_err store_kv_error(const store_kv *kv);
/* Readable when store_kv_durable or store_kv_error may have changed. -1: there is no fd, in the simulator. */
int store_kv_fd(store_kv *kv);
void store_kv_fd_clear(store_kv *kv);
uint64_t store_kv_free_bytes(store_kv *kv); /* on the database's disk */

typedef struct store_kv_counts {
    uint64_t rows, row_bytes, syncs, batches, queued_bytes;
} store_kv_counts;
store_kv_counts store_kv_counted(const store_kv *kv);

/* ---- the whole database as it is on disk at one moment ---- */

typedef struct store_kv_view store_kv_view;

/* A view of all rows but the log's entries, as they are now. Later writes do not change it. Blocks until what is queued
 * is on disk; after an error the view has only what was there before. It is made for long scans: it fills no cache and
 * checks every checksum. Writes go on; only LevelDB keeps the files that the view needs. */
store_kv_view *store_kv_view_new(store_kv *kv);
void store_kv_view_destroy(store_kv_view **view_p);
/* As store_kv_get, but an error does not end the handle. Errors: MESH_NOT_FOUND, MESH_CORRUPT, MESH_IO. */
MESH_MUST mesh_err store_kv_view_get(store_kv_view *view, mesh_slice key, mesh_buf *out);
/* Append the rows with keys > after, ascending, in the form of store/kv/kv_rows.h, to rows. after empty: from the first
 * key. It stops before max_bytes are exceeded, but appends at least one row, if there is one. *end_p: that was the last
 * row. Blocks while it reads the disk. On an error rows is unchanged, and the handle goes on. Errors: MESH_CORRUPT,
 * MESH_IO. */
MESH_MUST mesh_err store_kv_view_read(store_kv_view *view, mesh_slice after, size_t max_bytes, mesh_buf *rows,
                                      bool *end_p);

/* ---- a database that is filled beside the live one, in <path>/incoming ---- */

typedef struct store_kv_incoming store_kv_incoming;

/* Open the incoming database with the rows that an earlier process has put, or make an empty one. path: of the live
 * database. Errors: MESH_CONFLICT the incoming database is finished; MESH_CORRUPT, MESH_IO, MESH_NO_SPACE. */
MESH_MUST mesh_err store_kv_incoming_open(const char *path, const store_kv_options *options, store_kv_incoming **in_p,
                                          char *why, size_t why_size);
void store_kv_incoming_close(store_kv_incoming **in_p); /* its rows stay on disk */
/* Add rows in the form of store/kv/kv_rows.h. Their keys must ascend and be above all keys that are there. note
 * replaces the last note; it says how far the copy is. Rows and note are on disk together, or neither is. Errors:
 * MESH_MALFORMED the rows are not of that form: nothing changed; MESH_IO, MESH_NO_SPACE, MESH_CORRUPT: close and
 * discard it. */
MESH_MUST mesh_err store_kv_incoming_put(store_kv_incoming *in, mesh_slice rows, mesh_slice note);
mesh_slice store_kv_incoming_note(const store_kv_incoming *in);     /* empty: none; borrowed until the next put */
mesh_slice store_kv_incoming_last_key(const store_kv_incoming *in); /* of its rows; the same */
/* All rows are there: delete the note, add the rows of extra (with any keys; extra is then empty), sync, and mark the
 * database as finished. The handle is closed, on an error too. Errors: MESH_IO, MESH_NO_SPACE, MESH_CORRUPT. */
MESH_MUST mesh_err store_kv_incoming_finish(store_kv_incoming **in_p, store_kv_batch *extra);
/* Delete the incoming database, finished or not. No handle to it may be open. Errors: MESH_IO. */
MESH_MUST mesh_err store_kv_incoming_discard(const char *path);

/* Is there an unfinished incoming database, and no other? A replica that copies has one of its own. */
bool store_kv_is_half_restored(const char *path);

/* Put the finished <path>/incoming in the place of the database in path. No handle to either may be open. The directory
 * path itself stays, because it may be a mount point or a symbolic link: the files in it move, one by one.
 *   1. The incoming log files are checked as an open does. An old <path>/outgoing is deleted.
 *   2. All files of path move to <path>/outgoing, CURRENT first.
 *   3. All files of <path>/incoming move to path, CURRENT last.
 *   4. <path>/outgoing and <path>/incoming are deleted.
 * After a crash, the next store_kv_open finds one of these:
 *   - CURRENT in path, and a finished <path>/incoming: step 2 was not done. It deletes <path>/incoming, because path
 * may have got new rows since.
 *   - no CURRENT in path: the mark <path>/moving-out.log or moving-in.log says which step it must continue. When there
 * is no finished <path>/incoming, it moves the files back from <path>/outgoing.
 *   - CURRENT in path, and <path>/outgoing: it continues with step 4.
 * An unfinished <path>/incoming stays: store_kv_incoming_open continues it. What earlier versions left in <path>.old
 * and <path>.incoming is moved into path first. Errors: MESH_NOT_FOUND there is no finished <path>/incoming;
 * MESH_CORRUPT; MESH_IO. After MESH_IO the next open may have to finish the switch. */
MESH_MUST mesh_err store_kv_switch(const char *path, char *why, size_t why_size);

/* ---- a database that cannot be trusted any more ---- */

/* After MESH_CORRUPT: is a file of the database in path known that could not be read? why then names it. */
bool store_kv_unreadable(const char *path, char *why, size_t why_size);

#define STORE_QUARANTINES_MAX 3 /* databases in quarantine in path; only a person deletes them */

/* Move the database in path, unread and unchanged, to <path>/quarantine-<stamp>, and write that name into kept. What a
 * switch left in <path>/outgoing is kept too; <path>/incoming is deleted. No handle may be open. After a crash in
 * between, the next open finds path as it was.
 *
 * store_kv_is_lost is true from this call until store_kv_regained: a store that opens an empty database in that time
 * has lost its rows, and is not new. Errors: MESH_FULL STORE_QUARANTINES_MAX are there already: nothing changed;
 * MESH_IO, MESH_NO_SPACE: the next open finds path as it was. */
MESH_MUST mesh_err store_kv_quarantine(const char *path, const char *stamp, char *kept, size_t kept_size);
/* The mark is the file <path>/LOST, and <path>.lost for the version before. */
bool store_kv_is_lost(const char *path);
MESH_MUST mesh_err store_kv_regained(const char *path); /* delete the marks: the rows are back. Errors: MESH_IO */

#endif
