/* Implements `parley store salvage`: creates a usable copy of a damaged database. The operator then replaces the
 * store's data with the copy.
 *
 * Salvage copies the files, truncates a torn last write, opens the copy, applies the rest of its Raft log and checks
 * the rows. Finally it gives the copy a new history ID (era), which makes all clients resync. */
#include "store/recovery/salvage.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/rand.h"
#include "mesh/os/file.h"
#include "store/core/lost_tail.h"
#include "store/kv/files/kv_fault.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/files/kv_records.h"
#include "store/kv/kv.h"
#include "store/kv/log/kv_log.h"
#include "store/recovery/salvage_check.h"

#define PATH_MAX_HERE 4096

static mesh_err copy_database(const char *from, const char *to, FILE *report)
{
    if (store_kv_files_in_use(from)) {
        fprintf(report, "refused: %s is open in another process\n", from);
        return MESH_CONFLICT;
    }
    DIR *dir = opendir(from);
    if (dir == NULL) {
        fprintf(report, "refused: %s: %s\n", from, strerror(errno));
        return MESH_IO;
    }
    mesh_err err = MESH_OK;
    if (mkdir(to, 0700) != 0) {
        err = errno == EEXIST ? MESH_CONFLICT : mesh_file_error();
        fprintf(report, "refused: %s: %s\n", to, strerror(errno));
    }
    for (struct dirent *e = err == MESH_OK ? readdir(dir) : NULL; e != NULL && err == MESH_OK; e = readdir(dir)) {
        if (store_kv_files_is_needed(e->d_name)) {
            char a[PATH_MAX_HERE], b[PATH_MAX_HERE];
            snprintf(a, sizeof a, "%s/%s", from, e->d_name);
            snprintf(b, sizeof b, "%s/%s", to, e->d_name);
            err = mesh_file_copy(a, b, 0600);
            if (err != MESH_OK) {
                fprintf(report, "refused: %s: %s\n", a, strerror(errno));
            }
        }
    }
    closedir(dir);
    return err == MESH_NOT_FOUND ? MESH_IO : err;
}

static void refuse_file(FILE *report, const char *file, const store_kv_records_found *found)
{
    fprintf(report, "refused: %s: %s at offset %" PRIu64 " of %" PRIu64 "%s\n", file, found->reason, found->bad_offset,
            found->size, found->valid_after ? ", valid records follow" : "");
}

/* Checks one file of the copy. If it is the newest write-ahead log and only its last record is torn, truncates that
 * record. */
static mesh_err repair_file(const char *file, bool newest, FILE *report)
{
    store_kv_records_found found;
    mesh_err err = store_kv_records_scan(file, &found);
    if (err != MESH_OK) {
        fprintf(report, "refused: %s cannot be read\n", file);
        return err;
    }
    if (!found.bad) {
        return MESH_OK;
    }
    if (!newest || found.valid_after) {
        refuse_file(report, file, &found);
        return MESH_CORRUPT;
    }
    if (truncate(file, (off_t)found.good_end) != 0) {
        fprintf(report, "refused: %s: %s\n", file, strerror(errno));
        return MESH_IO;
    }
    fprintf(report,
            "cut: %s: %s at offset %" PRIu64 "; %" PRIu64 " of %" PRIu64 " bytes and %" PRIu64 " records kept\n", file,
            found.reason, found.bad_offset, found.good_end, found.size, found.records);
    return MESH_OK;
}

/* Truncates the last frame of the Raft log file if it is damaged. If the frame's entries were already applied, their
 * rows are kept. */
static mesh_err repair_raft_log(const char *path, bool *lost_tail_p, FILE *report)
{
    char cut[PATH_MAX_HERE + 128];
    uint64_t emptied = kv_log_find_emptied(path);
    if (emptied > 0) {
        fprintf(report, "damaged: %s/%016" PRIx64 ".raft was in use, but is empty\n", path, emptied);
        *lost_tail_p = true;
    }
    mesh_err err = kv_log_repair(path, cut, sizeof cut);
    if (err != MESH_OK) {
        fprintf(report, "refused: %s\n", cut[0] != '\0' ? cut : strerror(errno));
    } else if (cut[0] != '\0') {
        fprintf(report, "cut: %s\n", cut);
        *lost_tail_p = true;
    }
    return err;
}

static mesh_err repair(const char *path, bool *lost_tail_p, FILE *report)
{
    char file[PATH_MAX_HERE], why[PATH_MAX_HERE + 64];
    store_kv_files_range logs;
    struct dirent **names;
    store_kv_files_logs(path, &logs);
    int n = scandir(path, &names, NULL, alphasort);
    mesh_err err = n < 0 ? MESH_IO : MESH_OK;
    for (int i = 0; i < n; i++) {
        const char *name = names[i]->d_name;
        uint64_t number = store_kv_files_log_of(name);
        if (err == MESH_OK && (number > 0 ? number >= logs.first : strncmp(name, "MANIFEST-", 9) == 0)) {
            snprintf(file, sizeof file, "%s/%s", path, name);
            err = repair_file(file, number > 0 && number == logs.newest, report);
        }
        free(names[i]);
    }
    if (n >= 0) {
        free(names);
    }
    err = err == MESH_OK ? repair_raft_log(path, lost_tail_p, report) : err;
    if (err == MESH_OK) {
        err = store_kv_files_check(path, why, sizeof why);
        if (err != MESH_OK) {
            fprintf(report, "refused: %s\n", why);
        }
    }
    return err;
}

static void refuse_table(FILE *report, const char *what)
{
    fprintf(report, "refused: a table file is damaged: %s. Salvage cannot repair it; restore a backup\n", what);
}

/* An open reads some rows, and LevelDB's error for a damaged block does not name its file. Repeats an open that has
 * failed, and returns true if it meets such a file. */
static bool find_table_that_fails_open(const char *path, store_kv_options options, char file[STORE_KV_DAMAGE_SIZE])
{
    char why[256];
    store_kv *kv = NULL;
    options.read_only = true;
    store_kv_fault_tolerate(true);
    (void)!store_kv_open(path, &options, &kv, why, sizeof why);
    const bool found = store_kv_fault_damaged_file(file, STORE_KV_DAMAGE_SIZE);
    store_kv_fault_tolerate(false);
    store_kv_close(&kv);
    return found;
}

static mesh_err open_copy(const char *path, store_kv_log_damage *damage, store_kv **kv_p, FILE *report)
{
    char why[PATH_MAX_HERE + 256], file[STORE_KV_DAMAGE_SIZE];
    store_kv_options options = {
        .write_buffer = 64u << 20, .block_cache = 64u << 20, .max_open_files = 500, .log_damage = damage
    };
    mesh_err err = store_kv_open(path, &options, kv_p, why, sizeof why);
    if (err == MESH_CORRUPT && find_table_that_fails_open(path, options, file)) {
        refuse_table(report, file);
    } else if (err != MESH_OK) {
        fprintf(report, "refused: %s\n", why);
    }
    return err;
}

static bool next_row(void *arg, mesh_slice key, mesh_slice value)
{
    (void)arg;
    (void)key;
    (void)value;
    return true;
}

/* Reads every row through a view, because only a view can name a damaged table file. */
static mesh_err verify_tables(store_kv *kv, const char *path, FILE *report)
{
    char what[STORE_KV_DAMAGE_SIZE];
    store_kv_view *view = store_kv_view_new(kv);
    const mesh_err err = store_kv_view_scan(view, (mesh_slice){ 0 }, next_row, NULL);
    store_kv_view_destroy(&view);
    if (err != MESH_OK && store_kv_take_damage(kv, what)) {
        refuse_table(report, what);
    } else if (err != MESH_OK) {
        fprintf(report, "refused: %s: the rows cannot be read: %s\n", path, mesh_err_name(err));
    }
    return err;
}

/* Opens and closes the copied database as a test, so that a LevelDB error is not later reported as a failure to replay
 * the Raft log. `replays` is true if the caller will replay that log. Damaged log files are then not an error yet,
 * because the replay ends by discarding the whole log. */
static mesh_err inspect_copy(const char *path, bool replays, bool *lost_tail_p, FILE *report)
{
    store_kv_log_damage damage = { 0 };
    store_kv *kv = NULL;
    mesh_err err = open_copy(path, replays ? &damage : NULL, &kv, report);
    if (err == MESH_OK && damage.found) {
        fprintf(report, "damaged: %s\n", damage.why);
    }
    *lost_tail_p = *lost_tail_p || damage.at_end || (err == MESH_OK && store_lost_tail_noted(kv));
    if (err == MESH_OK) {
        err = verify_tables(kv, path, report);
    }
    store_kv_close(&kv);
    return err;
}

/* Prints the totals. If the end of the Raft log is lost, the rows still look complete: they simply show an earlier
 * state. The lost messages can be counted only from the operator's list of acknowledged messages (--acks). */
static void report_totals(const salvage_totals *totals, bool has_acks, bool lost_tail, FILE *report)
{
    if (!has_acks) {
        fputs("unchecked: without --acks, messages that were lost from the end of the log cannot be counted\n", report);
    }
    fprintf(report, "salvaged: %" PRIu64 " rows, ", totals->rows);
    if (lost_tail && !has_acks) {
        fprintf(report, "an unknown number missing (the end of the log is lost; %" PRIu64 " found missing before it)\n",
                totals->missing);
    } else {
        fprintf(report, "%" PRIu64 " missing\n", totals->missing);
    }
}

static mesh_err check_copy(const char *from, const char *path, bool replayed, bool lost_tail, FILE *acks, FILE *report)
{
    char why[512] = "";
    salvage_totals totals;
    store_kv *kv = NULL;
    mesh_err err = open_copy(path, NULL, &kv, report);
    if (err != MESH_OK) {
        return err;
    }
    err = store_salvage_check(kv, acks, report, &totals, why, sizeof why);
    err = err == MESH_OK && !replayed ? store_salvage_detach(kv, why, sizeof why) : err;
    if (err == MESH_OK) {
        err = store_salvage_put_era(kv, mesh_rand_seed(), from);
        /* MESH_NOT_FOUND means that the database is empty, which is not an error. It gets a history ID (era) when a
         * store first starts on it. */
        err = err == MESH_NOT_FOUND ? MESH_OK : err;
        snprintf(why, sizeof why, "the new era could not be written");
    }
    store_kv_close(&kv);
    if (err != MESH_OK) {
        fprintf(report, "refused: %s: %s\n", path, why);
        return err;
    }
    if (totals.unapplied > 0) {
        fprintf(report,
                "unapplied: %" PRIu64
                " entries at the end of the log are not applied yet; the store applies them at startup\n",
                totals.unapplied);
    }
    report_totals(&totals, acks != NULL, lost_tail, report);
    return MESH_OK;
}

mesh_err store_salvage_run(const char *from, const char *to, store_salvage_replay *replay, void *arg, FILE *acks,
                           FILE *report)
{
    char why[512 + 2 * STORE_KEY_MAX] = "";
    bool lost_tail = false;
    mesh_err err = copy_database(from, to, report);
    err = err == MESH_OK ? repair(to, &lost_tail, report) : err;
    err = err == MESH_OK ? inspect_copy(to, replay != NULL, &lost_tail, report) : err;
    if (err == MESH_OK && replay != NULL) {
        err = replay(arg, to, why, sizeof why);
        if (err != MESH_OK) {
            fprintf(report, "refused: %s: %s\n", to, why);
        }
    }
    return err == MESH_OK ? check_copy(from, to, replay != NULL, lost_tail, acks, report) : err;
}
