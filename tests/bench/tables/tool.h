/* Shared by the programs that write a stopped store's tables for a measurement. */
#ifndef TABLES_TOOL_H
#define TABLES_TOOL_H

#include "store/kv/leveldb/kv_leveldb.h"

/* Prints the error and exits, unless it is NULL. */
void tables_tool_check(const char *error);
/* Opens or creates a database with a store's options, but without syncs. Its file FORMAT selects the table format. */
void tables_tool_open(kv_database *base, const char *path);

#endif
