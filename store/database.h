/* Manages the lifecycle of a store's database and of the replica logic that runs on it (store/core/core.h): opening,
 * disk space monitoring, quarantine and reopening.
 *
 * Failure handling:
 *   - The disk is full: close the database, release the reserve (store/reserve.h), reject all requests, and try to
 *     reopen the database every STORE_REOPEN_MS.
 *   - Any other disk error: exit. It is unknown which pages the kernel failed to write, and only a restart reads
 *     what is really on disk.
 *   - The only store of a shard has corrupt data: exit without changing anything.
 *   - One of several replicas has corrupt or stale data: quarantine it (store_kv_quarantine) and start empty. The
 *     other replicas have all the data.
 *   - The data is outdated, or missing although the shard has existed (store/core/generation.h): serve nothing and
 *     wait for an operator. `parley serve` exits instead.
 *
 * After a failure, the outgoing messages that were queued in the same event loop iteration are discarded. */
#ifndef STORE_DATABASE_H
#define STORE_DATABASE_H

#include "mesh/os/loop.h"
#include "store/core/core.h"

#define STORE_WRITE_BUFFER_MIB 64 /* initial size of the write buffer if store.write_buffer_mib is 0 */

#define STORE_REOPEN_MS 2000 /* retry interval for opening a database that was closed on a full disk */
#define STORE_SPACE_MS 1000  /* interval between free space checks */

typedef struct store_database store_database;

/* Creates the manager for the database of node self, in <store.path>/<node name>. store.path is created if it is
 * missing. All arguments are borrowed and must outlive the object. Errors: MESH_IO if the path or a cold.* setting is
 * unusable (logged). */
mesh_err store_database_new(const mesh_conf *conf, mesh_peer self, mesh_loop *loop, const mesh_peer_levels *peers,
                            const mesh_distances *distances, store_database **database_p);
void store_database_destroy(store_database **database_p);

/* Opens the database for the first time. If the disk is full even after the reserved space (store/reserve.h) was freed,
 * the database stays closed and store_database_turn retries. Returns 0 if the process can run, or else an exit status
 * as store_serve_run does. */
MESH_MUST int store_database_open(store_database *database, mesh_time now);

/* Calls store_core_turn, then handles disk errors and any request of the core to reopen, replace or quarantine the
 * database. Stops the event loop after a fatal error. Returns the next deadline. */
mesh_ms store_database_turn(store_database *database, mesh_time now);
int store_database_status(const store_database *database); /* 0, or the exit status after a fatal error */

store_core *store_database_core(const store_database *database); /* valid until the next turn; NULL while closed */
/* Returns the outgoing messages. The pointer is valid until the next store_database_turn. */
mesh_out *store_database_out(const store_database *database);
const char *store_database_path(const store_database *database);
/* Returns true if the disk is full or has less than `store.free_min_mib` free. */
bool store_database_lacks_space(const store_database *database);
uint64_t store_database_elections(const store_database *database); /* the value of STORE_M_ELECTIONS */

/* The next three functions notify the core that a message has arrived, that a peer has connected, or that a peer has
 * disconnected. A core that is opened later is notified of the peers that are already connected.
 *
 * While the database is closed, all requests are rejected, including reads. If this is the shard's only store, it
 * responds with FAULT_DISK_FULL. Otherwise it responds with FAULT_NOT_LEADER, so that routers try the other stores. */
void store_database_message(store_database *database, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed,
                            mesh_time now);
void store_database_up(store_database *database, mesh_peer peer, uint64_t boot, mesh_time now);
void store_database_down(store_database *database, mesh_peer peer, mesh_time now);
void store_database_nodes_added(store_database *database, mesh_time now);       /* call after mesh_conf_grow */
void store_database_print_stats(const store_database *database, mesh_buf *out); /* includes the core's metrics */
/* Appends these facts (mesh/conf/facts.h) of an open database:
 *
 *   quarantines_left  how many more quarantine directories it may have
 *   table_bytes       the size of its table files
 *   usable_bytes      the free space beyond store.free_min_mib */
void store_database_print_facts(const store_database *database, mesh_buf *out);

#endif
