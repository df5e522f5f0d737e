/* Moves database files between a store's directory and its subdirectories in a crash-safe way. Private to store/kv/.
 *
 * The store's directory itself is never renamed, because it may be a mount point or a symbolic link to another disk.
 * Instead, all of its files are renamed one by one; subdirectories stay. A marker file lets the next open resume after
 * a crash (store/kv/replace/kv_plan.h).
 *
 * An interrupted move can leave the directory without LevelDB's file CURRENT. An older version of parley must not
 * create a new database there. Marker names therefore end in .log: that version takes the marker for a data file and
 * reports corruption.
 *
 * Errors: MESH_IO, MESH_NO_SPACE; errno holds the reason. */
#ifndef STORE_KV_MOVE_H
#define STORE_KV_MOVE_H

#include "mesh/base/err.h"
#include "store/kv/replace/kv_plan.h"

#define KV_INCOMING "/incoming"
#define KV_OUTGOING "/outgoing"

kv_moving store_kv_move_state(const char *path);
/* Moves all files from path to <path>/outgoing. The state becomes KV_LEAVING. */
mesh_err store_kv_move_out(const char *path);
/* Renames the marker file to record that files now move in (KV_ARRIVING) instead of out (KV_LEAVING). Call it after
 * all old files have been moved out. */
mesh_err store_kv_move_reverse(const char *path);
/* Moves all files from the subdirectory `from` into `path`, then deletes the marker file that records a move in
 * progress. When it starts a new move, it returns MESH_CORRUPT if `path` already has data files. When it resumes an
 * interrupted move, it skips that check. */
mesh_err store_kv_move_in(const char *path, const char *from);
mesh_err store_kv_move_stop(const char *path); /* deletes the marker files */

#endif
