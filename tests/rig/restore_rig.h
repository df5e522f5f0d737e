/* tests/rig/restore_rig.h: Shards with rows of their own, saved as a backup and restored. */
#ifndef TESTS_RIG_RESTORE_RIG_H
#define TESTS_RIG_RESTORE_RIG_H

/* Backups: what the manifest says and what is refused; restores: what is refused, and how shards that were copied at
 * different times are made to fit. Real databases, written here row by row. */
#include "mesh/msg/ring.h"
#include "mesh/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/slot.h"
#include "store/kv/key.h"
#include "store/recovery/backup.h"
#include "store/recovery/restore.h"
#include "store/recovery/salvage.h"
#include "store/replica/fetch.h"
#include "store/replica/transfer.h"
#include "tests/rig/shell_rig.h"
#include <cmocka.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEY "000102030405060708090a0b0c0d0e0f"
#define INDEX 100
#define TERM 3
#define EPOCH 5
#define FENCE 9
#define WHY 2048
extern char restore_rig_root[64];
extern char restore_rig_backup_dir[128], place[128];
extern mesh_conf *restore_rig_conf;
extern mesh_ring *restore_rig_ring;
extern char restore_rig_why[WHY];
mesh_conf *restore_rig_make_conf(const char *hash_key, unsigned shards, unsigned replicas);
typedef struct shard_rows {
    store_kv *kv;
    store_kv_batch *batch;
} shard_rows;
extern shard_rows restore_rig_to[2];
void restore_rig_pack(store_kv_batch *batch, const store_key *key, const void *message);
Mesh__Ring *restore_rig_ring_row(uint64_t epoch, uint32_t cut);
void restore_rig_open_shard(unsigned i);
/* What every shard has. */
void restore_rig_put_base(unsigned i);
void restore_rig_close_shards(void);
void restore_rig_open_shards(void);
mesh_err restore_rig_save(void);
mesh_err restore_rig_check(void);
mesh_err restore_rig_restore(const mesh_conf *into, store_restore_counts *counts);
int restore_rig_setup(void **state);
int restore_rig_teardown(void **state);
void restore_rig_refused(const mesh_conf *into, mesh_err err, const char *says);

#endif
