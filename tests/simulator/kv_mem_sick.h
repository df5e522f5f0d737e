/* The delays of a sick disk, and the implementation of store/kv/leveldb/kv_progress.h. Included only by kv_mem.c. */
#ifndef TESTS_KV_MEM_SICK_H
#define TESTS_KV_MEM_SICK_H

void sim_disk_delay(sim_disk *disk, store_kv_io io, int64_t delay_us, int64_t until_us)
{
    disk->delays[io].us = delay_us;
    disk->delays[io].until_us = until_us;
}

int64_t sim_disk_delay_us(const sim_disk *disk, store_kv_io io, int64_t now_us)
{
    const int64_t us = mesh_later(mesh_earlier(disk->delays[io].us, disk->delays[io].until_us - now_us), 0);
    return io == STORE_KV_IO_FLUSH ? mesh_later(us, sim_disk_delay_us(disk, STORE_KV_IO_LOG, now_us)) : us;
}

static void delay_loop(sim_disk *disk, store_kv_io io)
{
    const int64_t us = sim_disk_delay_us(disk, io, disk->now_us);
    disk->loop_us += us;
    disk->now_us += us;
}

static uint64_t oldest_read(const store_kv *kv)
{
    uint64_t oldest = UINT64_MAX;
    for (const warm_thread *t = kv->threads; t < kv->threads + SIM_DISK_THREADS; t++) {
        if (t->job != NULL) {
            oldest = mesh_min(oldest, (uint64_t)t->done_us - t->job->us);
        }
    }
    return oldest != UINT64_MAX ? oldest : 0;
}

store_kv_progress store_kv_progress_of(store_kv *kv)
{
    store_kv_progress progress = { 0 };
    if (kv->disk != NULL && kv->disk->now_us < kv->read_until_us) {
        progress.read_us = kv->read_us;
        progress.queued_read_us = kv->queued_read_us;
    }
    for (const queued *q = kv->disk != NULL ? kv->disk->newest : NULL; q != NULL; q = q->prev) {
        if (!q->log || q->ticket > kv->logged) {
            progress.step[q->log ? STORE_KV_IO_LOG : STORE_KV_IO_FLUSH] = q->ticket;
        }
    }
    progress.step[STORE_KV_IO_READ] = oldest_read(kv);
    return progress;
}

#endif
