/* A database writes format 2 if its directory has the file FORMAT. The file contains "2 " and, in hexadecimal, the
 * first key prefix that remains to be rewritten. A row could not replace it, because LevelDB writes a table while it
 * opens.
 *
 * Reads never depend on the file. If it is lost or damaged, the rewrite starts again. */
#include "store/kv/leveldb/kv_format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/os/file.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/files/kv_table_blocks.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define REWRITTEN (KV_LAST_PREFIX + 1)
#define REWRITE_MS (24ull * 3600 * 1000) /* the intended duration for a large store */
#define TEXT_MAX 16
/* An open table's index and filters take at most about 1/N of its size, even if the message IDs contain no time. */
#define V1_MEMORY_SHARE 23
#define V2_MEMORY_SHARE 64

/* ---- the file ---- */

static void use_v2(kv_database *base, uint32_t old_from)
{
    base->old_from = old_from;
    if (!base->is_v2) {
        store_kv_table_blocks_start();
        base->is_v2 = true;
    }
}

static mesh_err save(kv_database *base, const char *path, uint32_t old_from)
{
    char file[STORE_KV_PATH], text[TEXT_MAX];
    store_kv_path_concat(file, path, "/" STORE_KV_FILES_FORMAT);
    (void)snprintf(text, sizeof text, "2 %06x\n", old_from);
    const mesh_err err = mesh_file_write(file, 0600, (mesh_slice){ (const uint8_t *)text, strlen(text) });
    if (err == MESH_OK) {
        use_v2(base, old_from);
    }
    return err == MESH_NOT_FOUND ? MESH_IO : err;
}

void store_kv_format_open(kv_database *base, const char *path)
{
    char file[STORE_KV_PATH];
    mesh_buf text = { 0 };
    store_kv_path_concat(file, path, "/" STORE_KV_FILES_FORMAT);
    if (mesh_file_read(file, TEXT_MAX, &text) == MESH_OK) {
        mesh_buf_put(&text, "", 1);
        char *rest;
        const unsigned long format = strtoul((const char *)text.data, &rest, 10);
        const unsigned long old_from = strtoul(rest, &rest, 16);
        if (format == 2 && old_from <= REWRITTEN && *rest == '\n') {
            use_v2(base, (uint32_t)old_from);
        }
    }
    mesh_buf_fini(&text);
}

void store_kv_format_close(const kv_database *base)
{
    if (base->is_v2) {
        store_kv_table_blocks_stop();
    }
}

uint64_t store_kv_format_memory(const kv_database *base, uint64_t table_bytes)
{
    return table_bytes / (base->old_from == REWRITTEN ? V2_MEMORY_SHARE : V1_MEMORY_SHARE);
}

mesh_err store_kv_format_choose(kv_database *base, const char *path)
{
    return save(base, path, REWRITTEN);
}

/* ---- the rewrite ---- */

uint64_t store_kv_format_old_bytes(store_kv *kv)
{
    const uint32_t old_from = kv->base.old_from;
    return old_from == REWRITTEN ? 0 : store_kv_size(kv, old_from, KV_LAST_PREFIX);
}

void store_kv_format_tick(store_kv *kv, uint64_t spare_bytes, mesh_ms now)
{
    if (spare_bytes == 0) {
        return;
    }
    pthread_mutex_lock(&kv->lock);
    /* The step would wait for a view, and spare_bytes would be outdated by then. */
    if (kv->base.old_from != REWRITTEN && !kv->rewrite.is_due && now >= kv->rewrite.next_at && kv->long_views == 0) {
        kv->rewrite = (kv_rewrite){ .is_due = true, .spare_bytes = spare_bytes, .next_at = now };
        pthread_cond_signal(&kv->compact_wake);
    }
    pthread_mutex_unlock(&kv->lock);
}

/* Returns the last prefix of the step that starts at `first`. */
static uint32_t end_of_step(store_kv *kv, uint32_t first)
{
    uint32_t low = first, high = KV_LAST_PREFIX;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (store_kv_size(kv, first, middle) < store_kv_compact_step(kv)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static mesh_err rewrite_step(store_kv *kv, uint32_t first, uint32_t last)
{
    const mesh_err err = store_kv_compact_rewrite(kv, first, last);
    return err == MESH_OK ? save(&kv->base, kv->path, last + 1) : err;
}

/* Returns the time from the start of this step to the next. */
static mesh_ms run_step(store_kv *kv, uint64_t spare_bytes)
{
    const uint64_t total = store_kv_size(kv, 0, KV_LAST_PREFIX);
    mesh_ms duration = 0;
    mesh_err err = MESH_OK;
    if (!kv->base.is_v2) {
        err = save(&kv->base, kv->path, total == 0 ? REWRITTEN : 0);
    } else {
        const uint32_t first = kv->base.old_from, last = end_of_step(kv, first);
        /* LevelDB rewrites the files at both ends of the range in full. */
        const uint64_t bytes = store_kv_size(kv, first, last) + 2 * kv->base.table_bytes;
        if (bytes <= spare_bytes) {
            err = rewrite_step(kv, first, last);
            duration = (mesh_ms)(bytes * 1000 / store_kv_purge_rate(total * 3 / 2, REWRITE_MS, kv->purge_rate_max));
        }
    }
    if (err != MESH_OK) {
        store_kv_fail(kv, err);
    }
    return duration;
}

bool store_kv_format_step(store_kv *kv)
{
    if (!kv->rewrite.is_due) {
        return false;
    }
    const uint64_t spare_bytes = kv->rewrite.spare_bytes;
    pthread_mutex_unlock(&kv->lock);
    const mesh_ms duration = run_step(kv, spare_bytes);
    pthread_mutex_lock(&kv->lock);
    kv->rewrite.next_at += duration;
    kv->rewrite.is_due = false;
    return true;
}
