#include "tests/bench/tables/tool.h"

#include <stdio.h>
#include <stdlib.h>

void tables_tool_check(const char *error)
{
    if (error != NULL) {
        (void)fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

void tables_tool_open(kv_database *base, const char *path)
{
    const store_kv_options options = { .write_buffer = 64 << 20, .max_open_files = 100 };
    char why[512];
    if (store_kv_database_open(base, path, &options, why, sizeof why) != MESH_OK) {
        tables_tool_check(why);
    }
    leveldb_writeoptions_set_sync(base->write, 0);
}
