/* Fuzzes the file in which a store notes its crashes. A graceful stop and a start must keep their number. */
#include <assert.h>
#include <stdio.h>

#include "mesh/os/file.h"
#include "store/incidents.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const mesh_time now = { 1000, 1700000000000 };
    char path[MESH_FILE_PATH], file[MESH_FILE_PATH];
    (void)snprintf(path, sizeof path, "%s/store1", fuzz_dir());
    (void)snprintf(file, sizeof file, "%s/store1" STORE_INCIDENTS_FILE, fuzz_dir());
    fuzz_must(mesh_file_write(file, 0600, (mesh_slice){ data, size }));
    store_incidents first = { 0 }, restarted = { 0 };
    store_incidents_start(&first, path, now);
    store_incidents_stop(&first, path, now);
    store_incidents_start(&restarted, path, now);
    assert(first.crashes.n <= STORE_INCIDENTS_MAX && restarted.crashes.n == first.crashes.n);
    return 0;
}
