/* Samples the progress of the database's threads. */
#include "store/core/disk_health.h"

#include "mesh/base/num.h"
#include "mesh/os/log.h"

#define SAMPLE_MS 50
/* After a longer gap between two samples, the whole process was suspended. That time says nothing about the disk. */
#define GAP_MAX_MS 1100

static void sample(store_disk_health *health, store_kv *kv, mesh_ms now)
{
    const store_kv_progress progress = store_kv_progress_of(kv);
    const mesh_ms passed = mesh_earlier(now - health->sampled_at, GAP_MAX_MS);
    for (size_t io = 0; io < STORE_KV_IOS; io++) {
        const bool waits = progress.step[io] != 0 && progress.step[io] == health->progress.step[io];
        health->waited_ms[io] = waits ? health->waited_ms[io] + passed : 0;
    }
    health->slow_reads_ms = progress.read_us >= STORE_DISK_SLOW_READ_US ? health->slow_reads_ms + passed : 0;
    health->progress = progress;
    health->sampled_at = now;
}

/* Returns the name of the I/O that has stalled, or NULL. */
static const char *stalled_io(const store_disk_health *health)
{
    static const char *const names[STORE_KV_IOS] = {
        [STORE_KV_IO_LOG] = "log", [STORE_KV_IO_FLUSH] = "flush", [STORE_KV_IO_READ] = "read"
    };
    for (size_t io = 0; io < STORE_KV_IOS; io++) {
        if (health->waited_ms[io] >= STORE_DISK_STALLED_MS) {
            return names[io];
        }
    }
    return health->slow_reads_ms > 0 ? names[STORE_KV_IO_READ] : NULL;
}

void store_disk_health_turn(store_disk_health *health, store_kv *kv, mesh_ms now)
{
    if (now < health->sampled_at + SAMPLE_MS) {
        return;
    }
    sample(health, kv, now);
    const char *io = stalled_io(health);
    if (io != NULL && !health->is_stalled) {
        mesh_log(MESH_WARN, "disk_stalled", "io=%s next=%s", io, "check the volume of store.path");
    } else if (io == NULL && health->is_stalled) {
        mesh_log(MESH_INFO, "disk_recovered", "queued_bytes=%llu",
                 (unsigned long long)store_kv_counted(kv).queued_bytes);
    }
    health->is_stalled = io != NULL;
}

bool store_disk_health_reads_queue(const store_disk_health *health)
{
    return health->progress.step[STORE_KV_IO_READ] != 0 && health->progress.queued_read_us >= STORE_DISK_SLOW_READ_US;
}

bool store_disk_health_gives_up(const store_disk_health *health, const store_kv *kv)
{
    const mesh_ms flush_limit = store_kv_full(kv) ? STORE_DISK_GIVE_UP_MS : STORE_DISK_GIVE_UP_FLUSH_MS;
    return health->waited_ms[STORE_KV_IO_FLUSH] >= flush_limit ||
           health->waited_ms[STORE_KV_IO_READ] >= STORE_DISK_GIVE_UP_MS;
}
