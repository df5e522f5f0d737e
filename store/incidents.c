/* Keeps the times of crashes and elections, and the file that reveals a crash to the next process. */
#include "store/incidents.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"

#define STOPPED "stopped\n"
#define FILE_MAX 1024

static void add(store_incident_times *times, int64_t seconds)
{
    times->seconds[times->n++ % STORE_INCIDENTS_MAX] = seconds;
}

/* Returns the recent times, oldest first. */
static store_incident_times recent(const store_incident_times *times, mesh_ms now)
{
    store_incident_times kept = { 0 };
    for (uint64_t i = times->n - mesh_min(times->n, STORE_INCIDENTS_MAX); i < times->n; i++) {
        const int64_t seconds = times->seconds[i % STORE_INCIDENTS_MAX];
        if (seconds <= now / 1000 && seconds > now / 1000 - STORE_INCIDENTS_RECENT_S) {
            add(&kept, seconds);
        }
    }
    return kept;
}

static const char *file_of(const char *path, char out[MESH_FILE_PATH])
{
    (void)snprintf(out, MESH_FILE_PATH, "%s" STORE_INCIDENTS_FILE, path);
    return out;
}

static void save(const char *file, const store_incident_times *crashes, const char *last_line)
{
    const int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return;
    }
    for (uint64_t i = 0; i < crashes->n; i++) {
        (void)dprintf(fd, "%" PRId64 "\n", crashes->seconds[i]);
    }
    (void)dprintf(fd, "%s", last_line);
    (void)close(fd);
}

void store_incidents_start(store_incidents *incidents, const char *path, mesh_time now)
{
    char file[MESH_FILE_PATH];
    mesh_buf text = { 0 };
    if (mesh_file_read(file_of(path, file), FILE_MAX, &text) == MESH_OK) {
        mesh_buf_put(&text, "", 1);
        char *at = (char *)text.data;
        for (int64_t seconds; (seconds = strtoll(at, &at, 10)) > 0;) {
            add(&incidents->crashes, seconds);
        }
        if (strstr(at, STOPPED) == NULL) {
            add(&incidents->crashes, now.wall / 1000);
        }
    }
    mesh_buf_fini(&text);
    incidents->crashes = recent(&incidents->crashes, now.wall);
    save(file, &incidents->crashes, "");
}

void store_incidents_stop(const store_incidents *incidents, const char *path, mesh_time now)
{
    char file[MESH_FILE_PATH];
    const store_incident_times crashes = recent(&incidents->crashes, now.wall);
    if (crashes.n > 0) {
        save(file_of(path, file), &crashes, STOPPED);
    } else {
        (void)unlink(file_of(path, file));
    }
}

void store_incidents_set_elections(store_incidents *incidents, uint64_t total, mesh_time now)
{
    while (incidents->elections.n < total) {
        add(&incidents->elections, now.mono / 1000);
    }
}

void store_incidents_print(const store_incidents *incidents, const mesh_node_conf *node, mesh_time now, mesh_buf *out)
{
    mesh_buf_printf(out,
                    "# HELP parley_store_recent_crashes Starts in the last hour after a crash or a fatal error.\n"
                    "# TYPE parley_store_recent_crashes gauge\n"
                    "parley_store_recent_crashes{node=\"%s\",shard=\"%" PRIu32 "\"} %" PRIu64 "\n",
                    node->name, node->shard, recent(&incidents->crashes, now.wall).n);
    mesh_buf_printf(out,
                    "# HELP parley_store_recent_elections Elections won without a handover in the last hour.\n"
                    "# TYPE parley_store_recent_elections gauge\n"
                    "parley_store_recent_elections{node=\"%s\",shard=\"%" PRIu32 "\"} %" PRIu64 "\n",
                    node->name, node->shard, recent(&incidents->elections, now.mono).n);
}
