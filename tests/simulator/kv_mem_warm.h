/* The page cache of the in-memory database, and its implementation of store/kv/leveldb/kv_warm.h. Included only by
 * kv_mem.c.
 *
 * A row is cached if it was read or written since the last eviction. Unlike on a real disk, reading a row does not
 * cache its neighbors, so a prediction must name every row. */
#ifndef TESTS_KV_MEM_WARM_H
#define TESTS_KV_MEM_WARM_H

#define JOB_US 20 /* the time of a job that needs no disk */
#define RECENT_US 2000000
#define LATE_ONE_IN 8
#define SWITCH_ONE_IN 8 /* random evictions that turn warming off until the next one */

void sim_disk_set_speed(sim_disk *disk, sim_disk_speed speed)
{
    disk->speed = speed;
    disk->is_bound = speed.read_us > 0;
}

void sim_disk_evict(sim_disk *disk)
{
    disk->evictions++;
}

const char *sim_disk_take_loop_reads(sim_disk *disk)
{
    static char tables[sizeof disk->loop_reads];
    memcpy(tables, disk->loop_reads, sizeof tables);
    memset(disk->loop_reads, 0, sizeof disk->loop_reads);
    return tables;
}

int64_t sim_disk_take_loop_us(sim_disk *disk)
{
    store_kv *kv = disk->open;
    int64_t us = disk->loop_us;
    disk->loop_us = 0;
    if (kv != NULL && kv->work.done > kv->timed_work) {
        us += (int64_t)(kv->work.done - kv->timed_work) * disk->speed.work_us;
        kv->timed_work = kv->work.done;
    }
    return us;
}

/* Returns true if the row had to be read from the disk. */
static bool load_row(const sim_disk *disk, const store_omap_node *node)
{
    row *r = row_of(node);
    const bool was_cold = disk->speed.read_us > 0 && r->cached_in != disk->evictions && node->key.data[0] != 0;
    r->cached_in = disk->evictions;
    return was_cold;
}

/* `has_waited` is true if the same scan has already waited for the disk, and so gets the row by read-ahead. */
static bool load_on_loop(sim_disk *disk, const store_omap_node *node, bool has_waited)
{
    if (!load_row(disk, node) || has_waited) {
        return has_waited;
    }
    const size_t n = strlen(disk->loop_reads);
    if (n + 1 < sizeof disk->loop_reads) {
        disk->loop_reads[n] = (char)node->key.data[0];
    }
    disk->loop_us += disk->speed.read_us;
    delay_loop(disk, STORE_KV_IO_READ);
    return true;
}

/* ---- the threads ---- */

/* Returns true if the probe reads the disk. Its rows become cached only if `loads` is set. */
static bool run_probe(const sim_disk *disk, const store_kv_probe *probe, bool loads)
{
    const bool backward = probe->kind == STORE_KV_BACKWARD;
    const store_omap_node *node = probe->kind == STORE_KV_GET ? store_omap_get(disk->rows, probe->key)
                                  : backward                  ? store_omap_last_le(disk->rows, probe->key)
                                                              : store_omap_lower_bound(disk->rows, probe->key);
    bool is_cold = false;
    for (uint32_t left = probe->kind == STORE_KV_GET ? 1 : probe->rows; node != NULL && left > 0; left--) {
        if (node->key.size < probe->prefix || memcmp(node->key.data, probe->key.data, probe->prefix) != 0) {
            if (loads && disk->speed.warms_range_end) {
                (void)load_row(disk, node);
            }
            break;
        }
        is_cold |= loads ? load_row(disk, node) : row_of(node)->cached_in != disk->evictions;
        node = backward ? store_omap_prev(node) : store_omap_next(node);
    }
    return is_cold;
}

static int64_t run_job(const sim_disk *disk, const store_kv_job *job, bool loads)
{
    store_kv_probe probe;
    int64_t reads = 0;
    for (size_t at = 0; job->ran && store_kv_job_next(job, &at, &probe);) {
        reads += run_probe(disk, &probe, loads);
    }
    return reads;
}

static void start_job(store_kv *kv, warm_thread *thread, int64_t now_us)
{
    sim_disk *disk = kv->disk;
    store_kv_job *job = thread->job = store_kv_job_queue_take(&kv->waiting, now_us / 1000);
    if (job == NULL) {
        return;
    }
    job->ran = now_us / 1000 < job->until;
    job->disk_reads = (uint64_t)run_job(disk, job, false);
    int64_t us = JOB_US;
    for (uint64_t i = 0; i < job->disk_reads; i++) {
        if (disk->speed.iops > 0) {
            us = mesh_later(us, kv->next_read_us - now_us);
            kv->next_read_us = mesh_later(kv->next_read_us, now_us) + 1000000 / disk->speed.iops;
        }
        us += disk->speed.read_us + sim_disk_delay_us(disk, STORE_KV_IO_READ, now_us + us);
    }
    if (disk->speed.late_us > 0 && mesh_rand_below(&disk->rand, LATE_ONE_IN) == 0) {
        us += (int64_t)mesh_rand_below(&disk->rand, (uint64_t)disk->speed.late_us);
    }
    job->us = (uint64_t)us;
    thread->done_us = now_us + us;
}

static warm_thread *first_to_finish(store_kv *kv)
{
    warm_thread *first = NULL;
    for (warm_thread *t = kv->threads; t < kv->threads + SIM_DISK_THREADS; t++) {
        if (t->job != NULL && (first == NULL || t->done_us < first->done_us)) {
            first = t;
        }
    }
    return first;
}

int64_t sim_disk_run_threads(sim_disk *disk, int64_t now_us)
{
    store_kv *kv = disk->open;
    warm_thread *t;
    disk->now_us = now_us;
    if (kv == NULL) {
        return INT64_MAX;
    }
    while ((t = first_to_finish(kv)) != NULL && t->done_us <= now_us) {
        (void)run_job(disk, t->job, true);
        kv->job_ns = mesh_average(kv->job_ns, t->job->us * 1000 / SIM_DISK_THREADS, 16);
        if (t->job->disk_reads > 0) {
            kv->read_us = mesh_average(kv->read_us, t->job->us / t->job->disk_reads, 16);
            kv->queued_read_us = store_kv_job_queued_read_us(t->job);
            kv->read_until_us = t->done_us + RECENT_US;
        }
        STAILQ_INSERT_TAIL(&kv->finished, t->job, link);
        start_job(kv, t, t->done_us);
    }
    for (t = kv->threads; t < kv->threads + SIM_DISK_THREADS; t++) {
        if (t->job == NULL) {
            start_job(kv, t, now_us);
        }
    }
    if (disk->speed.evict_one_in > 0 && mesh_rand_below(&disk->rand, disk->speed.evict_one_in) == 0) {
        sim_disk_evict(disk);
        disk->is_bound = mesh_rand_below(&disk->rand, SWITCH_ONE_IN) != 0;
    }
    t = first_to_finish(kv);
    return t != NULL ? t->done_us : INT64_MAX;
}

static void stop_threads(store_kv *kv)
{
    for (size_t i = 0; i < SIM_DISK_THREADS; i++) {
        store_kv_job_destroy(&kv->threads[i].job);
    }
    store_kv_job_queue_fini(&kv->waiting);
    store_kv_job_destroy_all(&kv->finished);
}

/* ---- store/kv/leveldb/kv_warm.h ---- */

bool store_kv_is_disk_bound(const store_kv *kv)
{
    return kv->disk != NULL && kv->disk->is_bound;
}

bool store_kv_warm_is_on(const store_kv *kv)
{
    return store_kv_is_disk_bound(kv) && !kv->disk->speed.without_threads;
}

bool store_kv_warm_is_buffered(const store_kv *kv, mesh_slice key)
{
    const store_omap_node *node = kv->disk != NULL ? store_omap_get(kv->disk->rows, key) : NULL;
    return node != NULL && row_of(node)->written_in == kv->disk->evictions;
}

void store_kv_warm_submit(store_kv *kv, store_kv_jobs *jobs)
{
    assert(store_kv_warm_is_on(kv));
    for (store_kv_job *job; (job = store_kv_job_take(jobs)) != NULL;) {
        store_kv_job_queue_put(&kv->waiting, &job, kv->disk->now_us / 1000);
    }
}

store_kv_job *store_kv_warm_finished(store_kv *kv)
{
    return store_kv_job_take(&kv->finished);
}

uint64_t store_kv_warm_job_ns(const store_kv *kv)
{
    return kv->job_ns;
}

#endif
