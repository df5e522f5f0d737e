/* Raft's persistent state as rows in the kv, and in-memory metadata about the log.
 *
 *   key              value
 *   \0H              Store__HardRow: term, vote, Raft ID, cluster, format
 *   \0L u64be index  u64be term, u8 type, payload (not protobuf, to avoid encoding payloads twice)
 *   \0S              Store__SnapRow: an index up to which all entries are applied, with its term and configuration
 *   \0I              empty; exists while the applied index may exceed the last log index after a snapshot install
 *   \0C              Store__ConfirmedRow: see store/consensus/consensus_confirmed.c
 *
 * The in-memory metadata ("notes") records where each term starts and which entries are configurations (with their
 * payloads). It also records the log's size at regular intervals, so that compaction can keep a given number of bytes.
 *
 * This module does not depend on libraft. It is private to store/consensus/, except that salvage and backup also use
 * it. */
#ifndef STORE_CONSENSUS_LOG_H
#define STORE_CONSENSUS_LOG_H

#include "store/kv/kv.h"

#define STORE_LOG_TRAIL (64u * 1024 * 1024) /* bytes of log retained for lagging replicas */
/* The log records its total size at regular positions, called marks. This is the number of marks per STORE_LOG_TRAIL
 * bytes of entries. Compaction uses the marks to choose where to cut the log. */
#define STORE_LOG_MARKS 64

typedef struct consensus_hard {
    uint64_t term, voted_for, raft_id;
} consensus_hard;

typedef struct consensus_snapshot {
    uint64_t index, term, conf_index; /* index is 0 if there is no snapshot */
    mesh_buf conf;
} consensus_snapshot;

typedef struct consensus_entry {
    uint64_t term;
    uint8_t type;
    mesh_slice payload;
} consensus_entry;

/* In-memory metadata about one log entry. consensus_log, below, keeps three lists of these notes. */
typedef struct consensus_note {
    uint64_t index;
    /* In the lists `terms` and `changes`: the entry's term. In `marks`: the value of consensus_log.bytes before the
     * entry. */
    uint64_t value;
    mesh_buf bytes; /* used in `changes`: the encoded configuration */
} consensus_note;

typedef struct consensus_notes {
    consensus_note *items;
    size_t n, cap;
} consensus_notes;

typedef struct consensus_log {
    uint64_t first, last; /* indexes; the log is empty when last = first - 1 */
    uint64_t bytes;       /* running total of entry sizes since consensus_log_init; deletions do not lower it */
    uint64_t trail;       /* bytes of log retained for lagging replicas */
    /* `terms` has a note for the first entry of each term.
     * `changes` has a note for each configuration entry.
     * `marks` samples `bytes` at regular intervals, so that compaction can convert a size to a log index. */
    consensus_notes terms, changes, marks;
} consensus_log;

typedef struct consensus_cut {
    uint64_t first;          /* first index after the compaction */
    uint64_t entries, bytes; /* number and size of the entries that the compaction deletes */
} consensus_cut;

void consensus_log_init(consensus_log *log, uint64_t trail);
void consensus_log_fini(consensus_log *log); /* leaves the log empty and reusable */

/* Reads the hard state. The caller frees *cluster_p. Errors: MESH_NOT_FOUND if the row does not exist; MESH_CORRUPT;
 * MESH_UNSUPPORTED for another format. */
mesh_err consensus_hard_get(store_kv *kv, consensus_hard *hard, char **cluster_p, char *why, size_t why_size);
void consensus_hard_put(store_kv_batch *batch, const consensus_hard *hard, const char *cluster);
void consensus_snapshot_put(store_kv_batch *batch, const consensus_snapshot *snapshot);

/* Adds to batch a flag that says whether the applied index may exceed the last log index, as it can after a snapshot
 * install. */
void consensus_ahead_put(store_kv_batch *batch, bool ahead);
mesh_err consensus_ahead_get(store_kv *kv, bool *ahead_p); /* Errors: as store_kv_get */

bool consensus_log_is_empty(store_kv *kv);                     /* true if there are no entries and no snapshot */
void consensus_log_clear(store_kv *kv, store_kv_batch *batch); /* deletes all entries */
/* Scans all entries and reads the snapshot metadata. Entries up to `applied` or the snapshot index, whichever is
 * higher, may be missing from the start of the log. To start Raft, set `applied` to 0, because Raft needs every entry
 * after the snapshot. For a repair, set it to the applied index. Errors: MESH_CORRUPT if the log has a gap, a
 * decreasing term or an unreadable row; MESH_IO. */
mesh_err consensus_log_load(store_kv *kv, uint64_t applied, consensus_log *log, consensus_snapshot *snapshot, char *why,
                            size_t why_size);
/* Reads one entry. entry points into row. Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
mesh_err consensus_log_read(store_kv *kv, uint64_t index, mesh_buf *row, consensus_entry *entry);

void consensus_log_append(consensus_log *log, store_kv_batch *batch, uint64_t term, uint8_t type, mesh_slice payload);
/* Adds the entries from index `from` on to batch, so that they are written again. Errors: as consensus_log_read. */
mesh_err consensus_log_repeat(store_kv *kv, const consensus_log *log, uint64_t from, store_kv_batch *batch);
void consensus_log_cut_tail(consensus_log *log, uint64_t from, store_kv_batch *batch); /* deletes entries >= from */
/* Returns the size in bytes of the entries after index. Sizes are recorded only at intervals, so the error is up to
 * log->trail / STORE_LOG_MARKS. */
uint64_t consensus_log_bytes_after(const consensus_log *log, uint64_t index);
/* Computes how much of the log can be compacted while keeping the last log->trail bytes and all entries above
 * applied. */
consensus_cut consensus_log_plan_cut(const consensus_log *log, uint64_t applied);
void consensus_log_cut_head(consensus_log *log, consensus_cut cut, store_kv_batch *batch);

uint64_t consensus_log_term(const consensus_log *log, uint64_t index); /* the entry must be in the log (asserted) */
uint64_t consensus_log_last_term(const consensus_log *log, const consensus_snapshot *snapshot);
bool consensus_log_is_change(const consensus_log *log, uint64_t index);
mesh_slice consensus_log_change(const consensus_log *log, uint64_t index); /* the configuration stored at index */
/* Returns the last configuration in the log, or else the snapshot's. The result is empty if there is none. */
mesh_slice consensus_log_last_change(const consensus_log *log, const consensus_snapshot *snapshot);

#endif
