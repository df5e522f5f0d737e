/* tests/rig/salvage_rig.h: A database with chats and inboxes, its files as images, and what a salvage says of them. */
#ifndef TESTS_RIG_SALVAGE_RIG_H
#define TESTS_RIG_SALVAGE_RIG_H

/* Damaged databases: what the scanner says, what open refuses, what salvage saves. The images are what a power cut
 * leaves: a closed database whose newest log file lost, or garbled, what came after the last sync. */
#include "mesh/wire.h"
#include "store.pb-c.h"
#include "store/consensus/consensus.h"
#include "store/kv/key.h"
#include "store/kv/kv_files.h"
#include "store/recovery/salvage.h"
#include "tests/rig/shell_rig.h"
#include "tests/rig/trio_rig.h"
#include <cmocka.h>
#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ROOM_SLOT 77 /* any: a salvage goes by what the keys say */
#define BOB_SLOT 4000
extern char salvage_rig_root[64];
extern char salvage_rig_log_file[512];
extern const store_kv_options salvage_rig_options;
const char *salvage_rig_at_root(const char *name);
void salvage_rig_pack(store_kv_batch *batch, const store_key *key, const void *message);
void salvage_rig_put_message(store_kv_batch *batch, uint64_t index, uint64_t seq);
typedef struct writer {
    store_kv *kv;
    store_kv_batch *batch;
    uint64_t seq;
} writer;
void salvage_rig_committed(void *arg, uint64_t index, uint64_t term, mesh_slice payload, bool own);
mesh_err salvage_rig_open_at(const char *path, store_kv **kv_p, char why[512]);
void salvage_rig_find_log(const char *path);
/* A fresh one at "image": n messages, each in a log entry of its own, each its own record. */
const char *salvage_rig_image(int n);
extern char salvage_rig_said[100000];
extern bool salvage_rig_check_untouched;
mesh_err salvage_rig_salvage(const char *from, const char *acks_text);
void salvage_rig_expect_said(const char *what);
void salvage_rig_expect_messages(const char *path, uint64_t n);
int salvage_rig_make_root(void **state);
int salvage_rig_remove_root(void **state);

#endif
