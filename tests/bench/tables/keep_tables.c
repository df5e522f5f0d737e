/* Deletes all rows of a stopped store's database except those of some tables, and compacts it. Its files then have the
 * size of these tables. Prints the number of the remaining rows, and the bytes of their keys and values. */
#include <stdio.h>
#include <string.h>

#include "tests/bench/tables/tool.h"

static void delete_others(const kv_database *base, const char *letters)
{
    size_t rows = 0, bytes = 0;
    char *error = NULL;
    leveldb_iterator_t *it = leveldb_create_iterator(base->db, base->read);
    for (leveldb_iter_seek_to_first(it); leveldb_iter_valid(it); leveldb_iter_next(it)) {
        size_t key_size, value_size;
        const char *key = leveldb_iter_key(it, &key_size);
        (void)leveldb_iter_value(it, &value_size);
        if (key[0] != '\0' && strchr(letters, key[0]) != NULL) {
            rows++;
            bytes += key_size + value_size;
        } else {
            leveldb_delete(base->db, base->write, key, key_size, &error);
            tables_tool_check(error);
        }
    }
    leveldb_iter_get_error(it, &error);
    tables_tool_check(error);
    leveldb_iter_destroy(it);
    (void)printf("%zu %zu\n", rows, bytes);
}

int main(int argc, char **argv)
{
    tables_tool_check(argc == 3 ? NULL : "usage: keep_tables DIRECTORY LETTERS");
    kv_database base;
    tables_tool_open(&base, argv[1]);
    delete_others(&base, argv[2]);
    /* A compaction chooses its levels before it writes the memtable to a file, so it can miss that file. */
    leveldb_compact_range(base.db, NULL, 0, NULL, 0);
    leveldb_compact_range(base.db, NULL, 0, NULL, 0);
    store_kv_database_close(&base);
    return 0;
}
