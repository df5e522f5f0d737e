/* Scans the rows that share a key prefix, in key order:
 *
 *     store_scan scan = store_scan_prefix(kv, &prefix);
 *     while (store_scan_next(&scan) && err == MESH_OK) {
 *         err = visit(scan.key, scan.value);
 *     }
 *     return store_scan_close(&scan, err);
 *
 * Call store_scan_next before the loop's other conditions, so that the scan stops on the first row that the loop has
 * not visited. A scan does not see the writes of the current log entry. Close it before returning to the event loop. */
#ifndef STORE_SCAN_H
#define STORE_SCAN_H

#include "store/kv/row.h"

typedef struct store_scan {
    bool valid;            /* the scan is on a row; after a loop, rows remain. Closing does not change it. */
    mesh_slice key, value; /* that row, or empty; borrowed until the scan moves or closes */
    /* private */
    store_kv_iter *it;
    store_work *work;
    bool started; /* `it` has been positioned */
    bool held;    /* store_scan_next returns the current row instead of moving */
    bool corrupt; /* a row did not parse */
    size_t rows_left;
    store_key *cursor;
} store_scan;

/* These four functions open a scan. */
store_scan store_scan_prefix(store_kv *kv, const store_key *prefix);
store_scan store_scan_table(store_kv *kv, char table);
/* `first` ends with a number. Scans the keys that share the part before that number, starting at `first`. */
store_scan store_scan_numbered(store_kv *kv, const store_key *first);
/* Scans a table in steps. This step starts at *cursor, or at the first row if the cursor is empty, and visits at most
 * max_rows rows. store_scan_close sets the cursor to the first unvisited row, or empties it if there is none. */
store_scan store_scan_resume(store_kv *kv, char table, store_key *cursor, size_t max_rows);
/* Returns err, or the scan's own error if err is MESH_OK. A read error looks like the end of the rows until this call.
 * Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_scan_close(store_scan *scan, mesh_err err);
mesh_err store_scan_status(const store_scan *scan); /* the error so far */

/* These two functions choose the row at which store_scan_next continues. An empty key selects the first row. */
void store_scan_from(store_scan *scan, mesh_slice key);  /* the first row whose key is >= key */
void store_scan_after(store_scan *scan, mesh_slice key); /* the first row whose key is > key */

/* These four functions move to a row, and return false if there is none. */
bool store_scan_next(store_scan *scan);                      /* a new scan starts with its first row */
bool store_scan_prev(store_scan *scan);                      /* a new scan starts with its last row */
bool store_scan_seek(store_scan *scan, mesh_slice key);      /* the first row whose key is >= key */
bool store_scan_seek_back(store_scan *scan, mesh_slice key); /* the last row whose key is <= key */

/* Decodes the current row. If it does not parse, returns NULL and ends the scan with MESH_CORRUPT. */
void *store_scan_unpack(store_scan *scan, const ProtobufCMessageDescriptor *desc, mesh_arena *arena);

/* Like store_scan_unpack, but the scan continues. For a background job, which only reports such a row. */
void *store_scan_try_unpack(store_scan *scan, const ProtobufCMessageDescriptor *desc, mesh_arena *arena);

/* Checks whether any key has this prefix. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_scan_any(store_kv *kv, const store_key *prefix, bool *found_p);
/* Finds the number that ends the last key with this prefix, or 0 if there is no key. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_scan_last_number(store_kv *kv, const store_key *prefix, uint64_t *number_p);

#endif
