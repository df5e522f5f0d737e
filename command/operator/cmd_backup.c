/* `parley backup`: online backup. Copies the rows of one shard at a time over node links (see
 * store/replica/fetch.c).
 *
 * The command first polls each shard's leader for the index of its last applied log entry. It then copies the shard
 * from a store that has reached that index: a follower if possible, or else the leader. The backup therefore
 * contains everything that was acknowledged before the command started. The manifest is written last, after every
 * row has been read back. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/operator/metrics.h"
#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "mesh/log.h"
#include "mesh/loop.h"
#include "mesh/rand.h"
#include "store/recovery/backup.h"
#include "store/recovery/restore.h"
#include "store/replica/fetch.h"

#define LEADER_MS 30000        /* timeout for every shard to have a leader; long enough for an election */
#define POLL_MS 300            /* poll interval while waiting for a leader */
#define CHUNK_TIMEOUT_MS 60000 /* The backup fails if no chunk arrives for this long. */
#define WHY_SIZE 5000

typedef enum backup_state { BACKUP_COPYING, BACKUP_DONE, BACKUP_FAILED } backup_state;

typedef struct backup_job {
    cmd_operator *op;
    const mesh_conf *conf; /* borrowed from op */
    const char *dir;
    mesh_peer only;       /* the only store to copy from (--from); MESH_NO_PEER for any */
    store_backup *backup; /* the backup's manifest; it also marks which shards to copy */
    const char *const *texts;
    cmd_view *view; /* built from the last metrics poll */
    backup_state state;
    mesh_ms until; /* deadline for receiving the next chunk of rows */
    size_t shard;  /* the shard being copied */
    uint64_t chunks;
    store_fetch *fetch;
    char why[WHY_SIZE];
} backup_job;

static void fail(backup_job *c, const char *what, const char *why)
{
    snprintf(c->why, sizeof c->why, "shard %zu: %s%s", c->shard, what, why);
    c->state = BACKUP_FAILED;
}

/* ---- choosing a source ---- */

/* Lists the stores to copy from: followers first and the leader last, or only the store given by --from. */
static size_t sources(const backup_job *c, mesh_peer leader, const mesh_peer *stores, size_t n, mesh_peer *peers)
{
    size_t found = 0;
    for (size_t i = 0; i < n; i++) {
        if (stores[i] != leader && c->texts[stores[i]] != NULL && (c->only == MESH_NO_PEER || c->only == stores[i])) {
            peers[found++] = stores[i];
        }
    }
    if (c->only == MESH_NO_PEER || c->only == leader) {
        peers[found++] = leader;
    }
    return found;
}

/* Returns the applied index of the shard's leader, or 0 if the shard has no leader. */
static uint64_t leader_applied(const backup_job *c, size_t shard)
{
    mesh_peer leader = cmd_view_shard(c->view, (uint32_t)shard)->leader;
    return leader != MESH_NO_PEER ? cmd_metrics_sum(c->texts[leader], "parley_store_applied_index", NULL) : 0;
}

static void begin_shard(backup_job *c, mesh_time now)
{
    char path[STORE_BACKUP_PATH];
    mesh_peer stores[MESH_REPLICAS_MAX], peers[MESH_REPLICAS_MAX];
    size_t n = mesh_conf_stores(c->conf, (uint32_t)c->shard, stores);
    mesh_peer leader = cmd_view_shard(c->view, (uint32_t)c->shard)->leader;
    uint64_t applied = leader_applied(c, c->shard);
    if (applied == 0) {
        fail(c, "the shard has no leader", "");
        return;
    }
    size_t found = sources(c, leader, stores, n, peers);
    if (found == 0) {
        fail(c, "the store given by --from does not respond", "");
        return;
    }
    store_fetch_conf conf = {
        .conf = c->conf,
        .self = mesh_conf_find(c->conf, "operator"),
        .path = store_backup_path(path, c->dir, c->shard),
        .options = { .write_buffer = 16u << 20, .block_cache = 4u << 20, .max_open_files = 500 },
        .seed = mesh_rand_seed(),
    };
    c->fetch = store_fetch_new(&conf, peers, found, applied, now);
    c->chunks = 0;
    c->until = now.mono + CHUNK_TIMEOUT_MS;
}

/* Starts copying the first selected shard whose number is at least `from`. If there is none, the copy is complete. */
static void next_shard(backup_job *c, size_t from, mesh_time now)
{
    for (c->shard = from; c->shard < c->backup->n_shards; c->shard++) {
        if (c->backup->shards[c->shard].present) {
            c->state = BACKUP_COPYING;
            begin_shard(c, now);
            return;
        }
    }
    c->state = BACKUP_DONE;
}

/* ---- copying ---- */

static void end_shard(backup_job *c, mesh_err err, mesh_time now)
{
    char path[STORE_BACKUP_PATH], why[1024] = "";
    store_kv_batch *nothing = store_kv_batch_new();
    if (err == MESH_OK) {
        err = store_fetch_finish(c->fetch, nothing);
    }
    store_kv_batch_destroy(&nothing);
    store_fetch_destroy(&c->fetch);
    if (err == MESH_OK) {
        err = store_kv_switch(store_backup_path(path, c->dir, c->shard), why, sizeof why);
    }
    if (err != MESH_OK) {
        fail(c, why[0] != '\0' ? "" : "cannot write the backup: ", why[0] != '\0' ? why : mesh_err_name(err));
        return;
    }
    next_shard(c, c->shard + 1, now);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    backup_job *c = arg;
    if (c->fetch != NULL && store_fetch_handles(c->fetch, msg)) {
        store_fetch_message(c->fetch, from, msg, now, out);
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    backup_job *c = arg;
    if (c->state != BACKUP_COPYING) {
        return false;
    }
    (void)store_fetch_turn(c->fetch, now, out);
    uint64_t chunks = store_fetch_counted(c->fetch).chunks;
    mesh_err err = store_fetch_state(c->fetch);
    if (chunks != c->chunks) {
        c->chunks = chunks;
        c->until = now.mono + CHUNK_TIMEOUT_MS;
    }
    if (err != MESH_AGAIN) {
        end_shard(c, err, now);
    } else if (now.mono >= c->until) {
        fail(c, "timed out waiting for data; the stores are lagging, busy or down", "");
    }
    return c->state == BACKUP_COPYING;
}

/* Returns true if every selected shard has a leader and the store given by --from responds. */
static bool can_begin(const backup_job *c)
{
    bool can = c->only == MESH_NO_PEER || c->texts[c->only] != NULL;
    for (size_t i = 0; i < c->backup->n_shards && can; i++) {
        can = !c->backup->shards[i].present || leader_applied(c, i) > 0;
    }
    return can;
}

/* Polls the cluster until the copy can begin, since a shard may be electing a leader or a store may be starting. */
static void wait_for_leaders(backup_job *c)
{
    mesh_ms end = mesh_clock_now().mono + LEADER_MS;
    for (bool waits = false;; waits = true) {
        c->texts = cmd_operator_poll(c->op);
        cmd_view_destroy(&c->view);
        c->view = cmd_view_new(c->conf, c->texts);
        if (can_begin(c) || mesh_clock_now().mono >= end || mesh_loop_stopping()) {
            return;
        }
        if (!waits) {
            fprintf(stderr, "a shard has no leader; waiting up to %d s for an election\n", LEADER_MS / 1000);
        }
        cmd_operator_sleep(c->op, POLL_MS);
    }
}

static bool copy_all(backup_job *c)
{
    const cmd_operator_task task = { on_message, turn, c };
    wait_for_leaders(c);
    next_shard(c, 0, mesh_clock_now());
    cmd_operator_run(c->op, &task);
    store_fetch_destroy(&c->fetch);
    cmd_view_destroy(&c->view);
    if (c->state == BACKUP_COPYING) {
        fail(c, "interrupted; run the same command to start over", "");
    }
    return c->state == BACKUP_DONE;
}

/* ---- command ---- */

static void print_shards(const store_backup *backup)
{
    for (size_t i = 0; i < backup->n_shards; i++) {
        const store_backup_shard *s = &backup->shards[i];
        if (s->present) {
            printf("shard %zu  index %" PRIu64 "  rows %" PRIu64 "  bytes %" PRIu64 "\n", i, s->index, s->rows,
                   s->bytes);
        }
    }
}

/* Verifies the backup by reading every row, then writes the manifest. */
static bool finish(backup_job *c)
{
    mesh_err err = MESH_OK;
    bool all = true;
    for (size_t i = 0; i < c->backup->n_shards && err == MESH_OK; i++) {
        all = all && c->backup->shards[i].present;
        if (c->backup->shards[i].present) {
            err = store_backup_read(c->dir, i, &c->backup->shards[i], c->why, sizeof c->why);
        }
    }
    err = err == MESH_OK && all ? store_restore_fits(c->conf, c->dir, c->why, sizeof c->why) : err;
    return err == MESH_OK && store_backup_save(c->backup, c->dir, c->why, sizeof c->why) == MESH_OK;
}

static int check(const char *dir)
{
    char why[WHY_SIZE] = "";
    store_backup *backup = NULL;
    mesh_err err = store_backup_load(dir, &backup, why, sizeof why);
    err = err == MESH_OK ? store_backup_check(backup, dir, why, sizeof why) : err;
    if (err == MESH_OK) {
        print_shards(backup);
        printf("backup good: %s, cluster %s of %s\n", dir, backup->cluster, backup->time);
    } else {
        cmd_args_fail("backup bad: %s", why);
    }
    store_backup_destroy(&backup);
    return err == MESH_OK ? 0 : 1;
}

/* Applies --shard and --from: selects the shards to copy and the store to copy from. Returns false after printing an
 * error. */
static bool choose(backup_job *c, const char *shard, const char *from)
{
    int64_t number = -1;
    c->only = MESH_NO_PEER;
    if (!cmd_args_int("shard", shard, -1, 0, (int64_t)c->backup->n_shards - 1, &number)) {
        return false;
    }
    if (from != NULL) {
        c->only = mesh_conf_find(c->conf, from);
        if (c->only == MESH_NO_PEER || mesh_conf_node(c->conf, c->only)->role != MESH_STORE) {
            cmd_args_fail("%s is not a store", from);
            return false;
        }
        number = number < 0 ? (int64_t)mesh_conf_node(c->conf, c->only)->shard : number;
        if (number != (int64_t)mesh_conf_node(c->conf, c->only)->shard) {
            cmd_args_fail("%s is not a store of shard %" PRId64, from, number);
            return false;
        }
    }
    for (size_t i = 0; i < c->backup->n_shards; i++) {
        c->backup->shards[i].present = number < 0 || (int64_t)i == number;
    }
    return true;
}

/* Returns true, after printing an error, if the directory contains unrelated files, as the cluster's own data directory
 * does. Ignores lost+found, which exists at the root of a mounted disk. */
static bool has_other_files(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *entry;
    bool others = false;
    while (dir != NULL && !others && (entry = readdir(dir)) != NULL) {
        const char *name = entry->d_name;
        others = name[0] != '.' && strncmp(name, "shard-", 6) != 0 && strncmp(name, "manifest", 8) != 0 &&
                 strcmp(name, "lost+found") != 0;
    }
    if (others) {
        cmd_args_fail("%s contains other files, such as %s; a backup needs its own directory", path, entry->d_name);
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return others;
}

static int make(backup_job *c)
{
    if (mkdir(c->dir, 0700) != 0 && errno != EEXIST) {
        cmd_args_fail("%s: %s", c->dir, strerror(errno));
        return 1;
    }
    cmd_data_warn_open(c->dir);
    if (store_backup_is_saved(c->dir)) {
        cmd_args_fail("%s already contains a backup", c->dir);
        return 1;
    }
    if (has_other_files(c->dir)) {
        return 1;
    }
    if (!copy_all(c) || !finish(c)) {
        cmd_args_fail("backup failed: %s", c->why);
        return 1;
    }
    print_shards(c->backup);
    printf("backup done: %s\n", c->dir);
    return 0;
}

int cmd_backup_run(int argc, char **argv)
{
    const char *data = "data", *to = NULL, *shard = NULL, *from = NULL, *checked = NULL;
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory, which contains the operator key (default: data)", &data },
        { "to", "DIR", "destination: a new directory, or the directory of an unfinished backup", &to },
        { "shard", "N", "back up only this shard; a restore needs every shard (default: all)", &shard },
        { "from", "NODE", "back up only this store's shard, from this store (default: a follower, or else the leader)",
          &from },
        { "check", "DIR", "verify all checksums of the backup in DIR instead of creating a backup", &checked },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley backup --to DIR [options]",
        "Backs up every shard while the cluster keeps running. The backup contains everything that was\n"
        "acknowledged before the command started. To restore it, see `parley restore`.",
        options,
        NULL,
        0,
        0
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    mesh_log_setup("backup", MESH_ERROR);
    if (checked != NULL) {
        return check(checked);
    }
    if (to == NULL || strlen(to) > STORE_BACKUP_PATH - 64) {
        return cmd_args_fail("--to is missing or the path is too long");
    }
    mesh_loop_signals();
    backup_job c = { .op = cmd_operator_open(data), .dir = to };
    if (c.op == NULL) {
        return 1;
    }
    c.conf = cmd_operator_conf(c.op);
    c.backup = store_backup_new(c.conf);
    code = choose(&c, shard, from) ? make(&c) : CMD_EXIT_USAGE;
    store_backup_destroy(&c.backup);
    cmd_operator_close(&c.op);
    return code;
}
